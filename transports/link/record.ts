// Record kinds and headers. A record is one entry of a frame: six 32-bit header words and a payload.

/** Replaces a record that was removed from its frame. */
export const nothing = 0
/** Defines a dictionary entry: word 1 is the id and the payload is the string. */
export const define = 1
/** Resets the lane's dictionary. */
export const forget = 2
/** A `HeaderExtension` for the next record. */
export const beside = 3
/** A message: to, name, from. */
export const tell = 4
/** Like `tell`, plus the request id and the remaining timeout in milliseconds. */
export const ask = 5
export const offer = 6
/** Stops `to`. Ordered with messages, like a local stop. */
export const stop = 7
/** Kills `to`. */
export const kill = 8
/** Completes the ask, offer or call `id`. The payload is the reply. */
export const reply = 9
/** Fails the request `id`. The payload is the fault. */
export const refusal = 10
/** A marker behind all messages sent on the route to the root `to`. The root's host answers with `flushed`. */
export const flush = 11
/** Acknowledges the flush `id`. The payload is the root's home. */
export const flushed = 12
/** The payload is a root's new home. */
export const moved = 13
/** An RPC call to the remote runtime. The payload is [method, input]. */
export const call = 14
/** A one-way message to the remote runtime. */
export const control = 15

/** A barrier, answered once all earlier records on its lane are read. The hops field holds its recursion depth. */
export const echo = 16

/** A placeholder for the large message `id` to `to`, which arrives on the bulk wire. */
export const parcel = 17

/** The forwarding count, in bits 8 to 15 of the first word. */
export function hopsOf(word: number): number {
  return (word >>> 8) & 0xff
}

export function kindOf(word: number): number {
  return word & 0xff
}

/** `to`, `name` and `from` are ids in the lane's dictionary; 0 means none. */
export interface RecordHeader {
  readonly to: number
  readonly name: number
  readonly from: number
  /** Identifies the ask, offer, call or flush. */
  readonly id: number
  readonly timeoutMs: number
  readonly hops: number
}

/** Optional header fields, sent as a separate record before the one they belong to. */
export interface HeaderExtension {
  /** The runtime that waits for the reply, if it is not the one that sent the record. */
  readonly replyTo?: number
  /** The remote asks that led to this one, most recent first, as flattened (runtime, id) pairs. */
  readonly chain?: readonly number[]
  /** For a forwarded message, the origin and each forwarding runtime. */
  readonly via?: readonly number[] | undefined
  /** The id of a large message on the bulk wire. */
  readonly parcel?: number | undefined
}

/** A root's location. The epoch increases with each new home. */
export interface Home {
  readonly top: string
  readonly thread: number
  readonly epoch: number
}
