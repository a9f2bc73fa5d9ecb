// Follows the writes of an embedded cluster: asks each owner what its journal has received since the last check.
//
// All cursors and caches belong to one shard layout. When the layout changes or a check fails, they are all dropped.
import { formatLevels } from '../../../../runtime/format-level.ts'
import { typeOf } from './change-follower.ts'
import { writesOf } from './record-writes.ts'
import { ShardLayout } from './shard-layout.ts'
import { SharedCheck } from './shared-check.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { ChangeFollower, CheckResult, FollowedTypes, ReadScope } from './change-follower.ts'
import type { ChangedRecord, RecordDecoder } from './record-writes.ts'

/** Reading more of the journal for a check costs more than refilling the caches. */
const scanned = { records: 2_000, bytes: 4_194_304 }
/** Few, because each may hold a large state. */
const recordsAtOnce = 32

export interface WritesRequest {
  /** The owner's tenure in the caller's view. */
  readonly tenure: string | undefined
  readonly types: readonly string[]
  /** A position of the owner's journal; null to learn where it ends. */
  readonly from: number | null
}

export interface OwnerWrites extends CheckResult {
  readonly next: number
}

export interface OwnerFollowerDeps extends RecordDecoder {
  readonly clock: Clock
  readonly cluster: Cluster
  readonly journal: Journal | undefined
}

interface View {
  readonly layout: ShardLayout
  /** By member: the position from which its writes have not been reported. */
  readonly cursors: Map<number, number>
  readonly checks: Map<number, SharedCheck>
  /** Saves hashing the keys of a cached query again. */
  readonly owners: WeakMap<ReadScope, readonly number[]>
}

export class OwnerFollower implements ChangeFollower {
  readonly #types: FollowedTypes
  readonly #deps: OwnerFollowerDeps
  #view: View | undefined = undefined
  /** The index of the council's log at which the view was last compared with the facts. */
  #viewedIndex = 0

  constructor(types: FollowedTypes, deps: OwnerFollowerDeps) {
    this.#types = types
    this.#deps = deps
  }

  /** Undefined while this node has no lease, or while owners may be of a release that cannot vouch for their shards. */
  currentLayout(): ShardLayout | undefined {
    return this.#currentView()?.layout
  }

  /** This node's layout, if it is the only node that can write the shards of that tenure now. */
  confirm(tenure: string | undefined): ShardLayout | undefined {
    const layout = this.currentLayout()
    return tenure !== undefined && layout?.tenureOf(this.#deps.cluster.member) === tenure ? layout : undefined
  }

  /** A query's reply tells where an owner's journal ends, which saves the first check. */
  startAt(layout: ShardLayout, member: number, position: number): void {
    const view = this.#view
    if (view?.layout === layout && !view.cursors.has(member)) view.cursors.set(member, position)
  }

  covers(type: string, scope: ReadScope): boolean {
    const view = this.#currentView()
    this.#types.follow(type)
    return view !== undefined && ownersIn(view, type, scope)?.every((one) => view.cursors.has(one)) === true
  }

  async check(type: string, scope: ReadScope): Promise<boolean> {
    const { cluster, journal } = this.#deps
    const view = this.#currentView()
    const owners = view && ownersIn(view, type, scope)
    if (view === undefined || owners === undefined) return false
    const following = this.#types.follow(type)
    const checks: Promise<void>[] = []
    for (const member of owners) {
      const isUnchanged =
        member === cluster.member &&
        journal !== undefined &&
        !hasWrites(journal, type, view.cursors.get(member) ?? 0)
      if (!isUnchanged) checks.push(this.#checkOf(view, member).wait(scope.staleMs))
    }
    // These never reject.
    for (const check of checks) await check
    return this.#view === view && this.#types.current.get(type) === following
  }

  /** Answers a check. @returns null if this node cannot vouch for the shards that the caller expects here */
  async ownWrites({ tenure, types, from }: WritesRequest): Promise<OwnerWrites | null> {
    const { journal, cluster } = this.#deps
    const { member } = cluster
    const layout = this.confirm(tenure)
    if (layout === undefined || journal === undefined) return null
    const next = Math.max(1, journal.tip)
    const changed = from === null ? [] : types.filter((type) => hasWrites(journal, type, from))
    const unlisted = { writes: [], overflowed: changed, next }
    if (from === null || changed.length === 0) return unlisted
    const recent = changed.map((type) => journal.recent?.(type, from))
    const records = recent.every((some) => some !== undefined)
      ? recent.flat()
      : await scan(journal, from, next)
    const own = records?.filter(({ id }) => changed.includes(typeOf(id)) && layout.ownerOf(id) === member)
    return own === undefined ? unlisted : { ...writesOf(own, this.#deps), next }
  }

  #checkOf(view: View, member: number): SharedCheck {
    let check = view.checks.get(member)
    if (check === undefined) {
      check = new SharedCheck(this.#deps.clock, () => this.#ask(view, member))
      view.checks.set(member, check)
    }
    return check
  }

  async #ask(view: View, member: number): Promise<void> {
    if (this.#view !== view) return
    const { cluster } = this.#deps
    const asked = this.#types.current
    const from = view.cursors.get(member) ?? null
    const request: WritesRequest = { tenure: view.layout.tenureOf(member), types: [...asked.keys()], from }
    const call = member === cluster.member ? this.ownWrites(request) : cluster.call(member, 'writes', request)
    // The callers then read without their caches, which reports a fault that lasts.
    const reply = (await call.catch(() => null)) as OwnerWrites | null
    if (this.#view !== view) return
    if (reply === null) return this.#startOver(view.layout)
    if (from !== null) {
      view.cursors.set(member, reply.next)
      this.#types.report(asked, reply)
    } else if (view.cursors.has(member)) await this.#ask(view, member)
    else view.cursors.set(member, reply.next)
  }

  #currentView(): View | undefined {
    const { cluster } = this.#deps
    if (!cluster.mayAct || cluster.facts.formatLevel < formatLevels.ownerChecks) return undefined
    const { applied } = cluster.councilClient.council
    if (applied !== this.#viewedIndex) {
      this.#viewedIndex = applied
      const layout = new ShardLayout(cluster.facts)
      if (layout.digest !== this.#view?.layout.digest) this.#startOver(layout)
    }
    return this.#view
  }

  #startOver(layout: ShardLayout): void {
    this.#view = { layout, cursors: new Map(), checks: new Map(), owners: new WeakMap() }
    this.#types.resetAll()
  }
}

function ownersIn({ layout, owners }: View, type: string, scope: ReadScope): readonly number[] | undefined {
  const known = owners.get(scope)
  if (known !== undefined) return known
  const found = layout.ownersOf(type, scope.paths)
  if (found !== undefined && scope.paths?.length !== 1) owners.set(scope, found)
  return found
}

/** The records of all types in a range; undefined if they are too many. */
async function scan(journal: Journal, from: number, to: number): Promise<ChangedRecord[] | undefined> {
  if (to - from > scanned.records) return undefined
  const records: ChangedRecord[] = []
  for (let position = from, bytes = 0; position < to;) {
    const page = await journal.feed(position, { countMax: Math.min(recordsAtOnce, to - position) })
    for (const { body } of page.records) bytes += body.byteLength
    if (bytes > scanned.bytes || page.next <= position) return undefined
    records.push(...page.records)
    position = page.next
  }
  return records
}

/** Whether the journal may have a durable record of the type from this position on. */
function hasWrites(journal: Journal, type: string, from: number): boolean {
  return Math.max(1, Math.min(journal.tip, journal.endOf?.(type) ?? Infinity)) > from
}
