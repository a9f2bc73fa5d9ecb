// Remembers the records of one reading by their ids. A listing can have millions, so the table is outside the heap.
import { hash } from 'node:crypto'

export interface Seen {
  /** The record's SHA-1 in base64. Checkpoints have hashes that are derived from it. */
  readonly digest: string
  readonly row: number
  readonly page: URL
}

/** An entry has 96 bits of the id's hash, the digest, the row and the number of the page. */
const layout = { id: 0, digest: 12, row: 32, page: 36, bytes: 40 }
const firstCapacity = 256

const hashOfId = (id: string): Buffer => hash('sha1', id, 'buffer').subarray(0, layout.digest)

export class SeenRecords {
  #size = 0
  #entries = Buffer.alloc(firstCapacity * layout.bytes)
  /** Open addressing, and at most half full. A slot has the number of its entry from 1, or 0 if it is free. */
  #slots = new Uint32Array(2 * firstCapacity)
  readonly #pages: URL[] = []

  get size(): number {
    return this.#size
  }

  get(id: string): Seen | undefined {
    const number = this.#slots[this.#slotOf(hashOfId(id))] ?? 0
    if (number === 0) return undefined
    const entry = this.#entry(number)
    return {
      digest: entry.toString('base64', layout.digest, layout.row),
      row: entry.readUInt32LE(layout.row),
      page: this.#pages[entry.readUInt32LE(layout.page)] as URL,
    }
  }

  set(id: string, { digest, row, page }: Seen): void {
    if (this.#size === this.#slots.length / 2) this.#grow()
    if (this.#pages.at(-1) !== page) this.#pages.push(page)
    const key = hashOfId(id)
    const entry = this.#entry((this.#slots[this.#slotOf(key)] ||= ++this.#size))
    entry.set(key, layout.id)
    entry.write(digest, layout.digest, 'base64')
    entry.writeUInt32LE(row, layout.row)
    entry.writeUInt32LE(this.#pages.length - 1, layout.page)
  }

  #entry(number: number): Buffer {
    return this.#entries.subarray((number - 1) * layout.bytes, number * layout.bytes)
  }

  /** The slot that has this key, or else the free one where it belongs. */
  #slotOf(key: Buffer): number {
    const mask = this.#slots.length - 1
    for (let slot = key.readUInt32LE() & mask; ; slot = (slot + 1) & mask) {
      const number = this.#slots[slot] ?? 0
      const start = (number - 1) * layout.bytes
      if (number === 0 || key.compare(this.#entries, start, start + layout.digest) === 0) return slot
    }
  }

  #grow(): void {
    this.#entries = Buffer.concat([this.#entries], 2 * this.#entries.length)
    this.#slots = new Uint32Array(2 * this.#slots.length)
    for (let number = 1; number <= this.#size; number++)
      this.#slots[this.#slotOf(this.#entry(number).subarray(0, layout.digest))] = number
  }
}
