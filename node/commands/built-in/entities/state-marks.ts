// Writes and restores what the JSON of an exported state cannot say: that an object has no prototype, or is in two places.
// A mark names its place by keys and positions, so it still fits after most edits of the line, and is ignored otherwise.
import { isSameState } from '../../../../runtime/durable/state/same-state.ts'
import { isDictionary } from '../../../../runtime/base/predicates.ts'
import { setOwn } from '../../../../runtime/base/own-property.ts'

/** Keys of objects, and positions in lists and Sets. In a Map, keys have the even positions and values the odd ones. */
type Place = readonly (string | number)[]

export interface StateMarks {
  readonly withoutPrototype?: readonly Place[]
  /** A place, and the earlier one that has the same object. */
  readonly same?: readonly (readonly [Place, Place])[]
}

/** A place as a chain, so that only those of marks are spelled out. */
interface Link {
  readonly above: Link | undefined
  readonly step: string | number
}

export function marksOf(state: unknown): StateMarks {
  const withoutPrototype: Place[] = []
  const same: [Place, Place][] = []
  const firstPlaces = new Map<object, Link | undefined>()
  const visit = (value: unknown, link: Link | undefined): void => {
    if (typeof value !== 'object' || value === null || !isData(value)) return
    if (firstPlaces.has(value)) return void same.push([placeOf(link), placeOf(firstPlaces.get(value))])
    firstPlaces.set(value, link)
    if (Object.getPrototypeOf(value) === null) withoutPrototype.push(placeOf(link))
    for (const [step, member] of membersOf(value)) visit(member, { above: link, step })
  }
  visit(state, undefined)
  return { ...(withoutPrototype.length > 0 && { withoutPrototype }), ...(same.length > 0 && { same }) }
}

/** Changes the state in place. Two places become one object only if their values are still equal. */
export function applyMarks(state: unknown, given: Partial<Record<keyof StateMarks, unknown>>): void {
  const { withoutPrototype = [], same = [] } = given
  if (!isPlaces(withoutPrototype)) throw new TypeError('"withoutPrototype" is not a list of places')
  if (!Array.isArray(same) || !same.every((pair) => isPlaces(pair) && pair.length === 2))
    throw new TypeError('"same" is not a list of pairs of places')
  const known = new Map<object, Map<string | number, unknown>>()
  const membersIn = (object: object): Map<string | number, unknown> =>
    known.get(object) ?? (known.set(object, new Map(membersOf(object))).get(object) as Map<string, unknown>)
  const at = (place: Place): unknown =>
    place.reduce((value, step) => (isData(value) ? membersIn(value).get(step) : undefined), state)
  for (const value of withoutPrototype.map(at)) if (isDictionary(value)) Object.setPrototypeOf(value, null)
  const changed = new Set<object>()
  for (const [place, first] of same as [Place, Place][]) {
    const [container, step, value] = [at(place.slice(0, -1)), place.at(-1), at(first)]
    if (step === undefined || !isData(container) || !isData(value)) continue
    // An object is never equal to one that contains it, so this makes no cycle.
    if (!isSameState(at(place), value, { skipPrototype: true })) continue
    membersIn(container).set(step, value)
    changed.add(container)
  }
  for (const container of changed) refill(container, membersIn(container))
}

function isStep(step: unknown): boolean {
  return typeof step === 'string' || typeof step === 'number'
}

function isPlaces(value: unknown): value is Place[] {
  return Array.isArray(value) && value.every((place) => Array.isArray(place) && place.every(isStep))
}

/** False for refs and faults, which nobody can change. */
function isData(value: unknown): value is object {
  return (
    isDictionary(value) ||
    ArrayBuffer.isView(value) ||
    [Array, Map, Set, Date, ArrayBuffer].some((Kind) => value instanceof Kind)
  )
}

function membersOf(value: object): Iterable<[string | number, unknown]> {
  if (Array.isArray(value)) return value.entries()
  if (value instanceof Map) return [...value].flat().entries()
  if (value instanceof Set) return [...value].entries()
  return isDictionary(value) ? Object.entries(value) : []
}

function refill(container: object, members: ReadonlyMap<string | number, unknown>): void {
  const values = [...members.values()]
  if (container instanceof Map || container instanceof Set) container.clear()
  if (container instanceof Map)
    for (let at = 0; at < values.length; at += 2) container.set(values[at], values[at + 1])
  else if (container instanceof Set) for (const value of values) container.add(value)
  else for (const [step, value] of members) setOwn(container as Record<string, unknown>, String(step), value)
}

function placeOf(link: Link | undefined): Place {
  return link === undefined ? [] : [...placeOf(link.above), link.step]
}
