// The contents of a journal record, and the interface of its codec.

/** An event with the version of its payload schema. `shared` is that of the payload. */
export type JournalEvent = readonly [name: string, payload: unknown, version: number, shared?: SharedObjects]

/** Sets or removes a durable timer. */
export type TimerChange =
  | {
      readonly key: string
      readonly name: string
      readonly payload: unknown
      /** Next firing, as Unix time. */
      readonly dueMs: number
      readonly periodMs: number | undefined
      readonly catchUp: CatchUp
      /** Set from format level 11: a periodic timer with another payload needs a key to replace it, or to be replaced. */
      readonly isGuarded?: true
    }
  | { readonly key: string; readonly name?: undefined }

/** Policy for missed firings: skip them, coalesce them into one, or deliver each. */
export type CatchUp = 'skip' | 'once' | 'each'

/** Numbered consecutively from 1 per receiver. */
export interface ReliableMessage {
  readonly to: string
  readonly number: number
  readonly name: string
  readonly payload: unknown
}

/**
 * Repeated objects in a value. Objects are numbered depth-first from 0, without descending into a repeat.
 * The entry `[2 ** 31 + n, n]` says that object `n` has no prototype. No object has that number, so earlier releases ignore it.
 */
export type SharedObjects = readonly (readonly [repeat: number, first: number])[]

/** A run of old items, a changed old item, or a new item. */
export type ListPart =
  | readonly [start: number, count: number]
  | readonly [position: number, change: Change]
  | readonly [item: unknown]

/** Turns one value into another. `keys` is for an object or a Map, and `members` for a Set. Both remove before they add. */
export type Change =
  | readonly [kind: '=', value: unknown]
  | readonly [kind: 'text', keptStart: number, inserted: string, keptEnd: number]
  | readonly [kind: 'list', parts: readonly ListPart[]]
  | readonly [kind: 'members', added: readonly unknown[], removed: readonly unknown[]]
  | readonly [
      kind: 'keys',
      changes: readonly (readonly [key: unknown, change: Change])[],
      removed: readonly unknown[],
    ]

/** Leads from the last saved state, as it was written and patched, to the next. */
export interface StatePatch {
  /** One for each handler, in order. */
  readonly changes: readonly Change[]
  /** As in a saved state. */
  readonly removed?: readonly string[] | undefined
}

/** The state is applied first, then the other fields in declaration order. A `whole` record or snapshot is applied to empty state. */
export interface Commit {
  readonly events?: readonly JournalEvent[]
  /** The resulting state or, beside an actor's first events, the initial one. The codec computes `shared` unless it is given. */
  readonly state?: {
    readonly version: number
    readonly data: unknown
    readonly shared?: SharedObjects
    /** Top-level fields of the initial state that `data` no longer has. */
    readonly removed?: readonly string[] | undefined
    /** `data` has passed `checkStorable` or was read from a record, so the codec need not check it. It is not stored. */
    readonly isChecked?: boolean
  }
  readonly timers?: readonly TimerChange[]
  /** Random id, chosen at the first reliable send, that distinguishes successive actors at one path. */
  readonly sender?: string
  readonly sent?: readonly ReliableMessage[]
  /** Highest acknowledged sequence number per receiver. */
  readonly arrived?: readonly (readonly [to: string, upTo: number])[]
  /** Highest handled sequence number per sender, for deduplication. */
  readonly handled?: readonly (readonly [from: string, sender: string, upTo: number])[]
  /** Idempotency keys with their results; see `RecentKeys`. */
  readonly replies?: readonly (readonly [key: string, reply?: unknown])[]
  /**
   * The state as a newer release has converted it, in a record of its own. A definition that cannot use its version
   * skips it, so reading an entity does not prevent a rollback.
   */
  readonly converted?: NonNullable<Commit['state']>
  /** Set where a message has changed the state of an entity. It is only shown, and never applied. */
  readonly cause?: CommitCause
  /** Instead of `state`, in a `commit` record of a large entity without events. */
  readonly patch?: StatePatch
}

/** In a transaction, `message` lists all that the entity has handled. */
export type CommitCause = readonly [message: string, caller: string | null]

/** Serializes commits, preserving refs and faults. */
export interface CommitCodec {
  /** @returns bytes that are good until the next call @throws {Fault} `payload-unencodable` `payload-too-large` */
  encode(commit: Commit, attempt: string): Uint8Array
  /** What a value would be after it was stored and read. @throws {Fault} those of `encode` */
  copy(value: unknown, attempt: string): unknown
  /** Adds a cause to an encoded commit that has none, if it fits. @returns bytes that are good until the next call */
  withCause?(body: Uint8Array, cause: CommitCause): Uint8Array
  /**
   * Treats the input as untrusted.
   * @throws {Fault} `frame-malformed`
   */
  decode(body: Uint8Array): Commit
}
