// The transport of one node in an in-memory network.
import { Fault } from '../../runtime/faults/fault.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { secureInMemory } from './memory-handshake.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type {
  DialTarget,
  NodeKind,
  PeerId,
  PeerStream,
  Purpose,
  Transport,
  TransportListener,
} from '../../runtime/contracts/transport.ts'
import type { MemoryStreamPair, MemoryStreamDeps } from './memory-stream.ts'
import type { PipeShape } from './memory-stream-pipe.ts'

/** The network operations that a node uses. */
export interface NetworkView {
  /** Dial timeout. */
  readonly dialMs: number
  at(address: string): MemoryNode | undefined
  /** Whether a dial succeeds, times out or is reset. */
  way(from: PeerId, to: PeerId): 'free' | 'drop' | 'reset'
  shapeOf(from: PeerId, to: PeerId): PipeShape
  /** What clogs add in each direction. */
  delayMs(from: PeerId, to: PeerId): number
  streams(peer: PeerId): readonly MemoryStreamPair[]
  open(deps: Pick<MemoryStreamDeps, 'purpose' | 'way' | 'ends'>): MemoryStreamPair
}

export interface MemoryNodeOptions {
  /** Defaults to the network's clock. */
  readonly clock?: Clock
  /** Default `memory/PEER`. One that ends in `/p2p-circuit` is reached through a relay. */
  readonly addresses?: readonly string[]
  /** The node kind in its simulated certificate. Default `trusted`. */
  readonly kind?: NodeKind
  /** Whether to accept a peer; checked on both sides. Accepts all by default. */
  admits?(peer: PeerId): boolean
}

/** The result of dialling one address. */
type DialResult = PeerStream | 'unreachable' | 'closed' | 'refused'

export class MemoryNode implements Transport {
  readonly peer: PeerId
  readonly kind: NodeKind
  readonly clock: Clock
  readonly #network: NetworkView
  readonly #options: MemoryNodeOptions
  #addresses: readonly string[]
  #listener: TransportListener | undefined = undefined
  #isOver = false

  constructor(ways: NetworkView, peer: PeerId, options: MemoryNodeOptions & { readonly clock: Clock }) {
    this.#network = ways
    this.#options = options
    this.peer = peer
    this.kind = options.kind ?? 'trusted'
    this.clock = options.clock
    this.#addresses = options.addresses ?? [`memory/${peer}`]
  }

  get addresses(): readonly string[] {
    return this.#addresses
  }

  get isListening(): boolean {
    return this.#listener !== undefined && !this.#isOver
  }

  async listen(listener: TransportListener): Promise<void> {
    invariant(this.#listener === undefined, 'A transport was given a second listener')
    this.#listener = listener
    await Promise.resolve()
  }

  async dial(target: DialTarget, purpose: Purpose, signal: CancelSignal): Promise<PeerStream> {
    let refused = false
    let closed = 0
    for (const address of target.addresses) {
      if (this.#isOver || signal.aborted) break
      const found = await this.#dialAddress(address, target.peer, purpose, signal)
      if (found === 'refused') refused = true
      else if (found === 'closed') closed++
      else if (found !== 'unreachable') return found
    }
    throw refused
      ? refusedFault(target)
      : unreachableFault(target, closed > 0 && closed === target.addresses.length)
  }

  secure(stream: PeerStream, signal: CancelSignal): Promise<PeerStream> {
    return secureInMemory(stream, this, signal)
  }

  async close(): Promise<void> {
    this.#isOver = true
    for (const pair of this.#network.streams(this.peer)) {
      for (const end of pair.ends)
        if (end.self === this.peer) end.abort(new Error('the transport was closed'))
    }
    await Promise.resolve()
  }

  /** Changes the node's addresses. */
  readdress(addresses: readonly string[]): void {
    this.#addresses = addresses
    this.clock.later(() => {
      if (!this.#isOver) this.#listener?.readdressed()
    })
  }

  admits(peer: PeerId): boolean {
    return this.#options.admits?.(peer) ?? true
  }

  accept(stream: PeerStream): void {
    this.clock.later(() => {
      if (this.isListening) this.#listener?.opened(stream)
      else stream.abort(new Error('the peer is no longer listening'))
    })
  }

  /** Simulates a crash: the node receives no further events. */
  crash(): void {
    this.#isOver = true
  }

  #roundTripMs(other: MemoryNode | undefined): number {
    if (other === undefined) return 0
    const ways = [this.#network.shapeOf(this.peer, other.peer), this.#network.shapeOf(other.peer, this.peer)]
    const cloggedMs = this.#network.delayMs(this.peer, other.peer)
    return ways.reduce((sum, { latencyMs = 0 }) => sum + latencyMs + (latencyMs > 0 ? cloggedMs : 0), 0)
  }

  /** Dials one address. Takes a round trip, or the dial timeout if packets are dropped. */
  async #dialAddress(
    address: string,
    peer: PeerId | undefined,
    purpose: Purpose,
    signal: CancelSignal,
  ): Promise<DialResult> {
    const other = this.#network.at(address)
    const way = other === undefined ? 'reset' : this.#network.way(this.peer, other.peer)
    const isSilent = way === 'drop'
    await this.#sleep(isSilent ? this.#network.dialMs : this.#roundTripMs(other), signal)
    if (signal.aborted || this.#isOver) return 'unreachable'
    // Connection refused.
    if (other === undefined || (!other.isListening && !isSilent)) return 'closed'
    if (isSilent || this.#network.way(this.peer, other.peer) !== 'free') return 'unreachable'
    if (peer !== undefined && other.peer !== peer) return 'refused'
    if (!other.admits(this.peer) || !this.admits(other.peer)) return 'refused'
    const here = { peer: this.peer, kind: this.kind, clock: this.clock, address: this.addresses[0] ?? '' }
    const there = { peer: other.peer, kind: other.kind, clock: other.clock, address }
    const way2 = address.endsWith('/p2p-circuit') ? 'relayed' : 'direct'
    const pair = this.#network.open({ purpose, way: way2, ends: [here, there] })
    other.accept(pair.acceptor)
    return pair.dialler
  }

  async #sleep(ms: number, signal: CancelSignal): Promise<void> {
    const { clock } = this
    await new Promise<void>((resolve) => {
      if (ms === 0) return clock.later(resolve)
      const alarm = clock.alarm(clock.now() + ms, end)
      function end(): void {
        alarm.cancel()
        signal.removeEventListener('abort', end)
        resolve()
      }
      signal.addEventListener('abort', end, { once: true })
    })
  }
}

function nameOf({ peer, addresses }: DialTarget): string {
  return `${peer ?? 'a node'} at ${addresses.length === 0 ? 'no address' : addresses.join(', ')}`
}

function unreachableFault(target: DialTarget, isRefused: boolean): Fault {
  return new Fault('peer-unreachable', `Cannot dial ${nameOf(target)}: no response`, {
    hint: 'Check that the node is running and reachable.',
    details: { peer: target.peer, addresses: target.addresses, isRefused },
  })
}

function refusedFault(target: DialTarget): Fault {
  return new Fault('peer-refused', `Cannot dial ${nameOf(target)}: one side rejected the other's identity`, {
    hint: 'Check that both nodes belong to the same cluster and that neither is revoked.',
    details: { peer: target.peer, addresses: target.addresses },
  })
}
