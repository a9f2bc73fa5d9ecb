// Decides in memory whether a row belongs to a query, for the live queries and cached results that a write may affect.
import { toHex } from '../../../../runtime/base/bytes/text-encodings.ts'
import { searchField } from '../../../../runtime/durable/state/index-fields.ts'
import { isAggregate, isOnPage } from './query-plan.ts'
import { itemKeys, missingKey, sortKey } from './sort-key.ts'
import { wordsOf } from './words.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { Condition, Place, QueryPlan } from './query-plan.ts'

/** Every row has this label. */
const anyRow = ''

/** A row with its values as text that compares like their sort keys. */
export class MatchedRow {
  readonly id: string
  readonly fields: IndexFields
  /** Its path, and each value and member of a list with the name of its field. */
  readonly labels: Set<string>

  constructor(id: string, fields: IndexFields, compared: Iterable<string> = Object.keys(fields)) {
    this.id = id
    this.fields = fields
    this.labels = new Set([anyRow, id])
    for (const field of compared)
      for (const key of [sortKey(fields[field]), ...itemKeys(fields[field])])
        this.labels.add(labelOf(field, key))
  }
}

export class PlanMatcher {
  readonly plan: QueryPlan
  /** A matching row has at least one of these, so a write need not be compared with every query. */
  readonly labels: readonly string[]
  #tests: ((row: MatchedRow) => boolean)[] | undefined

  constructor(plan: QueryPlan) {
    this.plan = plan
    // Null also matches a row without the field, and rows do not have their words.
    const selective = plan.conditions.find(
      ({ field, operator, keys }) =>
        /^(=|in|contains)$/.test(operator) && field !== searchField && keys.every((key) => key.length > 0),
    )
    this.labels = plan.paths ?? selective?.keys.map((key) => labelOf(selective.field, key)) ?? [anyRow]
  }

  /** True if it cannot be ruled out. Call only for a row that has one of the labels. */
  mayInclude(row: MatchedRow): boolean {
    const { plan } = this
    this.#tests ??= plan.conditions.filter(({ field }) => field !== searchField).map(testOf)
    if (!this.#tests.every((holds) => holds(row))) return false
    return plan.count || isAggregate(plan) || isOnPage(plan, placeOf(plan, row))
  }
}

/** Whether all conditions hold, exactly as in SQL. @param fields with the text of `search` */
export function meetsConditions({ conditions }: QueryPlan, fields: IndexFields): boolean {
  return conditions.every(({ field, operator, keys }) => {
    const value = field === searchField ? wordsOf(String(fields[field] ?? '')) : ownValue(fields, field)
    const held = operator === 'contains' ? itemKeys(value) : [sortKey(value)]
    const accepted = operator === 'contains' || operator === 'in' ? '=' : operator
    return held.some((one) => keys.some((key) => accepted.includes(orderOf(one, key))))
  })
}

export function placeOf({ orderBy }: QueryPlan, { id, fields }: Pick<MatchedRow, 'id' | 'fields'>): Place {
  return { id, sort: orderBy === null ? missingKey : sortKey(ownValue(fields, orderBy)) }
}

export function ownValue(fields: IndexFields, field: string): unknown {
  return Object.hasOwn(fields, field) ? fields[field] : undefined
}

function orderOf(a: Uint8Array, b: Uint8Array): string {
  return '<=>'.charAt(Buffer.compare(a, b) + 1)
}

/** Finds the entries whose queries a row may belong to. */
export class MatcherSet<Entry extends { readonly matcher: PlanMatcher }> {
  readonly #byLabel = new Map<string, Set<Entry>>()

  add(entry: Entry): void {
    for (const label of entry.matcher.labels)
      this.#byLabel.set(label, (this.#byLabel.get(label) ?? new Set<Entry>()).add(entry))
  }

  delete(entry: Entry): void {
    for (const label of entry.matcher.labels) {
      const entries = this.#byLabel.get(label)
      if (entries?.delete(entry) === true && entries.size === 0) this.#byLabel.delete(label)
    }
  }

  /** The entries whose queries name the entity in their `keys`. */
  withKey(path: string): ReadonlySet<Entry> | undefined {
    return this.#byLabel.get(path)
  }

  including(row: MatchedRow): Entry[] {
    return [...row.labels]
      .flatMap((label) => Array.from(this.#byLabel.get(label) ?? []))
      .filter(({ matcher }) => matcher.mayInclude(row))
  }
}

/** Differs from every path, because a path has no space. */
export function labelOf(field: string, key: Uint8Array): string {
  return `${toHex(key)} ${field}`
}

function testOf({ field, operator, keys }: Condition): (row: MatchedRow) => boolean {
  const [key = missingKey] = keys
  if (operator === 'contains') return ({ labels }) => keys.some((one) => labels.has(labelOf(field, one)))
  if (operator !== 'in') return ({ fields }) => operator.includes(orderOf(sortKey(fields[field]), key))
  const allowed = new Set(keys.map((one) => toHex(one)))
  return ({ fields }) => allowed.has(toHex(sortKey(fields[field])))
}
