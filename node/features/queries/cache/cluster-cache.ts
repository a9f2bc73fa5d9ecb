// The results of one type's queries that a node of a cluster keeps, and the check before each use of them.
import { comparedFields } from '../../../../runtime/durable/state/index-fields.ts'
import { untypedFields } from '../indexes/match-checks.ts'
import { queryRowsMax } from '../plan/query-plan.ts'
import { ResultCache } from './result-cache.ts'
import { encodeFields } from '../indexes/row-data.ts'
import { writeEffect } from '../plan/write-effect.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { Cached } from './result-cache.ts'
import type { ChangeFollower } from './change-follower.ts'
import type { EntityWrite, WriteListener } from '../indexes/entity-write.ts'
import type { CachePool } from '../../../platform/memory/cache-pool.ts'

/** Running so few queries again costs less than looking up the changed rows. */
const rerunEntries = 2

export interface ClusterResult extends Cached {
  readonly parts: readonly Matches[]
  /** See `ChangeFollower.afterRead`. */
  readonly precedesReportedWrites?: (() => boolean) | undefined
}

export interface ClusterCacheDeps {
  readonly definition: ActorDefinition
  readonly follower: ChangeFollower
  readonly codec: CommitCodec
  readonly pool?: CachePool
  /** The current fields of those of the entities that are in the index; undefined if the index is incomplete. */
  readRows(paths: readonly string[]): Promise<ReadonlyMap<string, IndexFields> | undefined>
}

export class ClusterCache implements WriteListener {
  readonly results: ResultCache<ClusterResult>
  readonly #deps: ClusterCacheDeps
  /** Changed entities whose new fields are not known, and that may therefore belong to any result without `keys`. */
  readonly #unread = new Set<string>()
  #reading: Promise<void> | undefined = undefined

  constructor(deps: ClusterCacheDeps) {
    this.#deps = deps
    this.results = new ResultCache(deps.pool)
  }

  written({ path, seq, fields }: EntityWrite): void {
    if (this.results.isEmpty) return
    // An entity's first record cannot remove it from a result.
    if (seq > 1 || fields === undefined) this.results.dropDependents(path)
    if (fields === undefined) this.#unread.add(path)
    else if (fields !== null && seq === 1) this.#addNew(path, fields)
    else if (fields !== null) this.#dropMatching(path, fields)
    if (this.#unread.size > queryRowsMax) this.#dropUnkeyed()
  }

  reset(): void {
    this.results.clear()
    this.#unread.clear()
  }

  /** @returns whether the plan's result, if it is still cached, reflects every write acknowledged before the call */
  async validate(plan: QueryPlan): Promise<boolean> {
    if (plan.paths?.length === 0) return true
    if (!(await this.#deps.follower.check(this.#deps.definition.name, plan))) return false
    if (plan.paths !== undefined) return true
    // A lookup that is under way may have begun before the check's writes arrived. The next one has them.
    if (this.#reading !== undefined) await this.#reading
    if (this.#unread.size > 0) this.#reading ??= this.#readUnread().finally(() => (this.#reading = undefined))
    if (this.#reading !== undefined) await this.#reading
    return true
  }

  async #readUnread(): Promise<void> {
    if (this.results.unkeyedCount <= rerunEntries) return this.#dropUnkeyed()
    const paths = [...this.#unread]
    this.#unread.clear()
    // The queries run again, and report a fault that lasts.
    const rows = await this.#deps.readRows(paths).catch(() => undefined)
    if (rows === undefined) return this.#dropUnkeyed()
    for (const [path, fields] of rows) this.#dropMatching(path, fields)
  }

  #addNew(id: string, fields: IndexFields): void {
    const compared = comparedFields(this.#deps.definition, fields)
    let data: Uint8Array | undefined
    this.results.dropMatching(id, fields, compared, (result, plan) => {
      const [part] = result.parts
      if (part === undefined || result.precedesReportedWrites?.() !== true) return undefined
      invariant(result.parts.length === 1, 'A new entity was added to one of several parts')
      // Only the table can tell whether there is a column for a further field.
      if (compared.some((field) => !part.fields.includes(field))) return undefined
      try {
        data ??= encodeFields(this.#deps.codec, id, fields)
      } catch {
        // The query runs again, and reports the entity.
        return undefined
      }
      const effect = writeEffect(plan, part, { kind: 'new', id, fields, data })
      if (typeof effect === 'string') return undefined
      const { extended } = effect
      const { rows, tallies, counted } = extended
      return { ...result, rows, tallies, counted, parts: [{ ...extended, types: [], hasNoRows: false }] }
    })
  }

  #dropMatching(path: string, fields: IndexFields): void {
    this.results.dropMatching(path, fields, comparedFields(this.#deps.definition, fields))
  }

  #dropUnkeyed(): void {
    this.results.dropUnkeyed()
    this.#unread.clear()
  }
}

/** Copies the rows, which may be slices of much larger network buffers. */
export function clusterResult(plan: QueryPlan, parts: readonly Matches[], isExact: boolean): ClusterResult {
  const copies = parts.map((part) => ({
    ...part,
    rows: part.rows.map(({ id, sort, data }) => ({
      id,
      sort: new Uint8Array(sort),
      data: new Uint8Array(data),
    })),
    tallies: part.tallies?.map(({ group, summand, count }) => ({
      ...(group && { group: new Uint8Array(group) }),
      ...(summand && { summand: new Uint8Array(summand) }),
      count,
    })),
  }))
  return {
    parts: copies,
    rows: copies.flatMap(({ rows }) => rows),
    tallies: copies.flatMap(({ tallies = [] }) => tallies),
    counted: parts.every(({ counted }) => counted !== undefined)
      ? parts.flatMap(({ counted = [] }) => counted)
      : undefined,
    untyped: untypedFields(plan, parts),
    isProvisional: !isExact || parts.some(({ isProvisional }) => isProvisional === true),
  }
}
