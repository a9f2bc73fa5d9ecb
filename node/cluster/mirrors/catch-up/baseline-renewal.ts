// Keeps the baselines with in-sync mirrors recent, so that a catch-up after a restart has little to compare.
// The same comparison matches a copy for the reads of its node, which ask for it with `matchSoon`.
import { baselineWith, comparisonGroups, ShardComparison } from './shard-comparison.ts'
import { openMembersOf } from '../../../../runtime/cluster/state/replicas/held-placement.ts'
import { wantedCopiesOf } from '../ownership.ts'
import type { ComparisonDeps } from './shard-comparison.ts'

/** Baselines are renewed after this many local records, and after this time if there were fewer. */
export const renewalRecords = 2_000
export const renewalMs = 60_000
/** When writes pause, this many records are enough. */
const pausedRecords = 200
/** A comparison that failed is repeated after this time. */
const retryMs = 10_000

interface Pair {
  readonly key: string
  readonly peer: number
}

interface ExtraStream {
  readonly peer: number
  readonly epoch: number | undefined
  readonly id: string
  /** Whether two comparisons in a row found it, so that it was no write in flight. */
  readonly isLasting: boolean
}

export class BaselineRenewal {
  /** Streams that were looked up or transferred. */
  visited = 0
  readonly #deps: ComparisonDeps
  /** By shard. Comparing it again is useless until it has another owner, and would read ever more of the log. */
  readonly #extraStreams = new Map<string, ExtraStream>()
  #last: { readonly tip: number; readonly atMs: number; readonly hasFailed: boolean }
  #isRunning = false
  #tipAtLastCheck = 0
  /** `due`: visited since the last renewal began. */
  #copied = { atLastCheck: 0, due: 0, isResting: true }
  #isMatchWanted = false
  /** A match that has failed is not tried again before this time. */
  #matchFromMs = 0

  constructor(deps: ComparisonDeps) {
    this.#deps = deps
    this.#last = { tip: 1, atMs: deps.clock.now(), hasFailed: false }
  }

  /** Call periodically. @param copied the streams that this node's catch-ups have visited so far */
  check(copied: number = 0): void {
    this.#noteCopied(copied)
    if (this.#isDue()) void this.renew()
    else if (this.#isMatchWanted && this.#deps.clock.now() >= this.#matchFromMs) void this.#match()
    this.#tipAtLastCheck = this.#deps.journal.tip
  }

  /** Makes the next `check` compare the copies that are not matched. */
  matchSoon(): void {
    this.#isMatchWanted = true
  }

  /** Never throws: without a new baseline, the previous one still holds. */
  async renew(): Promise<void> {
    const { clock, journal } = this.#deps
    if (this.#isRunning) return
    const all = this.#pairs().filter((pair) => !this.#hasLastingExtra(pair))
    // A node that has just started has no shards or mirrors yet. Its renewal stays due.
    if (all.length === 0) return
    const { tip } = journal
    this.#copied.due = 0
    const hasFailed = !(await this.#compareAll(all))
    this.#last = { tip, atMs: clock.now(), hasFailed }
  }

  async #match(): Promise<void> {
    if (this.#isRunning) return
    this.#isMatchWanted = false
    const pairs = this.#pairs().filter((pair) => {
      const extraTypes = this.#deps.commitStatus.extraTypesOf(pair.key, pair.peer)
      return extraTypes === undefined || (extraTypes.size > 0 && !this.#hasLastingExtra(pair))
    })
    if (!(await this.#compareAll(pairs))) this.#matchFromMs = this.#deps.clock.now() + retryMs
  }

  /** @returns whether all shards were compared */
  async #compareAll(all: readonly Pair[]): Promise<boolean> {
    this.#isRunning = true
    let isDone = true
    for (const [peer, pairs] of Map.groupBy(all, (pair) => pair.peer))
      for (const keys of comparisonGroups(
        this.#deps,
        pairs.map(({ key }) => key),
        peer,
      ))
        if (!(await this.#compare(keys, peer).catch(() => false))) isDone = false
    this.#isRunning = false
    return isDone
  }

  #noteCopied(copied: number): void {
    const { atLastCheck, due } = this.#copied
    this.#copied = { atLastCheck: copied, due: due + copied - atLastCheck, isResting: copied === atLastCheck }
  }

  #isDue(): boolean {
    const { clock, journal, member } = this.#deps
    if (member() === 0) return false
    const [records, passedMs] = [journal.tip - this.#last.tip, clock.now() - this.#last.atMs]
    if (this.#last.hasFailed) return passedMs >= retryMs
    // A catch-up's baseline precedes all that it has copied. After a failover, reads would wait until that is committed again.
    const hasCopied = this.#copied.isResting && this.#copied.due >= pausedRecords
    if (hasCopied) return true
    if (journal.tip === this.#tipAtLastCheck && records >= pausedRecords) return true
    return records >= renewalRecords || (records > 0 && passedMs >= renewalMs)
  }

  #pairs(): Pair[] {
    const facts = this.#deps.facts()
    return this.#deps.ownership.shardKeys().flatMap((key) => {
      const unit = this.#deps.ownership.ofKey(key)
      if (unit === undefined) return []
      // A first baseline compares everything, which is not worth it for an owner that only stands in.
      const isSettled = facts.heldPlacement === undefined && unit.target === unit.member
      return wantedCopiesOf(facts, unit)
        .filter((peer) => peer !== unit.member && this.#areInSync(key, peer))
        .filter((peer) => isSettled || baselineWith(this.#deps, key, peer) !== undefined)
        .map((peer) => ({ key, peer }))
    })
  }

  #hasLastingExtra({ key, peer }: Pair): boolean {
    const extra = this.#extraStreams.get(key)
    return (
      extra?.isLasting === true &&
      extra.peer === peer &&
      extra.epoch === this.#deps.ownership.ofKey(key)?.epoch
    )
  }

  #areInSync(key: string, peer: number): boolean {
    const { facts, ownership } = this.#deps
    const members = new Set(openMembersOf(facts(), facts().replicas(key).inSync).map(({ number }) => number))
    return members.has(peer) && members.has(ownership.ofKey(key)?.member ?? 0)
  }

  /** @returns whether all shards were compared */
  async #compare(keys: readonly string[], peer: number): Promise<boolean> {
    const { commitStatus } = this.#deps
    const stamps = keys.map((key) => [key, commitStatus.stampOf(key)] as const)
    const comparison = new ShardComparison(this.#deps, {
      keys,
      peer,
      isWanted: (key) => this.#areInSync(key, peer),
      visited: () => this.visited++,
    })
    await comparison.run()
    for (const [key, stamp] of stamps) {
      const extraTypes = comparison.extraTypes.get(key) ?? new Set<string>()
      if (!comparison.failures.has(key)) commitStatus.apply(key, { type: 'matched', peer, stamp, extraTypes })
    }
    for (const [key, id] of comparison.extraStreams) {
      const isLasting = this.#extraStreams.get(key)?.id === id
      this.#extraStreams.set(key, { peer, id, isLasting, epoch: this.#deps.ownership.ofKey(key)?.epoch })
    }
    // A shard that has moved away meanwhile must not delay the others' next renewal.
    return !comparison.failures.keys().some((key) => this.#areInSync(key, peer))
  }
}
