// An in-process stream between two nodes of an in-memory network.
import { invariant } from '../../runtime/base/invariant.ts'
import { MemoryPipe } from './memory-stream-pipe.ts'
import { streamBroken } from '../session/stream-broken.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type {
  NodeKind,
  PeerId,
  PeerStream,
  Purpose,
  StreamListener,
} from '../../runtime/contracts/transport.ts'
import type { PipeShape } from './memory-stream-pipe.ts'

export interface MemoryStreamDeps {
  readonly random: Random
  /** Network conditions, which may differ by direction. */
  shapeOf(from: PeerId, to: PeerId): PipeShape
  readonly purpose: Purpose
  readonly way: 'direct' | 'relayed'
  /** The dialling side comes first. */
  readonly ends: readonly [StreamSide, StreamSide]
  /** Whether this direction is currently blocked. */
  isBlocked(from: PeerId, to: PeerId): boolean
  /** Current delay on top of the configured latency. */
  delayMs(from: PeerId, to: PeerId): number
  /** Called when both ends have closed. */
  over(pair: MemoryStreamPair): void
}

export interface StreamSide {
  readonly peer: PeerId
  readonly kind: NodeKind
  readonly clock: Clock
  readonly address: string
}

/** Both ends of a stream, exposed for fault injection. */
export class MemoryStreamPair {
  readonly dialler: MemoryStream
  readonly acceptor: MemoryStream
  readonly #deps: MemoryStreamDeps

  constructor(deps: MemoryStreamDeps) {
    this.#deps = deps
    const [dials, accepts] = deps.ends
    this.dialler = new MemoryStream(this, deps, dials, accepts)
    this.acceptor = new MemoryStream(this, deps, accepts, dials)
  }

  get ends(): readonly [MemoryStream, MemoryStream] {
    return [this.dialler, this.acceptor]
  }

  otherOf(end: MemoryStream): MemoryStream {
    return end === this.dialler ? this.acceptor : this.dialler
  }

  /** Whether it is between these two, in either order. */
  isBetween(one: PeerId, other: PeerId): boolean {
    const [dials, accepts] = this.#deps.ends
    return (dials.peer === one && accepts.peer === other) || (dials.peer === other && accepts.peer === one)
  }

  has(peer: PeerId): boolean {
    return this.#deps.ends.some((end) => end.peer === peer)
  }

  /** Breaks the stream once this many bytes from `peer` have arrived. */
  breakAfter(peer: PeerId, bytes: number): void {
    const end = this.dialler.self === peer ? this.dialler : this.acceptor
    end.pipe.breakAfterBytes = bytes
  }

  /** Drops the data in flight and reports a fault to both ends. */
  break(): void {
    for (const end of this.ends) end.finish(streamBroken(end, 'the connection was lost'))
  }

  /** Resumes delivery. */
  resume(): void {
    for (const end of this.ends) end.pipe.schedule()
  }

  ended(): void {
    if (this.ends.every(({ isOver }) => isOver)) this.#deps.over(this)
  }
}

export class MemoryStream implements PeerStream {
  readonly self: PeerId
  readonly peer: PeerId
  readonly kind: NodeKind
  readonly purpose: Purpose
  readonly way: 'direct' | 'relayed'
  readonly address: string
  readonly pipe: MemoryPipe
  readonly #pair: MemoryStreamPair
  readonly #deps: MemoryStreamDeps
  readonly #clock: Clock
  #listener: StreamListener | undefined = undefined
  /** The close reason, kept for a listener that attaches later. */
  #end: { readonly fault: Error | undefined } | undefined = undefined
  /** Closed locally, with data still being sent. */
  #isClosing = false

  constructor(pair: MemoryStreamPair, deps: MemoryStreamDeps, self: StreamSide, other: StreamSide) {
    this.#pair = pair
    this.#deps = deps
    this.#clock = self.clock
    this.self = self.peer
    this.peer = other.peer
    this.kind = other.kind
    this.purpose = deps.purpose
    this.way = deps.way
    this.address = other.address
    this.pipe = new MemoryPipe({
      clock: self.clock,
      random: deps.random.fork(self.peer),
      shape: deps.shapeOf(self.peer, other.peer),
      isBlocked: () => deps.isBlocked(self.peer, other.peer),
      delayMs: () => deps.delayMs(self.peer, other.peer),
      isOpen: () => pair.otherOf(this).isListening,
      deliver: (bytes) => pair.otherOf(this).take(bytes),
      drained: () => this.#drained(),
      left: () => this.#over(undefined),
      ended: () => pair.otherOf(this).finish(undefined),
      broke: () => pair.break(),
    })
  }

  get isDialled(): boolean {
    return this.#pair.dialler === this
  }

  get queuedBytes(): number {
    return this.pipe.queuedBytes
  }

  get isOver(): boolean {
    return this.#end !== undefined
  }

  /** Whether data can be delivered. A closed end accepts and discards it. */
  get isListening(): boolean {
    return this.#listener !== undefined || this.isOver
  }

  write(bytes: Uint8Array): void {
    if (!this.#isClosing && !this.isOver) this.pipe.write(bytes)
  }

  listen(listener: StreamListener): void {
    invariant(this.#listener === undefined, 'A stream was given a second listener')
    this.#listener = listener
    if (this.#end !== undefined) this.#notifyClosed(this.#end.fault)
    this.#pair.otherOf(this).pipe.schedule()
  }

  close(): void {
    if (this.#isClosing || this.isOver) return
    this.#isClosing = true
    this.pipe.end()
  }

  abort(why: Error): void {
    if (this.isOver) return
    this.finish(why)
    const other = this.#pair.otherOf(this)
    other.pipe.lose()
    const { latencyMs = 0 } = this.#deps.shapeOf(this.self, this.peer)
    const notifyPeer = (): void => {
      if (this.#deps.isBlocked(this.self, this.peer)) return
      other.finish(streamBroken(other, 'the connection was lost'))
    }
    if (latencyMs === 0) this.#clock.later(notifyPeer)
    else this.#clock.alarm(this.#clock.now() + latencyMs, notifyPeer)
  }

  take(bytes: Uint8Array): void {
    if (!this.#isClosing && !this.isOver) this.#listener?.data(bytes)
  }

  /** Closes without notifying the listener, as in a crash. */
  crash(): void {
    this.pipe.lose()
    this.#end ??= { fault: undefined }
    this.#listener = { data: () => undefined, drained: () => undefined, closed: () => undefined }
  }

  /** Closes this end and discards its undelivered data. */
  finish(fault: Error | undefined): void {
    this.pipe.lose()
    this.#over(fault)
  }

  #over(fault: Error | undefined): void {
    if (this.isOver) return
    this.#end = { fault }
    if (this.#listener !== undefined) this.#notifyClosed(fault)
    this.#pair.ended()
  }

  #drained(): void {
    if (!this.isOver) this.#listener?.drained()
  }

  #notifyClosed(fault: Error | undefined): void {
    this.#clock.later(() => this.#listener?.closed(fault))
  }
}
