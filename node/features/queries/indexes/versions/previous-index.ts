// Answers queries from the previous release's table while this release's table is being built.
//
// The table is kept current without the added fields, so that the previous release can still use it, beside this release
// or after a rollback. The rows that a query returns get all their fields from the entities.
import { EntityIndex } from '../entity-index.ts'
import { notesOf, replaceSignature, saveNote } from '../index-catalog.ts'
import { checkPageBytes, IndexReader } from '../index-reader.ts'
import { IndexTable } from '../index-table.ts'
import { meetsConditions, placeOf } from '../../plan/plan-matcher.ts'
import { comparePlaces, hasWords, isOnPage, usedFields } from '../../plan/query-plan.ts'
import { decodeFields, encodeFields, withoutFields } from '../row-data.ts'
import { computeFields } from '../stored-states.ts'
import { searchField } from '../../../../../runtime/durable/state/index-fields.ts'
import { invariant } from '../../../../../runtime/base/invariant.ts'
import type { ActorDefinition } from '../../../../../runtime/definitions/definition.ts'
import type { EntityIndexDeps } from '../entity-index.ts'
import type { FoundRow } from '../../plan/found.ts'
import type { Matches } from '../index-reader.ts'
import type { QueryPlan } from '../../plan/query-plan.ts'
import type { PreviousTable } from './table-choice.ts'

/** Rows to read beyond a page in each attempt, to replace those that leave the page meanwhile. */
const spareRows = [0, 16, 128, 1_024]

export class PreviousIndex {
  readonly reader: IndexReader
  readonly #deps: EntityIndexDeps
  readonly #previous: PreviousTable
  /** A column that the table gets later may belong to a field that only this release computes. */
  readonly #comparable: readonly string[]

  /** @param successor the table that is being built */
  static async open(
    definition: ActorDefinition,
    deps: EntityIndexDeps,
    previous: PreviousTable,
    successor: string,
  ): Promise<PreviousIndex> {
    const { name, fields } = previous.table
    let { inherited } = await notesOf(deps.database, successor)
    if (inherited?.table !== name) {
      inherited = { table: name, fields: [...fields.keys()] }
      await saveNote(deps.database, successor, 'inherited', inherited)
    }
    return new PreviousIndex(definition, deps, previous, inherited.fields)
  }

  private constructor(
    definition: ActorDefinition,
    deps: EntityIndexDeps,
    previous: PreviousTable,
    fields: readonly string[],
  ) {
    const { declaration, added, removed } = previous
    this.#deps = deps
    this.#previous = previous
    this.#comparable = [...fields, ...(declaration.hasSearch ? [searchField] : [])].filter(
      (field) => !removed.includes(field),
    )
    const source = {
      carries: declaration.carries,
      omitted: added,
      keepsResults: deps.database.policy.trustsMemory,
      open: () => this.#openTable(),
      seed: () => undefined,
      predecessor: () => undefined,
    }
    this.reader = new IndexReader(new EntityIndex(definition, deps, source), deps)
  }

  get table(): IndexTable {
    return this.#previous.table
  }

  canAnswer(plan: QueryPlan): boolean {
    return [...usedFields(plan), ...(hasWords(plan) ? [searchField] : [])].every((field) =>
      this.#comparable.includes(field),
    )
  }

  async read(plan: QueryPlan, shards: readonly number[], isChecked: boolean): Promise<Matches> {
    invariant(this.canAnswer(plan), 'The previous table was asked about a field that it may lack')
    const { added, removed } = this.#previous
    if (plan.limit === 0 || [...added, ...removed].every((field) => field === searchField))
      return await this.reader.read(plan, shards, isChecked)
    for (const spare of spareRows) {
      const wider = { ...plan, text: undefined, limit: plan.limit + spare }
      const matches = await this.reader.read({ ...wider, skippable: undefined }, shards, isChecked)
      const end = matches.rows[wider.limit]
      const current = await this.#currentRows(plan, matches.rows)
      // Beyond the last row that was read, other entities may come first.
      const rows = current.rows.filter((row) => end === undefined || comparePlaces(plan, row, end) <= 0)
      if (end !== undefined && rows.length <= plan.limit) continue
      checkPageBytes(this.reader.index.definition.name, plan, rows)
      return {
        ...matches,
        rows: rows.slice(0, plan.limit + 1),
        counted: matches.counted?.concat(matches.rows.map(({ id }) => id)),
        isProvisional: matches.isProvisional === true || current.lacksFields,
      }
    }
    const backlog = { waiting: 0, failed: 0, problem: null, isListing: true }
    return { rows: [], total: 0, fields: this.#comparable, backlog }
  }

  /** An entity may have changed since its row was read, so its conditions and its place are checked again. */
  async #currentRows(
    plan: QueryPlan,
    found: readonly FoundRow[],
  ): Promise<{ rows: FoundRow[]; lacksFields: boolean }> {
    const { codec } = this.#deps.durability
    const entities = await computeFields(
      this.#deps,
      this.reader.index.definition,
      found.map(({ id }) => id),
    )
    const rows: FoundRow[] = []
    let lacksFields = false
    for (const [index, stored] of found.entries()) {
      const [{ id }, entity] = [stored, entities[index]]
      try {
        if (entity === undefined || 'error' in entity) throw entity?.error
        const { fields } = entity
        if (fields !== null && meetsConditions(plan, fields))
          rows.push({ ...placeOf(plan, { id, fields }), data: encodeFields(codec, id, fields) })
      } catch {
        // The stored row is still what the previous release would return. The build reports the error.
        const kept = withoutFields(decodeFields(codec, stored.data), this.#previous.removed) ?? {}
        rows.push({ ...stored, data: encodeFields(codec, id, kept) })
        lacksFields = true
      }
    }
    return {
      rows: rows.filter((row) => isOnPage(plan, row)).toSorted((a, b) => comparePlaces(plan, a, b)),
      lacksFields,
    }
  }

  async #openTable(): Promise<IndexTable> {
    const { database } = this.#deps
    const {
      table: { name, orders },
      removed,
    } = this.#previous
    if (removed.length > 0) {
      await replaceSignature(database, name, 'partial ')
      await saveNote(database, name, 'lostFields', removed)
    }
    const table = new IndexTable(database, name, orders)
    await table.retryFailed()
    await table.loadFields()
    return table
  }
}
