// Checks that a query fits the fields and the types that the indexes have seen.
import { searchField, tenantField } from '../../../../runtime/durable/state/index-fields.ts'
import { queryInvalid, usedFields } from '../plan/query-plan.ts'
import { typeOfKey } from '../plan/sort-key.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { Matches } from './index-reader.ts'

/** Whether the parts are complete and fit the query, so that no further part could change whether it succeeds. */
export function isConclusive(type: string, plan: QueryPlan, parts: readonly Matches[]): boolean {
  try {
    checkFields(type, plan, parts)
    checkTypes(plan, parts)
    return parts.every(({ backlog }) => backlog === null)
  } catch {
    return false
  }
}

/** The fields whose conditions `checkTypes` cannot judge yet, because no entity has a value of them. */
export function untypedFields({ conditions }: QueryPlan, parts: readonly Matches[]): string[] {
  if (parts.some(({ rows, total, tallies = [] }) => rows.length + total + tallies.length > 0)) return []
  return conditions
    .filter(({ keys: [key] }) => key !== undefined && typeOfKey(key) !== undefined)
    .filter((condition) => parts.every(({ types }) => types?.[conditions.indexOf(condition)]?.length === 0))
    .flatMap(({ field }) => (field === searchField ? [] : field))
}

/** If no entity has been indexed and the initial state has no fields, none can be called unknown. */
export function checkFields(type: string, plan: QueryPlan, parts: readonly Matches[]): void {
  const unknown = usedFields(plan).find((field) => !parts.some(({ fields }) => fields.includes(field)))
  const known = new Set(unknown === undefined ? [] : parts.flatMap(({ fields }) => fields))
  known.delete(tenantField)
  if (known.size > 0)
    throw queryInvalid(`the index of "${type}" has no field "${unknown}"; it has ${[...known].join(', ')}`)
}

/** Refuses a comparison that could match nothing, or everything, whatever the values are. */
export function checkTypes({ conditions }: QueryPlan, parts: readonly Matches[]): void {
  const isEmpty = parts.every(({ rows, total }) => rows.length === 0 && total === 0)
  for (const [index, { field, operator, keys }] of conditions.entries()) {
    const given = keys[0] && typeOfKey(keys[0])
    if (given === undefined || (!isEmpty && operator !== '<>')) continue
    const [held = 'other', ...further] = new Set(parts.flatMap(({ types }) => types?.[index] ?? []))
    if (held === 'other' || further.length > 0) continue
    if (held === 'list' && operator !== 'contains')
      throw queryInvalid(`"${field}" holds lists; write { contains: … }`)
    if (held !== 'list' && operator === 'contains')
      throw queryInvalid(`"contains" needs a list, and "${field}" holds ${held}s`)
    // JSON has no dates, so a date is easily compared with its text or its number.
    if (held === 'date' && operator.startsWith('>') && (given === 'string' || given === 'number'))
      throw queryInvalid(
        `"${field}" holds dates and is compared with a ${given}; in JSON, write {"$date":"…"}`,
      )
  }
}
