// Turns the arguments of hooks into texts, so that they can be written inline and are compared by value.
import { toExactJson } from '../../../transports/codec/exact-json.ts'

const objectNumbers = new WeakMap<object, number>()
const symbolNumbers = new Map<symbol, number>()
let count = 0

/** @throws {Fault} if the value is not data */
export function textOf(value: unknown): string {
  return JSON.stringify(toExactJson(value))
}

/** What is not data is compared by identity, as in React's own hooks. */
export function dependencyText(value: unknown): string {
  try {
    return textOf([value])
  } catch {
    const numbers = (typeof value === 'symbol' ? symbolNumbers : objectNumbers) as Map<unknown, number>
    if (!numbers.has(value)) numbers.set(value, ++count)
    return `#${numbers.get(value)}`
  }
}

/** The path of the first field that differs, such as `where.startsAt.gt`. */
export function differingField(before: unknown, after: unknown): string {
  const path: string[] = []
  const seen = new Set<unknown>()
  while (isRecord(before) && isRecord(after) && !seen.has(after)) {
    const [one, other] = [before, after]
    const name = Object.keys({ ...one, ...other }).find(
      (key) => dependencyText(one[key]) !== dependencyText(other[key]),
    )
    if (name === undefined) break
    seen.add(after)
    path.push(name)
    before = one[name]
    after = other[name]
  }
  return path.join('.')
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false
  return Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
}
