// Interface for ordered, exactly-once frame delivery between two runtimes until disconnection; implemented in
// transports/.

/** Signals are control traffic and never wait behind messages. Each lane is ordered independently. */
export type Lane = 'signals' | 'messages'

/** 32-bit header words per record, which allow routing without decoding the payload. */
export const recordWords = 6

/** A batch of records on one lane, valid only during the call that receives it. */
export interface Frame {
  /** `recordWords` for each record, from the beginning. */
  readonly words: Int32Array
  /** Number of records; `words` may have spare capacity. */
  readonly count: number
  /** The payloads of all records, encoded as one. */
  readonly body: Uint8Array
  /** Large out-of-band buffers. The writer gives up ownership. */
  readonly attachments: readonly ArrayBuffer[]
}

/** Per-lane counters. */
export interface WireCounts {
  /** Records accepted by `write`. */
  readonly written: number
  /** Records delivered to the remote listener; readable even after the peer has died. */
  readonly taken: number
  /** Approximate undelivered bytes; omitted by in-process wires. */
  readonly bytesLeft?: number
}

/** Callbacks must not throw. */
export interface WireListener {
  frame(lane: Lane, frame: Frame): void
  /** Capacity is available again. Called once per rejected `write`. */
  room(lane: Lane): void
  /** Called once, even after a local close. */
  closed(why: 'closed' | 'cut'): void
}

/**
 * Uses credit-based flow control in records and bytes. Credit returns on delivery to the remote listener, and a
 * share is reserved for signals.
 */
export interface Wire {
  /** Copies a frame, except its attachments. Returns false and writes nothing if full or closed. */
  write(lane: Lane, frame: Frame): boolean
  /** Starts delivery; earlier frames are buffered. */
  listen(listener: WireListener): void
  /** Flushes, then closes both ends. Idempotent. */
  close(): void
  /** Closes this end at once, as if the other side had died. */
  cut(): void
  counts(lane: Lane): WireCounts
}
