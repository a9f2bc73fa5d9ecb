// Session options and event callbacks.
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { PeerId, PeerStream } from '../../runtime/contracts/transport.ts'
import type { Lane } from '../../runtime/contracts/wire.ts'
import type { LaneWindow } from './hello.ts'
import type { SlabPool } from './slab-pool.ts'
import type { Malformed } from './packet.ts'

/** Flow-control windows per lane and direction. Their sum is well below a libp2p stream's 4 MiB window. */
export const sessionRoomDefault: Readonly<Record<Lane, LaneWindow>> = {
  signals: { records: 65_536, bytes: 262_144 },
  messages: { records: 16_384, bytes: 2_097_152 },
}

/** Protocol violations per `distrusted` event. */
export const badStreamsMax = 5

/** Receives session events. Must not throw. */
export interface SessionWatcher {
  /** A stream is ready: the first, a reconnect or a replacement. */
  attached?(stream: PeerStream): void
  /** The stream broke. Frames in flight are retained. */
  detached?(why: Fault): void
  /** A dial or its handshake failed. */
  missed?(why: Fault): void
  /** The peer rejected the stream. A final rejection cuts the session. */
  refused?(code: string, isFinal: boolean): void
  /** A stream was aborted. @param count the total for this reason */
  malformed?(reason: Malformed, count: number): void
  /** The `count`th stream broke the protocol, a multiple of `badStreamsMax`. */
  distrusted?(count: number): void
  ended?(why: 'closed' | 'cut'): void
}

export interface SessionOptions {
  readonly clock: Clock
  readonly random: Random
  /** Shared by the node's sessions. */
  readonly pool: SlabPool
  /** The same on both sides; it names the two incarnations and the purpose. 1 to `sessionIdBytesMax` bytes. */
  readonly id: string
  readonly self: PeerId
  readonly peer: PeerId
  /** Default `sessionRoomDefault`. The other side must have the same or more. */
  readonly room?: Readonly<Record<Lane, LaneWindow>>
  /** Application data sent in each hello, at most `greetingBytesMax` bytes. */
  greeting?(): Uint8Array
  /** Validates the peer's greeting. Return a code (`noun-state`) to reject the stream. */
  admits?(greeting: Uint8Array, stream: PeerStream): string | undefined
}
