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
/** Follows all messages that a route sent to `to`. Answered with `fenceAck`. */
export const fence = 11
/** Follows all returns of the messages that preceded the fence. */
export const fenceAck = 12
/** An RPC call to the remote runtime. The payload is [method, input]. */
export const call = 14
/** A one-way message to the remote runtime. */
export const control = 15

/** A placeholder for the large message `id` to `to`, which arrives on the bulk wire. */
export const parcel = 17
/** Requests more time for the ask whose id is the payload. The reply is the time that it has left. */
export const extend = 18

/** The message was not accepted and travels back towards its origin. */
export const returnedFlag = 1
/** The message has passed through another node. */
export const fromPeerFlag = 2
/** The tags of the worker link and of the node link that a relayed message came from; 0 if there was none. */
export const workerTagMask = 0x3fc
export const nodeTagMask = 0xff_fc00

/** Flags and tags, in bits 8 to 31 of the first word. */
export function flagsOf(word: number): number {
  return word >>> 8
}

export function kindOf(word: number): number {
  return word & 0xff
}

/** `to`, `name` and `from` are ids in the lane's dictionary; 0 means none. */
export interface RecordHeader {
  readonly to: number
  readonly name: number
  readonly from: number
  /** Identifies the ask, offer or call. */
  readonly id: number
  readonly timeoutMs: number
  readonly flags: number
}

/** Optional header fields, sent as a separate record before the one they belong to. */
export interface HeaderExtension {
  /** The remote asks that led to this one, most recent first, as flattened (runtime, id) pairs. */
  readonly chain?: readonly number[] | undefined
  /** The id of a large message on the bulk wire. */
  readonly parcel?: number | undefined
}

/** A root's location. The epoch increases with each new home. */
export interface Home {
  readonly top: string
  readonly thread: number
  readonly epoch: number
}
