// The tail: records that the index does not hold yet, in memory, with copies of their bodies.
import { recordHeaderBytes } from './log/layout.ts'
import { tagsLength } from './log/group.ts'
import type { Append, JournalRecord, RecordKind } from '../../runtime/contracts/journal.ts'
import type { StoredRecord } from './log/stored-record.ts'

/** Bytes of the journal's log that its index may lack. Further writes are rejected until it catches up. */
export const tailBytesMax = 16_777_216
/** Tail size that triggers a checkpoint. */
export const tailBytesMin = 4_194_304
/** Bodies are copied into slabs of this size; large ones get their own buffer. */
const slabBytes = 1_048_576
/** Estimated per-record overhead. */
const recordBytes = 128

export class Tail {
  bytes = 0
  /** Tagged records in position order. */
  tagged: TailRecord[] = []
  /** Has at least their tags. */
  tags: Set<string> = new Set()
  #slab: Buffer = Buffer.alloc(0)
  #used = 0

  /** Copies an append, once, before the log gives it a position. */
  take(append: Append): TailRecord {
    const { body } = append
    const length = body.byteLength
    if (length > slabBytes / 4) return this.#keep(new TailRecord(append, Buffer.from(body), 0, length))
    if (this.#used + length > this.#slab.length)
      [this.#slab, this.#used] = [Buffer.allocUnsafeSlow(slabBytes), 0]
    this.#slab.set(body, this.#used)
    const record = new TailRecord(append, this.#slab, this.#used, length)
    this.#used += length
    return this.#keep(record)
  }

  /** Adds a replayed record without copying its immutable body. */
  takeStored(stored: StoredRecord): TailRecord {
    const { body } = stored
    const record = new TailRecord(
      stored,
      Buffer.from(body.buffer, body.byteOffset, body.byteLength),
      0,
      body.byteLength,
    )
    record.position = stored.position
    return this.#keep(record)
  }

  /** A record has come into the index, or was refused by the log. */
  drop(bytes: number): void {
    this.bytes -= bytes
  }

  /** Records up to a position are in the index. */
  dropTagged(upTo: number): void {
    this.tagged = this.tagged.filter(({ position }) => position > upTo)
    this.tags = new Set(this.tagged.flatMap(({ tags }) => tags))
  }

  /** A record with tags was refused by the log. */
  untag(record: TailRecord): void {
    if (record.tags.length > 0) this.tagged = this.tagged.filter((one) => one !== record)
  }

  #keep(record: TailRecord): TailRecord {
    this.bytes += record.size
    if (record.tags.length > 0) this.tagged.push(record)
    for (const tag of record.tags) this.tags.add(tag)
    return record
  }
}

/** Creates the body view lazily, since most are read once or never. */
export class TailRecord implements StoredRecord {
  position = 0
  readonly id: string
  readonly seq: number
  readonly epoch: number
  readonly kind: RecordKind
  readonly atMs: number
  readonly tags: readonly string[]
  readonly keepFrom: number | undefined
  readonly wakeMs: number | undefined
  readonly isCopy: boolean
  readonly #bytes: Buffer
  readonly #start: number
  readonly #length: number

  constructor(
    append: Omit<Append, 'body'> & { readonly isCopy?: boolean | undefined },
    bytes: Buffer,
    start: number,
    length: number,
  ) {
    this.id = append.id
    this.seq = append.seq
    this.epoch = append.epoch
    this.kind = append.kind
    this.atMs = append.atMs
    this.tags = append.tags.length === 0 ? noTags : [...append.tags]
    this.keepFrom = append.keepFrom
    this.wakeMs = append.wakeMs
    this.isCopy = append.isCopy ?? append.owner !== undefined
    this.#bytes = bytes
    this.#start = start
    this.#length = length
  }

  get body(): Uint8Array {
    return this.#bytes.subarray(this.#start, this.#start + this.#length)
  }

  get size(): number {
    return recordBytes + this.#length
  }

  get logBytes(): number {
    const numbers = (this.keepFrom === undefined ? 0 : 8) + (this.wakeMs === undefined ? 0 : 8)
    return recordHeaderBytes + numbers + this.id.length + tagsLength(this.tags) + this.#length
  }
}

const noTags: readonly string[] = []

/** Copies the body, so that readers cannot mutate stored data. */
export function copyRecord(record: JournalRecord): JournalRecord {
  const { position, id, seq, epoch, kind, atMs, tags } = record
  const body = Uint8Array.prototype.slice.call(record.body)
  return {
    position,
    id,
    seq,
    epoch,
    kind,
    atMs,
    tags,
    body,
    isCopy: record.isCopy === true ? true : undefined,
  }
}
