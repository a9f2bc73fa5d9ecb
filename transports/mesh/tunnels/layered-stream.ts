// The base of streams that run on top of another stream. On its own, it passes bytes through unchanged.
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { NodeKind, PeerStream, Purpose, StreamListener } from '../../../runtime/contracts/transport.ts'

/** Data that a layer holds until its listener attaches. */
const unreadBytesMax = 4_194_304

export type StreamInfo = Pick<
  PeerStream,
  'peer' | 'kind' | 'purpose' | 'isDialled' | 'way' | 'address' | 'via' | 'isCompressed'
>

export class LayeredStream implements PeerStream {
  readonly peer: string
  readonly kind: NodeKind | undefined
  readonly purpose: Purpose
  readonly isDialled: boolean
  readonly way: PeerStream['way']
  readonly address: string
  readonly via: PeerStream['via']
  readonly isCompressed: boolean | undefined
  protected readonly below: PeerStream
  protected readonly clock: Clock
  /** Set by `write`, so that a layer's own traffic causes no `drained`. */
  protected needsDrain = false
  #listener: StreamListener | undefined = undefined
  #unread: Uint8Array[] = []
  #unreadBytes = 0
  #end: { readonly fault: Error | undefined } | undefined = undefined
  #isEndReported = false

  /** @param info what differs from the stream below */
  constructor(below: PeerStream, clock: Clock, info: Partial<StreamInfo> = {}) {
    this.below = below
    this.clock = clock
    this.peer = info.peer ?? below.peer
    this.kind = info.kind ?? below.kind
    this.purpose = info.purpose ?? below.purpose
    this.isDialled = info.isDialled ?? below.isDialled
    this.way = info.way ?? below.way
    this.address = info.address ?? below.address
    this.via = info.via ?? below.via
    this.isCompressed = info.isCompressed ?? below.isCompressed
    // No stream calls its listener from within `listen`, so the subclass is constructed before the first event.
    below.listen({
      data: (bytes) => {
        if (!this.isOver) this.receive(bytes)
      },
      drained: () => this.notifyDrained(),
      closed: (fault) => this.belowClosed(fault),
    })
  }

  get queuedBytes(): number {
    return this.below.queuedBytes
  }

  write(bytes: Uint8Array): void {
    this.needsDrain = true
    this.below.write(bytes)
  }

  listen(listener: StreamListener): void {
    this.#listener = listener
    this.clock.soon(() => this.#flush())
  }

  close(): void {
    this.below.close()
  }

  abort(why: Error): void {
    if (this.isOver) return
    this.#unread = []
    this.finish(why)
    this.below.abort(why)
  }

  protected get isOver(): boolean {
    return this.#end !== undefined
  }

  /** Handles bytes from below. */
  protected receive(bytes: Uint8Array): void {
    this.deliver(bytes)
  }

  protected belowClosed(fault: Error | undefined): void {
    this.finish(fault)
  }

  protected deliver(bytes: Uint8Array): void {
    if (this.isOver || bytes.byteLength === 0) return
    if (this.#listener !== undefined && this.#unread.length === 0) return this.#listener.data(bytes)
    this.#unread.push(new Uint8Array(bytes))
    this.#unreadBytes += bytes.byteLength
    if (this.#unreadBytes > unreadBytesMax) this.abort(new Error('the read buffer overflowed'))
  }

  protected notifyDrained(): void {
    if (!this.needsDrain || this.isOver || this.queuedBytes > 0) return
    this.needsDrain = false
    this.#listener?.drained()
  }

  /** Reports the end to the listener, after any unread data. */
  protected finish(fault: Error | undefined): void {
    if (this.isOver) return
    this.#end = { fault }
    this.clock.soon(() => this.#flush())
  }

  #flush(): void {
    const listener = this.#listener
    if (listener === undefined) return
    for (let bytes = this.#unread.shift(); bytes !== undefined; bytes = this.#unread.shift())
      listener.data(bytes)
    if (this.#end === undefined || this.#isEndReported) return
    this.#isEndReported = true
    listener.closed(this.#end.fault)
  }
}
