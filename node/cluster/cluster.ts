// A node's cluster service: wires together discovery, membership, consensus and remote messaging.
import { Agreement } from './agreement.ts'
import { Bindings } from './bindings.ts'
import { ClusterGuide } from './cluster-guide.ts'
import type { EventKind } from '../../runtime/event-log.ts'
import { Moves } from './moves/moves.ts'
import { Ways } from './ways.ts'
import { EntityKinds } from './entity-kinds.ts'
import { GroupDesk } from './group-desk.ts'
import { Errands } from './errands.ts'
import { Homecoming } from '../mirrors/homecoming.ts'
import { openLoadReport } from './open-load-report.ts'
import { OwnThreads } from './own-threads.ts'
import { inherit } from '../mirrors/inheritance.ts'
import { openMirrors } from '../mirrors/open-mirrors.ts'
import { Company } from './company.ts'
import { Reactions } from './reactions.ts'
import { RootClaims } from './root-claims.ts'
import { spawnInCluster } from './cluster-spawn.ts'
import { Shards } from './shards.ts'
import { Standing } from './standing.ts'
import { Voters, votersEveryMs } from './voters.ts'
import type { Alarm } from '../../runtime/clock.ts'
import type { ClusterParts } from './cluster-parts.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { ClusterRequest } from './cluster-spawn.ts'
import type { LocalRef } from '../../runtime/ref.ts'
import type { Member } from '../../actors/cluster/state/member.ts'
import type { Mirrors } from '../mirrors/mirrors.ts'
import type { PeerTalk } from './peer-talk.ts'
import type { Vigil } from './vigil.ts'

export class Cluster {
  readonly agreement: Agreement = new Agreement()
  readonly company: Company
  readonly #parts: ClusterParts
  readonly #bindings: Bindings
  readonly #guide: ClusterGuide
  readonly #claims: RootClaims
  readonly #shards: Shards
  readonly #kinds: EntityKinds
  /** Cluster-wide named sets of actors. */
  readonly groups: GroupDesk
  /** Undefined on a node without a journal. */
  readonly mirrors: Mirrors | undefined
  readonly #homecoming: Homecoming
  readonly #standing: Standing
  readonly #threads: OwnThreads
  readonly #voters: Voters
  /** Migration of roots between nodes. */
  readonly moves: Moves
  #tick: Alarm | undefined = undefined
  readonly #closers: (() => Promise<void>)[] = []
  /** Serves RPCs from other nodes. */
  readonly errands: Errands

  private constructor(parts: ClusterParts) {
    this.#parts = parts
    this.#threads = new OwnThreads(parts)
    const { agreement } = this
    const { clock, fleet } = parts
    const facts = (): ClusterFacts => this.facts
    const member = (): number => this.member
    const catchUp = (run: (isKnown: boolean) => void): void => agreement.applied.catchUp(run)
    this.#homecoming = new Homecoming({ ...parts, ground: this, directory: agreement.directory, catchUp })
    const isLeaving = (): boolean => this.#standing.isLeaving
    this.#claims = new RootClaims({ ...parts, agreement, member, isLeaving, homecoming: this.#homecoming })
    this.#kinds = this.#makeKinds(parts)
    this.#guide = new ClusterGuide({
      facts,
      member,
      isEntity: (path) => this.#kinds.isEntity(path),
      isTold: (path) => this.#kinds.isTold(path),
      isServed: (path) => this.#kinds.isServed(path),
      catchUp,
      takeOver: (top, run) => this.#claims.takeovers.want(top, run),
      claim: (order) => inherit(order, this, { ...parts, claims: this.#claims }),
      release: (top, epoch) => this.#claims.release(top, epoch),
      isLeaving,
      tellEnd: (node, input) => fleet.resident.station.control(node, 'tell-end', input),
    })
    this.#bindings = new Bindings({
      clock,
      station: fleet.resident.station,
      office: fleet.office,
      facts,
      member,
      talkTo: ({ peer, uid, addresses }) => this.company.peers.talkTo({ peer, uid, addresses }),
    })
    this.company = this.#makeCompany(parts)
    this.#standing = this.#makeStanding(parts)
    this.#shards = this.#makeShards(parts)
    this.groups = this.#makeGroups(parts)
    this.moves = new Moves({ ...parts, agreement, member, isLeaving })
    this.errands = this.#makeErrands(parts)
    this.#voters = new Voters({ clock, facts, council: () => agreement.council })
    this.#react(parts)
    this.mirrors = openMirrors(this, { ...parts, isEntity: (path) => this.#kinds.isEntity(path) })
  }

  #react({ book, transport, clock, fleet, runtime }: ClusterParts): void {
    runtime.host.scheduler.guard(() => this.mayAct)
    const reactions = new Reactions({
      clock,
      directory: this.agreement.directory,
      bindings: this.#bindings,
      guide: this.#guide,
      takeovers: this.#claims.takeovers,
      shards: this.#shards,
      ways: new Ways({ clock, roads: fleet.resident.station.roads, kinds: this.#kinds }),
      claimed: (home) => this.#claims.claimed(home),
      peers: this.company.peers,
      book,
      peer: transport.peer,
      member: () => this.member,
      uid: () => this.#standing.uid,
      expelled: () => this.#standing.expel(),
      membersChanged: () => {
        this.vigil?.renew()
        this.#membersChanged()
        clock.later(() => this.#voters.look())
      },
      note: (kind, about) => this.note(kind, about),
    })
    void reactions
  }

  /**
   * Joins or founds the cluster. Resolves once this node is a member and up.
   * @throws {Fault} `cluster-unreachable` `name-taken` `member-revoked` `cluster-full` `council-damaged`
   * `disk-failed`
   */
  static async open(parts: ClusterParts): Promise<Cluster> {
    const cluster = new Cluster(parts)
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
    return this.#parts.cluster
  }

  get facts(): ClusterFacts {
    return this.agreement.facts
  }

  /** This node's member number, or 0 if it is not a member. */
  get member(): number {
    return this.#standing.member
  }

  /** Whether this node holds a valid lease and may run actors. */
  get mayAct(): boolean {
    return this.#standing.mayAct
  }

  /** Whether the lease has expired. False while waiting for the first lease after joining. */
  get isFrozen(): boolean {
    return !this.mayAct && this.vigil?.sentinel.lease.isAwaited !== true
  }

  get vigil(): Vigil | undefined {
    return this.#standing.vigil
  }

  /** Number of roots that failed over to this node and have not started yet. */
  get takingOver(): number {
    return this.#claims.takeovers.count
  }

  /** Returns the connection to a member. */
  talk(member: number): PeerTalk | undefined {
    return this.#bindings.talk(member)
  }

  /** Whether the path is at or below a registered root. */
  knows(path: string): boolean {
    return this.facts.under(path) !== undefined
  }

  /**
   * Spawns a root according to its placement.
   * @throws {Fault} those of `node.spawn`, and those of `spawnInCluster`
   */
  spawn(request: ClusterRequest): Promise<LocalRef> {
    const { fleet } = this.#parts
    return spawnInCluster(
      {
        fleet,
        facts: () => this.facts,
        member: () => this.member,
        catchUp: (run) => this.agreement.applied.catchUp(run),
        isDraining: () => this.facts.member(this.member)?.status === 'draining',
        ownerOf: (path) => this.facts.under(path)?.member,
        spawnAt: async (member, wish) => (await this.call(member, 'spawn', wish)) as string,
      },
      request,
    )
  }

  /** Calls an RPC method on another node. @throws {Fault} `node-lost`, or the remote fault */
  call(member: number, verb: string, input: unknown): Promise<unknown> {
    return this.#parts.fleet.resident.station.call(-member, verb, input)
  }

  /**
   * Stops placing new roots on a member until it is marked `up` again.
   * @throws {Fault} `council-unreachable`
   */
  async drain(number: number): Promise<void> {
    await this.agreement.proposals.order({ type: 'drain', number })
  }

  /**
   * Starts leaving: stopped roots keep their names so that other nodes can take them over. Without a lease, actors
   * are killed immediately.
   */
  beginLeave(): void {
    this.moves.close()
    this.#standing.beginLeave()
    this.#threads.leased(this.#standing)
  }

  /** Leaves the cluster. Each remaining root follows its node-loss policy. */
  async leave(): Promise<void> {
    await this.#standing.leave()
  }

  async close(): Promise<void> {
    this.#standing.close()
    this.#bindings.close()
    this.company.rest()
    this.#claims.close()
    this.#shards.close()
    this.groups.close()
    this.#tick?.cancel()
    await this.agreement.close()
    await this.company.close()
    for (const run of this.#closers.splice(0)) await run()
  }

  /** Registers a cleanup function to run on close. */
  onClosed(run: () => Promise<void>): void {
    this.#closers.push(run)
  }

  async #open(): Promise<void> {
    const { book, founds } = this.#parts
    await book.open()
    await this.company.open()
    this.#parts.listening?.((target) => this.company.found(target))
    if (!founds && book.entries.length === 0) await this.company.met()
    await this.agreement.open(
      { ...this.#parts, peers: this.company.peers, contacts: () => this.company.seats },
      { changed: () => this.vigil?.councilChanged(), stopped: (fault) => this.#standing.stopped(fault) },
    )
    this.#threads.open({
      errands: this.errands,
      guide: this.#guide,
      facts: () => this.facts,
      catchUp: (run) => this.agreement.applied.catchUp(run),
      spawn: (request) => this.spawn(request),
    })
    this.#look()
    await this.#standing.enter()
    this.#kinds.begin()
    openLoadReport(this, this.#parts, () => this.#standing.hosts)
  }

  #makeCompany(parts: ClusterParts): Company {
    return new Company({
      ...parts,
      agreement: this.agreement,
      member: () => this.member,
      uid: () => this.#standing.uid,
      vigil: () => this.vigil,
      groups: () => this.groups,
      copies: (from, bytes) => this.mirrors?.take(from, bytes),
      readdressed: () => void this.#readdressed(),
      ended: (talk) => this.#bindings.lost(talk),
      outcast: (why) => this.#standing.outcast(why),
    })
  }

  #makeGroups(parts: ClusterParts): GroupDesk {
    return new GroupDesk({
      ...parts,
      host: parts.runtime.host,
      say: (to, bytes) => this.#bindings.talk(to)?.wire.say('groups', bytes),
      heirOf: (path) => this.#guide.heirOf(path),
      overfull: () => this.errands.count('groups-full'),
    })
  }

  #makeKinds(parts: ClusterParts): EntityKinds {
    return new EntityKinds({
      ...parts,
      facts: () => this.facts,
      propose: (command) => this.agreement.proposals.order(command),
      gaveUp: () => this.#guide.changed(),
    })
  }

  #makeErrands(parts: ClusterParts): Errands {
    return new Errands({
      ...parts,
      facts: () => this.facts,
      member: () => this.member,
      isEntity: (path) => this.#kinds.isEntity(path),
      moves: (verb, input, from) => this.moves.desk.answer(verb, input, from),
    })
  }

  #makeStanding(parts: ClusterParts): Standing {
    const { agreement } = this
    return new Standing({
      ...parts,
      agreement,
      say: (to, bytes) => this.#bindings.talk(to)?.sayNow('failure', bytes),
      became: (number) => {
        this.#threads.became(number)
        this.groups.became(number)
        this.#bindings.renew()
        this.#guide.changed()
        this.#membersChanged()
      },
      returned: () => this.#homecoming.over(),
      leaseChanged: () => {
        this.#threads.leased(this.#standing)
        if (this.mayAct) this.#guide.heard()
      },
      isAlone: () => ![...this.company.peers.talks].some(({ line }) => line.isAttached),
      expelled: () => this.#disown(),
      note: (kind, detail) => this.note(kind, undefined, detail),
    })
  }

  #makeShards({ clock, fleet }: ClusterParts): Shards {
    const { office } = fleet
    return new Shards({
      clock,
      facts: () => this.facts,
      member: () => this.member,
      propose: (command) => this.agreement.proposals.propose(command),
      entities: () => [...office.homes.entries()].flatMap(({ isEntity, top }) => (isEntity ? [top] : [])),
      lull: (shards) => fleet.lull(shards),
      bring: async (shards) => (await this.mirrors?.entities.bring(shards)) ?? shards,
      stop: (path) => fleet.oust(path),
    })
  }

  #disown(): void {
    this.moves.forget()
    this.#threads.disown()
    this.#bindings.dropAll()
    this.company.peers.begin()
  }

  #membersChanged(): void {
    if (this.member !== 0) this.groups.renew([...this.facts.members()].map(({ number }) => number))
  }

  async #readdressed(): Promise<void> {
    if (!(await this.#standing.readdress())) this.company.peers.count('update-lost')
  }

  #look(): void {
    const { clock } = this.#parts
    this.#voters.look()
    this.company.pointOut()
    this.#bindings.look(this.mayAct)
    this.#tick = clock.alarm(clock.now() + votersEveryMs, () => this.#look())
  }

  /** Emits a node event. */
  note(kind: EventKind, about?: Member, detail?: unknown): void {
    this.#parts.runtime.host.events.emit(kind, { path: about?.name ?? this.#parts.name }, detail)
  }
}
