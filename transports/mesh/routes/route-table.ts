// Holds the route to each node and exchanges routes with neighbours: a path-vector protocol that runs on demand.
//
// A node asks only about destinations that it cannot reach well, so a healthy cluster exchanges nothing but probes.
// A neighbour offers only paths that carry its own session and have just responded, so routes to a dead node
// disappear in one round.
import { nextTickMs } from '../../../runtime/time/next-tick.ts'
import { EventLoopLag } from '../../../runtime/cluster/failure/event-loop-lag.ts'
import { decodeMeshMessage, encodeJson, queryPeersMax } from './mesh-message.ts'
import { isSimplePath, relayCostMs } from './path-policy.ts'
import { PeerRoute } from './peer-route.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'
import type { MeshMessage, Offer } from './mesh-message.ts'
import type { MeshConnection } from './path-monitor.ts'
import type { PeerRouteDeps } from './peer-route.ts'

export const routeTickMs = 100
/** Neighbours that one round of route queries asks in turn. */
export const queryNeighboursMax = 8
/** The query interval while all paths work but some could be better, and the longest one after a failure. */
const relaxedQueryMs = 2_000
const urgentQueryMs = 1_000
/** With more connections than this, probes and queries slow down so that their rate per node stays constant. */
const fullRateConnections = 16
/** A stall at least this long makes a probe's delay meaningless. */
const stallMs = 50

export interface RouteTableDeps extends Pick<
  PeerRouteDeps,
  'compressAboveMs' | 'sendsHeartbeats' | 'open' | 'openProbe' | 'changed'
> {
  readonly self: PeerId
  readonly clock: Clock
  readonly isRouting: boolean
  /** The latest connection to each node. */
  connections(): Iterable<MeshConnection>
  /** Whether this node would relay a connection to a neighbour now. */
  relaysTo(neighbour: PeerId): boolean
  canDial(peer: PeerId): boolean
  malformed(): void
}

export class RouteTable {
  readonly routes: Map<PeerId, PeerRoute> = new Map()
  readonly #deps: RouteTableDeps
  readonly #routeDeps: PeerRouteDeps
  readonly #lag = new EventLoopLag()
  #alarm: Alarm | undefined = undefined
  #dueMs = Infinity
  #queriedMs = -Infinity
  #nextNeighbour = 0
  /** Neighbours whose latest response had an offer. They are asked in every round. */
  readonly #offering = new Set<PeerId>()

  constructor(deps: RouteTableDeps) {
    this.#deps = deps
    const { clock } = deps
    this.#routeDeps = {
      ...deps,
      now: () => clock.now(),
      awakeMs: () => this.#lag.awakeMs(clock.now()),
      isStalled: () => this.#isStalled,
      isUsable: (neighbour) => this.isUsable(neighbour),
      ping: (connection, nonce) => send(connection, { type: 'ping', nonce }),
    }
  }

  start(): void {
    const { clock } = this.#deps
    this.#dueMs = nextTickMs(clock.now(), routeTickMs)
    this.#alarm = clock.alarm(this.#dueMs, () => {
      this.#lag.fired(clock.now(), this.#dueMs)
      this.start()
      this.#tick()
    })
  }

  close(): void {
    this.#alarm?.cancel()
    for (const route of this.routes.values()) route.close()
  }

  routeTo(peer: PeerId): PeerRoute {
    const route = this.routes.get(peer) ?? new PeerRoute(peer, this.#routeDeps)
    this.routes.set(peer, route)
    return route
  }

  /** Whether a path may start at a node: its kind may relay, and the direct link to it works. */
  isUsable(neighbour: PeerId): boolean {
    const current = this.routes.get(neighbour)?.current
    if (current === undefined || current.via.length > 0 || current.isQuiet) return false
    return current.stream.kind !== 'local' && this.#deps.canDial(neighbour)
  }

  receive(connection: MeshConnection, bytes: Uint8Array): void {
    const message = decodeMeshMessage(bytes)
    const current = this.routes.get(connection.peer)?.current
    switch (message?.type) {
      case undefined:
        return this.#deps.malformed()
      case 'ping': {
        const isBusy = this.#isStalled || current?.isBusy === true
        return send(connection, { type: 'pong', nonce: message.nonce, isBusy })
      }
      case 'pong':
        return current?.pong(message.nonce, message.isBusy || this.#isStalled)
      case 'query': {
        const offers = message.peers.map((peer) => this.#offerFor(peer, connection.peer))
        return send(connection, { type: 'offers', offers })
      }
      case 'offers':
        return this.#learn(connection.peer, message.offers)
    }
  }

  /** Asks some neighbours for their paths to these nodes. */
  query(wanted: readonly PeerId[]): void {
    if (!this.#deps.isRouting) return
    const neighbours = [...this.routes.keys()].filter((peer) => this.isUsable(peer))
    const offering = neighbours.filter((peer) => this.#offering.has(peer)).slice(0, queryNeighboursMax)
    const asked = new Set([...offering, ...rotated(neighbours, this.#nextNeighbour, queryNeighboursMax)])
    const peers = rotated(wanted, this.#nextNeighbour, queryPeersMax)
    this.#nextNeighbour += queryNeighboursMax
    for (const peer of asked) {
      const connection = this.routes.get(peer)?.current?.connection
      if (connection !== undefined) send(connection, { type: 'query', peers })
    }
  }

  get #isStalled(): boolean {
    const nowMs = this.#deps.clock.now()
    return Math.max(this.#lag.longestMs(nowMs), nowMs - this.#dueMs) >= stallMs
  }

  #tick(): void {
    const nowMs = this.#routeDeps.awakeMs()
    const connections = new Map<PeerId, MeshConnection>()
    for (const connection of this.#deps.connections()) {
      connections.set(connection.peer, connection)
      this.routeTo(connection.peer)
    }
    const slowdown = Math.max(1, connections.size / fullRateConnections)
    const wanted: PeerId[] = []
    let lostMs = -Infinity
    for (const [peer, route] of this.routes) {
      route.follow(connections.get(peer))
      route.check(nowMs, slowdown)
      if (route.lostMs !== undefined || route.isImprovable) wanted.push(peer)
      lostMs = Math.max(lostMs, route.lostMs ?? -Infinity)
      if (!route.isUnused) continue
      this.routes.delete(peer)
      this.#offering.delete(peer)
    }
    // A neighbour may have to repair its own path first, so ask often at first and then back off.
    const everyMs = lostMs === -Infinity ? relaxedQueryMs : Math.min((nowMs - lostMs) / 4, urgentQueryMs)
    if (wanted.length === 0 || nowMs - this.#queriedMs < Math.max(everyMs, routeTickMs / 2) * slowdown) return
    this.#queriedMs = nowMs
    this.query(wanted)
  }

  #offerFor(peer: PeerId, asker: PeerId): Offer {
    const current = this.routes.get(peer)?.current
    if (current === undefined || current.isQuiet || current.via.includes(asker)) return [peer, null]
    const { via, quality } = current
    return [peer, this.#deps.relaysTo(via[0] ?? peer) ? { via, costMs: quality.costMs } : null]
  }

  #learn(neighbour: PeerId, offers: readonly Offer[]): void {
    if (!this.#deps.isRouting) return
    const firstHopMs = (this.routes.get(neighbour)?.current?.quality.costMs ?? 0) + relayCostMs
    if (offers.some(([, path]) => path !== null)) this.#offering.add(neighbour)
    else this.#offering.delete(neighbour)
    for (const [peer, path] of offers) {
      const via = [neighbour, ...(path?.via ?? [])]
      const isValid = path !== null && isSimplePath([this.#deps.self, ...via, peer])
      this.routes.get(peer)?.offer(neighbour, isValid ? { via, costMs: firstHopMs + path.costMs } : undefined)
    }
  }
}

function send(connection: MeshConnection, message: MeshMessage): void {
  connection.sendIfConnected('mesh', encodeJson(message))
}

/** Up to `count` items, starting at `start` and wrapping around. */
function rotated<T>(items: readonly T[], start: number, count: number): T[] {
  const at = start % Math.max(1, items.length)
  return [...items.slice(at), ...items.slice(0, at)].slice(0, count)
}
