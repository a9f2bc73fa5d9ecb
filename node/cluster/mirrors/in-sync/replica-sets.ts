// Maintains the in-sync sets of the units that this node owns.
// Invariant: a write waits for every node that is in the committed set or may be added by a pending update, and
// for the substitute of a split copy. Under a floor, that is at least one node.
import { CatchUpRunner, isActive } from '../catch-up/catch-up.ts'
import { isOpen } from '../../../../runtime/cluster/state/member.ts'
import { notOwnerFault, wantedCopiesOf } from '../ownership.ts'
import { ReadLeases } from './read-leases.ts'
import { replicasToDrop } from './replica-policy.ts'
import {
  holdersOf,
  inSyncMembers,
  shardIn,
  splitMembers,
} from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { hasFloor } from '../../../../runtime/cluster/state/replicas/redundancy.ts'
import { prefixesOf } from '../../../../runtime/contracts/path.ts'
import { stoppedEpochOf } from '../../../../runtime/cluster/state/replicas/stopped-roots.ts'
import type { ComparisonDeps } from '../catch-up/shard-comparison.ts'
import type { CatchUp } from '../catch-up/catch-up.ts'
import type { ReplicaState } from './replica-policy.ts'
import type { Unit } from '../ownership.ts'
import type { UpdateQueue } from './update-queue.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'

export interface ReplicaSetsDeps extends ComparisonDeps {
  readonly updates: UpdateQueue
  isLate(member: number): boolean
  canHaveMirror(self: Member): boolean
  /** The result of `quorumOf` may have changed. */
  quorumChanged(): void
}

/** What a write has to wait for. */
export interface WriteQuorum {
  readonly members: readonly number[]
  /** Whether it must also wait for a change in the council. */
  readonly isBlocked: boolean
  /** Whether that change is to drop a holder that is down. The writer must ask for it with `dropAbsent`. */
  readonly hasAbsent?: boolean
}

/** Exists only while a unit's set is changing. */
interface Transition {
  catchUps: CatchUp[]
  /** The members added by the pending update, if there is one. */
  adding: readonly number[] | undefined
  isBlocked: boolean
  readonly resets: { readonly member: number; readonly resume: () => void }[]
}

export class ReplicaSets {
  readonly runner: CatchUpRunner
  readonly leases: ReadLeases
  readonly #deps: ReplicaSetsDeps
  readonly #transitions = new Map<string, Transition>()
  readonly #dirty = new Set<string>()
  /** The shards that have an alarm for the end of a read lease. */
  readonly #awaitingLeases = new Set<string>()

  constructor(deps: ReplicaSetsDeps) {
    this.#deps = deps
    this.leases = new ReadLeases(deps)
    this.runner = new CatchUpRunner({ ...deps, phaseChanged: ({ key }) => this.review(key) })
  }

  /** Whether a member is in the committed set. */
  has(key: string, member: number): boolean {
    const facts = this.#deps.facts()
    return facts.replicas(key).inSync.some((node) => facts.replicaMember(node)?.number === member)
  }

  /**
   * Whether the member is in sync for a stopped root that the actor is a part of. A running ancestor copies those streams
   * too, but its node may have outdated ones.
   */
  hasStopped(id: string, member: number): boolean {
    const { facts, ownership } = this.#deps
    const isStopped = (key: string): boolean => stoppedEpochOf(key, facts().home(key)) !== undefined
    return [id, ...prefixesOf(id)].some(
      (key) => this.has(key, member) && isStopped(key) && ownership.isPartOfStopped(id, key),
    )
  }

  mirrorsOf({ isMirrored }: Unit): readonly number[] {
    const { facts, member } = this.#deps
    return isMirrored ? (facts().member(member())?.mirrors ?? []) : []
  }

  /** @param isNew false for a recovered record, which only nodes that could take over must have before it is read */
  quorumOf(unit: Unit, isNew: boolean): WriteQuorum {
    const facts = this.#deps.facts()
    const { key } = unit
    const mirrors = isNew ? this.mirrorsOf(unit) : []
    const set = facts.replicas(key)
    const inSync = inSyncMembers(facts, set).map(({ number }) => number)
    if (!inSync.includes(unit.member)) return { members: [], isBlocked: true }
    // An absent mirror stays in the set meanwhile, so that the next mirror can become its substitute.
    if (inSync.length === 1 && this.#awaitsMirror(unit)) return { members: [], isBlocked: true }
    const substitute = set.split && facts.replicaMember(set.split.substitute)
    const hasAbsent =
      inSync.length < holdersOf(set).length || (set.split !== undefined && substitute === undefined)
    const { catchUps = [], adding = [] } = this.#transitions.get(key) ?? {}
    const joining = catchUps.filter(({ phase }) => phase === 'closing' || phase === 'complete')
    const members = new Set([...inSync, ...mirrors, ...adding, ...joining.map(({ member }) => member)])
    if (substitute !== undefined) members.add(substitute.number)
    members.delete(unit.member)
    if (members.size === 0 && hasFloor(facts)) for (const mirror of this.mirrorsOf(unit)) members.add(mirror)
    // A shard can be too large to wait for. Its mirrors still store each new record with the actor's history.
    const awaitsCopy = shardIn(key) === undefined && inSync.length <= mirrors.length
    const awaitsLease = this.#awaitsLease(key, this.leases.droppedUntilMs(key, set.inSync))
    return { members: [...members], isBlocked: hasAbsent || awaitsCopy || awaitsLease, hasAbsent }
  }

  /** Called for a write that waits for a holder that is down. Until then, that holder has every record and stays. */
  dropAbsent(key: string): void {
    const transition = this.#transitionOf(key)
    if (transition.isBlocked) return
    transition.isBlocked = true
    this.review(key)
  }

  /** Whether every other node that the committed set counts on has stored a record. */
  isOnAllReplicas({ key, member }: Unit, hasStored: (member: number) => boolean): boolean {
    const facts = this.#deps.facts()
    const { inSync, split } = facts.replicas(key)
    const hasRecord = (node: string): boolean => {
      const number = facts.replicaMember(node)?.number
      return number !== undefined && (number === member || hasStored(number))
    }
    return inSync.every(hasRecord) && (split === undefined || hasRecord(split.substitute))
  }

  /** Must be called when a write is acknowledged, for the copies that it did not wait for. */
  acknowledged(key: string, id: string): void {
    for (const { phase, missed } of this.#transitions.get(key)?.catchUps ?? [])
      if (phase === 'copying') missed.add(id)
  }

  /**
   * Takes a member out of the set until its copy of the actor is complete again.
   * @param isDiverged whether the reset goes back in the actor's history. Only such a reset ends a split copy.
   * @throws {Fault} `journal-fenced`
   */
  async exclude(member: number, id: string, isDiverged: boolean = true): Promise<void> {
    const key = this.#deps.ownership.ofActor(id)?.key
    if (key === undefined) throw notOwnerFault(id)
    const transition = this.#transitionOf(key)
    for (const catchUp of transition.catchUps.filter((one) => one.member === member)) {
      if (catchUp.phase === 'complete') catchUp.phase = 'ended'
      else catchUp.missed.add(id)
    }
    this.review(key)
    // A pending update may begin a split copy.
    const mayBeSplit = this.#isInSplit(key, member) || transition.adding !== undefined
    const counts = this.has(key, member) || transition.adding?.includes(member) === true
    if (!counts && !(isDiverged && mayBeSplit)) return
    await new Promise<void>((resume) => transition.resets.push({ member, resume }))
    await this.exclude(member, id, isDiverged)
  }

  /** Schedules a check of the unit. Safe to call while a change is being applied. */
  review(key: string): void {
    if (this.#dirty.size === 0) this.#deps.clock.later(() => this.#reviewDirty())
    this.#dirty.add(key)
  }

  reviewAll(): void {
    for (const key of [...this.#transitions.keys(), ...this.#deps.ownership.keys()]) this.review(key)
  }

  /** Whether the unit's owner has no live mirror, but must or can have one. */
  #awaitsMirror({ member, isMirrored }: Unit): boolean {
    const { count, canHaveMirror } = this.#deps
    const facts = this.#deps.facts()
    const self = facts.member(member)
    if (self === undefined || !isMirrored || count === 0) return false
    if (self.mirrors.some((mirror) => facts.member(mirror) !== undefined)) return false
    return hasFloor(facts) || canHaveMirror(self)
  }

  /** If the time is still to come, reviews the shard and the waiting writes then. */
  #awaitsLease(key: string, untilMs: number): boolean {
    const { clock } = this.#deps
    if (untilMs === 0 || untilMs <= clock.now()) return false
    if (this.#awaitingLeases.has(key)) return true
    this.#awaitingLeases.add(key)
    clock.alarm(untilMs, () => {
      this.#awaitingLeases.delete(key)
      if (!this.#deps.isClosed()) this.review(key)
    })
    return true
  }

  #isInSplit(key: string, member: number): boolean {
    const facts = this.#deps.facts()
    return splitMembers(facts, facts.replicas(key)).some(({ number }) => number === member)
  }

  /** Whether writes must stop waiting for a substitute, or a node of the split copy is about to lose records. */
  #endsSplit(unit: Unit, transition: Transition): boolean {
    const { split } = this.#deps.facts().replicas(unit.key)
    if (split === undefined) return false
    if (transition.resets.some(({ member }) => this.#isInSplit(unit.key, member))) return true
    const { isLive, isLate, isMirror } = this.#stateOf(split.substitute, unit, transition)
    return isLive ? isLate && !isMirror : transition.isBlocked
  }

  #reviewDirty(): void {
    const keys = [...this.#dirty]
    this.#dirty.clear()
    for (const key of keys) this.#reconcile(key)
    this.#deps.quorumChanged()
  }

  #reconcile(key: string): void {
    const unit = this.#deps.ownership.ofKey(key)
    const transition = this.#transitionOf(key)
    if (transition.adding !== undefined) return
    if (unit !== undefined && this.has(key, unit.member)) {
      this.#planCatchUps(unit, transition)
      if (this.#proposeUpdate(unit, transition)) return
    } else for (const catchUp of transition.catchUps.splice(0)) catchUp.phase = 'ended'
    this.leases.keepAll(key)
    transition.isBlocked = false
    for (const { resume } of transition.resets.splice(0)) resume()
    if (transition.catchUps.length === 0) this.#transitions.delete(key)
  }

  #planCatchUps(unit: Unit, transition: Transition): void {
    const { facts, isLate } = this.#deps
    const { key, epoch, target = 0 } = unit
    const isRegistered = (member: number): boolean =>
      facts().replicaMember(facts().member(member)?.name ?? '') !== undefined
    const wanted = [...wantedCopiesOf(facts(), unit), target].filter(
      (member) => !isLate(member) || this.mirrorsOf(unit).includes(member),
    )
    const missing = new Set(wanted.filter((member) => isRegistered(member) && !this.has(key, member)))
    for (const catchUp of transition.catchUps) {
      if (isActive(catchUp) && catchUp.epoch === epoch && missing.has(catchUp.member))
        missing.delete(catchUp.member)
      else catchUp.phase = 'ended'
    }
    const started = [...missing].map((member) => this.runner.start({ key, member, epoch }))
    transition.catchUps = [...transition.catchUps.filter(isActive), ...started]
  }

  /** @returns false if the set needs no change */
  #proposeUpdate(unit: Unit, transition: Transition): boolean {
    const { facts, count, updates } = this.#deps
    const { key, epoch } = unit
    const { version, inSync, unverified, lost } = facts().replicas(key)
    const { isBlocked, catchUps } = transition
    const add = catchUps.filter(({ phase }) => phase === 'complete').map(({ member }) => member)
    const others = inSync.filter((node) => node !== facts().member(unit.member)?.name)
    const states = others.map((node) => this.#stateOf(node, unit, transition))
    const remove = replicasToDrop(states, { count: unit.isMirrored ? count : 0, isBlocked })
    // Any update drops the unverified and lost holders, and the split copy.
    const dropsOthers =
      (isBlocked && unverified.length + lost.length > 0) || this.#endsSplit(unit, transition)
    if (add.length + remove.length === 0 && !dropsOthers) return false
    if (shardIn(key) !== undefined && this.#awaitsLease(key, this.leases.prepareDrop(unit, remove)))
      return true
    transition.adding = add
    void updates.submit({ key, epoch, version, add, remove }).then(() => {
      transition.adding = undefined
      this.review(key)
    })
    return true
  }

  #stateOf(node: string, unit: Unit, { resets }: Transition): ReplicaState {
    const member = this.#deps.facts().replicaMember(node)
    const number = member?.number ?? -1
    const isMirror = this.mirrorsOf(unit).includes(number)
    return {
      node,
      isLive: member !== undefined,
      isOpen: member !== undefined && isOpen(member),
      isLate: this.#deps.isLate(number),
      isMirror,
      isWanted:
        isMirror ||
        [unit.target, unit.recipient, ...wantedCopiesOf(this.#deps.facts(), unit)].includes(number),
      isDiverged: resets.some((reset) => reset.member === number),
    }
  }

  #transitionOf(key: string): Transition {
    const transition = this.#transitions.get(key) ?? {
      catchUps: [],
      adding: undefined,
      isBlocked: false,
      resets: [],
    }
    this.#transitions.set(key, transition)
    return transition
  }
}
