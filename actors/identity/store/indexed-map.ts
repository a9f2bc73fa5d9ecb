// A map whose values can also be found by secondary keys.

export class IndexedMap<V> extends Map<string, V> {
  readonly #keysOf: (value: V) => readonly string[]
  readonly #index = new Map<string, Set<V>>()

  /** Values must not be changed in place. */
  constructor(keysOf: (value: V) => readonly string[]) {
    super()
    this.#keysOf = keysOf
  }

  having(key: string): V[] {
    return [...(this.#index.get(key) ?? [])]
  }

  hasAny(key: string): boolean {
    return this.#index.has(key)
  }

  override set(name: string, value: V): this {
    this.#unindex(name)
    for (const key of this.#keysOf(value))
      this.#index.set(key, (this.#index.get(key) ?? new Set<V>()).add(value))
    return super.set(name, value)
  }

  override delete(name: string): boolean {
    this.#unindex(name)
    return super.delete(name)
  }

  #unindex(name: string): void {
    const value = this.get(name)
    if (value === undefined) return
    for (const key of this.#keysOf(value)) {
      const values = this.#index.get(key)
      values?.delete(value)
      if (values?.size === 0) this.#index.delete(key)
    }
  }
}
