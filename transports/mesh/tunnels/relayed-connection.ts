// A relay's part of one connection: copies encrypted bytes between the previous and the next node.
import { tunnelIdleMsMax, tunnelWindowBytesMax } from './tunnel-stream.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'
import type { RelayThrottle, ThrottledQueue } from './relay-throttle.ts'

/** Bytes that a relay buffers in each direction of a connection: twice what the window allows. */
export const relayBufferBytesMax: number = 2 * tunnelWindowBytesMax
/** Bytes that a node buffers for a link probe, which sends one byte at a time. */
export const echoBufferBytesMax = 1_024

/** Shared by all `local` and `proxy` neighbours. No peer id is empty. */
const untrustedAccount = ''

export interface RelayDeps {
  readonly clock: Clock
  readonly throttle: RelayThrottle
  forwarded(bytes: number): void
  /** An endpoint ignored the flow-control window. */
  overflowed(): void
}

export function isTrusted({ kind }: PeerStream): boolean {
  return kind === 'initial' || kind === 'trusted'
}

/** Forwards both directions. Resolves when both streams have ended and nothing is buffered. */
export async function relayBetween(one: PeerStream, other: PeerStream, deps: RelayDeps): Promise<void> {
  const there = new Forwarder(one, other, relayBufferBytesMax, deps)
  const back = new Forwarder(other, one, relayBufferBytesMax, deps)
  await Promise.all([there.run(back), back.run(there)])
}

/** Returns every byte to its sender. */
export function echo(stream: PeerStream, deps: RelayDeps): void {
  const forwarder = new Forwarder(stream, stream, echoBufferBytesMax, { ...deps, forwarded: () => undefined })
  void forwarder.run(forwarder)
}

/** One direction of a connection. */
class Forwarder {
  readonly #from: PeerStream
  readonly #to: PeerStream
  readonly #bufferBytes: number
  readonly #deps: RelayDeps
  readonly #queue: ThrottledQueue
  #forwardedMs: number
  #idle: Alarm | undefined = undefined
  #isSourceClosed = false

  constructor(from: PeerStream, to: PeerStream, bufferBytes: number, deps: RelayDeps) {
    this.#from = from
    this.#to = to
    this.#bufferBytes = bufferBytes
    this.#deps = deps
    this.#forwardedMs = deps.clock.now()
    // What an untrusted node receives counts too, or it could use the quota of every node that responds to it.
    this.#queue = deps.throttle.open(isTrusted(from) && isTrusted(to) ? from.peer : untrustedAccount, {
      write: (bytes) => {
        this.#forwardedMs = deps.clock.now()
        to.write(bytes)
        deps.forwarded(bytes.byteLength)
      },
      emptied: () => {
        if (this.#isSourceClosed) to.close()
      },
    })
  }

  /** Resolves when the source has ended. */
  run(reverse: Forwarder): Promise<void> {
    this.#checkIdle()
    return new Promise((resolve) => {
      this.#from.listen({
        data: (bytes) => this.#receive(bytes),
        drained: () => undefined,
        closed: (fault) => {
          this.#idle?.cancel()
          this.#isSourceClosed = true
          reverse.#queue.discard()
          if (fault !== undefined) this.#abort(fault)
          else if (this.#queue.waitingBytes === 0) this.#to.close()
          resolve()
        },
      })
    })
  }

  #receive(bytes: Uint8Array): void {
    this.#queue.push(bytes)
    if (this.#queue.waitingBytes + this.#to.queuedBytes <= this.#bufferBytes) return
    this.#deps.overflowed()
    this.#abort(new Error('the relayed connection exceeded its window'))
  }

  #checkIdle(): void {
    const { clock } = this.#deps
    const endMs = this.#forwardedMs + tunnelIdleMsMax
    if (clock.now() >= endMs) this.#abort(new Error('the relayed connection is idle'))
    else this.#idle = clock.alarm(endMs, () => this.#checkIdle())
  }

  #abort(why: Error): void {
    this.#queue.discard()
    this.#from.abort(why)
    this.#to.abort(why)
  }
}
