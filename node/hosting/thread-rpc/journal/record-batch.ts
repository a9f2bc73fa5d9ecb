// Packs records or appends into a few buffers for transfer between threads.
import { invariant } from '../../../../runtime/base/invariant.ts'
import type { Append, JournalRecord, RecordKind } from '../../../../runtime/contracts/journal.ts'

/** Per-record overhead counted against byte limits. */
export const recordOverheadBytes = 128

/**
 * A large batch uses buffers, because copying bytes is cheaper than serializing individual values. A small one is plain
 * data, because any buffer sends its whole message down the codec's slow path.
 */
export interface RecordBatch {
  /** Concatenated bodies, as bytes or as Latin-1 text. */
  readonly slab: Uint8Array | string
  /** Eight for each record, NaN for what is undefined. */
  readonly numbers: Float64Array | readonly number[]
  /** Space-separated ids, or a single id shared by all records. */
  readonly ids: string
  /** Tags per record; null if no record has any. */
  readonly tags: readonly (readonly string[])[] | null
}

type Loaded = Append | JournalRecord

const numbersEach = 8
const kinds: readonly RecordKind[] = ['commit', 'whole', 'snapshot', 'end']
const plainMax = { records: 64, bytes: 8_192 }
/** Small, because a batch that outlives its sync often stays allocated until the next full collection. */
const grownBytesMin = 512
const noBytes = Buffer.alloc(0)

/** Gathers records. What is added is copied. */
export class BatchBuilder {
  #slab: Buffer = noBytes
  #slabBytes = 0
  readonly #numbers: number[] = []
  readonly #ids: string[] = []
  #tags: (readonly string[])[] | undefined = undefined
  #hasOneId = true
  #bytes = 0

  get count(): number {
    return this.#ids.length
  }

  /** Approximate size. */
  get bytes(): number {
    return this.#bytes
  }

  add(record: Loaded): void {
    const { id, epoch, seq, kind, atMs, tags, body } = record
    const { position, keepFrom, wakeMs } = record as Partial<Append & JournalRecord>
    if (tags.length > 0 || this.#tags !== undefined) {
      this.#tags ??= this.#ids.map(() => [])
      this.#tags.push([...tags])
    }
    this.#hasOneId &&= this.#ids.length === 0 || this.#ids[0] === id
    this.#ids.push(id)
    const last = [keepFrom ?? Number.NaN, wakeMs ?? Number.NaN] as const
    this.#numbers.push(position ?? 0, epoch, seq, kinds.indexOf(kind), atMs, body.byteLength, ...last)
    this.#load(body)
    this.#bytes += body.byteLength + recordOverheadBytes
  }

  /** Finishes the batch. Do not add records afterwards. */
  take(): RecordBatch {
    const [first = ''] = this.#ids
    const isPlain = this.count <= plainMax.records && this.#slabBytes <= plainMax.bytes
    const { buffer, byteOffset } = this.#slab
    return {
      slab: isPlain
        ? this.#slab.toString('latin1', 0, this.#slabBytes)
        : new Uint8Array(buffer, byteOffset, this.#slabBytes),
      numbers: isPlain ? this.#numbers : new Float64Array(this.#numbers),
      ids: this.#hasOneId ? first : this.#ids.join(' '),
      tags: this.#tags ?? null,
    }
  }

  #load(body: Uint8Array): void {
    const end = this.#slabBytes + body.byteLength
    if (end > this.#slab.byteLength) {
      const larger = Buffer.allocUnsafe(Math.max(end, this.#slab.byteLength * 2, grownBytesMin))
      if (this.#slabBytes > 0) this.#slab.copy(larger, 0, 0, this.#slabBytes)
      this.#slab = larger
    }
    this.#slab.set(body, this.#slabBytes)
    this.#slabBytes = end
  }
}

/** Unpacks appends. Bodies are views into the slab. */
export function appendsOf(batch: RecordBatch): Append[] {
  return unload(batch, ({ id, epoch, seq, kind, atMs, tags, body }, number) => {
    return { id, epoch, seq, kind, atMs, tags, body, keepFrom: given(number(6)), wakeMs: given(number(7)) }
  })
}

/** Unpacks records. Bodies are views into the slab, which the caller owns. */
export function recordsOf(batch: RecordBatch): JournalRecord[] {
  return unload(batch, (common, number) => Object.assign(common, { position: number(0) }))
}

function unload<T>(
  { slab: bodies, numbers, ids, tags }: RecordBatch,
  make: (common: Omit<JournalRecord, 'position'>, number: (field: number) => number) => T,
): T[] {
  const slab = typeof bodies === 'string' ? bytesOf(bodies) : bodies
  const names = ids.split(' ')
  const records: T[] = []
  let offset = 0
  for (let index = 0; index * numbersEach < numbers.length; index++) {
    const number = (field: number): number => numbers[index * numbersEach + field] ?? Number.NaN
    const common = {
      id: names[index] ?? names[0] ?? '',
      epoch: number(1),
      seq: number(2),
      kind: kinds[number(3)] ?? 'commit',
      atMs: number(4),
      tags: tags?.[index] ?? [],
      body: slab.subarray(offset, offset + number(5)),
    }
    offset += number(5)
    records.push(make(common, number))
  }
  invariant(offset === slab.byteLength, 'A batch of records has more bytes than its records')
  return records
}

/** Not from the pool of `Buffer`, since a decoded state may keep a view of these bytes. */
function bytesOf(text: string): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(text.length)
  bytes.write(text, 'latin1')
  return new Uint8Array(bytes.buffer)
}

function given(number: number): number | undefined {
  return Number.isNaN(number) ? undefined : number
}
