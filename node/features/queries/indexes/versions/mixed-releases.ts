// During a rollout in an embedded cluster, an owner with the other release finds no matches for a field that it lacks.
import { usedFields } from '../../plan/query-plan.ts'
import type { Backlog } from '../entity-index.ts'
import type { Matches } from '../index-reader.ts'
import type { QueryPlan } from '../../plan/query-plan.ts'

/** Marks the parts of such owners as incomplete. An owner with the same code merely has no entity with the field. */
export function markMissingFields(plan: QueryPlan, parts: readonly Matches[]): Matches[] {
  const used = usedFields(plan)
  return Array.from(parts, (part) => {
    if (part.hasNoRows === true) return part
    const missing = used.find(
      (field) => !part.fields.includes(field) && parts.some((other) => hasByCode(other, field, part)),
    )
    return missing === undefined ? part : { ...part, backlog: lacking(`the field "${missing}"`) }
  })
}

export function lacking(what: string): Backlog {
  const problem = `a node runs a release whose index lacks ${what}`
  return { waiting: 0, failed: 0, isListing: true, lacksField: true, problem }
}

function hasByCode({ fields, release }: Matches, field: string, without: Matches): boolean {
  if (release === undefined || !fields.includes(field)) return false
  return without.release === undefined
    ? release.initialFields.includes(field)
    : without.release.code !== release.code
}
