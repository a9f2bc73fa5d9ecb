// Keeps the frozen copies of a state's flat objects, such as a chat's lines, from one version of that state to the next.
// Events change a state in place, so each copy is compared with its source before it is used again.

type Fields = Record<string, unknown>

const byState = new WeakMap<object, FrozenItems>()

/** Undefined the first time. A state without events is a new object in each version, so nothing could be reused. */
export function frozenItemsOf(state: unknown): FrozenItems | undefined {
  if (typeof state !== 'object' || state === null) return undefined
  const known = byState.get(state)
  const items = known?.forNextVersion() ?? new FrozenItems()
  byState.set(state, items)
  return known && items
}

export class FrozenItems {
  readonly #copies = new Map<object, { readonly copy: Fields; readonly entries: readonly unknown[] }>()
  /** The copies that the current version has used. */
  #uses = 0

  /** Starts afresh once most of the copies belong to objects that have left the state. */
  forNextVersion(): FrozenItems {
    if (this.#copies.size > 2 * this.#uses) return new FrozenItems()
    this.#uses = 0
    return this
  }

  /** Undefined unless it is a plain object of primitives. */
  copyOf(source: object): object | undefined {
    const known = this.#copies.get(source)
    if (known !== undefined && hasEntries(source as Fields, known.entries)) {
      this.#uses++
      return known.copy
    }
    if (Object.getPrototypeOf(source) !== Object.prototype) return undefined
    const entries: unknown[] = []
    for (const name in source) {
      const value = (source as Fields)[name]
      if (typeof value === 'object' && value !== null) return undefined
      entries.push(name, value)
    }
    const copy = Object.freeze({ ...source })
    // The slice drops the list's spare capacity.
    this.#copies.set(source, { copy, entries: entries.slice() })
    this.#uses++
    return copy
  }
}

/** @param entries names and values in turn */
function hasEntries(source: Fields, entries: readonly unknown[]): boolean {
  let at = 0
  for (const name in source)
    if (name !== entries[at++] || !Object.is(source[name], entries[at++])) return false
  return at === entries.length
}
