// Stored work that has met a bug or needs a decision, as its holder reports it to the node.

/** The delay between retries doubles from `min` to `max`. */
export const stuckRetryMsBounds = { min: 1_000, max: 300_000 } as const

export interface StuckFault {
  readonly code: string
  readonly message: string
  /** Where the app's code threw, such as `model.ts:41`. */
  readonly line?: string | undefined
}

export interface StuckItem {
  /** A `run` or `cron` occurrence keeps a timer of its own for its retries. The node retries the other kinds. */
  readonly kind: 'message' | 'timer' | 'run' | 'cron'
  /** The receiver of a message, or the key of a timer. */
  readonly key: string
  /** The number of a message, or the due time of a timer or occurrence. */
  readonly number: number
  /** The name of the handler or step. */
  readonly name: string
  /** The entities that the step of a run asks. */
  readonly receivers?: readonly string[] | undefined
  readonly periodMs?: number | undefined
  /** A run that no fix or retry continues. An operator must say what has happened. */
  readonly needsDecision?: true
  readonly fault: StuckFault
}

export interface StuckReport {
  readonly items: readonly StuckItem[]
  /** When the holder must be active for its other work, as Unix time. */
  readonly wakeMs: number
}

/** The payload of the message `$stuck`. */
export type StuckRequest =
  /** An operator's request, `isForced`, also reaches an actor that has crashed on the item three times. */
  | { readonly action: 'retry'; readonly isForced: boolean }
  | { readonly action: 'discard'; readonly item: Pick<StuckItem, 'kind' | 'key' | 'number'> }

/** A reliable message or a durable timer that is about to be handled. */
export interface StoredAttempt {
  readonly path: string
  /** The name of the handler. */
  readonly name: string
  /** That of its receipt. */
  readonly id: string
  /** The actor that stores the work: for a message, its sender. */
  readonly holder: string
  /** An operator has asked for this attempt. */
  readonly isForced: boolean
}

/** A handler or a workflow step that is still running, long after its start. */
export interface HungItem {
  readonly id: string
  readonly kind: 'handler' | 'step'
  readonly path: string
  readonly name: string
  /** The queue in which the step or its run holds a slot. */
  readonly queue?: string | undefined
  /** What ending a handler loses: a message that is not stored, and the state of an actor that is not durable. */
  readonly loses?: readonly ('message' | 'state')[] | undefined
  /** Its start or its last progress, as Unix time. */
  readonly sinceMs: number
}
