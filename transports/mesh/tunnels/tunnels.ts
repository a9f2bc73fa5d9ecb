// Opens, accepts and relays `mesh` streams, within the limits on relayed connections.
import { Fault } from '../../../runtime/faults/fault.ts'
import { CompressedStream } from './compressed-stream.ts'
import { dialStaggered } from './staggered-dial.ts'
import { encodeRequest, RequestStream } from './tunnel-request.ts'
import { echo, isTrusted, relayBetween } from './relayed-connection.ts'
import { RelayThrottle } from './relay-throttle.ts'
import { LayeredStream } from './layered-stream.ts'
import { TunnelStream } from './tunnel-stream.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DialTarget, PeerId, PeerStream, Transport } from '../../../runtime/contracts/transport.ts'
import type { OpenRequest } from '../routes/peer-route.ts'
import type { Via } from '../routes/path-policy.ts'
import type { RelayDeps } from './relayed-connection.ts'
import type { MeshRequest, TunnelRequest } from './tunnel-request.ts'

/** Connections that one node relays. Those that come from `local` and `proxy` nodes may take half. */
export const relayedConnectionsMax = 128
/** Mesh streams from one node to one neighbour. The neighbour's other inbound connections stay free for sessions. */
export const neighbourTunnelsMax = 48
/** Timeout for connecting to the next node, and for the end-to-end handshake. */
export const tunnelOpenMsMax = 10_000

export interface TunnelsDeps {
  readonly clock: Clock
  readonly transport: Transport
  readonly isRouting: boolean
  readonly isRelay: boolean
  readonly relayBytesPerSecond: number
  readonly compresses: boolean
  /** A node's addresses from this node's own records. A relay never dials an address that a peer supplied. */
  addressesOf(peer: PeerId): readonly string[]
  /** False for revoked peers. */
  admits(peer: PeerId): boolean
  opened(stream: PeerStream): void
  /** The dialler asked to keep the connection on its path. */
  pinned(peer: PeerId, via: Via, ms: number): void
  refused(reason: string): void
}

/** What a node carries for others. */
export interface RelayStatistics {
  readonly connections: number
  /** Bytes forwarded since the start. */
  readonly bytes: number
  /** Bytes that had to wait for the quota. */
  readonly throttledBytes: number
  /** The quota. */
  readonly bytesPerSecond: number
}

export class Tunnels {
  readonly #deps: TunnelsDeps
  /** Inbound streams. */
  readonly #inbound = new Set<PeerStream>()
  /** The inbound streams that are relayed. One stays here after its end until its buffered data is forwarded. */
  readonly #relayed = new Set<PeerStream>()
  /** Outbound streams and dials, by neighbour. */
  readonly #outbound = new Map<PeerId, number>()
  readonly #pending = new Map<PeerStream, AbortController>()
  readonly #relayDeps: RelayDeps
  #relayedBytes = 0

  constructor(deps: TunnelsDeps) {
    this.#deps = deps
    this.#relayDeps = {
      clock: deps.clock,
      throttle: new RelayThrottle(deps.clock, deps.relayBytesPerSecond),
      forwarded: (bytes) => void (this.#relayedBytes += bytes),
      overflowed: () => deps.refused('relay-overflow'),
    }
  }

  get relayed(): RelayStatistics {
    const { throttledBytes, bytesPerSecond } = this.#relayDeps.throttle
    return { connections: this.#relayed.size, bytes: this.#relayedBytes, throttledBytes, bytesPerSecond }
  }

  /** Whether this node can relay one more connection to a neighbour. */
  relaysTo(next: PeerId): boolean {
    const { isRelay, addressesOf } = this.#deps
    if (!isRelay || this.#relayed.size >= relayedConnectionsMax) return false
    return (this.#outbound.get(next) ?? 0) < neighbourTunnelsMax && addressesOf(next).length > 0
  }

  /** @throws {Fault} `peer-unreachable` `peer-refused` */
  async open(request: OpenRequest, signal: CancelSignal): Promise<PeerStream> {
    const { target, purpose, via, pinMs, isCompressed } = request
    const { transport } = this.#deps
    const [first] = via
    if (purpose === 'mesh' || (first === undefined && !isCompressed))
      return await dialStaggered(this.#deps, target, purpose, signal)
    const path = [transport.peer, ...via, target.peer]
    const tunnel: TunnelRequest = { type: 'tunnel', path, purpose, pinMs, isCompressed }
    const stream = await this.#dial(first === undefined ? target : this.#targetOf(first), tunnel, signal)
    return await this.#terminate(stream, tunnel, signal)
  }

  /** Opens a direct stream on which the peer echoes. */
  openEcho(peer: PeerId, signal: CancelSignal): Promise<PeerStream> {
    return this.#dial(this.#targetOf(peer), { type: 'echo' }, signal)
  }

  accept(below: PeerStream): void {
    const fromPeer = [...this.#inbound].filter(({ peer }) => peer === below.peer)
    if (fromPeer.length >= neighbourTunnelsMax) return this.#refuse(below, 'tunnels-full')
    const stream: PeerStream = new RequestStream(below, this.#deps.clock, {
      request: (request) => this.#serve(request, stream),
      malformed: () => this.#deps.refused('tunnel-malformed'),
      ended: () => {
        this.#inbound.delete(stream)
        this.#pending.get(stream)?.abort()
      },
    })
    this.#inbound.add(stream)
  }

  #serve(request: MeshRequest, stream: PeerStream): void {
    const { transport, admits, isRouting } = this.#deps
    if (request.type === 'echo') return echo(stream, this.#relayDeps)
    const { path } = request
    const at = path.indexOf(transport.peer)
    if (at < 1 || path[at - 1] !== stream.peer) return this.#refuse(stream, 'tunnel-malformed')
    if (!path.every((peer) => admits(peer))) return this.#refuse(stream, 'peer-revoked')
    if ((at > 1 && stream.kind === 'local') || (path.length > 2 && !isRouting))
      return this.#refuse(stream, 'relay-forbidden')
    const next = path[at + 1]
    if (next === undefined) void this.#setUp(stream, (signal) => this.#receive(stream, request, signal))
    else void this.#relay(stream, request, next)
  }

  async #receive(stream: PeerStream, request: TunnelRequest, signal: CancelSignal): Promise<void> {
    const opened = await this.#terminate(stream, request, signal)
    if (request.pinMs > 0) this.#deps.pinned(opened.peer, opened.via ?? [], request.pinMs)
    this.#deps.opened(opened)
  }

  async #relay(stream: PeerStream, request: TunnelRequest, next: PeerId): Promise<void> {
    if (!this.#deps.isRelay) return this.#refuse(stream, 'relay-forbidden')
    const hasShare =
      isTrusted(stream) ||
      [...this.#relayed].filter((one) => !isTrusted(one)).length < relayedConnectionsMax / 2
    if (!hasShare || !this.relaysTo(next)) return this.#refuse(stream, 'relay-full')
    this.#relayed.add(stream)
    const onward = await this.#setUp(stream, (signal) => this.#dial(this.#targetOf(next), request, signal))
    if (onward !== undefined) await relayBetween(stream, onward, this.#relayDeps)
    this.#relayed.delete(stream)
  }

  /** Runs the rest of an inbound stream's setup, which ends with the stream or after a timeout. */
  async #setUp<T>(stream: PeerStream, run: (signal: CancelSignal) => Promise<T>): Promise<T | undefined> {
    const { clock } = this.#deps
    const controller = new AbortController()
    const timeout = clock.alarm(clock.now() + tunnelOpenMsMax, () => controller.abort())
    this.#pending.set(stream, controller)
    try {
      return await run(controller.signal)
    } catch (error) {
      if (Fault.is(error) && error.code === 'peer-refused') this.#deps.refused(error.code)
      stream.abort(new Error('the tunnel could not be opened', { cause: error }))
      return undefined
    } finally {
      timeout.cancel()
      this.#pending.delete(stream)
    }
  }

  /** Adds the layers of an endpoint. With relays, the peer is authenticated end to end, whatever the path claims. */
  async #terminate(below: PeerStream, request: TunnelRequest, signal: CancelSignal): Promise<PeerStream> {
    const { transport, clock, compresses } = this.#deps
    const { purpose, isCompressed } = request
    const path = below.isDialled ? request.path : request.path.toReversed()
    const via = path.slice(1, -1)
    let stream = below
    if (via.length > 0) {
      const info = {
        peer: path.at(-1) ?? '',
        purpose,
        via,
        way: 'routed',
        address: `via ${via.join(' ')}`,
      } as const
      stream = await transport.secure(new TunnelStream(below, clock, info), signal)
    }
    return isCompressed ? new CompressedStream(stream, clock, purpose, compresses) : stream
  }

  async #dial(
    target: DialTarget & { peer: PeerId },
    request: MeshRequest,
    signal: CancelSignal,
  ): Promise<PeerStream> {
    const { peer } = target
    const count = (change: number): void => {
      const next = (this.#outbound.get(peer) ?? 0) + change
      if (next === 0) this.#outbound.delete(peer)
      else this.#outbound.set(peer, next)
    }
    if ((this.#outbound.get(peer) ?? 0) >= neighbourTunnelsMax) {
      this.#deps.refused('tunnels-full')
      throw new Fault(
        'peer-unreachable',
        `Cannot open a tunnel to ${peer}: ${neighbourTunnelsMax} are open`,
        {
          hint: 'Repair the direct links, or add nodes that can relay.',
        },
      )
    }
    count(1)
    try {
      const stream = await dialStaggered(this.#deps, target, 'mesh', signal)
      stream.write(encodeRequest(request))
      return new CountedStream(stream, this.#deps.clock, () => count(-1))
    } catch (error) {
      count(-1)
      throw error
    }
  }

  #targetOf(peer: PeerId): DialTarget & { peer: PeerId } {
    return { peer, addresses: this.#deps.addressesOf(peer) }
  }

  #refuse(stream: PeerStream, reason: string): void {
    this.#deps.refused(reason)
    stream.abort(new Error(reason))
  }
}

class CountedStream extends LayeredStream {
  readonly #ended: () => void

  constructor(below: PeerStream, clock: Clock, ended: () => void) {
    super(below, clock)
    this.#ended = ended
  }

  protected override finish(fault: Error | undefined): void {
    if (!this.isOver) this.#ended()
    super.finish(fault)
  }
}
