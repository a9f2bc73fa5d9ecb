// Decides whether a query might have returned the entities that cannot be indexed.
//
// `index` has thrown for such an entity, so it has no fields. But most fields are plain copies from the state, and one
// broken value is usually to blame. If `index` works once that value has its default, and returns a marker that stands
// in for another value, then that other field is a copy, and the entity's own value decides a condition on it.
import { copyData } from '../../../../runtime/base/copy-data.ts'
import { indexFieldsOf } from '../../../../runtime/durable/state/index-fields.ts'
import { isPlainObject } from '../../../../runtime/base/predicates.ts'
import { meetsConditions } from '../plan/plan-matcher.ts'
import { keyOf, storedState } from './stored-states.ts'
import { tenantOfPath } from '../../../../runtime/contracts/tenant-key.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { DirtyRow, IndexTable } from './index-table.ts'
import type { IndexStore } from './stored-states.ts'

/** With more, the release is at fault, and all queries fail. */
const examinedMost = 1_000
/** No change of case, trimming, cutting or conversion leaves it as it is. */
const marker = ` Marker/ä:@.${'0'.repeat(1_000)} `

type State = Record<string, unknown>

export class FailedEntities {
  readonly #store: IndexStore
  /** The copied fields of each entity that had failed at the last look, and the record that they are from. */
  #known = new Map<string, { readonly wanted: number; readonly fields: IndexFields }>()

  constructor(store: IndexStore) {
    this.#store = store
  }

  /** True if it cannot be ruled out. */
  async mightMatch(
    definition: ActorDefinition,
    table: IndexTable,
    plan: QueryPlan,
    shards: readonly number[],
  ): Promise<boolean> {
    if (plan.conditions.length === 0) return true
    const rows = await table.failedRows(shards, examinedMost + 1)
    if (rows.length > examinedMost) return true
    if (this.#known.size > 2 * examinedMost) this.#known = new Map()
    for (const row of rows) {
      if (plan.paths?.includes(row.id) === false) continue
      if (plan.tenant !== undefined && plan.tenant !== tenantOfPath(row.id)) continue
      const fields = await this.#copiedFields(definition, row)
      const conditions = plan.conditions.filter(({ field }) => Object.hasOwn(fields, field))
      if (meetsConditions({ ...plan, conditions }, fields)) return true
    }
    return false
  }

  async #copiedFields(definition: ActorDefinition, { id, wanted }: DirtyRow): Promise<IndexFields> {
    const known = this.#known.get(id)
    if (known?.wanted === wanted) return known.fields
    const state = await storedState(this.#store, definition, id).catch(() => undefined)
    if (!isPlainObject(state)) return {}
    const fields = copiedFields(definition, state, definition.spec.state?.(keyOf(definition, id)))
    this.#known.set(id, { wanted, fields })
    return fields
  }
}

function copiedFields(definition: ActorDefinition, state: State, initial: unknown): IndexFields {
  const indexOf = (probe: State): IndexFields | undefined => {
    try {
      return indexFieldsOf(definition, copyData(probe)) ?? undefined
    } catch {
      return undefined
    }
  }
  for (const [broken, fallback] of Object.entries(Object(initial) as State)) {
    const repaired = { ...state, [broken]: fallback }
    const fields = indexOf(repaired)
    if (fields === undefined) continue
    const copied = Object.keys(state).flatMap((source) =>
      Object.entries(
        (source === broken ? undefined : indexOf({ ...repaired, [source]: marker })) ?? {},
      ).flatMap(([field, value]) => (value === marker ? [[field, fields[field]] as const] : [])),
    )
    return Object.fromEntries(copied)
  }
  return {}
}
