// A node's cluster service: wires together discovery, membership, consensus and remote messaging.
import { newIdSecret } from '../../runtime/durable/keys/id-secret.ts'
import { newestFormatLevel } from '../../runtime/contracts/format-level.ts'
import { nextTickMs } from '../../runtime/time/next-tick.ts'
import { leasesOf, settingsOf } from './consensus/coordination.ts'
import { groupPlacementOf } from './roots/group-placement.ts'
import { hasRejoinedDrained } from '../../runtime/cluster/state/kept-drain.ts'
import { perNodeMatcher } from './roots/per-node.ts'
import { entityPathAbove, followNestedRoots } from './roots/nested-roots.ts'
import { writerOf } from '../../runtime/cluster/state/replicas/replica-set.ts'
import { withTimeout } from '../../runtime/time/timeout.ts'
import type { Leases, Settings } from './consensus/coordination.ts'
import { CouncilClient } from './consensus/council-client.ts'
import { MemberLinks } from './peers/member-links.ts'
import { ClusterResolver } from './roots/cluster-resolver.ts'
import { MessageFilters } from './authorization/message-filters.ts'
import { TrustedPeers, appCall } from './authorization/trusted-peers.ts'
import type { JoinTokens } from './trust/join/join-tokens.ts'
import type { EventKind } from '../../runtime/cell/diagnostics/event-log.ts'
import { NodeMoves } from './moves/moves.ts'
import { RouteInvalidation } from './roots/route-invalidation.ts'
import { ClusterEntityTypes } from './roots/cluster-entity-types.ts'
import { GroupsApi } from './groups-api.ts'
import { PeerRpc } from './peer-calls/peer-rpc.ts'
import { startLoadReport } from './membership/start-load-report.ts'
import { ThreadBridge } from './thread-bridge.ts'
import { claimAndFetch } from './mirrors/failover/fetch-latest.ts'
import { openMirrors } from './mirrors/open-mirrors.ts'
import { PeerNetwork } from './peers/peer-network.ts'
import { ChangeHandlers } from './change-handlers.ts'
import { RootClaims } from './roots/root-claims.ts'
import { spawnInCluster } from './roots/cluster-spawn.ts'
import { serveEvents, eventsCall } from './commit-feed/cluster-server.ts'
import { MailTransfer } from '../hosting/shard-handoff/mail-transfer.ts'
import { openShardHandoff } from './roots/open-shard-handoff.ts'
import type { ShardHandoff } from '../hosting/shard-handoff/shard-handoff.ts'
import { MemberLifecycle } from './membership/member-lifecycle.ts'
import { StaleLeases } from './membership/stale-leases.ts'
import { CodeCatalogs } from './releases/code-catalogs.ts'
import { HandlerSearch } from './releases/handler-search.ts'
import { SelfDrain } from './membership/self-drain.ts'
import { Visit } from './membership/visit.ts'
import { isVisitor } from '../../runtime/cluster/state/member.ts'
import { SelfCheck } from './membership/self-check.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import type { NodeHealth } from './membership/member-lifecycle.ts'
import type { LeaseStatistics } from './membership/lease-pauses.ts'
import { VoterManager, votersEveryMs } from './consensus/voters.ts'
import { awaitRelease, rootEndedCall } from './roots/name-release.ts'
import { FloorMonitor } from './consensus/floor-monitor.ts'
import { advanceUpgrade } from './releases/troupe-upgrade.ts'
import { PeerCalls } from './peer-calls/peer-calls.ts'
import { formatLevelCall, makePeerReadCouncilLog } from './consensus/council-calls.ts'
import { spawnCall } from './peer-calls/peer-rpc-handler.ts'
import { offerNodeActor } from './membership/node-actor.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { ClusterDeps } from './cluster-deps.ts'
import type { ClusterFacts } from '../../runtime/cluster/state/cluster-facts.ts'
import type { ClusterSpawnRequest } from './roots/cluster-spawn.ts'
import type { LocalRef } from '../../runtime/messaging/ref.ts'
import type { Member } from '../../runtime/cluster/state/member.ts'
import type { Mirrors } from './mirrors/mirrors.ts'
import type { PeerConnection } from './peers/peer-connection.ts'
import type { MonitorDriver } from './membership/monitor-driver.ts'

/** How long a spawn waits for the node of the entity above its root. */
const informMsMost = 1_000

export class Cluster {
  /** @internal */
  readonly councilClient: CouncilClient = new CouncilClient(() => this.isFrozen)
  /** @internal */
  readonly peerNetwork: PeerNetwork
  readonly #deps: ClusterDeps
  readonly #links: MemberLinks
  readonly #resolver: ClusterResolver
  readonly #claims: RootClaims
  readonly #staleLeases: StaleLeases
  /** @internal */
  readonly shardHandoff: ShardHandoff
  readonly #entityTypes: ClusterEntityTypes
  /** Cluster-wide named sets of actors. */
  readonly groups: GroupsApi
  /** Undefined on a node without a journal. @internal */
  readonly mirrors: Mirrors | undefined
  readonly #lifecycle: MemberLifecycle
  readonly #threads: ThreadBridge
  readonly #voters: VoterManager
  readonly #floor: FloorMonitor
  /** @internal */
  readonly selfDrain: SelfDrain
  /** @internal */
  readonly catalogs: CodeCatalogs
  /** @internal */
  readonly handlerSearch: HandlerSearch
  /** Migration of roots between nodes. @internal */
  readonly moves: NodeMoves
  /** Undefined unless this node is a visitor. @internal */
  readonly visit: Visit | undefined
  #tick: Alarm | undefined = undefined
  /** The number of apps that are starting. @internal */
  startingApps = 0
  readonly #closers: (() => Promise<void>)[] = []
  /** The declared calls between nodes. @internal */
  readonly calls: PeerCalls
  /** Serves RPCs from other nodes. @internal */
  readonly peerRpc: PeerRpc
  /** @internal */
  readonly trustedPeers: TrustedPeers = new TrustedPeers(this)
  readonly messageFilters: MessageFilters = new MessageFilters(this)
  readonly leases: Leases = leasesOf(this)
  readonly settings: Settings = settingsOf(this)
  /** Undefined on a node without a trust folder, such as a simulated one. */
  joinTokens: JoinTokens | undefined

  private constructor(deps: ClusterDeps) {
    this.#deps = deps
    this.calls = new PeerCalls({ endpoint: deps.coordinator.rootHost.endpoint, member: () => this.member })
    this.#threads = new ThreadBridge(deps)
    this.messageFilters.install(deps)
    const { councilClient } = this
    const { clock, coordinator } = deps
    const facts = (): ClusterFacts => this.facts
    const member = (): number => this.member
    const catchUp = (run: (isKnown: boolean) => void): void => councilClient.applied.catchUp(run)
    const isLeaving = (): boolean => this.#lifecycle.isLeaving
    this.#claims = new RootClaims({
      ...deps,
      councilClient,
      member,
      isLeaving,
      awaitRecords: async (home) => await this.mirrors?.awaitRecords(home),
    })
    this.#staleLeases = new StaleLeases({
      clock,
      storeLease: () => (councilClient.isOpen ? councilClient.council.storeLease : undefined),
      expired: () => this.#resolver.release(),
    })
    this.#entityTypes = this.#makeEntityTypes(deps)
    this.#resolver = new ClusterResolver({
      facts,
      member,
      isEntity: (path) => this.#entityTypes.isEntity(path),
      isAnnounced: (path) => this.#entityTypes.isAnnounced(path),
      lacksRecords: (path) => this.#lacksRecords(path),
      isStillServing: (shard) => this.shardHandoff.isServing(shard),
      hasHandoffMail: (path) => coordinator.rootHost.handoffMail.has(path),
      isServed: (path) => this.#entityTypes.isServed(path),
      catchUp,
      takeOver: (rootPath, run) => this.#claims.takeovers.startOnDemand(rootPath, run),
      claim: async (order) => {
        const epoch = await claimAndFetch(order, this, { ...deps, claims: this.#claims })
        await this.#informEntityAbove(order.path, deps)
        return epoch
      },
      release: (rootPath, epoch) => this.#claims.release(rootPath, epoch),
      isLeaving,
      tellEnd: (node, input) => coordinator.rootHost.endpoint.control(node, 'tell-end', input),
    })
    this.#links = new MemberLinks({
      clock,
      endpoint: coordinator.rootHost.endpoint,
      directory: coordinator.directory,
      facts,
      member,
      connectTo: ({ peer, uid, addresses }) => this.peerNetwork.peers.connectTo({ peer, uid, addresses }),
      replaced: (number) => this.mirrors?.pool.closeWaiting(number),
    })
    this.peerNetwork = this.#makeNetwork(deps)
    this.#lifecycle = this.#makeLifecycle(deps)
    const mail = new MailTransfer({
      rootHost: coordinator.rootHost,
      replica: councilClient.directory,
      member,
    })
    this.shardHandoff = openShardHandoff(this, this.#resolver, mail, deps)
    this.groups = this.#makeGroups(deps)
    this.visit = isVisitor(deps) ? new Visit(deps.name, councilClient) : undefined
    this.moves = new NodeMoves({
      ...deps,
      calls: this.calls,
      councilClient,
      mail,
      visit: this.visit,
      member,
      isLeaving,
    })
    this.peerRpc = this.#makePeerRpc(deps)
    this.#serveCalls(deps)
    offerNodeActor(this, deps)
    this.#voters = new VoterManager({ clock, facts, council: () => councilClient.council })
    this.#floor = new FloorMonitor(this)
    this.selfDrain = new SelfDrain(this, deps)
    this.catalogs = new CodeCatalogs(this, deps)
    this.handlerSearch = new HandlerSearch(this, deps)
    this.#watchChanges(deps)
    this.mirrors = openMirrors(this, {
      ...deps,
      rejoin: (why) => this.#lifecycle.expel(why),
      isEntity: (path) => this.#entityTypes.isEntity(path),
    })
  }

  #serveCalls({ runtime: { host } }: ClusterDeps): void {
    const { calls } = this
    calls.serve(appCall, (request) => this.trustedPeers.handle(request))
    calls.serve(eventsCall, (request) => serveEvents(host.durability?.journal, this, request, host.clock))
    calls.serve(formatLevelCall, () => this.refreshFormatLevel())
    calls.serve(rootEndedCall, ({ path, claim }) => this.#claims.hasEnded(path, claim))
  }

  /** Makes the node of an entity above a new root read the council's log, so that it routes to the root at once. */
  async #informEntityAbove(rootPath: string, { runtime }: ClusterDeps): Promise<void> {
    const above = entityPathAbove(rootPath)
    const shard = above !== undefined && this.isEntity(above) ? this.facts.shardOf(above) : undefined
    const writer = shard === undefined ? 0 : writerOf(shard)
    if (writer === 0 || writer === this.member) return
    // A node that does not answer learns of the root when it applies the claim.
    await Promise.allSettled([
      withTimeout(runtime.host, informMsMost, makePeerReadCouncilLog(this.calls, writer)),
    ])
  }

  #watchChanges({ book, transport, clock, coordinator, runtime }: ClusterDeps): void {
    runtime.host.scheduler.guard(() => this.mayAct)
    followNestedRoots({
      clock,
      coordinator,
      directory: this.councilClient.directory,
      isEntity: (path) => this.isEntity(path),
    })
    const handlers = new ChangeHandlers({
      clock,
      directory: this.councilClient.directory,
      links: this.#links,
      resolver: this.#resolver,
      takeovers: this.#claims.takeovers,
      staleLeases: this.#staleLeases,
      shards: this.shardHandoff,
      routes: new RouteInvalidation({
        clock,
        router: coordinator.rootHost.endpoint.router,
        kinds: this.#entityTypes,
        shardGroups: () => this.facts.shardGroups,
      }),
      claimed: (home) => this.#claims.claimed(home),
      peers: this.peerNetwork.peers,
      book,
      peer: transport.peer,
      member: () => this.member,
      uid: () => this.#lifecycle.uid,
      expelled: () => this.#lifecycle.expel(),
      membersChanged: () => {
        this.monitorDriver?.updateView()
        this.#membersChanged()
        clock.later(() => {
          if (this.councilClient.isOpen) this.#voters.reconcile()
        })
      },
      note: (kind, about) => this.note(kind, about),
    })
    void handlers
  }

  /**
   * Joins or founds the cluster. Resolves once this node is a member and up.
   * @throws {Fault} `cluster-unreachable` `name-taken` `member-revoked` `cluster-full` `council-damaged`
   * `disk-failed` `wire-incompatible` `peers-unreachable` `lease-invalid`
   * @internal
   */
  static async open(deps: ClusterDeps): Promise<Cluster> {
    const cluster = new Cluster(deps)
    try {
      await cluster.#open()
      return cluster
    } catch (fault) {
      await cluster.close()
      throw fault
    }
  }

  /** The cluster's random, permanent id. */
  get id(): string {
    return this.#deps.cluster
  }

  /** @internal */
  get facts(): ClusterFacts {
    return this.councilClient.facts
  }

  /** This node's member number, or 0 if it is not a member. @internal */
  get member(): number {
    return this.#lifecycle.member
  }

  /** Whether this node holds a valid lease and may run actors. */
  get mayAct(): boolean {
    return this.#lifecycle.mayAct
  }

  /** Whether this node has asked to end its membership, or is about to. @internal */
  get isLeaving(): boolean {
    return this.#lifecycle.isLeaving
  }

  /** Whether this node can serve, and if not, why. */
  get health(): NodeHealth {
    return this.#lifecycle.health
  }

  /** Resolves with the cause once only a restart can help. The node has then given up its actors: stop it. */
  get failed(): Promise<Fault> {
    return this.#lifecycle.failed
  }

  get leaseStatistics(): LeaseStatistics {
    return this.#lifecycle.leaseStatistics
  }

  /** The member number once this node has passed its checks and may hold records; until then 0. */
  get admittedMember(): number {
    return this.#lifecycle.admittedMember
  }

  /** Whether the lease has expired. False while waiting for the first lease after joining. */
  get isFrozen(): boolean {
    return !this.mayAct && this.monitorDriver?.failureMonitor.lease.isAwaited !== true
  }

  /** @internal */
  get monitorDriver(): MonitorDriver | undefined {
    return this.#lifecycle.monitorDriver
  }

  /** False if this node knows that its clients would be no better off at another. @internal */
  get othersMayServe(): boolean {
    const hasOthers = [...this.facts.members()].some(({ name }) => name !== this.#deps.name)
    return hasOthers && this.monitorDriver?.failureMonitor.isMajorityFrozen !== true
  }

  /** Number of roots that failed over to this node and have not started yet. @internal */
  get takingOver(): number {
    return this.#claims.takeovers.count
  }

  /** Gives all threads the cluster's format level. @returns the highest level that this release supports @internal */
  async refreshFormatLevel(): Promise<number> {
    await this.councilClient.council.read()
    this.#threads.leaseChanged(this.#lifecycle)
    return newestFormatLevel
  }

  /** Returns the connection to a member. @internal */
  talk(member: number): PeerConnection | undefined {
    return this.#links.connection(member)
  }

  /** See `MemberLinks.sendCopies`. @internal */
  sendCopies(member: number, bytes: Uint8Array, room: () => void): boolean {
    return this.#links.sendCopies(member, bytes, room)
  }

  /** Whether the path belongs to an entity type that any node has registered. @internal */
  isEntity(path: string): boolean {
    return this.#entityTypes.isEntity(path)
  }

  /** Whether the path is at or below a registered root. @internal */
  knows(path: string): boolean {
    return this.facts.under(path) !== undefined
  }

  /**
   * Spawns a root according to its placement.
   * @throws {Fault} those of `node.spawn`, and those of `spawnInCluster`
   * @internal
   */
  spawn(request: ClusterSpawnRequest): Promise<LocalRef> {
    const { coordinator, clock } = this.#deps
    const view = { facts: () => this.facts, member: () => this.member }
    return spawnInCluster(
      {
        coordinator,
        visit: this.visit,
        ...view,
        awaitRelease: (path) => awaitRelease({ facts: view.facts, clock, calls: this.calls }, path),
        catchUp: (run) => this.councilClient.applied.catchUp(run),
        isDraining: () => this.#refusesRoot(request.options.name),
        ownerOf: (path) => this.facts.under(path)?.member,
        spawnAt: (member, wish) => this.calls.ask(member, spawnCall, wish),
        move: (path, node) => this.moves.move(path, { node }),
      },
      request,
    )
  }

  /** A node that rejoins while it is drained must still be able to start its apps, and keep their per-node actors. */
  #refusesRoot(top: string = ''): boolean {
    const self = this.facts.member(this.member)
    if (self?.status !== 'draining') return false
    if (!hasRejoinedDrained(this.facts, self)) return true
    return this.startingApps === 0 && !perNodeMatcher(this.#deps.definitions)({ top, node: self.name })
  }

  /**
   * Stops placing new roots on a member until it is marked `up` again.
   * @throws {Fault} `council-unreachable`
   */
  async drain(number: number): Promise<void> {
    await this.councilClient.proposals.order({ type: 'drain', number })
  }

  /**
   * Starts leaving: stopped roots keep their names so that other nodes can take them over. Without a lease, actors
   * are killed immediately.
   * @internal
   */
  beginLeave(): void {
    this.moves.close()
    this.#lifecycle.beginLeave()
    this.#threads.leaseChanged(this.#lifecycle)
  }

  /** Leaves the cluster. Each remaining root follows its node-loss policy. @internal */
  async leave(): Promise<void> {
    await this.#lifecycle.leave()
  }

  /** @internal */
  async close(): Promise<void> {
    this.#lifecycle.close()
    this.selfDrain.meter.close()
    this.#links.close()
    this.peerNetwork.stopDiscovery()
    this.#claims.close()
    this.shardHandoff.close()
    this.#entityTypes.close()
    this.groups.close()
    this.#tick?.cancel()
    await this.councilClient.close()
    await this.peerNetwork.close()
    for (const run of this.#closers.splice(0)) await run()
  }

  /** Registers a cleanup function to run on close. @internal */
  onClosed(run: () => Promise<void>): void {
    this.#closers.push(run)
  }

  async #open(): Promise<void> {
    const { book, founds } = this.#deps
    await book.open()
    await this.peerNetwork.open()
    this.#deps.listening?.((target) => this.peerNetwork.found(target))
    if (!founds && book.entries.length === 0)
      await this.peerNetwork.unlessIncompatible(this.peerNetwork.firstContact())
    await this.councilClient.open(
      { ...this.#deps, peers: this.peerNetwork.peers, contacts: () => this.peerNetwork.voterIds },
      {
        changed: () => this.monitorDriver?.councilChanged(),
        stopped: (error) => {
          this.note('council-stopped', undefined, error)
          this.#lifecycle.fail(Fault.wrap(error, 'council-stopped', 'The council stopped'))
        },
      },
    )
    this.#threads.open({
      peerRpc: this.peerRpc,
      guide: this.#resolver,
      facts: () => this.facts,
      catchUp: (run) => this.councilClient.applied.catchUp(run),
      spawn: (request) => this.spawn(request),
    })
    this.#poll()
    await this.peerNetwork.unlessIncompatible(this.#lifecycle.join())
    this.#entityTypes.begin()
    this.selfDrain.meter.start()
    startLoadReport(this, this.#deps, () => this.#lifecycle.hosts)
  }

  #makeNetwork(deps: ClusterDeps): PeerNetwork {
    return new PeerNetwork({
      ...deps,
      councilClient: this.councilClient,
      member: () => this.member,
      uid: () => this.#lifecycle.uid,
      monitorDriver: () => this.monitorDriver,
      groups: () => this.groups,
      copies: (from, bytes) => this.mirrors?.take(from, bytes),
      readdressed: () => void this.#readdressed(),
      log: (level, message) => this.note('log', undefined, { level, message }),
      ended: (connection) => this.#links.lost(connection),
      rejectedByMajority: (why) => this.#lifecycle.rejectedByMajority(why),
    })
  }

  #makeGroups(deps: ClusterDeps): GroupsApi {
    return new GroupsApi({
      ...deps,
      host: deps.runtime.host,
      send: (to, bytes) => this.#links.connection(to)?.wire.sendControl('groups', bytes),
      ...groupPlacementOf(this, (path) => this.#resolver.survivingOwnerOf(path)),
      isLeaving: () => this.#lifecycle.isLeaving,
      overfull: () => this.peerRpc.count('groups-full'),
    })
  }

  #makeEntityTypes(deps: ClusterDeps): ClusterEntityTypes {
    return new ClusterEntityTypes({
      ...deps,
      facts: () => this.facts,
      propose: (command) => this.councilClient.proposals.order(command),
      announceFailed: () => this.#resolver.changed(),
    })
  }

  #makePeerRpc(deps: ClusterDeps): PeerRpc {
    return new PeerRpc({
      ...deps,
      calls: this.calls,
      facts: () => this.facts,
      member: () => this.member,
      isEntity: (path) => this.#entityTypes.isEntity(path),
    })
  }

  #makeLifecycle(deps: ClusterDeps): MemberLifecycle {
    const { councilClient } = this
    return new MemberLifecycle({
      ...deps,
      councilClient,
      selfCheck: new SelfCheck({
        ...deps,
        councilClient,
        connection: (member) => this.#links.connection(member),
        monitorDriver: () => this.monitorDriver,
      }),
      advanceUpgrade: () => advanceUpgrade(this, deps.clock, newIdSecret(deps.random, deps.clock.wall())),
      say: (to, bytes) => this.#links.connection(to)?.sendIfConnected('failure', bytes),
      became: (number) => {
        this.#threads.setMember(number)
        this.groups.became(number)
        this.#links.sync()
        this.#resolver.changed()
        this.#membersChanged()
      },
      returned: async () => await this.mirrors?.joined(),
      leaseChanged: () => {
        this.#threads.leaseChanged(this.#lifecycle)
        if (this.mayAct) this.#resolver.quorumReached()
      },
      isAlone: () => ![...this.peerNetwork.peers.connections].some(({ line }) => line.isAttached),
      expelled: () => this.#onRemoved(),
      note: (kind, detail) => this.note(kind, undefined, detail),
    })
  }

  #lacksRecords(path: string): boolean {
    if (this.mirrors?.canActivate(path) !== false) return false
    return this.#deps.entityManager.register.find(path)?.definition.isDurable !== false
  }

  #onRemoved(): void {
    this.moves.forget()
    this.#threads.disown()
    this.#links.dropAll()
    this.peerNetwork.peers.disconnectAll()
  }

  #membersChanged(): void {
    this.peerNetwork.packetFilter.membersChanged()
    if (this.member !== 0) this.groups.renew([...this.facts.members()].map(({ number }) => number))
  }

  async #readdressed(): Promise<void> {
    if (!(await this.#lifecycle.publishAddresses())) this.peerNetwork.peers.count('update-lost')
  }

  #poll(): void {
    const { clock } = this.#deps
    this.#voters.reconcile()
    void this.#floor.check()
    void this.handlerSearch.reviewPins()
    this.peerNetwork.sendLeaderHints()
    this.#links.expireCalls(this.mayAct)
    this.#tick = clock.alarm(nextTickMs(clock.now(), votersEveryMs), () => this.#poll())
  }

  /** Logs a warning about this node. @internal */
  warn(message: string): void {
    this.note('log', undefined, { level: 'warn', message })
  }

  /** Emits a node event. @internal */
  note(kind: EventKind, about?: Member, detail?: unknown): void {
    this.#deps.runtime.host.events.emit(kind, { path: about?.name ?? this.#deps.name }, detail)
  }
}
