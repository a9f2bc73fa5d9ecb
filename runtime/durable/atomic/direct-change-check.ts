// Finds out whether a handler of an entity with events has changed its state directly, which no record would store.
//
// The handler has the real state, since that must show its events at once and must survive `structuredClone`. So the
// check lists all of the state's values when the handler gets it, and compares them before each event and at the end.
// A handler that persists many events would pay for the whole state each time. Its later events are applied to a copy
// instead, and the state must equal that copy at the end.
import { bytesOf } from '../state/patches/shapes.ts'
import { copyData } from '../../base/copy-data.ts'
import { isBytesWithProperties } from '../../protocol/payload-kind.ts'
import { isRef } from '../../messaging/ref.ts'
import { judgePayload } from '../../protocol/payload.ts'
import { storedValuesMost } from '../state/storable.ts'

/** A handler's lists may have this many values together before it continues with a copy. */
const listedValuesMost = 250_000

type Baseline =
  | { readonly kind: 'list'; readonly values: readonly unknown[] }
  | { readonly kind: 'copy'; state: unknown }

export class DirectChangeCheck {
  /** While a handler has the state. */
  #loan: { readonly handler: string; baseline: Baseline; lists: number } | undefined = undefined

  /** The handler is about to get the state. */
  lend(handler: string, state: unknown): void {
    this.#loan ??= { handler, baseline: { kind: 'list', values: listValues(state) }, lists: 1 }
  }

  /** Call for each event. @param apply applies it to a state */
  follow(apply: (state: unknown) => unknown): void {
    const baseline = this.#loan?.baseline
    if (baseline?.kind === 'copy') baseline.state = apply(baseline.state)
  }

  /** Events have changed the state, which the handler may still have. */
  accept(state: unknown): void {
    const loan = this.#loan
    if (loan?.baseline.kind !== 'list') return
    const isCostly = ++loan.lists > 3 && loan.lists * loan.baseline.values.length > listedValuesMost
    loan.baseline = (isCostly ? copyBaseline(state) : undefined) ?? {
      kind: 'list',
      values: listValues(state),
    }
  }

  /** @returns the handler's name if it has changed the state */
  culprit(state: unknown, when: 'before-events' | 'at-end'): string | undefined {
    if (this.#loan === undefined) return undefined
    const { handler, baseline } = this.#loan
    if (baseline.kind === 'copy' && when === 'before-events') return undefined
    const [before, isSame] =
      baseline.kind === 'list' ? [baseline.values, Object.is] : [listValues(baseline.state), isAlike]
    const values = listValues(state)
    const isIntact = values.length === before.length && values.every((value, at) => isSame(value, before[at]))
    return isIntact ? undefined : handler
  }

  end(): void {
    this.#loan = undefined
  }
}

/** Undefined if a copy would differ from the state, or would share an instance of a class with it. */
function copyBaseline(state: unknown): Baseline | undefined {
  const { problem } = judgePayload(state, { isRef, valuesMax: storedValuesMost })
  return problem === undefined ? { kind: 'copy', state: copyData(state) } : undefined
}

/** The members of two objects are compared where they stand in the lists. */
function isAlike(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return Object.is(a, b)
  return isRef(a) && isRef(b) ? a.path === b.path : Object.getPrototypeOf(a) === Object.getPrototypeOf(b)
}

/** Breadth-first, with each object's identity. */
function listValues(root: unknown): unknown[] {
  const values = [root]
  const seen = new Set<object>()
  for (let at = 0; at < values.length; at++) {
    const value = values[at]
    if (typeof value !== 'object' || value === null || seen.size === seen.add(value).size) continue
    const prototype: unknown = Object.getPrototypeOf(value)
    if (prototype === Object.prototype || prototype === null) addProperties(values, value)
    else if (Array.isArray(value)) {
      // Unlike a loop over the indexes, this includes `list[-1]`, and does not visit the holes before a far index.
      const items = Object.values<unknown>(value)
      values.push(value.length, items.length, Object.getOwnPropertySymbols(value).length)
      for (const item of items) values.push(item)
    } else if (value instanceof Map || value instanceof Set) {
      values.push(value.size)
      value.forEach((member: unknown, key: unknown) => values.push(key, member))
      addProperties(values, value)
    } else if (value instanceof Date) {
      values.push(value.getTime())
      addProperties(values, value)
    } else if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer)
      values.push(bytesOf(value).toString('latin1'), isBytesWithProperties(value))
  }
  return values
}

function addProperties(values: unknown[], object: object): void {
  const [names, symbols] = [Object.getOwnPropertyNames(object), Object.getOwnPropertySymbols(object)]
  values.push(names.length + symbols.length)
  for (const key of symbols.length === 0 ? names : [...names, ...symbols])
    values.push(key, Reflect.get(object, key))
}
