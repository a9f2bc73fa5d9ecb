// Keeps a view as its shape and a flat list of its leaves. A tick that keeps the shape then needs one walk and no copy.
import { isRef } from '../../../runtime/messaging/ref.ts'
import { setOwn } from '../../../runtime/base/own-property.ts'
import { toExactJson } from '../../../transports/codec/exact-json.ts'

/** A longer text that has changed is better sent as an edit. */
const textCharactersMost = 32

/** Null is a leaf. A list has no keys. */
type Shape = null | {
  readonly keys: readonly string[] | undefined
  readonly members: readonly Shape[]
  /** It stands for a Map, a Date or another value that JSON lacks. */
  readonly isTagged: boolean
}

export class FlatView {
  readonly #shape: Shape
  /** Only primitives, so that the view shares no object with the app. */
  readonly #leaves: readonly unknown[]
  #json: unknown

  private constructor(shape: Shape, leaves: readonly unknown[], json?: unknown) {
    this.#shape = shape
    this.#leaves = leaves
    this.#json = json
  }

  /** @param like an earlier view, whose shape the value may have @throws {TypeError} as `toExactJson` */
  static of(value: unknown, like: FlatView | undefined): FlatView {
    const leaves: unknown[] = []
    if (like !== undefined && fill(value, like.#shape, leaves, false))
      return new FlatView(like.#shape, leaves)
    leaves.length = 0
    const json = toExactJson(value, isRef)
    return new FlatView(shapeOf(json, leaves), leaves, json)
  }

  /** The exact JSON of the value. */
  get json(): unknown {
    return (this.#json ??= jsonOf(this.#shape, this.#leaves.values()))
  }

  /** Pairs of a count of unchanged leaves and a list of new ones. Undefined if the shape or a long text has changed. */
  changesSince(before: FlatView): unknown[] | undefined {
    if (before.#shape !== this.#shape) return undefined
    const [olds, leaves] = [before.#leaves, this.#leaves]
    const runs: unknown[] = []
    let run: unknown[] | undefined
    let end = 0
    for (let at = 0; at < leaves.length; at++) {
      const leaf = leaves[at]
      if (leaf === olds[at]) continue
      if (typeof leaf === 'string' && leaf.length > textCharactersMost) return undefined
      if (run === undefined || at > end) runs.push(at - end, (run = []))
      run.push(leaf)
      end = at + 1
    }
    return runs
  }
}

/** Appends the leaves of exact JSON, depth first. */
function shapeOf(json: unknown, leaves: unknown[]): Shape {
  if (typeof json !== 'object' || json === null) {
    leaves.push(json)
    return null
  }
  const keys = Array.isArray(json) ? undefined : Object.keys(json)
  const members = Object.values(json).map((member) => shapeOf(member, leaves))
  return { keys, members, isTagged: keys?.[0]?.startsWith('$') === true }
}

function jsonOf(shape: Shape, leaves: Iterator<unknown>): unknown {
  if (shape === null) return leaves.next().value
  const members = shape.members.map((member) => jsonOf(member, leaves))
  if (shape.keys === undefined) return members
  const record = {}
  for (const [at, key] of shape.keys.entries()) setOwn(record, key, members[at])
  return record
}

/** Appends the leaves of a value, and returns whether its exact JSON has this shape. */
function fill(value: unknown, shape: Shape, leaves: unknown[], isJson: boolean): boolean {
  if (shape === null) {
    leaves.push(value)
    if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
    return typeof value === 'string' || typeof value === 'boolean' || value === null
  }
  if (shape.isTagged && !isJson) return fill(jsonOrNothing(value), shape, leaves, true)
  if (typeof value !== 'object' || value === null) return false
  const { keys, members } = shape
  if (Array.isArray(value)) {
    if (keys !== undefined || value.length !== members.length) return false
    for (let at = 0; at < members.length; at++)
      if (!fill(value[at], members[at] as Shape, leaves, isJson)) return false
    return true
  }
  const prototype: unknown = Object.getPrototypeOf(value)
  if (keys === undefined || (prototype !== Object.prototype && prototype !== null)) return false
  let at = 0
  for (const key in value) {
    if (key !== keys[at]) return false
    if (!fill((value as Record<string, unknown>)[key], members[at++] as Shape, leaves, isJson)) return false
  }
  return at === keys.length
}

/** An error is left to the encoding of the whole value, which names its place. */
function jsonOrNothing(value: unknown): unknown {
  try {
    return toExactJson(value, isRef)
  } catch {
    return undefined
  }
}
