// Keeps index rows current in memory, and computes results from them without a statement.
//
// The queries that join a page with its authors or its likes name other keys or values for each page, so their results
// are seldom cached, but most of their rows are. A missing key or value is read from the table.
//
// Each reported write replaces its entity's row, and has a stamp that is higher than all before. A row in memory always
// wins over the table's. So the table need only have the writes whose rows memory has forgotten.
import { comparedFields, searchField } from '../../../../runtime/durable/state/index-fields.ts'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { checkPageBytes } from '../indexes/index-reader.ts'
import { foundAmong } from '../plan/new-rows.ts'
import { usedFields } from '../plan/query-plan.ts'
import { decodeFields, encodeFields } from '../indexes/row-data.ts'
import { keyOf } from '../indexes/stored-states.ts'
import { ShardSet } from '../plan/shard-set.ts'
import { sortKey, valueOfKey } from '../plan/sort-key.ts'
import { groupValueOf, RowMemory } from './row-memory.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { ChangeFollower } from './change-follower.ts'
import type { EntityWrite, WriteListener } from '../indexes/entity-write.ts'
import type { Group, GroupValue, Row } from './row-memory.ts'
import type { RowBudget } from './row-budget.ts'

const tooLargeNamesMost = 5_000

export interface RowCacheDeps {
  readonly definition: ActorDefinition
  readonly follower: Pick<ChangeFollower, 'check' | 'afterRead'>
  readonly codec: CommitCodec
  /** The most rows that one query may load or compute its result from. */
  readonly rowsMost: number
  /** Whether nearly every write is reported with its fields. A write without them makes all groups partial. */
  readonly reportsFields: boolean
  readonly bytesMax?: number | undefined
  readonly budget?: RowBudget | undefined
  /** The stamp up to which the table is known to have all writes. */
  storedStamp?(): number
  /**
   * Undefined if the result must not be cached.
   * @param isAsStored the table will do as it is. Otherwise it must first get all writes that were reported.
   */
  readTable(plan: QueryPlan, isAsStored: boolean): Promise<Matches | undefined>
}

/** The rows that are a query's matches. */
type Selection =
  | { readonly field?: undefined; readonly paths: readonly string[] }
  | { readonly field: string; readonly values: readonly GroupValue[] }

export class RowCache implements WriteListener {
  memory: RowMemory
  readonly #deps: RowCacheDeps
  #lastStamp = 0
  /** The table's columns. Empty until they are known, and for a table that has never had a row. */
  #columns: readonly string[] = []
  #hasLoaded = false
  /** For each running read of the table, the entities that were written meanwhile with unknown fields. */
  readonly #loads = new Set<Set<string>>()
  /** Saves reading these keys and values again in vain. */
  readonly #tooLarge = new Set<string>()

  constructor(deps: RowCacheDeps) {
    this.#deps = deps
    this.memory = this.#newMemory()
  }

  /** @returns the row, unless its fields are unknown or only the table can tell whether they can be indexed */
  written({ path, fields }: Omit<EntityWrite, 'seq'>, stamp: number = this.#lastStamp + 1): Row | undefined {
    this.#lastStamp = Math.max(this.#lastStamp, stamp)
    const data = this.#hasLoaded ? fields && this.#encode(path, fields) : undefined
    if (data === undefined) {
      for (const forgotten of this.#loads) forgotten.add(path)
      this.memory.forget(path, stamp)
      return undefined
    }
    const row = this.#rowOf(path, data, stamp)
    this.memory.put(row)
    this.#evict()
    return row
  }

  /** @param from on a node that writes the table: the stamp of the last write so far, and the table's columns */
  reset(from?: { readonly stamp: number; readonly columns: readonly string[] }): void {
    this.#lastStamp = from?.stamp ?? this.#lastStamp
    this.memory = this.#newMemory()
    this.#columns = from?.columns ?? []
    this.#hasLoaded = from !== undefined
    this.#tooLarge.clear()
  }

  /** Call after a check. @returns undefined if only the table can answer @throws {Fault} those of `readTable` */
  async find(plan: QueryPlan, shards: ShardSet = ShardSet.all): Promise<Matches | undefined> {
    const { definition, follower, rowsMost } = this.#deps
    const selection = this.#selectionOf(plan)
    const names = selection === undefined ? [] : namesOf(selection)
    if (selection === undefined || names.length === 0 || names.length > rowsMost) return undefined
    if (this.#tooLarge.size > 0 && names.some((name) => this.#tooLarge.has(name))) return undefined
    const missing = this.#missingOf(selection)
    if (namesOf(missing).length > 0) await this.#load(plan, missing)
    // If groups were from different moments, an entity that has moved between them could be in neither.
    if (names.length > 1 && this.#groupsOf(selection).some(isAhead)) {
      await follower.check(definition.name, {})
      if (this.#groupsOf(selection).some(isAhead)) return undefined
    }
    return namesOf(this.#missingOf(selection)).length > 0
      ? undefined
      : this.#matchesOf(selection, plan, shards)
  }

  #newMemory(): RowMemory {
    const { definition, bytesMax, budget } = this.#deps
    const memory = new RowMemory(this.#lastStamp, bytesMax)
    budget?.memories.set(definition.name, memory)
    return memory
  }

  #evict(): void {
    this.memory.evict()
    this.#deps.budget?.enforce()
  }

  #selectionOf({ paths, conditions, limit }: QueryPlan): Selection | undefined {
    const [condition] = conditions
    if (condition === undefined) return paths && { paths: [...new Set(paths)] }
    const { field, operator, keys } = condition
    if (paths !== undefined || conditions.length > 1 || (operator !== '=' && operator !== 'in'))
      return undefined
    // A page need not read all matches.
    if (limit > 0 || !this.#deps.reportsFields || field === searchField) return undefined
    const values = keys
      .map(valueOfKey)
      .map((value) => (value === undefined ? undefined : groupValueOf(value)))
    return values.every((value) => value !== undefined) ? { field, values: [...new Set(values)] } : undefined
  }

  #missingOf(selection: Selection): Selection {
    const { memory } = this
    if (selection.field === undefined)
      return { paths: selection.paths.filter((path) => memory.get(path) === undefined) }
    const { field, values } = selection
    return {
      field,
      values: values.filter((value) => memory.grouped(field)?.groups.get(value)?.whole === undefined),
    }
  }

  #groupsOf(selection: Selection): Group[] {
    if (selection.field === undefined) return []
    const grouped = this.memory.grouped(selection.field)
    return selection.values.flatMap((value) => grouped?.groups.get(value) ?? [])
  }

  #matchesOf(selection: Selection, plan: QueryPlan, shards: ShardSet): Matches | undefined {
    const { definition, rowsMost } = this.#deps
    const { memory } = this
    const stored =
      selection.field === undefined
        ? selection.paths.flatMap((path) => memory.get(path) ?? [])
        : this.#groupsOf(selection).flatMap((group) => Array.from(group.rows))
    const rows = shards.isAll ? stored : stored.filter(({ shard }) => shards.has(shard))
    for (const row of rows) row.isUsed = true
    // A table that has no columns yet calls no field unknown. Its first row makes all groups partial.
    const isUnwritten = this.#columns.length === 0 && plan.paths === undefined
    if (
      rows.length > rowsMost ||
      !(isUnwritten || usedFields(plan).every((field) => this.#columns.includes(field)))
    )
      return undefined
    if (rows.length === 0 && memory.grouped(selection.field ?? '')?.hasLists === true) return undefined
    const found = foundAmong(
      rows.flatMap(({ path: id, fields, data }) =>
        fields === null || data === null ? [] : { id, fields, data },
      ),
      plan,
    )
    checkPageBytes(definition.name, plan, found.rows)
    return { ...found, fields: this.#columns, backlog: null, ...(isUnwritten && { hasNoRows: true }) }
  }

  async #load(plan: QueryPlan, selection: Selection): Promise<void> {
    const { readTable, storedStamp, rowsMost } = this.#deps
    const { memory } = this
    const stored = storedStamp?.() ?? -1
    invariant(memory.evictedStamp <= memory.forgottenStamp, 'Memory counts an evicted row as present')
    const isAsStored = stored >= memory.forgottenStamp
    const readStamp = isAsStored ? stored : this.#lastStamp
    // Writes are kept from now on, because the read may lack them.
    this.#hasLoaded = true
    const forgotten = new Set<string>()
    this.#loads.add(forgotten)
    try {
      const matches = await readTable(rowsPlan(plan, selection, rowsMost), isAsStored)
      if (matches === undefined || this.memory !== memory) return
      if (matches.rows.length > rowsMost) return this.#markTooLarge(selection)
      this.#columns = matches.fields
      if (memory.evictedStamp > readStamp) return
      if (selection.field === undefined)
        this.#keep({ paths: selection.paths.filter((path) => !forgotten.has(path)) }, matches)
      else if (forgotten.size === 0) this.#keep(selection, matches)
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'query-too-large') throw error
      this.#markTooLarge(selection)
    } finally {
      this.#loads.delete(forgotten)
    }
  }

  #keep(selection: Selection, { rows }: Matches): void {
    const { memory } = this
    const stored = new Map(rows.map(({ id, data }) => [id, data]))
    for (const path of selection.field === undefined ? selection.paths : stored.keys()) {
      const data = stored.get(path)
      // The row may be a slice of a much larger buffer.
      const row = memory.get(path) ?? this.#rowOf(path, data === undefined ? null : new Uint8Array(data), 0)
      row.isUsed = true
      memory.put(row)
    }
    const precedesReportedWrites = this.#deps.follower.afterRead?.() ?? ((): boolean => true)
    if (selection.field !== undefined)
      memory.markWhole(selection.field, selection.values, { precedesReportedWrites })
    this.#evict()
  }

  #markTooLarge(selection: Selection): void {
    if (this.#tooLarge.size > tooLargeNamesMost) this.#tooLarge.clear()
    for (const name of namesOf(selection)) this.#tooLarge.add(name)
  }

  #rowOf(path: string, data: Uint8Array | null, stamp: number): Row {
    const { definition, codec } = this.#deps
    const fields = data && decodeFields(codec, data.slice())
    return {
      path,
      key: keyOf(definition, path) ?? '',
      shard: shardOf(path),
      fields,
      data,
      stamp,
      isUsed: false,
    }
  }

  /** Undefined if the entity may be impossible to index, which a read of the table then reports. */
  #encode(path: string, fields: IndexFields): Uint8Array | undefined {
    const { definition, codec } = this.#deps
    if (comparedFields(definition, fields).some((field) => !this.#columns.includes(field))) return undefined
    try {
      return encodeFields(codec, path, fields)
    } catch {
      return undefined
    }
  }
}

function isAhead({ whole }: Group): boolean {
  return whole?.precedesReportedWrites() === false
}

/** A value's name differs from every path, because a path has no space. */
function namesOf(selection: Selection): readonly string[] {
  if (selection.field === undefined) return selection.paths
  return selection.values.map((value) => `${selection.field} ${typeof value} ${String(value)}`)
}

/** Reads all rows of a selection. */
function rowsPlan(plan: QueryPlan, selection: Selection, limit: number): QueryPlan {
  const { field } = selection
  return {
    ...(field === undefined && { paths: selection.paths }),
    conditions: field === undefined ? [] : [{ field, operator: 'in', keys: selection.values.map(sortKey) }],
    // In this order, the field's SQL index reaches the limit without reading further matches.
    orderBy: field ?? null,
    descending: false,
    limit,
    after: null,
    count: false,
    staleMs: 0,
    timeoutMs: plan.timeoutMs,
    deadlineMs: plan.deadlineMs,
    allowIncomplete: plan.allowIncomplete,
  }
}
