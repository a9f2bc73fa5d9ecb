// On a shared store: keeps small sets of index rows current, and computes results from them without a statement.
//
// A set has the row of one key, or all rows with one value in a field. The queries that join a page with its authors or its
// likes name other keys or values for each page, so their results are seldom cached, but most of their sets are.
//
// A reported write replaces the entity's row in every set. That is right even if a set was read after the write, because
// the entity's later writes are reported too, before any query that has to see them.
import { comparedFields, searchField } from '../../../../runtime/durable/state/index-fields.ts'
import { Fault } from '../../../../runtime/fault.ts'
import { checkPageBytes } from '../indexes/index-reader.ts'
import { foundAmong } from '../new-rows.ts'
import { labelOf, ownValue } from '../plan-matcher.ts'
import { usedFields } from '../query-plan.ts'
import { listedMatchesMost } from '../query-sql.ts'
import { decodeFields, encodeFields } from '../indexes/row-data.ts'
import { sortKey } from '../sort-key.ts'
import { RowSets } from './row-sets.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { ActorDefinition } from '../../../../runtime/definition.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { QueryPlan } from '../query-plan.ts'
import type { ChangeFollower, EntityWrite, WriteListener } from './change-follower.ts'
import type { RowSet } from './row-sets.ts'

export interface RowCacheDeps {
  readonly definition: ActorDefinition
  readonly follower: ChangeFollower
  readonly codec: CommitCodec
  /** Reflects all writes that were reported before the call. Undefined if the result must not be cached. */
  readTable(plan: QueryPlan): Promise<Matches | undefined>
}

/** The sets that together have a query's matches. */
interface Selection {
  /** Undefined for keys, whose sets are named by their paths. */
  readonly field: string | undefined
  readonly names: readonly string[]
}

export class RowCache implements WriteListener {
  readonly #deps: RowCacheDeps
  #sets = new RowSets()
  /** For each running read of the table, the writes that were reported meanwhile. */
  readonly #loads = new Set<EntityWrite[]>()
  /** The `field` of each selection that has been loaded. */
  readonly #selectedBy = new Set<string | undefined>()
  /** The table's fields at the last read. */
  #fields: readonly string[] = []

  constructor(deps: RowCacheDeps) {
    this.#deps = deps
  }

  written(write: EntityWrite): void {
    for (const writes of this.#loads) writes.push(write)
    if (this.#selectedBy.size > 0) this.#apply(write)
  }

  reset(): void {
    this.#sets = new RowSets()
    this.#loads.clear()
    this.#selectedBy.clear()
  }

  /** Call after a check. @returns undefined if only the table can answer @throws {Fault} those of `readTable` */
  async find(plan: QueryPlan): Promise<Matches | undefined> {
    const { definition, follower } = this.#deps
    const selection = selectionOf(definition, plan)
    if (selection === undefined || selection.names.length === 0 || selection.names.length > listedMatchesMost)
      return undefined
    const { field, names } = selection
    if (names.some((name) => this.#sets.isTooLarge(name))) return undefined
    const missing = names.filter((name) => this.#sets.get(name) === undefined)
    if (missing.length > 0) await this.#load(plan, { field, names: missing })
    // If sets were from different moments, an entity that has moved between them could be in both or in neither.
    const isAhead = (name: string): boolean => this.#sets.get(name)?.precedesReportedWrites() === false
    if (field !== undefined && names.length > 1 && names.some(isAhead)) {
      await follower.check(definition.name, {})
      if (names.some(isAhead)) return undefined
    }
    const sets = names.map((name) => this.#sets.get(name))
    return sets.every((set) => set !== undefined) ? this.#matchesIn(sets, plan) : undefined
  }

  #matchesIn(sets: readonly RowSet[], plan: QueryPlan): Matches | undefined {
    const { codec, definition } = this.#deps
    const used = usedFields(plan)
    const count = sets.reduce((sum, { rows }) => sum + rows.size, 0)
    // A table that has no fields yet calls none unknown. Its first row drops the sets of all values.
    const isUnwritten = this.#fields.length === 0 && plan.paths === undefined
    if (count > listedMatchesMost || !(isUnwritten || used.every((field) => this.#fields.includes(field))))
      return undefined
    const rows = sets.flatMap((set) =>
      Array.from(set.rows, ([id, data]) => ({
        id,
        data,
        fields: used.length === 0 ? {} : decodeFields(codec, data),
      })),
    )
    const found = foundAmong(rows, plan)
    checkPageBytes(definition.name, plan, found.rows)
    return { ...found, fields: this.#fields, backlog: null }
  }

  async #load(plan: QueryPlan, selection: Selection): Promise<void> {
    const writes: EntityWrite[] = []
    this.#loads.add(writes)
    try {
      const matches = await this.#deps.readTable(rowsPlan(plan, selection))
      if (matches === undefined || !this.#loads.has(writes)) return
      if (matches.rows.length > listedMatchesMost) return this.#sets.markTooLarge(selection.names)
      this.#keep(selection, matches)
      for (const write of writes) this.#apply(write)
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'query-too-large') throw error
      this.#sets.markTooLarge(selection.names)
    } finally {
      this.#loads.delete(writes)
    }
  }

  #keep({ field, names }: Selection, { rows, fields }: Matches): void {
    const precedesReportedWrites = this.#deps.follower.afterRead?.() ?? ((): boolean => false)
    const byName = Map.groupBy(rows, ({ id, sort }) => (field === undefined ? id : labelOf(field, sort)))
    this.#fields = fields
    this.#selectedBy.add(field)
    for (const name of names) {
      this.#sets.open(name, field === undefined ? 'key' : 'value', precedesReportedWrites)
      for (const { id, data } of byName.get(name) ?? []) this.#sets.addRow(name, id, data)
    }
  }

  #apply({ path, fields }: EntityWrite): void {
    const sets = this.#sets
    const data = fields && this.#encode(path, fields)
    if (data === undefined) return sets.dropPossibleHolders(path)
    sets.removeRow(path)
    // An entity that has just been written is likely to be read.
    if (this.#selectedBy.has(undefined)) sets.open(path, 'key', () => true)
    if (!fields || data === null) return
    for (const field of this.#selectedBy)
      sets.addRow(field === undefined ? path : setOf(field, fields), path, data)
  }

  /** Undefined if the entity may be impossible to index, which a read of the table then reports. */
  #encode(path: string, fields: IndexFields): Uint8Array | undefined {
    const { definition, codec } = this.#deps
    if (comparedFields(definition, fields).some((field) => !this.#fields.includes(field))) return undefined
    try {
      return encodeFields(codec, path, fields)
    } catch {
      return undefined
    }
  }
}

function selectionOf(
  { keepsState }: ActorDefinition,
  { paths, conditions, limit }: QueryPlan,
): Selection | undefined {
  const [condition] = conditions
  if (condition === undefined) return paths && { field: undefined, names: paths }
  const { field, operator, keys } = condition
  if (paths !== undefined || conditions.length > 1 || (operator !== '=' && operator !== 'in'))
    return undefined
  // A page need not read all matches. An event does not show the new fields, so each write would drop all sets.
  if (limit > 0 || !keepsState || field === searchField) return undefined
  return { field, names: [...new Set(keys.map((key) => labelOf(field, key)))] }
}

/** Reads all rows of some of a query's sets. */
function rowsPlan(plan: QueryPlan, { field, names }: Selection): QueryPlan {
  const wanted = new Set(names)
  return {
    ...(field === undefined && { paths: names }),
    conditions: plan.conditions.map((one) => ({
      ...one,
      keys: one.keys.filter((key) => wanted.has(labelOf(one.field, key))),
    })),
    // In this order, the field's SQL index reaches the limit without reading further matches.
    orderBy: field ?? null,
    descending: false,
    limit: listedMatchesMost,
    after: null,
    count: false,
    staleMs: 0,
    timeoutMs: plan.timeoutMs,
    deadlineMs: plan.deadlineMs,
    allowIncomplete: plan.allowIncomplete,
  }
}

function setOf(field: string, fields: IndexFields): string {
  return labelOf(field, sortKey(ownValue(fields, field)))
}
