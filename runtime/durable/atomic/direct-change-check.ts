// Finds out whether a handler of an entity with events has changed its state directly, which no record would store.
//
// The handler has the real state, since that must show its events at once and must survive `structuredClone`. So the
// check lists the state's values when the handler gets it, and compares them before an event and at the end. To keep
// the cost level, the list of a large state usually ends early: it has the upper levels and the sizes of collections.
import type { ActorDefinition } from '../../definitions/definition.ts'

/** The values that every check covers. Strict mode can afford more. */
const listedValues = { usual: 256, strict: 16_384 }
/** A check of all values is due once the partial checks since the last one have earned it. */
const earnedValuesPerCheck = 32

/** Counting the keys of a dictionary takes as long as listing it, so the answer is remembered. */
const dictionaries = new WeakSet<object>()
/** Handlers that have been caught in this thread get the whole check from then on. */
const suspects = new WeakMap<ActorDefinition, Set<string>>()

export class DirectChangeCheck {
  readonly #definition: ActorDefinition
  readonly #usualValues: number
  /** While a handler has the state. */
  #listed: { readonly handler: string; readonly limit: number; values: unknown[] } | undefined = undefined
  /** Handlers whose first run in this activation has had the whole check. Only a large state needs this. */
  #checked: Set<string> | undefined = undefined
  #valuesToEarn = 0

  constructor(definition: ActorDefinition, isStrict: boolean) {
    this.#definition = definition
    this.#usualValues = isStrict ? listedValues.strict : listedValues.usual
  }

  /** The handler is about to get the state. */
  lend(handler: string, state: unknown): void {
    if (this.#listed !== undefined) return
    const partial = listValues(state, this.#usualValues)
    const isWhole = !partial.isWhole && this.#isWholeCheckDue(handler)
    const { values } = isWhole ? listValues(state, Infinity) : partial
    if (isWhole) this.#valuesToEarn = values.length
    this.#listed = { handler, limit: isWhole ? Infinity : this.#usualValues, values }
  }

  /** An event has changed the state, which the handler may still have. */
  accept(state: unknown): void {
    if (this.#listed !== undefined) this.#listed.values = listValues(state, this.#listed.limit).values
  }

  /** @returns the handler's name if it has changed the state */
  culprit(state: unknown): string | undefined {
    if (this.#listed === undefined) return undefined
    const { handler, limit, values: before } = this.#listed
    const { values } = listValues(state, limit)
    if (values.length === before.length && values.every((value, at) => Object.is(value, before[at])))
      return undefined
    suspects.set(this.#definition, (suspects.get(this.#definition) ?? new Set<string>()).add(handler))
    return handler
  }

  end(): void {
    this.#listed = undefined
  }

  #isWholeCheckDue(handler: string): boolean {
    const isFirst = (this.#checked ??= new Set()).size < this.#checked.add(handler).size
    this.#valuesToEarn -= earnedValuesPerCheck
    return isFirst || this.#valuesToEarn <= 0 || suspects.get(this.#definition)?.has(handler) === true
  }
}

/** Breadth-first, with each object's identity. The members of a collection that exceeds the limit are left out. */
function listValues(root: unknown, limit: number): { values: unknown[]; isWhole: boolean } {
  const values = [root]
  const seen = limit === Infinity ? new Set<object>() : undefined
  let isWhole = true
  const fits = (count: number): boolean => values.length + count <= limit || (isWhole = false)
  for (let at = 0; at < values.length; at++) {
    const value = values[at]
    if (typeof value !== 'object' || value === null || seen?.has(value) === true) continue
    seen?.add(value)
    const prototype: unknown = Object.getPrototypeOf(value)
    if (prototype === Object.prototype || prototype === null) {
      if (dictionaries.has(value) && !fits(Number.MAX_SAFE_INTEGER)) continue
      const keys = Object.keys(value)
      if (2 * keys.length > limit) dictionaries.add(value)
      if (fits(2 * keys.length))
        for (const key of keys) values.push(key, (value as Record<string, unknown>)[key])
    } else if (Array.isArray(value)) {
      values.push(value.length)
      if (fits(value.length)) for (const item of value as unknown[]) values.push(item)
    } else if (value instanceof Map || value instanceof Set) {
      values.push(value.size)
      if (fits(2 * value.size)) value.forEach((member: unknown, key: unknown) => values.push(key, member))
    } else if (value instanceof Date) values.push(value.getTime())
    else if (ArrayBuffer.isView(value) && fits(value.byteLength / 64))
      values.push(Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('latin1'))
  }
  return { values, isWhole }
}
