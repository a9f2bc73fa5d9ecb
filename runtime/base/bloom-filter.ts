// A Bloom filter that grows with its entries. Its user hashes each entry to two independent 32-bit numbers.

/** Entries that a filter holds, in up to 11 MB. With more, it frees its memory and excludes nothing. */
export const filterEntriesMax = 5_000_000
const firstLayerEntries = 4_096
const bitsPerEntry = 16
const probes = 8

export class BloomFilter {
  /** Newest first; each is four times as large as the next. Their sizes are powers of two. */
  readonly #layers: Uint8Array[] = []
  #room = 0
  #count = 0

  get isFull(): boolean {
    return this.#count > filterEntriesMax
  }

  add(first: number, second: number): void {
    if (++this.#count > filterEntriesMax) return void this.#layers.splice(0)
    if (this.#room === 0) {
      this.#room = firstLayerEntries * 4 ** this.#layers.length
      this.#layers.unshift(new Uint8Array((this.#room * bitsPerEntry) / 8))
    }
    this.#room--
    const layer = this.#layers[0] as Uint8Array
    for (let probe = 0, bit = first; probe < probes; probe++, bit = (bit + (second | 1)) | 0) {
      const at = (bit >>> 3) & (layer.length - 1)
      layer[at] = (layer[at] ?? 0) | (1 << (bit & 7))
    }
  }

  /** True only if the entry was never added. */
  lacks(first: number, second: number): boolean {
    if (this.isFull) return false
    for (const layer of this.#layers) if (mayHave(layer, first, second)) return false
    return true
  }
}

function mayHave(layer: Uint8Array, first: number, second: number): boolean {
  for (let probe = 0, bit = first; probe < probes; probe++, bit = (bit + (second | 1)) | 0)
    if (((layer[(bit >>> 3) & (layer.length - 1)] ?? 0) & (1 << (bit & 7))) === 0) return false
  return true
}
