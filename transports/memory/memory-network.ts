// A deterministic in-process network with latency, partitions and resets, driven by a clock and a seed.
import { MemoryNode } from './memory-network-node.ts'
import { MemoryStreamPair } from './memory-stream.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { MemoryNodeOptions, NetworkView } from './memory-network-node.ts'
import type { PeerId } from '../../runtime/contracts/transport.ts'
import type { MemoryStreamDeps } from './memory-stream.ts'
import type { PipeShape } from './memory-stream-pipe.ts'

/** Dial timeout. */
export const dialMsDefault = 5_000

export interface MemoryNetworkOptions {
  readonly clock: Clock
  readonly random: Random
  /** The default where `shapeOf` returns undefined. */
  readonly shape?: PipeShape
  /** Network conditions from one node to another. Must return the same for each call. */
  shapeOf?(from: PeerId, to: PeerId): PipeShape | undefined
  /** Default `dialMsDefault`. */
  readonly dialMs?: number
  /** Called for each new stream before either end receives it. */
  opened?(pair: MemoryStreamPair): void
}

export interface Partition {
  readonly from: readonly PeerId[]
  readonly to: readonly PeerId[]
  /** Blocks only traffic from `from` to `to`. */
  readonly isOneWay?: boolean
  /** `drop` delays traffic until the partition heals; `reset` breaks streams and fails dials immediately. */
  readonly flavour: 'drop' | 'reset'
}

export class MemoryNetwork implements NetworkView {
  readonly options: MemoryNetworkOptions
  readonly #nodes = new Map<PeerId, MemoryNode>()
  readonly #pairs = new Set<MemoryStreamPair>()
  readonly #partitions = new Set<Partition>()
  readonly #stopped = new Set<PeerId>()
  readonly #delays = new Set<{ readonly peer: PeerId; readonly ms: number }>()
  #dials = 0

  constructor(options: MemoryNetworkOptions) {
    this.options = options
  }

  get dialMs(): number {
    return this.options.dialMs ?? dialMsDefault
  }

  /** Adds a node; one that crashed is replaced. */
  node(peer: PeerId, options: MemoryNodeOptions = {}): MemoryNode {
    const node = new MemoryNode(this, peer, { ...options, clock: options.clock ?? this.options.clock })
    this.#nodes.set(peer, node)
    return node
  }

  /** Streams that are open between two nodes, or all. */
  streams(one?: PeerId, other?: PeerId): MemoryStreamPair[] {
    const pairs = [...this.#pairs]
    if (one === undefined) return pairs
    return pairs.filter((pair) => (other === undefined ? pair.has(one) : pair.isBetween(one, other)))
  }

  /** Breaks the streams between two nodes, or all of one. */
  break(one: PeerId, other?: PeerId): void {
    for (const pair of this.streams(one, other)) pair.break()
  }

  /** @returns a function that heals the partition */
  partition(partition: Partition): () => void {
    this.#partitions.add(partition)
    if (partition.flavour === 'reset') {
      for (const pair of this.#pairs) if (this.#isCut(pair, partition)) pair.break()
    }
    return () => {
      this.#partitions.delete(partition)
      this.#resumeStreams()
    }
  }

  /** Adds `ms` to a node's traffic on paths that have latency. Returns a function that removes the delay. */
  clog(peer: PeerId, ms: number): () => void {
    const clog = { peer, ms }
    this.#delays.add(clog)
    return () => void this.#delays.delete(clog)
  }

  /** Pauses the node's traffic, as SIGSTOP would. */
  stop(peer: PeerId): void {
    this.#stopped.add(peer)
  }

  /** Undoes `stop`. */
  resume(peer: PeerId): void {
    this.#stopped.delete(peer)
    this.#resumeStreams()
  }

  /** Kills a node: it receives no further events and its peers see their streams break. */
  crash(peer: PeerId): void {
    this.#nodes.get(peer)?.crash()
    this.#nodes.delete(peer)
    for (const pair of this.streams(peer)) {
      const [dead, other] = pair.dialler.self === peer ? pair.ends : [pair.acceptor, pair.dialler]
      dead.abort(new Error('the node has crashed'))
      dead.crash()
      if (other.isOver) this.#pairs.delete(pair)
    }
  }

  /** The node at an address, if it listens. */
  at(address: string): MemoryNode | undefined {
    return [...this.#nodes.values()].find((node) => node.isListening && node.addresses.includes(address))
  }

  isBlocked(from: PeerId, to: PeerId): boolean {
    if (this.#stopped.has(from) || this.#stopped.has(to)) return true
    return this.#find(from, to) !== undefined
  }

  /** Whether a dial succeeds, is reset, or times out (a `drop` partition or a stopped node). */
  way(from: PeerId, to: PeerId): 'free' | 'drop' | 'reset' {
    if (this.#stopped.has(from) || this.#stopped.has(to)) return 'drop'
    return (this.#find(from, to) ?? this.#find(to, from))?.flavour ?? 'free'
  }

  shapeOf(from: PeerId, to: PeerId): PipeShape {
    return this.options.shapeOf?.(from, to) ?? this.options.shape ?? {}
  }

  open(deps: Pick<MemoryStreamDeps, 'purpose' | 'way' | 'ends'>): MemoryStreamPair {
    this.#dials++
    const pair = new MemoryStreamPair({
      ...deps,
      random: this.options.random.fork(`stream ${this.#dials}`),
      shapeOf: (from, to) => this.shapeOf(from, to),
      isBlocked: (from, to) => this.isBlocked(from, to),
      delayMs: (from, to) => this.delayMs(from, to),
      over: (over) => this.#pairs.delete(over),
    })
    this.#pairs.add(pair)
    this.options.opened?.(pair)
    return pair
  }

  /** @internal */
  delayMs(from: PeerId, to: PeerId): number {
    let delayMs = 0
    for (const { peer, ms } of this.#delays) if (peer === from || peer === to) delayMs += ms
    return delayMs
  }

  #find(from: PeerId, to: PeerId): Partition | undefined {
    for (const partition of this.#partitions) if (stops(partition, from, to)) return partition
    return undefined
  }

  #isCut({ dialler: { self, peer } }: MemoryStreamPair, partition: Partition): boolean {
    return stops(partition, self, peer) || stops(partition, peer, self)
  }

  #resumeStreams(): void {
    for (const pair of this.#pairs) pair.resume()
  }
}

function stops({ from, to, isOneWay = false }: Partition, sender: PeerId, receiver: PeerId): boolean {
  if (from.includes(sender) && to.includes(receiver)) return true
  return !isOneWay && from.includes(receiver) && to.includes(sender)
}
