// Resolves actor paths to nodes from the local state replica, catching up with the council on a miss.
import { actorOnLoss } from '../../../runtime/cluster/state/home.ts'
import { versionIn } from '../../../runtime/cluster/placement/hosting.ts'
import { threadEpochs } from '../../hosting/directory/cluster-directory.ts'
import { writerOf } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import type { ClusterFacts, Shard } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { ClusterDirectory } from '../../hosting/directory/cluster-directory.ts'
import type { HomeEntry } from '../../hosting/directory/home-table.ts'
import type { RootSpawnRequest } from '../../hosting/directory/spawn-request.ts'

/** Maximum lookups waiting for an owner. Further lookups resolve as not found. */
export const waitingLookupsMax = 10_000

export interface ClusterResolverDeps {
  facts(): ClusterFacts
  /** This node's member number. */
  member(): number
  isEntity(path: string): boolean
  /** Whether the entity type has been announced to the cluster and has its shard group. */
  isAnnounced(path: string): boolean
  /** Whether this node can activate the entity. */
  isServed(path: string): boolean
  /** Whether the entity is durable and this node is not an in-sync replica of its shard. */
  lacksRecords?(path: string): boolean
  /** Whether this node still activates the entities of a shard that it hands off. */
  isStillServing?(shard: number): boolean
  /** Whether the entity's mailbox has arrived here from its previous owner. */
  hasHandoffMail?(path: string): boolean
  /** Read barrier; see `AppliedIndex.catchUp`. */
  catchUp(run: (isKnown: boolean) => void): void
  /**
   * Starts a root that failed over to this node, and calls `run` once it is running or has failed.
   * @returns false if no takeover is pending; `run` is then never called
   */
  takeOver(rootPath: string, run: () => void): boolean
  claim(order: Omit<RootSpawnRequest, 'epoch'>): Promise<number>
  release(rootPath: string, epoch: number): void
  /** Whether this node is shutting down, so that its actors are about to be reassigned. */
  isLeaving(): boolean
  /** Sends a termination notice to a watcher on another node. */
  tellEnd(node: number, input: { readonly watcher: string; readonly path: string; readonly exit: Exit }): void
}

interface Lookup {
  readonly path: string
  readonly answer: (home: Home | undefined) => void
  /** Whether to keep waiting while the council cannot confirm that the path has no owner. */
  readonly waitsForQuorum: boolean
  /** The claim that the local replica must have applied first. */
  readonly claim: number
}

/** `here`: owned by this node. `unowned`: temporarily without an owner. */
type Location = Home | 'here' | 'unowned' | undefined

export class ClusterResolver implements ClusterDirectory {
  readonly #deps: ClusterResolverDeps
  /** Local shards whose entities may still be active on an unreachable previous owner. */
  readonly #heldShards = new Set<number>()
  /** Lookups waiting for a name or shard to get an owner. */
  #awaitingOwner: Lookup[] = []
  /** Lookups to retry once a quorum is reachable. */
  #awaitingQuorum: Lookup[] = []

  constructor(deps: ClusterResolverDeps) {
    this.#deps = deps
  }

  resolve(path: string, answer: (home: Home | undefined) => void): void {
    this.#resolve({ path, answer, waitsForQuorum: false, claim: 0 })
  }

  seek(path: string, answer: (home: Home | undefined) => void, claim = 0): void {
    this.#resolve({ path, answer, waitsForQuorum: true, claim })
  }

  #resolve(lookup: Lookup): void {
    const found = this.#locate(lookup.path)
    if (!this.#needsCatchUp(lookup, found)) this.#answer(lookup, found)
    else
      this.#deps.catchUp((isKnown) => {
        const late = this.#locate(lookup.path)
        if (!isKnown && lookup.waitsForQuorum && this.#needsCatchUp(lookup, late))
          this.#wait(this.#awaitingQuorum, lookup)
        else this.#answer(lookup, late)
      })
  }

  /**
   * Whether the council may have newer information. A lookup for a local root implies that it has stopped; if this
   * node was removed before releasing the name, another node has restarted it.
   */
  #needsCatchUp({ path, waitsForQuorum: isPatient, claim }: Lookup, found: Location): boolean {
    if (found === undefined || claim > this.lastClaim()) return true
    return found === 'here' && isPatient && this.#deps.facts().under(path)?.isSettled === true
  }

  catchUp(run: () => void): void {
    this.#deps.catchUp(run)
  }

  keeps(path: string): boolean {
    const { facts, member, isEntity } = this.#deps
    if (!isEntity(path) || facts().under(path) !== undefined) return true
    // A non-member (0) must not match unowned shards (also 0).
    if (member() === 0) return false
    // An entity that ran before its type is announced could hand its ref to a node that cannot resolve it.
    if (!this.#deps.isAnnounced(path)) return false
    const shard = facts().shardOf(path)
    return shard === undefined || (writerOf(shard) === member() && this.#isOpen(shard, path))
  }

  lacks(path: string): boolean {
    const { isEntity, isServed, facts } = this.#deps
    return isEntity(path) && !isServed(path) && facts().under(path) === undefined && this.keeps(path)
  }

  epochOf(path: string): number {
    const shard = this.#deps.facts().shardOf(path)
    return shard === undefined ? 0 : writerEpochOf(shard) * threadEpochs
  }

  claim(order: Omit<RootSpawnRequest, 'epoch'>): Promise<number> {
    return this.#deps.claim(order)
  }

  released(entry: HomeEntry): void {
    const { top: rootPath, epoch, claimed = Math.floor(epoch / threadEpochs) } = entry
    if (entry.isInherited && !entry.hasStarted) return
    const home = this.#deps.facts().home(rootPath)
    const isOurs = home?.member === this.#deps.member() && home.epoch === claimed
    if (isOurs) this.#deps.release(rootPath, home.epoch)
  }

  claimOf(path: string): number | undefined {
    return this.#deps.facts().under(path)?.since
  }

  lastClaim(): number {
    return this.#deps.facts().lastEpoch
  }

  hasHome(path: string): boolean {
    return this.#deps.facts().home(path) !== undefined
  }

  outlives(path: string): boolean {
    const home = this.#deps.facts().under(path)
    if (home === undefined) return false
    // Descendants survive only if the whole subtree had already moved off that node.
    return home.top === path ? actorOnLoss(home) !== 'stop' || home.isSettled : home.isSettled
  }

  /**
   * Returns the member hosting an actor that survives the loss of another node, or 0 if its failover is pending.
   * Returns undefined if the actor stops, or waits for a specific node to return.
   */
  survivingOwnerOf(path: string): number | undefined {
    const home = this.#deps.facts().under(path)
    if (home === undefined || !this.outlives(path)) return undefined
    return home.member === 0 && home.onLoss === 'wait' ? undefined : home.member
  }

  tellEnd(watcher: string, path: string, exit: Exit): boolean {
    const found = this.#locate(watcher)
    if (typeof found !== 'object') return false
    this.#deps.tellEnd(found.thread, { watcher, path, exit })
    return true
  }

  /** Blocks local activations in a shard until `release`. */
  hold(shard: number): void {
    this.#heldShards.add(shard)
  }

  isHolding(shard: number): boolean {
    return this.#heldShards.has(shard)
  }

  release(): void {
    this.#heldShards.clear()
    this.changed()
  }

  /** For a shard that this node writes. */
  #isOpen({ shard, from }: Shard, path: string): boolean {
    return (from === 0 || this.#deps.isStillServing?.(shard) === true) && !this.#isHeld(path)
  }

  #isHeld(path: string): boolean {
    if (this.#deps.lacksRecords?.(path) === true) return true
    const { facts, member } = this.#deps
    const shard = facts().shardOf(path)
    if (shard === undefined) return false
    if (this.#heldShards.has(shard.shard)) return true
    // A replica with older code keeps the shard only until it has copied it to newer code.
    if (shard.target === undefined || shard.needs === undefined) return false
    const type = path.slice(0, path.indexOf('/'))
    const isOutdated = (number: number): boolean =>
      versionIn(facts().member(number)?.hosts ?? [], type) < versionIn(shard.needs ?? [], type)
    return isOutdated(member()) && !isOutdated(shard.target)
  }

  /** Retries waiting lookups after an ownership change. */
  changed(): void {
    const waiting = this.#awaitingOwner
    this.#awaitingOwner = []
    for (const lookup of waiting) this.#resolve(lookup)
  }

  /** Retries unconfirmed lookups once a quorum is reachable. */
  quorumReached(): void {
    if (this.#awaitingQuorum.length === 0) return
    const waiting = this.#awaitingQuorum
    this.#awaitingQuorum = []
    for (const lookup of waiting) this.#resolve(lookup)
  }

  #answer(lookup: Lookup, found: Location): void {
    if (found === 'unowned') this.#wait(this.#awaitingOwner, lookup)
    else if (found === 'here') this.#answerHere(lookup)
    else lookup.answer(typeof found === 'object' ? found : undefined)
  }

  #wait(among: Lookup[], lookup: Lookup): void {
    if (among.length < waitingLookupsMax) among.push(lookup)
    else lookup.answer(undefined)
  }

  #answerHere(lookup: Lookup): void {
    const { path, answer } = lookup
    const home = this.#deps.facts().under(path)
    if (home === undefined || home.isSettled) answer(undefined)
    // The member loss is applied before the takeovers it causes, so the root cannot be reported missing yet.
    else if (!this.#deps.takeOver(home.top, () => this.#tookOver(lookup)))
      this.#wait(this.#awaitingOwner, lookup)
  }

  /** The takeover succeeded or failed, or this node was removed and the root reassigned. */
  #tookOver(lookup: Lookup): void {
    if (this.#locate(lookup.path) === 'here') lookup.answer(undefined)
    else this.#resolve(lookup)
  }

  #locate(path: string): Location {
    const { facts, member } = this.#deps
    // A non-member has no links, and its replica may be stale.
    if (member() === 0) return 'unowned'
    const home = facts().under(path)
    if (home !== undefined) return this.#at(home.top, home.member, home.epoch)
    const anonymous = this.#locateAnonymous(path)
    if (anonymous !== undefined) return anonymous
    if (!this.#deps.isEntity(path)) return undefined
    if (!this.#deps.isAnnounced(path)) return 'unowned'
    const shard = facts().shardOf(path)
    if (shard === undefined) return undefined
    // Entities that are still active are found before this point.
    if (writerOf(shard) === member() && !this.#isOpen(shard, path)) return 'unowned'
    // The mailbox arrives just before the shard does, and must wait for it.
    const isArriving = shard.from !== 0 && shard.owner === member()
    if (isArriving && this.#deps.hasHandoffMail?.(path) !== false) return 'unowned'
    return this.#at(path, writerOf(shard), writerEpochOf(shard))
  }

  /** An anonymous root's path starts with the node that spawned it: `amsterdam/counter$7`. */
  #locateAnonymous(path: string): Location {
    const [node = '', name] = path.split('/', 2)
    if (name?.includes('$') !== true) return undefined
    const origin = this.#deps.facts().memberByName(node)
    return origin === undefined ? undefined : this.#at(`${node}/${name}`, origin.number, 0)
  }

  #at(rootPath: string, owner: number, epoch: number): Location {
    if (owner === 0) return 'unowned'
    if (owner === this.#deps.member()) return this.#deps.isLeaving() ? 'unowned' : 'here'
    return { top: rootPath, thread: -owner, epoch: epoch * threadEpochs }
  }
}

/** During a handoff the shard's epoch is already that of the next owner, whose routes must supersede the writer's. */
function writerEpochOf({ epoch, from }: Shard): number {
  return from === 0 ? epoch : epoch - 1
}
