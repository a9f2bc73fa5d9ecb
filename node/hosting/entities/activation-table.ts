// Tracks one runtime's active entities in per-type LRU lists, and passivates idle ones.
import { Deadline } from '../../../runtime/time/timer-queue.ts'
import { ended } from '../../../runtime/cell/cell-flags.ts'
import { outsideOfActors } from '../../../runtime/cell/context.ts'
import { defaultPassivationHooks } from './passivation-hooks.ts'
import { passivationInputOf, sweepPeriodMs, sweepDecision, passivationBlocker } from './passivation-policy.ts'
import { Activation, activityCount, ActivationLru } from './activation.ts'
import { activeEntities } from './active-entities.ts'
import { passivatingMax, Passivator } from './passivation.ts'
import { Newcomers } from './newcomers.ts'
import type { Cell, Host } from '../../../runtime/cell/cell.ts'
import type { ActiveEntities, EntityPresence, PassivationStatus } from './active-entities.ts'
import type { PassivationHooks } from './passivation-hooks.ts'
import type { PassivationBlocker } from './passivation-policy.ts'

/** Entities swept per event-loop turn: about 0.1 ms. */
export const sweepBatchMax = 1_024
/** Least recently used entities examined per eviction. */
export const evictScanMax = 128
/** How long an ended workflow run stays active, for the callers that read its result. */
export const endedIdleMs = 2_000

export interface Evicted {
  now: number
  readonly later: Promise<boolean>[]
}

export class ActivationTable implements ActiveEntities {
  readonly #host: Host
  readonly #lrus = new Map<string, ActivationLru>()
  readonly #byCell = new Map<Cell, Activation>()
  readonly #passivator: Passivator
  readonly #deadline: Deadline
  readonly #newcomers = new Newcomers()
  #isDismissing = false
  #hooks: PassivationHooks = defaultPassivationHooks
  /** Called once for each admitted entity, after it has terminated or moved away. */
  onRemoved: ((cell: Cell) => void) | undefined = undefined

  constructor(host: Host) {
    this.#host = host
    activeEntities.set(host, this)
    host.isEntity = (root) => this.#byCell.has(root)
    host.passivateSoon = (root) => this.#passivateSoon(root)
    host.rootExitListeners.push((root) => {
      const activation = this.#byCell.get(root)
      if (activation !== undefined) this.#remove(activation)
    })
    this.#deadline = new Deadline(outsideOfActors(() => this.#sweepAll()))
    this.#passivator = new Passivator({
      hooks: () => this.#hooks,
      cancelled: (activation, reason) => this.#countBlocked(activation, reason),
    })
  }

  /** Returns a cell's passivation status, if it is an active entity. */
  inspect(cell: Cell): PassivationStatus | undefined {
    const activation = this.#byCell.get(cell)
    return activation && { idleMs: activation.lru.idleMs, reason: this.#blocker(activation, true) }
  }

  /** Replaces the hooks that run before passivation. */
  set hooks(hooks: PassivationHooks) {
    this.#hooks = hooks
  }

  get count(): number {
    return this.#byCell.size
  }

  get presence(): EntityPresence {
    if (this.count > 0) return 'active'
    // A type keeps its list after its last entity has left.
    return this.#lrus.size > 0 ? 'earlier' : 'never'
  }

  lrus(): IterableIterator<ActivationLru> {
    return this.#lrus.values()
  }

  /** Passivations in progress, for one type and in total. */
  passivatingCounts(name: string): { readonly ofKind: number; readonly ofAll: number } {
    return { ofKind: this.#lrus.get(name)?.falling ?? 0, ofAll: this.#passivator.count }
  }

  /** Starts tracking an entity. @param leavesEarly whether it may passivate before `idleMs` if it is used only once */
  admit(cell: Cell, idleMs: number, leavesEarly: boolean = false): void {
    const { name } = cell.definition
    let lru = this.#lrus.get(name)
    if (lru === undefined) this.#lrus.set(name, (lru = new ActivationLru(name, idleMs)))
    lru.idleMs = idleMs
    const nowMs = this.#host.clock.now()
    if (lru.list.count === 0) lru.sweptMs = nowMs
    const activation = new Activation(cell, lru, nowMs)
    lru.list.add(activation)
    this.#byCell.set(cell, activation)
    this.#arm(nowMs)
    if (leavesEarly && cell.definition.resources.length === 0) this.#addNewcomer(activation, nowMs)
  }

  #addNewcomer(activation: Activation, nowMs: number): void {
    this.#newcomers.settle(nowMs)
    this.#newcomers.add(activation, nowMs)
    if (this.#isDismissing || !this.#newcomers.areTooMany) return
    this.#isDismissing = true
    this.#host.clock.later(outsideOfActors(() => this.#dismissNewcomers()))
  }

  /** An entity that is not durable would lose its state, and one that is still at work gets another turn. */
  #dismissNewcomers(): void {
    this.#isDismissing = false
    const nowMs = this.#host.clock.now()
    for (const activation of this.#newcomers.takeOldest(nowMs)) {
      if (this.#isGone(activation)) continue
      const reason = this.#blocker(activation, false)
      if (reason === 'busy' || reason === 'mail' || reason === 'unsaved' || reason === 'fresh')
        this.#newcomers.add(activation, nowMs)
      else if (reason === undefined && activation.cell.extrasIfAny?.durable !== undefined) {
        this.#newcomers.noteLeft(activation, nowMs)
        // It has had activity since its admission, which would cancel the passivation after a last write.
        this.#touch(activation, nowMs)
        void this.#passivateIdle(activation)
      }
    }
  }

  /**
   * Passivates the least recently used eligible entities.
   * @param name the entity type; any if undefined
   * @returns the number passivated synchronously, and a promise for each passivation in progress
   */
  evict(name: string | undefined, count: number): Evicted {
    const evicted: Evicted = { now: 0, later: [] }
    for (const lru of this.#oldestFirst(name)) {
      this.#evictOf(lru, evicted, count)
      if (sizeOf(evicted) >= count) break
    }
    return evicted
  }

  /** Passivates all eligible entities that match the predicate, regardless of idle time. */
  async passivateMatching(matches: (path: string) => boolean): Promise<void> {
    const later: Promise<boolean>[] = []
    for (const lru of this.#lrus.values()) {
      const chosen = [...lru.list].filter(({ cell }) => matches(cell.path))
      for (const activation of chosen) {
        if (this.#isGone(activation) || this.#blocker(activation, true) !== undefined) continue
        const passivated = this.#passivator.passivate(activation)
        if (typeof passivated !== 'boolean') later.push(passivated)
      }
    }
    await Promise.all(later)
  }

  /** For an entity that was admitted without `leavesEarly`, because it might have left at once. */
  noteNewcomer(cell: Cell): void {
    const activation = this.#byCell.get(cell)
    if (activation !== undefined) this.#addNewcomer(activation, this.#host.clock.now())
  }

  /** Call when a visit has ended with the entity's passivation. */
  noteVisit(path: string): void {
    this.#newcomers.noteVisit(path, this.#host.clock.now())
  }

  cells(): Iterable<Cell> {
    return this.#byCell.keys()
  }

  mayPassivate(cell: Cell): boolean {
    const activation = this.#byCell.get(cell)
    return activation !== undefined && this.#blocker(activation, true) === undefined
  }

  /**
   * Frees memory by passivating that share of each type, least recently used first. Entities that are not durable stay,
   * since they would lose their state.
   * @param pause lets other work run after each batch
   */
  async passivateShare(share: number, pause: () => Promise<unknown>): Promise<void> {
    for (const { list } of this.#lrus.values()) {
      const isIdle = (one: Activation): boolean =>
        one.cell.extrasIfAny?.durable !== undefined &&
        !this.#isGone(one) &&
        this.#blocker(one, false) === undefined
      const nowMs = this.#host.clock.now()
      for (const used of [...list].filter(({ isChanged }) => isChanged)) this.#touch(used, nowMs)
      const chosen = [...list].filter(isIdle).slice(0, Math.ceil(share * list.count))
      while (chosen.length > 0) {
        for (const one of chosen.splice(0, passivatingMax))
          if (isIdle(one)) void this.#passivator.passivate(one)
        await pause()
      }
    }
  }

  #oldestFirst(name: string | undefined): ActivationLru[] {
    const named = name === undefined ? undefined : this.#lrus.get(name)
    if (name !== undefined) return named === undefined ? [] : [named]
    return [...this.#lrus.values()].toSorted(
      (a, b) => (a.list.first?.usedMs ?? Infinity) - (b.list.first?.usedMs ?? Infinity),
    )
  }

  /** Prefers entities unused since the last check, then falls back to recently used ones. */
  #evictOf(lru: ActivationLru, evicted: Evicted, count: number): void {
    const nowMs = this.#host.clock.now()
    const recentlyUsed: Activation[] = []
    for (let budget = Math.min(evictScanMax + count, lru.list.count); budget > 0; budget--) {
      const activation = lru.list.first
      if (activation === undefined || sizeOf(evicted) >= count) return
      if (this.#isGone(activation)) continue
      const { isChanged, usedMs } = activation
      // Move it to the back first, because passivation may modify the list.
      this.#touch(activation, isChanged ? nowMs : usedMs)
      const reason = this.#blocker(activation, false)
      if (reason !== undefined) this.#countBlocked(activation, reason)
      else if (isChanged) recentlyUsed.push(activation)
      else this.#evict(activation, evicted)
    }
    for (const activation of recentlyUsed) {
      if (sizeOf(evicted) >= count) return
      const isEligible = !activation.isGone && this.#blocker(activation, false) === undefined
      if (isEligible) this.#evict(activation, evicted)
    }
  }

  #evict(activation: Activation, evicted: Evicted): void {
    const passivated = this.#passivator.passivate(activation)
    if (typeof passivated !== 'boolean') evicted.later.push(passivated)
    else if (passivated) evicted.now++
  }

  /** Tries once. An entity that is in use by then is left to the sweep. */
  #passivateSoon(cell: Cell): void {
    const activation = this.#byCell.get(cell)
    if (activation === undefined) return
    const passivate = (): void => {
      if (!this.#isGone(activation) && this.#blocker(activation, true) === undefined)
        void this.#passivator.passivate(activation)
    }
    this.#host.timers.add(new Deadline(outsideOfActors(passivate)), this.#host.clock.now() + endedIdleMs)
  }

  /** Sweeps each type that is due, with bounded work per turn. */
  #sweepAll(): void {
    const nowMs = this.#host.clock.now()
    for (const lru of this.#lrus.values()) {
      if (nowMs < lru.sweptMs + sweepPeriodMs(lru.idleMs)) continue
      lru.sweptMs = nowMs
      this.#sweep(lru, lru.list.first, nowMs)
    }
    this.#arm(nowMs)
  }

  #sweep(lru: ActivationLru, from: Activation | undefined, startMs: number): void {
    let activation = from
    const writes: Promise<void>[] = []
    for (let budget = sweepBatchMax; budget > 0 && activation !== undefined; budget--) {
      // The list is in LRU order, so the remaining entries have already been visited.
      if (activation.usedMs >= startMs) return
      const { next } = activation
      const write = this.#isGone(activation) ? undefined : this.#sweepOne(activation, startMs)
      if (write !== undefined) writes.push(write)
      activation = next
    }
    if (activation === undefined) return
    const cursor = activation
    const resume = (): void => {
      if (!cursor.isGone) this.#sweep(lru, cursor, startMs)
    }
    if (writes.length === 0) this.#host.clock.later(resume)
    else void Promise.all(writes).then(resume)
  }

  /** @returns a promise if the entity writes before it passivates */
  #sweepOne(activation: Activation, nowMs: number): Promise<void> | undefined {
    const { usedMs, isChanged, lru } = activation
    const verdict = sweepDecision({ isChanged, usedMs, nowMs, idleMs: lru.idleMs })
    if (verdict === 'wait') return undefined
    this.#touch(activation, nowMs)
    return verdict === 'used' ? undefined : this.#passivateIdle(activation)
  }

  /** An eviction or a handoff must not wait for the disk, so only an idle entity drops its replaced states. */
  #passivateIdle(activation: Activation): Promise<void> | undefined {
    const { cell } = activation
    const reason = this.#blocker(activation, true)
    const write = reason === undefined ? cell.extrasIfAny?.durable?.atomic?.dropReplacedStates() : undefined
    if (reason !== undefined) this.#countBlocked(activation, reason)
    else if (write === undefined) void this.#passivator.passivate(activation)
    return write
      ?.catch((error: unknown) => cell.self?.log.warn('Cannot delete the replaced states', error))
      .then(() => this.#passivateUnlessUsed(activation))
  }

  #passivateUnlessUsed(activation: Activation): void {
    if (!this.#isGone(activation) && !activation.isChanged && this.#blocker(activation, true) === undefined)
      void this.#passivator.passivate(activation)
  }

  #blocker({ cell }: Activation, isLongIdle: boolean): PassivationBlocker | undefined {
    return passivationBlocker(
      passivationInputOf(cell, (of) => this.#hooks.isQuiet(of)),
      isLongIdle,
    )
  }

  /** Moves an activation to the back of its list. */
  #touch(activation: Activation, usedMs: number): void {
    const { list } = activation.lru
    list.delete(activation)
    list.add(activation)
    activation.usedMs = Math.max(usedMs, activation.previous?.usedMs ?? usedMs)
    activation.mark = activityCount(activation.cell)
  }

  #countBlocked({ lru }: Activation, reason: PassivationBlocker): void {
    lru.kept.set(reason, (lru.kept.get(reason) ?? 0) + 1)
  }

  /** Detects entities that moved away, for which there is no notification. */
  #isGone(activation: Activation): boolean {
    if ((activation.cell.flags & ended) !== 0) this.#remove(activation)
    return activation.isGone
  }

  #remove(activation: Activation): void {
    if (activation.isGone) return
    activation.isGone = true
    this.#byCell.delete(activation.cell)
    this.#newcomers.delete(activation)
    activation.lru.list.delete(activation)
    this.onRemoved?.(activation.cell)
  }

  #arm(nowMs: number): void {
    if (this.#deadline.heapIndex >= 0) return
    let dueMs = Infinity
    for (const { list, sweptMs, idleMs } of this.#lrus.values())
      if (list.count > 0) dueMs = Math.min(dueMs, sweptMs + sweepPeriodMs(idleMs))
    if (dueMs < Infinity) this.#host.timers.add(this.#deadline, Math.max(nowMs + 1, dueMs))
  }
}

function sizeOf({ now, later }: Evicted): number {
  return now + later.length
}
