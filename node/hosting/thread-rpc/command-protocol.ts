// The protocol for running admin commands in another thread or node.

/** The caller chooses a unique `id`. Responses are JSON text. */
export type CommandRequest =
  /** Runs a single-result command or probe. The response is its result, or empty for undefined. */
  | { readonly act: 'run'; readonly id: number; readonly name: string; readonly input: unknown }
  /** Opens a stream. The response is empty. */
  | { readonly act: 'open'; readonly id: number; readonly name: string; readonly input: unknown }
  /** Waits for the next `RecordBatch`. */
  | { readonly act: 'next'; readonly id: number }
  /** Cancels a command or stream. The response is empty. */
  | { readonly act: 'cancel'; readonly id: number }

export interface RecordBatch {
  readonly records: readonly unknown[]
  /** Records that were lost since the last batch, because they came faster than they were fetched. */
  readonly dropped: number
  /** No more will come. */
  readonly isEnd: boolean
}
