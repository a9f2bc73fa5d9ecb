// The peer network: discovers and connects to other nodes and dispatches their control messages.
import { RelayUpgrade } from './relay-upgrade.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { DiscoveredNodes } from '../discovery/discovered-nodes.ts'
import { joinMsMax } from '../membership/membership.ts'
import { Mesh } from '../../../transports/mesh/mesh.ts'
import { PacketFilter } from '../filter/packet-filter.ts'
import { Peers } from './peers.ts'
import { encodeLeaderHint, decodeLeaderHint } from '../discovery/leader-hint.ts'
import { SeedDialer } from '../discovery/seed-dialer.ts'
import { voterIdOf } from '../consensus/voter-id.ts'
import { StaleReconnect } from './stale-reconnect.ts'
import type { AddressBookEntry } from '../discovery/address-book.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { DialTarget, PeerId } from '../../../runtime/contracts/transport.ts'
import type { Reconnector } from '../../../transports/session/reconnector.ts'
import type { GroupsApi } from '../groups-api.ts'
import type { PeerConnection } from './peer-connection.ts'
import type { MonitorDriver } from '../membership/monitor-driver.ts'
import type { ControlKind } from './peer-wire.ts'

/** How long a starting node that has met an older release looks for a compatible peer. */
const incompatibleGraceMs = 5_000

export interface PeerNetworkDeps extends Pick<
  ClusterDeps,
  | 'clock'
  | 'random'
  | 'transport'
  | 'cluster'
  | 'name'
  | 'guest'
  | 'book'
  | 'seeds'
  | 'refused'
  | 'kind'
  | 'mesh'
  | 'packetFilter'
> {
  readonly councilClient: CouncilClient
  uid(): string
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  monitorDriver(): MonitorDriver | undefined
  groups(): GroupsApi
  /** Handles a journal replication message. */
  copies(from: number, bytes: Uint8Array): void
  readdressed(): void
  log(level: 'info' | 'warn', message: string): void
  /** A session closed. */
  ended(connection: PeerConnection): void
  /** A majority of peers rejects this node. This is the only way it learns of its exclusion. */
  rejectedByMajority(why: Fault): void
}

export class PeerNetwork {
  readonly peers: Peers
  readonly mesh: Mesh
  readonly packetFilter: PacketFilter
  readonly #deps: PeerNetworkDeps
  readonly #seedDialer: SeedDialer
  readonly #relayUpgrade: RelayUpgrade
  readonly #staleReconnect: StaleReconnect
  #onContact: () => void = () => undefined
  /** Resolves with the reason once this node has found only nodes of an older release. */
  readonly #incompatible = Promise.withResolvers<Fault>()
  #incompatibleAlarm: Alarm | undefined = undefined
  readonly #found = new DiscoveredNodes()
  /** The leader hint received while this node was not a member. */
  #leaderHint: DialTarget | undefined = undefined
  /** Peers that have rejected this node since their last successful connection. */
  readonly #refusers = new Set<PeerId>()

  constructor(deps: PeerNetworkDeps) {
    this.#deps = deps
    const { clock, random } = deps
    this.#relayUpgrade = new RelayUpgrade({ ...deps, random: random.fork('direct ways') })
    this.packetFilter = new PacketFilter({
      options: deps.packetFilter,
      members: () =>
        [...deps.councilClient.facts.members()].filter(({ peer }) => peer !== deps.transport.peer),
      warn: (message) => deps.log('warn', message),
    })
    this.mesh = this.#makeMesh(deps)
    this.peers = this.#makePeers({ ...deps, transport: this.mesh })
    this.#staleReconnect = new StaleReconnect({ clock, silent: () => this.#silent() })
    this.#seedDialer = new SeedDialer({
      clock,
      random: random.fork('seeker'),
      targets: () => this.#dialTargets(),
      handshake: (target) => this.peers.handshake(target),
      incompatible: (fault) => this.#onIncompatible(fault),
    })
  }

  /** Starts accepting connections and dialling seeds. */
  async open(): Promise<void> {
    if (this.#deps.packetFilter !== undefined) await this.packetFilter.open()
    await this.peers.open()
    this.#seedDialer.start()
    this.#staleReconnect.start()
  }

  /** Records a node discovered on the local network. */
  found(target: DialTarget): void {
    this.#found.add(target)
  }

  /** Connection-level rejection counts, by reason. */
  get refused(): readonly ReadonlyMap<string, number>[] {
    return [this.peers.refused, ...(this.#deps.refused?.() ?? [])]
  }

  /** Voter ids of nodes that may know the leader. */
  get voterIds(): readonly number[] {
    const known = [...this.#reachablePeers(), ...this.peers.connections].map(({ peer }) => voterIdOf(peer))
    return [...new Set(known)]
  }

  /** Sends the leader's address to connected peers that are not members yet. */
  sendLeaderHints(): void {
    const { councilClient, member } = this.#deps
    const { leader } = councilClient.council
    if (member() === 0 || leader === undefined || leader === voterIdOf(this.#deps.transport.peer)) return
    const nonMembers = [...this.peers.connections].filter(
      (connection) => this.#numberOf(connection) === undefined,
    )
    if (nonMembers.length === 0) return
    const leading = [...councilClient.facts.members()].find(({ peer }) => voterIdOf(peer) === leader)
    if (leading === undefined) return
    const hint = encodeLeaderHint(leading)
    for (const { line, wire } of nonMembers) if (line.isAttached) wire.sendControl('pointer', hint)
  }

  /** Resolves after the first contact with a peer. @throws {Fault} `cluster-unreachable` after the join timeout */
  firstContact(): Promise<void> {
    const { clock, name } = this.#deps
    return new Promise((resolve, reject) => {
      const late = clock.alarm(clock.now() + joinMsMax, () =>
        reject(noPeerReached(name, this.#seedDialer.failures)),
      )
      this.#onContact = () => {
        late.cancel()
        resolve()
      }
      void this.#incompatible.promise.then(() => late.cancel())
    })
  }

  /** Awaits a step of the start. @throws {Fault} `wire-incompatible` if no other node can help it finish */
  async unlessIncompatible(step: Promise<void>): Promise<void> {
    const fault = await Promise.race([step, this.#incompatible.promise])
    if (fault !== undefined) throw fault
  }

  #onIncompatible(fault: Fault): void {
    const { clock, log } = this.#deps
    log('warn', `${fault.code}: ${fault.message}. ${fault.hint}`)
    this.#incompatibleAlarm ??= clock.alarm(clock.now() + incompatibleGraceMs, () => {
      if (![...this.peers.connections].some(({ line }) => line.isAttached)) this.#incompatible.resolve(fault)
    })
  }

  /** Stops discovery. Existing connections stay open until `close`. */
  stopDiscovery(): void {
    this.#seedDialer.close()
  }

  async close(): Promise<void> {
    this.#incompatibleAlarm?.cancel()
    this.#staleReconnect.close()
    this.#relayUpgrade.close()
    await Promise.all([this.peers.close(), this.packetFilter.close()])
  }

  /** Replaces all streams after a certificate renewal. Sessions resume without losing messages. */
  certificateRenewed(): void {
    for (const { line, bulkLine } of this.peers.connections) {
      for (const one of [line, bulkLine]) if (one.isAttached) one.renew()
    }
  }

  #makeMesh({ clock, transport, kind, mesh: options = {}, councilClient, log }: PeerNetworkDeps): Mesh {
    const nameOf = (peer: PeerId): string => councilClient.facts.memberByPeer(peer)?.name ?? peer
    return new Mesh({
      clock,
      transport,
      kind,
      options,
      connections: () => this.peers.latest,
      addressesOf: (peer) => this.#addressesOf(peer),
      admits: (peer) => !councilClient.facts.isRevoked(peer),
      sendsHeartbeats: ({ peer }) => {
        const connection = this.peers.latestTo(peer)
        const number = connection === undefined ? undefined : this.#numberOf(connection)
        return number !== undefined && this.#deps.monitorDriver()?.failureMonitor.monitors(number) === true
      },
      refused: (reason) => this.peers.count(reason),
      changed: (peer, via) => {
        const path = via.length === 0 ? 'is direct again' : `now goes through ${via.map(nameOf).join(', ')}`
        log('info', `The connection to "${nameOf(peer)}" ${path}`)
      },
    })
  }

  /** A node that dialled this one is known only from the council or the address book. */
  #addressesOf(peer: PeerId): readonly string[] {
    const { councilClient, book } = this.#deps
    const own = this.peers.latestTo(peer)?.addresses ?? []
    if (own.length > 0) return own
    const known = councilClient.facts.memberByPeer(peer) ?? book.entries.find((entry) => entry.peer === peer)
    return known?.addresses ?? []
  }

  #makePeers({ clock, random, transport, cluster, name, guest, uid, councilClient }: PeerNetworkDeps): Peers {
    return new Peers({
      clock,
      random: random.fork('peers'),
      transport,
      identity: () => ({ uid: uid(), name, cluster }),
      admits: (peer) => !councilClient.facts.isRevoked(peer),
      handshakeCompleted: () => this.#onContact(),
      ...(guest === undefined ? {} : { guest }),
      readdressed: () => this.#deps.readdressed(),
      events: {
        message: (connection, kind, bytes) => this.#dispatch(connection, kind, bytes),
        attached: (connection, stream) => {
          this.#onContact()
          this.#refusers.delete(connection.peer)
          this.mesh.attached(connection)
          this.#relayUpgrade.attached(connection.line, stream)
          this.#withNumber(connection, (number, monitorDriver) =>
            monitorDriver.failureMonitor.connected(number),
          )
        },
        detached: ({ line }) => this.#relayUpgrade.forget(line),
        dialFailed: (connection, why) => {
          // Only a replacement dial failed; the current stream is still usable.
          if (connection.line.isAttached) return
          if (why.code === 'peer-refused') this.#onRejected(connection, why)
          const how = isRefused(why) ? 'refused' : 'unreachable'
          this.#withNumber(connection, (number, monitorDriver) =>
            monitorDriver.failureMonitor.redialFailed(number, how),
          )
        },
        ended: (connection) => this.#deps.ended(connection),
        refused: (connection, code) => {
          if (code === 'peer-revoked') this.#onRejected(connection, revoked(name))
        },
        protocolViolation: (_connection, reason) => this.peers.count(reason),
        whenApplied: (index, run) => councilClient.applied.when(index, run),
      },
    })
  }

  #onRejected({ peer }: PeerConnection, why: Fault): void {
    const { councilClient, transport, rejectedByMajority: outcast } = this.#deps
    const others = [...councilClient.facts.members()].filter((member) => member.peer !== transport.peer)
    if (others.some((member) => member.peer === peer)) this.#refusers.add(peer)
    const refusers = others.filter((member) => this.#refusers.has(member.peer))
    if (refusers.length * 2 > others.length) outcast(why)
  }

  /** Known but unconnected nodes to dial while this node is not a member or has no leader. */
  #dialTargets(): DialTarget[] {
    const { councilClient, seeds, transport } = this.#deps
    const isLost =
      this.#deps.member() === 0 || !councilClient.isOpen || councilClient.council.leader === undefined
    if (!isLost) return []
    const connections = [...this.peers.connections].filter((connection) => connection.line.isAttached)
    const attached = new Set(connections.map(({ peer }) => peer))
    const named = [...this.#reachablePeers(), ...(this.#leaderHint === undefined ? [] : [this.#leaderHint])]
    const known = named.filter(({ peer }) => peer !== transport.peer && !attached.has(peer ?? ''))
    // Prefer known peer ids to seeds. A joining node keeps dialling seeds, because it knows no peers and its first
    // contact may not be a voter.
    const isJoining = this.#deps.member() === 0
    return attached.size > 0 && !isJoining ? known : [...known, ...seeds, ...this.#found]
  }

  /** A member without an address may be reachable through the mesh. */
  #reachablePeers(): AddressBookEntry[] {
    const { book, councilClient } = this.#deps
    return book.entries.filter(
      ({ peer, addresses }) => addresses.length > 0 || councilClient.facts.memberByPeer(peer) !== undefined,
    )
  }

  #silent(): Reconnector[] {
    const suspected = new Set(this.#deps.monitorDriver()?.failureMonitor.opinions.map(({ member }) => member))
    if (suspected.size === 0) return []
    const connections = [...this.peers.connections].filter((connection) =>
      suspected.has(this.#numberOf(connection) ?? 0),
    )
    return connections.map(({ line }) => line).filter(({ isAttached }) => isAttached)
  }

  #dispatch(connection: PeerConnection, kind: ControlKind, bytes: Uint8Array): void {
    const { councilClient } = this.#deps
    if (kind === 'mesh') return this.mesh.receive(connection, bytes)
    if (kind === 'council') {
      if (councilClient.isOpen) councilClient.council.receive(voterIdOf(connection.peer), bytes)
      return
    }
    if (kind === 'pointer') {
      this.#leaderHint = this.#deps.member() === 0 ? decodeLeaderHint(bytes) : undefined
      return
    }
    const from = this.#numberOf(connection)
    if (from === undefined) this.peers.count('member-unknown')
    else if (kind === 'failure') this.#deps.monitorDriver()?.receive(from, bytes)
    else if (kind === 'copies') this.#deps.copies(from, bytes)
    else this.#deps.groups().receive(from, bytes)
  }

  #withNumber(connection: PeerConnection, run: (number: number, monitorDriver: MonitorDriver) => void): void {
    const number = this.#numberOf(connection)
    const monitorDriver = this.#deps.monitorDriver()
    if (number !== undefined && monitorDriver !== undefined) run(number, monitorDriver)
  }

  #numberOf({ peer, uid }: PeerConnection): number | undefined {
    const member = this.#deps.councilClient.facts.memberByPeer(peer)
    return member?.uid === uid ? member.number : undefined
  }
}

function noPeerReached(name: string, failures: ReadonlyMap<string, unknown>): Fault {
  const tried = failures.size === 0 ? 'it knows no address' : `${failures.size} addresses were tried`
  const [cause] = failures.values()
  return new Fault(
    'cluster-unreachable',
    `Cannot join the cluster as "${name}": no node was reached within ${joinMsMax / 1_000} s, ${tried}`,
    {
      hint: 'Pass the address of a running node as a seed, or join with a token.',
      ...(cause === undefined ? {} : { cause }),
    },
  )
}

function revoked(name: string): Fault {
  return new Fault('member-revoked', `Cannot connect "${name}" to its cluster: its keys are revoked`, {
    hint: 'If the machine is trusted again, join it as a new node with a new token.',
  })
}

/** Whether the peer's direct address refused the connection, meaning that nothing is listening there. */
function isRefused({ details }: Fault): boolean {
  return (Object(details) as { readonly isRefused?: unknown }).isRefused === true
}
