// A transport that carries each connection over the best path to its peer, directly or through other nodes.
//
// It only chooses which stream a session gets. The session retransmits across a switch as it does across any
// reconnect, so order and delivery do not depend on this layer.
import { Fault } from '../../runtime/faults/fault.ts'
import { checkMeshOptions } from './mesh-options.ts'
import { cheapest, isSamePath, isSimplePath, pathRelaysMax } from './routes/path-policy.ts'
import { meshRelayBytesPerSecondDefault } from './tunnels/relay-throttle.ts'
import { proxyOf } from './tunnels/staggered-dial.ts'
import { RouteTable, routeTickMs } from './routes/route-table.ts'
import { Tunnels } from './tunnels/tunnels.ts'
import { pause } from '../../runtime/time/pause.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type {
  DialTarget,
  NodeKind,
  PeerId,
  PeerStream,
  Purpose,
  Transport,
  TransportListener,
} from '../../runtime/contracts/transport.ts'
import type { MeshOptions } from './mesh-options.ts'
import type { MeshConnection } from './routes/path-monitor.ts'
import type { Path, Via } from './routes/path-policy.ts'
import type { PeerRoute } from './routes/peer-route.ts'
import type { RouteTableDeps } from './routes/route-table.ts'
import type { RelayStatistics, TunnelsDeps } from './tunnels/tunnels.ts'

/** How long `reroute` waits for a neighbour to offer another path. */
const offerWaitMs = 1_500

export interface MeshDeps
  extends
    Pick<TunnelsDeps, 'clock' | 'transport' | 'addressesOf' | 'admits' | 'refused'>,
    Pick<RouteTableDeps, 'connections' | 'sendsHeartbeats' | 'changed'> {
  readonly kind: NodeKind
  readonly options: MeshOptions
}

export class Mesh implements Transport {
  readonly peer: PeerId
  readonly #deps: MeshDeps
  readonly #tunnels: Tunnels
  readonly #table: RouteTable
  #listener: TransportListener | undefined = undefined
  #isClosed = false

  /** @throws {Fault} `argument-invalid` */
  constructor(deps: MeshDeps) {
    checkMeshOptions(deps.options)
    const { isRouting = true, isRelay = true, compressAboveMs } = deps.options
    this.#deps = deps
    this.peer = deps.transport.peer
    // A proxy cannot open a circuit through itself, so it must not offer a path that needs one.
    const addressesOf = (peer: PeerId): readonly string[] =>
      deps.addressesOf(peer).filter((address) => proxyOf(address) !== this.peer)
    const tunnels = new Tunnels({
      ...deps,
      addressesOf,
      isRouting,
      isRelay: isRouting && isRelay && deps.kind !== 'local',
      relayBytesPerSecond: deps.options.relayBytesPerSecond ?? meshRelayBytesPerSecondDefault,
      compresses: compressAboveMs !== undefined,
      opened: (stream) => this.#listener?.opened(stream),
      pinned: (peer, via, ms) => this.#table.routes.get(peer)?.pin(via, ms),
    })
    this.#tunnels = tunnels
    this.#table = new RouteTable({
      ...deps,
      self: this.peer,
      isRouting,
      compressAboveMs,
      open: (request, signal) => tunnels.open(request, signal),
      openProbe: (peer, signal) => tunnels.openEcho(peer, signal),
      relaysTo: (neighbour) => tunnels.relaysTo(neighbour),
      canDial: (peer) => addressesOf(peer).length > 0,
      malformed: () => deps.refused('mesh-malformed'),
    })
  }

  get addresses(): readonly string[] {
    return this.#deps.transport.addresses
  }

  get routes(): ReadonlyMap<PeerId, PeerRoute> {
    return this.#table.routes
  }

  /** What this node carries for others. The byte counts include a proxy's circuits. */
  get relayed(): RelayStatistics {
    const own = this.#tunnels.relayed
    const { bytes = 0, throttledBytes = 0 } = this.#deps.transport.circuitTraffic ?? {}
    return { ...own, bytes: own.bytes + bytes, throttledBytes: own.throttledBytes + throttledBytes }
  }

  async listen(listener: TransportListener): Promise<void> {
    this.#listener = listener
    await this.#deps.transport.listen({
      opened: (stream) =>
        stream.purpose === 'mesh' ? this.#tunnels.accept(stream) : listener.opened(stream),
      readdressed: () => listener.readdressed(),
    })
    if (!this.#isClosed) this.#table.start()
  }

  dial(target: DialTarget, purpose: Purpose, signal: CancelSignal): Promise<PeerStream> {
    if (target.peer === undefined || this.#isClosed) return this.#deps.transport.dial(target, purpose, signal)
    return this.#table.routeTo(target.peer).dial(target, purpose, signal)
  }

  secure(stream: PeerStream, signal: CancelSignal): Promise<PeerStream> {
    return this.#deps.transport.secure(stream, signal)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#table.close()
    await this.#deps.transport.close()
  }

  /** A session has a new stream. */
  attached(connection: MeshConnection): void {
    this.#table.routeTo(connection.peer).follow(connection)
  }

  /** Handles a mesh control message. */
  receive(connection: MeshConnection, bytes: Uint8Array): void {
    this.#table.receive(connection, bytes)
  }

  /**
   * Moves the connection to a node onto another path, and keeps it there for `pinMs` unless that path fails.
   * @param via the relays; empty for the direct link, undefined for the best path other than the current one
   * @param name the node's name, for messages
   * @throws {Fault} `route-unavailable`
   */
  async reroute(peer: PeerId, via: Via | undefined, pinMs: number, name: string = peer): Promise<void> {
    const route = this.#table.routeTo(peer)
    if (this.#deps.options.isRouting === false) throw unavailable(name, 'routing is turned off on this node')
    if (via !== undefined && !isSimplePath([this.peer, ...via, peer]))
      throw unavailable(name, `a path may have up to ${pathRelaysMax} relays and no node twice`)
    const path = via === undefined ? await this.#otherPath(route) : { via, costMs: 250 }
    if (path === undefined) throw unavailable(name, 'no neighbour offers another path')
    const before = route.current?.stream
    route.pin(path.via, path.via.length === 0 ? 0 : pinMs)
    route.switchTo(path)
    while (route.isSwitching && !this.#isClosed) await pause(this.#deps.clock, routeTickMs)
    const { current } = route
    if (current !== undefined && current.stream !== before && isSamePath(current.via, path.via)) return
    route.pin(path.via, 0)
    throw unavailable(name, 'the path did not respond, or a relay refused it')
  }

  async #otherPath(route: PeerRoute): Promise<Path | undefined> {
    for (let waitedMs = 0; waitedMs < offerWaitMs && !this.#isClosed; waitedMs += routeTickMs) {
      this.#table.query([route.peer])
      await pause(this.#deps.clock, routeTickMs)
      const via = route.current?.via ?? []
      const path = cheapest(route.alternatives.filter((other) => !isSamePath(other.via, via)))
      if (path !== undefined) return path
    }
    return undefined
  }
}

function unavailable(name: string, reason: string): Fault {
  return new Fault('route-unavailable', `Cannot reroute the connection to "${name}": ${reason}`, {
    hint: 'Run "routes" to see which links work.',
  })
}
