// A map that cannot grow without bound.

const headKeys = 256

/** Drops its oldest entry when a new key would exceed `sizeMax`. */
export class BoundedMap<K, V> extends Map<K, V> {
  readonly #sizeMax: number
  /**
   * The oldest keys. A new iterator passes over all deleted entries before the first, and one that is kept holds on to
   * the tables that the map has outgrown. So they are fetched in batches.
   */
  #head: Set<K> | undefined

  constructor(sizeMax: number) {
    super()
    this.#sizeMax = sizeMax
  }

  get oldestKey(): K | undefined {
    if (this.#head === undefined || this.#head.size === 0) this.#head = new Set(this.keys().take(headKeys))
    return this.#head.values().next().value
  }

  override delete(key: K): boolean {
    this.#head?.delete(key)
    return super.delete(key)
  }

  override clear(): void {
    this.#head = undefined
    super.clear()
  }

  override set(key: K, value: V): this {
    super.set(key, value)
    if (this.size > this.#sizeMax) this.delete(this.oldestKey as K)
    return this
  }

  /** Unlike `set`, it also makes an existing entry the newest. */
  refresh(key: K, value: V): void {
    this.delete(key)
    this.set(key, value)
  }
}
