// Calls a definition's `index`.
import { copyData } from './copy-data.ts'
import type { ActorDefinition } from '../../definition.ts'
import type { IndexFields } from '../../contracts/query.ts'

/** Returns a copy that later changes of the state do not affect. @throws what `index` throws */
export function indexFieldsOf({ spec }: ActorDefinition, state: unknown): IndexFields | null {
  const given = spec.index?.(state)
  if (given === undefined || given === null) return null
  if (typeof given !== 'object' || Symbol.iterator in given || 'then' in given)
    throw new TypeError('index must return an object of fields, or undefined')
  const fields: Record<string, unknown> = { ...given }
  for (const name in fields) {
    const value = fields[name]
    if (typeof value === 'object' && value !== null) fields[name] = copyData(value)
  }
  return fields as IndexFields
}
