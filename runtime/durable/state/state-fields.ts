// Adds the fields that a state factory has gained since a state was stored.
import { isRef } from '../../messaging/ref.ts'
import { setOwn } from '../../base/own-property.ts'
import { isPlainObject } from '../../base/predicates.ts'

/** The top-level fields of a state that is a plain object; otherwise none. */
export function fieldsOf(state: unknown): string[] {
  return hasFields(state) ? Object.keys(state) : []
}

/** What a state factory returns. */
export interface InitialShape {
  readonly fields: readonly string[]
  readonly isDictionary: boolean
}

export function shapeOf(initial: unknown): InitialShape {
  return { fields: fieldsOf(initial), isDictionary: isDictionary(initial) }
}

/**
 * The factory's fields that the actor has removed. They are stored, so that recovery does not bring them back.
 * A dictionary stores an empty list too, because its records of 0.6.0 and earlier have no list although it may lack entries.
 */
export function removedFields(state: unknown, initial: InitialShape): string[] | undefined {
  if (!hasFields(state)) return undefined
  if (initial.fields.every((field) => Object.hasOwn(state, field)))
    return initial.isDictionary ? [] : undefined
  return initial.fields.filter((field) => !Object.hasOwn(state, field))
}

/** Whether a stored state gains the fields that it lacks of `initial`. */
export function gainsFields(initial: unknown, removed: readonly string[] | undefined): boolean {
  return !isDictionary(initial) || removed !== undefined
}

/** Copies the missing fields of `initial` into `state`, in place, and returns their names. */
export function addNewFields(state: unknown, initial: unknown, removed: readonly string[] = []): string[] {
  if (!hasFields(state) || !hasFields(initial)) return []
  const added = Object.keys(initial).filter(
    (field) => !Object.hasOwn(state, field) && !removed.includes(field),
  )
  for (const field of added) setOwn(state, field, initial[field])
  return added
}

/** A state with only these of its fields, if it is a plain object. */
export function pickFields(state: unknown, fields: readonly string[]): unknown {
  if (!isPlainObject(state)) return state
  const kept = new Set(fields)
  return Object.fromEntries(Object.entries(state).filter(([field]) => kept.has(field)))
}

/**
 * The state that an actor's events start from: the values that it began with, in the shape that the factory has now.
 * Fields are added at any depth, and one that has another type, or is a ref, comes from the factory.
 */
export function initialState(stored: unknown, current: unknown): unknown {
  if ((isPlainObject(stored) && isPlainObject(current)) || (isDictionary(stored) && isDictionary(current))) {
    for (const [field, value] of Object.entries(current))
      setOwn(stored, field, Object.hasOwn(stored, field) ? initialState(stored[field], value) : value)
    return stored
  }
  if (current === null || current === undefined) return stored
  if (stored === null || stored === undefined) return typeof current === 'object' ? current : stored
  return Object.getPrototypeOf(stored) === Object.getPrototypeOf(current) && !isRef(current)
    ? stored
    : current
}

/** A row of a database driver, for example, may have no prototype. */
function hasFields(value: unknown): value is Record<string, unknown> {
  return isPlainObject(value) || isDictionary(value)
}

function isDictionary(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === null
}
