// A map that cannot grow without bound.

/** Drops its oldest entry when a new key would exceed `sizeMax`. */
export class BoundedMap<K, V> extends Map<K, V> {
  readonly #sizeMax: number

  constructor(sizeMax: number) {
    super()
    this.#sizeMax = sizeMax
  }

  override set(key: K, value: V): this {
    super.set(key, value)
    if (this.size > this.#sizeMax) this.delete(this.keys().next().value as K)
    return this
  }

  /** Unlike `set`, it also makes an existing entry the newest. */
  refresh(key: K, value: V): void {
    this.delete(key)
    this.set(key, value)
  }
}
