// Multiplexes node control messages and the actor link over one session.
import type { Frame, Lane, Wire, WireCounts, WireListener } from '../../../runtime/contracts/wire.ts'

/** Nominal size charged for a queued barrier. */
const barrierBytes = 64

/** Control message tags (first body byte). `barrier` is internal to this file. */
export const controlTags = {
  barrier: 0,
  council: 1,
  failure: 2,
  groups: 3,
  copies: 4,
  pointer: 5,
  mesh: 6,
  bulk: 7,
} as const
export type ControlKind = Exclude<keyof typeof controlTags, 'barrier'>

/** Bytes from one peer that wait until this node has applied the council's log. More close the session. */
export const barrierBytesMax = 67_108_864

const kinds = new Map<number, keyof typeof controlTags>(
  Object.entries(controlTags).map(([kind, number]) => [number, kind as keyof typeof controlTags]),
)
const noWords = new Int32Array(0)

/** Callbacks must not throw. */
export interface PeerWireEvents {
  message(kind: ControlKind, bytes: Uint8Array): void
  closed(): void
  /** Calls `run` once `index` is applied locally, synchronously if it already is. */
  whenApplied(index: number, run: () => void): void
}

/**
 * A frame without records is a control message. The message lane carries two kinds: replication messages and
 * barriers. Frames after a barrier are buffered until this node has applied the barrier's council log index.
 */
export class PeerWire {
  /** For the link, once the other node is known to be a member. */
  readonly wire: Wire
  readonly #session: Wire
  readonly #events: PeerWireEvents
  #listener: WireListener | undefined = undefined
  #sentIndex = 0
  #index = 0
  /** Signals received before the link attached. */
  #early: (() => void)[] = []
  /** Messages waiting for the link or behind a barrier. */
  #held: (() => void)[] = []
  #heldBytes = 0
  /** Senders blocked by backpressure. */
  readonly #waiting: (() => void)[] = []
  #barriers = 0
  #isClosed = false
  /** The link is detached, so cutting it leaves the session open. */
  #isDetached = false
  /** Control messages dropped by backpressure, plus invalid frames. */
  dropped = 0
  /** Bytes of the frames' bodies and attachments, without their headers and encryption. */
  receivedBytes = 0

  constructor(session: Wire, events: PeerWireEvents) {
    this.#session = session
    this.#events = events
    this.wire = this.#linkWire()
    session.listen({
      frame: (lane, frame) => this.#receive(lane, frame),
      room: (lane) => {
        if (lane === 'messages') for (const run of this.#waiting.splice(0)) run()
        this.#listener?.room(lane)
      },
      closed: (why) => {
        this.#isClosed = true
        this.#early = []
        this.#held = []
        this.#listener?.closed(why)
        events.closed()
      },
    })
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Best-effort send: the message is lost if the buffer is full or the session closes first. */
  sendControl(kind: ControlKind, bytes: Uint8Array): void {
    if (!this.#session.write('signals', controlFrame(controlTags[kind], bytes))) this.dropped++
  }

  /**
   * Sends in order with actor messages. If the buffer is full, returns false and calls `room` when a retry may
   * succeed.
   */
  send(kind: 'copies', bytes: Uint8Array, room: () => void): boolean {
    if (this.#write('messages', controlFrame(controlTags[kind], bytes))) return true
    this.#waiting.push(room)
    return false
  }

  /** Marks subsequent messages as depending on the council log up to `index`. */
  requireIndex(index: number): void {
    this.#index = Math.max(this.#index, index)
  }

  close(): void {
    this.#session.close()
  }

  cut(): void {
    this.#session.cut()
  }

  /** Closes only the link. A leaving peer still needs the session to receive its confirmation. */
  detachLink(): void {
    this.#isDetached = true
    this.wire.cut()
  }

  #linkWire(): Wire {
    return {
      write: (lane, frame) => this.#write(lane, frame),
      listen: (listener) => {
        this.#listener = listener
        if (this.#isClosed) {
          listener.closed('cut')
          return
        }
        // Signals bypass barriers. Each lane stays in order because its frames depend on earlier ones.
        for (const run of this.#early.splice(0)) run()
        if (this.#barriers === 0) this.#release()
      },
      close: () => this.#session.close(),
      cut: () => {
        if (!this.#isDetached) this.#session.cut()
        else this.#listener?.closed('cut')
      },
      counts: (lane): WireCounts => this.#session.counts(lane),
    }
  }

  #write(lane: Lane, frame: Frame): boolean {
    const index = this.#index
    if (lane === 'messages' && index > this.#sentIndex) {
      const bytes = new Uint8Array(8)
      new DataView(bytes.buffer).setFloat64(0, index, true)
      if (!this.#session.write(lane, controlFrame(controlTags.barrier, bytes))) return false
      this.#sentIndex = index
    }
    return this.#session.write(lane, frame)
  }

  #receive(lane: Lane, frame: Frame): void {
    this.receivedBytes += frame.body.byteLength
    for (const { byteLength } of frame.attachments) this.receivedBytes += byteLength
    if (frame.count === 0) {
      this.#receiveControl(lane, frame)
      return
    }
    const listener = this.#listener
    const isFree = lane === 'signals' || (this.#barriers === 0 && this.#held.length === 0)
    if (listener !== undefined && isFree) listener.frame(lane, frame)
    else this.#hold(lane, frame)
  }

  #receiveControl(lane: Lane, { body }: Frame): void {
    const kind = kinds.get(body[0] ?? -1)
    if (lane === 'messages' && kind === 'barrier' && body.byteLength === 9)
      this.#barrier(new DataView(body.buffer, body.byteOffset).getFloat64(1, true))
    else if (lane === 'messages' && kind === 'copies') this.#receiveReplication(body.subarray(1))
    else if (lane === 'signals' && kind !== undefined && kind !== 'barrier' && kind !== 'copies')
      this.#events.message(kind, body.subarray(1))
    else this.dropped++
  }

  #receiveReplication(message: Uint8Array): void {
    if (this.#barriers === 0) {
      this.#events.message('copies', message)
      return
    }
    // `Buffer.slice` would not copy.
    const kept = new Uint8Array(message)
    this.#keep('messages', kept.byteLength, () => this.#events.message('copies', kept))
  }

  #barrier(index: number): void {
    if (!Number.isSafeInteger(index) || index < 0) this.#refuse()
    else if (this.#barriers > 0)
      this.#keep('messages', barrierBytes, () => {
        this.#barrier(index)
      })
    else {
      this.#barriers++
      this.#events.whenApplied(index, () => {
        this.#barriers--
        if (this.#listener !== undefined) this.#release()
      })
    }
  }

  #hold(lane: Lane, { words: head, count, body, attachments }: Frame): void {
    const bytes =
      head.byteLength + body.byteLength + attachments.reduce((sum, one) => sum + one.byteLength, 0)
    const kept = { words: head.slice(), count, body: new Uint8Array(body), attachments }
    this.#keep(lane, bytes, () => this.#listener?.frame(lane, kept))
  }

  #keep(lane: Lane, bytes: number, run: () => void): void {
    if (this.#heldBytes + bytes > barrierBytesMax) {
      this.#refuse()
      return
    }
    this.#heldBytes += bytes
    const held = lane === 'signals' ? this.#early : this.#held
    held.push(() => {
      this.#heldBytes -= bytes
      run()
    })
  }

  /** Closes the session on a protocol violation. */
  #refuse(): void {
    this.dropped++
    this.#session.cut()
  }

  /** Delivers buffered frames up to the next unsatisfied barrier. */
  #release(): void {
    while (this.#barriers === 0 && this.#held.length > 0) this.#held.shift()?.()
  }
}

function controlFrame(kind: number, bytes: Uint8Array): Frame {
  const body = new Uint8Array(1 + bytes.byteLength)
  body[0] = kind
  body.set(bytes, 1)
  return { words: noWords, count: 0, body, attachments: [] }
}
