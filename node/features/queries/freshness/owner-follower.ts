// Follows the writes of an embedded cluster: asks each owner what its journal has received since the last check.
//
// All cursors and caches belong to one shard layout. When the layout changes or a check fails, they are all dropped.
// A check of an owner whose mirror this node is also confirms the reads from its copy; see `HeldCopies`.
import { HeldCopies } from './held-copies.ts'
import { typeOf } from '../indexes/entity-write.ts'
import { writesOf } from '../indexes/record-writes.ts'
import { ShardLayout } from './shard-layout.ts'
import { SharedCheck } from './shared-check.ts'
import { writesCall } from './freshness-calls.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { CommitReads } from '../../../cluster/mirrors/commit-status/commit-reads.ts'
import type { MirroredJournal } from '../../../cluster/mirrors/mirrored-journal.ts'
import type { CommittedRows } from './committed-rows.ts'
import type { CopyGrants } from './copy-grants.ts'
import type { ChangeFollower, FollowedTypes, ReadScope } from '../cache/change-follower.ts'
import type { ChangedRecord, RecordDecoder } from '../indexes/record-writes.ts'
import type { WritesRequest, OwnerWrites } from './freshness-calls.ts'

/** Reading more of the journal for a check costs more than refilling the caches. */
const scanned = { records: 2_000, bytes: 4_194_304 }
/** Few, because each may hold a large state. */
const recordsAtOnce = 32

export interface OwnerFollowerDeps extends RecordDecoder {
  readonly clock: Clock
  readonly cluster: Cluster
  readonly journal: Journal | undefined
  /** Undefined on a node that stores no records. */
  readonly mirror: MirrorRole | undefined
}

export interface MirrorRole {
  readonly journal: MirroredJournal
  readonly reads: CommitReads
  readonly grants: CopyGrants
  readonly rows: CommittedRows
  /** Two nodes index a type in the same way if its signatures are equal. */
  signatureOf(type: string): string
}

interface View {
  readonly layout: ShardLayout
  /** By member: the position from which its writes have not been reported. */
  readonly cursors: Map<number, number>
  readonly checks: Map<number, SharedCheck>
  /** Saves hashing the keys of a cached query again. */
  readonly owners: WeakMap<ReadScope, readonly number[]>
  readonly copies: HeldCopies | undefined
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

  get member(): number {
    return this.#deps.cluster.member
  }

  /** Undefined like `currentLayout`, and on a node that stores no records. */
  copies(): HeldCopies | undefined {
    return this.#currentView()?.copies
  }

  /** Undefined while this node has no lease. */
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
    return (
      view !== undefined && this.#checkedIn(view, type, scope)?.every((one) => view.cursors.has(one)) === true
    )
  }

  async check(type: string, scope: ReadScope): Promise<boolean> {
    const { cluster, journal } = this.#deps
    const view = this.#currentView()
    const owners = view && this.#checkedIn(view, type, scope)
    if (view === undefined || owners === undefined) return false
    const following = this.#types.follow(type)
    const checks: Promise<void>[] = []
    for (const member of owners) {
      // Under a lease, each acknowledged write is in the copy, and the owner has reported those that it has confirmed.
      const isUnchanged =
        member === cluster.member
          ? journal !== undefined && !hasWrites(journal, type, view.cursors.get(member) ?? 0)
          : view.copies?.isLeased(member, { type, paths: scope.paths }) === true
      if (!isUnchanged) checks.push(this.#checkOf(view, member).wait(scope.staleMs))
    }
    // These never reject.
    for (const check of checks) await check
    return this.#view === view && this.#types.current.get(type) === following
  }

  /** Answers a check. @returns null if this node cannot vouch for the shards that the caller expects here */
  async answer(request: WritesRequest, reader: number): Promise<OwnerWrites | null> {
    const { mirror } = this.#deps
    if (request.copy === undefined || mirror === undefined) return await this.#writesFor(request, reader)
    const layout = this.confirm(request.tenure)
    if (layout === undefined) return null
    // This order makes sure that a record is reported no later than it is confirmed.
    const copy = mirror.grants.answer(layout, reader, request.copy)
    const writes = await this.#writesFor(request, reader)
    return writes && { ...writes, copy, rows: mirror.rows.takeFor(reader) }
  }

  /**
   * The involved owners, and this node too if it may read their shards from its copy. An owner can report a record before
   * the copy has it, so a result from the copy is dropped only by what the local journal reports.
   */
  #checkedIn(view: View, type: string, scope: ReadScope): readonly number[] | undefined {
    const owners = ownersIn(view, type, scope)
    const { member } = this
    return owners?.includes(member) === false && view.copies?.hasCopies(type) === true
      ? [...owners, member]
      : owners
  }

  async #writesFor({ tenure, types, from }: WritesRequest, reader: number): Promise<OwnerWrites | null> {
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
    const isReported = ({ id }: ChangedRecord): boolean =>
      layout.ownerOf(id) === member ||
      (reader === member && this.#view?.copies?.hasCopies(typeOf(id)) === true)
    const own = records?.filter((record) => changed.includes(typeOf(record.id)) && isReported(record))
    return own === undefined ? unlisted : { ...writesOf(own, this.#deps, { keepsAll: true }), next }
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
    const mirrored = view.copies?.ask(member)
    const request: WritesRequest = {
      tenure: view.layout.tenureOf(member),
      types: [...asked.keys()],
      from,
      ...(mirrored && { copy: mirrored.request }),
    }
    // The callers then read without their caches, which reports a fault that lasts.
    const reply = await cluster.calls.ask(member, writesCall, request).catch(() => null)
    if (this.#view !== view) return
    if (reply === null || (mirrored !== undefined && reply.copy === undefined))
      return this.#startOver(view.layout)
    if (reply.rows !== undefined) this.#deps.mirror?.rows.receive(reply.rows)
    if (reply.copy !== undefined) mirrored?.take(reply.copy)
    if (from !== null) {
      view.cursors.set(member, reply.next)
      this.#types.report(asked, reply)
    } else if (view.cursors.has(member)) await this.#ask(view, member)
    else view.cursors.set(member, reply.next)
  }

  #currentView(): View | undefined {
    const { cluster } = this.#deps
    if (!cluster.mayAct) return undefined
    const { applied } = cluster.councilClient.council
    if (applied !== this.#viewedIndex) {
      this.#viewedIndex = applied
      const layout = new ShardLayout(cluster.facts)
      if (layout.digest !== this.#view?.layout.digest) this.#startOver(layout)
    }
    return this.#view
  }

  #startOver(layout: ShardLayout): void {
    const { clock, cluster, mirror } = this.#deps
    const copies: HeldCopies | undefined =
      mirror &&
      new HeldCopies({
        ...mirror,
        clock,
        cluster,
        layout,
        check: (member) => this.#checkOf(view, member).wait(),
        isCurrent: () => this.#currentView() === view,
        // What was cached from a copy is no longer followed, and what the owner has sent may be read from the copy now.
        grantChanged: () => this.#types.resetAll(),
      })
    const view: View = { layout, cursors: new Map(), checks: new Map(), owners: new WeakMap(), copies }
    this.#view = view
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
