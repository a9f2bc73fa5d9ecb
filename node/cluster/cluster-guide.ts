// Resolves actor paths to nodes from the local state replica, catching up with the council on a miss.
import { shardOf } from '../../actors/cluster/placement/shard-of.ts'
import { threadEpochs } from '../threads/beyond.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { Exit } from '../../runtime/exit.ts'
import type { Home } from '../../transports/link/record.ts'
import type { Beyond } from '../threads/beyond.ts'
import type { HomeEntry } from '../threads/homes.ts'
import type { SpawnOrder } from '../threads/spawn-order.ts'

/** Maximum lookups waiting for an owner. Further lookups resolve as not found. */
export const homelessQuestionsMax = 10_000

export interface GuideParts {
  facts(): ClusterFacts
  /** This node's member number. */
  member(): number
  isEntity(path: string): boolean
  /** Whether the entity type has been announced to the cluster. */
  isTold(path: string): boolean
  /** Whether this node can activate the entity. */
  isServed(path: string): boolean
  /** Read barrier; see `AppliedIndex.catchUp`. */
  catchUp(run: (isKnown: boolean) => void): void
  /**
   * Starts a root that failed over to this node, and calls `run` once it is running or has failed.
   * @returns false if no takeover is pending; `run` is then never called
   */
  takeOver(top: string, run: () => void): boolean
  claim(order: Omit<SpawnOrder, 'epoch'>): Promise<number>
  release(top: string, epoch: number): void
  /** Whether this node is shutting down, so that its actors are about to be reassigned. */
  isLeaving(): boolean
  /** Sends a termination notice to a watcher on another node. */
  tellEnd(node: number, input: { readonly watcher: string; readonly path: string; readonly exit: Exit }): void
}

interface Question {
  readonly path: string
  readonly answer: (home: Home | undefined) => void
  /** Whether to keep waiting while the council cannot confirm that the path has no owner. */
  readonly isPatient: boolean
  /** The claim that the local replica must have applied first. */
  readonly claim: number
}

/** `here`: owned by this node. `nobody`: temporarily without an owner. */
type Found = Home | 'here' | 'nobody' | undefined

export class ClusterGuide implements Beyond {
  readonly #parts: GuideParts
  /** Local shards whose entities may still be active on an unreachable previous owner. */
  readonly #heldShards = new Set<number>()
  /** Lookups waiting for a name or shard to get an owner. */
  #homeless: Question[] = []
  /** Lookups to retry once a quorum is reachable. */
  #unsure: Question[] = []

  constructor(parts: GuideParts) {
    this.#parts = parts
  }

  resolve(path: string, answer: (home: Home | undefined) => void): void {
    this.#ask({ path, answer, isPatient: false, claim: 0 })
  }

  seek(path: string, answer: (home: Home | undefined) => void, claim = 0): void {
    this.#ask({ path, answer, isPatient: true, claim })
  }

  #ask(question: Question): void {
    const found = this.#look(question.path)
    if (!this.#isOpen(question, found)) this.#answer(question, found)
    else
      this.#parts.catchUp((isKnown) => {
        const late = this.#look(question.path)
        if (!isKnown && question.isPatient && this.#isOpen(question, late)) this.#wait(this.#unsure, question)
        else this.#answer(question, late)
      })
  }

  /**
   * Whether the council may have newer information. A lookup for a local root implies that it has stopped; if this
   * node was removed before releasing the name, another node has restarted it.
   */
  #isOpen({ path, isPatient, claim }: Question, found: Found): boolean {
    if (found === undefined || claim > this.lastClaim()) return true
    return found === 'here' && isPatient && this.#parts.facts().under(path)?.isSettled === true
  }

  catchUp(run: () => void): void {
    this.#parts.catchUp(run)
  }

  keeps(path: string): boolean {
    const { facts, member, isEntity } = this.#parts
    if (!isEntity(path) || facts().under(path) !== undefined) return true
    // A non-member (0) must not match unowned shards (also 0).
    if (member() === 0) return false
    const shard = facts().shards()[shardOf(path)]
    return shard === undefined || (shard.owner === member() && shard.from === 0 && !this.#isHeld(path))
  }

  lacks(path: string): boolean {
    const { isEntity, isServed, facts } = this.#parts
    return isEntity(path) && !isServed(path) && facts().under(path) === undefined && this.keeps(path)
  }

  epochOf(path: string): number {
    return (this.#parts.facts().shards()[shardOf(path)]?.epoch ?? 0) * threadEpochs
  }

  claim(order: Omit<SpawnOrder, 'epoch'>): Promise<number> {
    return this.#parts.claim(order)
  }

  released(entry: HomeEntry): void {
    const { top, epoch, claimed = Math.floor(epoch / threadEpochs) } = entry
    if (entry.isInherited && !entry.hasStarted) return
    const home = this.#parts.facts().home(top)
    const isOurs = home?.member === this.#parts.member() && home.epoch === claimed
    if (isOurs) this.#parts.release(top, home.epoch)
  }

  claimOf(path: string): number | undefined {
    return this.#parts.facts().under(path)?.since
  }

  lastClaim(): number {
    return this.#parts.facts().lastEpoch
  }

  hasHome(path: string): boolean {
    return this.#parts.facts().home(path) !== undefined
  }

  outlives(path: string): boolean {
    const home = this.#parts.facts().under(path)
    if (home === undefined) return false
    // Descendants survive only if the whole subtree had already moved off that node.
    return home.top === path ? home.onLoss !== 'stop' || home.isSettled : home.isSettled
  }

  /**
   * Returns the member hosting an actor that survives the loss of another node, or 0 if its failover is pending.
   * Returns undefined if the actor stops, or waits for a specific node to return.
   */
  heirOf(path: string): number | undefined {
    const home = this.#parts.facts().under(path)
    if (home === undefined || !this.outlives(path)) return undefined
    return home.member === 0 && home.onLoss === 'wait' ? undefined : home.member
  }

  tellEnd(watcher: string, path: string, exit: Exit): boolean {
    const found = this.#look(watcher)
    if (typeof found !== 'object') return false
    this.#parts.tellEnd(found.thread, { watcher, path, exit })
    return true
  }

  /** Blocks local activations in a shard until `release`. */
  hold(shard: number): void {
    this.#heldShards.add(shard)
  }

  release(): void {
    this.#heldShards.clear()
    this.changed()
  }

  #isHeld(path: string): boolean {
    return this.#heldShards.size > 0 && this.#heldShards.has(shardOf(path))
  }

  /** Retries waiting lookups after an ownership change. */
  changed(): void {
    const waiting = this.#homeless
    this.#homeless = []
    for (const question of waiting) this.#ask(question)
  }

  /** Retries unconfirmed lookups once a quorum is reachable. */
  heard(): void {
    if (this.#unsure.length === 0) return
    const waiting = this.#unsure
    this.#unsure = []
    for (const question of waiting) this.#ask(question)
  }

  #answer(question: Question, found: Found): void {
    if (found === 'nobody') this.#wait(this.#homeless, question)
    else if (found === 'here') this.#answerHere(question)
    else question.answer(typeof found === 'object' ? found : undefined)
  }

  #wait(among: Question[], question: Question): void {
    if (among.length < homelessQuestionsMax) among.push(question)
    else question.answer(undefined)
  }

  #answerHere(question: Question): void {
    const { path, answer } = question
    const home = this.#parts.facts().under(path)
    if (home === undefined || home.isSettled) answer(undefined)
    // The member loss is applied before the takeovers it causes, so the root cannot be reported missing yet.
    else if (!this.#parts.takeOver(home.top, () => this.#tookOver(question)))
      this.#wait(this.#homeless, question)
  }

  /** The takeover succeeded or failed, or this node was removed and the root reassigned. */
  #tookOver(question: Question): void {
    if (this.#look(question.path) === 'here') question.answer(undefined)
    else this.#ask(question)
  }

  #look(path: string): Found {
    const { facts, member } = this.#parts
    // A non-member has no links, and its replica may be stale.
    if (member() === 0) return 'nobody'
    const home = facts().under(path)
    if (home !== undefined) return this.#at(home.top, home.member, home.epoch)
    const birth = this.#birthplace(path)
    if (birth !== undefined) return birth
    if (!this.#parts.isEntity(path)) return undefined
    if (!this.#parts.isTold(path)) return 'nobody'
    const shard = facts().shards()[shardOf(path)]
    if (shard === undefined) return undefined
    // Neither owner activates entities during a handoff. Entities that are still active are found before this point.
    if (shard.from !== 0 && (shard.owner === member() || shard.from === member())) return 'nobody'
    if (shard.owner === member() && this.#isHeld(path)) return 'nobody'
    // Use the previous epoch for the old owner, so that a route to the new owner supersedes it.
    return shard.from === 0
      ? this.#at(path, shard.owner, shard.epoch)
      : this.#at(path, shard.from, shard.epoch - 1)
  }

  /** An anonymous root's path starts with the node that spawned it: `amsterdam/counter$7`. */
  #birthplace(path: string): Found {
    const [node = '', name] = path.split('/', 2)
    if (name?.includes('$') !== true) return undefined
    const born = this.#parts.facts().memberByName(node)
    return born === undefined ? undefined : this.#at(`${node}/${name}`, born.number, 0)
  }

  #at(top: string, owner: number, epoch: number): Found {
    if (owner === 0) return 'nobody'
    if (owner === this.#parts.member()) return this.#parts.isLeaving() ? 'nobody' : 'here'
    return { top, thread: -owner, epoch: epoch * threadEpochs }
  }
}
