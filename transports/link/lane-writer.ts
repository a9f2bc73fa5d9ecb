// The outbound side of a lane: batches a turn's records into frames and queues them while the wire is full.
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { recordWords } from '../../runtime/contracts/wire.ts'
import { Dictionary } from './dictionary.ts'
import * as record from './record.ts'
import type { BodyWriter } from '../codec/body-writer.ts'
import type { Encoded } from '../codec/encoder.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Addressable } from '../../runtime/protocol/envelope.ts'
import type { Frame, Lane, Wire } from '../../runtime/contracts/wire.ts'
import type { Numbered } from './dictionary.ts'
import type { HeaderExtension, RecordHeader } from './record.ts'

/** Requests and replies per frame. */
export const urgentRecordsMax = 16
/** Records per frame. 8 to 1,024 measured the same throughput, and smaller batches have lower latency. */
export const frameRecordsMax = 64

/** Bytes of payload after which a frame is closed; a larger payload has a frame of its own. */
export const frameBytesMax = 32_768

/** Records that are not encoded yet. */
interface Batch {
  readonly words: Int32Array
  readonly payloads: unknown[]
  readonly count: number
  /** The estimated size of its payloads. */
  readonly bytes: number
  /** The dictionary generation that the records use. */
  readonly numbers: ReadonlyMap<string, number>
}

/** A record that has not been sent. */
export interface UnsentRecord extends Omit<RecordHeader, 'to' | 'name' | 'from'> {
  readonly kind: number
  readonly to: string
  readonly name: string
  readonly from: string
  /** Packed, or as returned by `Encoder.admit`. */
  readonly payload: unknown
}

/** A record's header fields. Omit those that its kind does not use. */
export interface RecordFields {
  readonly to?: Addressable | undefined
  readonly name?: string | undefined
  readonly from?: Addressable | undefined
  readonly id?: number | undefined
  readonly timeoutMs?: number | undefined
  readonly flags?: number | undefined
}

export interface LaneDeps {
  readonly lane: Lane
  readonly wire: Wire
  readonly clock: Clock
  readonly body: BodyWriter
  /** Called for a record whose payload can no longer be encoded. */
  encodeFailed?(unsent: UnsentRecord, fault: Fault): void
}

export class LaneWriter {
  readonly dictionary: Dictionary = new Dictionary({
    define: (number, text) => this.#put(record.define, number, text),
    forget: () => {
      // A batch must not mix ids from two generations.
      this.flush()
      this.#put(record.forget, 0, null)
    },
  })
  readonly #deps: LaneDeps
  /** Headers of the current batch. Allocated lazily, since many lanes are never used. */
  #words = new Int32Array(0)
  #payloads: unknown[] = []
  #count = 0
  #bytes = 0
  #urgentCount = 0
  #isFlushDue = false
  /** An encoded frame that the wire rejected. It must be sent next. */
  #blocked: { readonly frame: Frame; readonly batch: Batch } | undefined = undefined
  #batches: Batch[] = []
  #waiting = 0
  #waitingBytes = 0
  readonly #flushSoon: () => void = () => {
    this.#isFlushDue = false
    this.flush()
  }

  constructor(deps: LaneDeps) {
    this.#deps = deps
  }

  /** Records waiting for capacity. */
  get waiting(): number {
    return this.#waiting
  }

  /** The size of the payloads that wait behind the frame that the wire has rejected. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  /** Adds a tell: the hot path. Its payload has been admitted by an encoder. */
  tell(to: Numbered, name: string, payload: unknown, from: Numbered | undefined): void {
    const { dictionary } = this
    dictionary.makeRoom()
    const toNumber = dictionary.ofParty(to)
    const nameNumber = dictionary.ofName(name)
    const fromNumber = from === undefined ? 0 : dictionary.ofParty(from)
    const at = this.#count * recordWords
    const words = this.#ownWords()
    words[at] = record.tell
    words[at + 1] = toNumber
    words[at + 2] = nameNumber
    words[at + 3] = fromNumber
    words[at + 4] = 0
    words[at + 5] = 0
    this.#push(payload)
  }

  /** Adds any other record. */
  add(kind: number, route: RecordFields, payload?: unknown): void {
    const { dictionary } = this
    dictionary.makeRoom()
    const to = this.#numberOf(route.to)
    const name = route.name === undefined ? 0 : dictionary.ofName(route.name)
    const from = this.#numberOf(route.from)
    const at = this.#count * recordWords
    const words = this.#ownWords()
    words[at] = kind | ((route.flags ?? 0) << 8)
    words[at + 1] = to
    words[at + 2] = name
    words[at + 3] = from
    words[at + 4] = route.id ?? 0
    words[at + 5] = route.timeoutMs ?? 0
    this.#push(payload)
  }

  /** Counts the size of the last added payload and flushes when the frame is large enough. */
  addBytes(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes >= frameBytesMax) this.flush()
  }

  /** Call after a record for which a caller waits. These make smaller frames, so that both sides work in parallel. */
  flushEarly(): void {
    if (this.#count > 0 && ++this.#urgentCount >= urgentRecordsMax) this.flush()
  }

  /** Adds a header extension for the next record. Dictionary records may come between the two. */
  addExtension(more: HeaderExtension): void {
    this.#put(record.beside, 0, more)
  }

  /** Sends the current batch. Runs automatically at the end of the turn. */
  flush(): void {
    if (this.#count === 0) return
    const batch = this.#currentBatch()
    this.#count = this.#bytes = this.#urgentCount = 0
    if (this.#blocked === undefined && this.#batches.length === 0) {
      this.#payloads = []
      this.#write(batch)
      return
    }
    this.#words = new Int32Array(frameRecordsMax * recordWords)
    this.#payloads = []
    this.#batches.push(batch)
    this.#waitingBytes += batch.bytes
    this.#waiting += batch.count
  }

  /** Resumes writing after the wire has drained. */
  room(): void {
    const blocked = this.#blocked
    if (blocked !== undefined) {
      if (!this.#deps.wire.write(this.#deps.lane, blocked.frame)) return
      this.#blocked = undefined
      this.#waiting -= blocked.frame.count
    }
    let done = 0
    while (done < this.#batches.length && this.#blocked === undefined) {
      const batch = this.#batches[done]
      if (batch !== undefined) {
        this.#waiting -= batch.count
        this.#waitingBytes -= batch.bytes
        this.#write(batch)
      }
      done++
    }
    this.#batches.splice(0, done)
  }

  /** Removes all unsent records in order, including header extensions, after the peer is lost. */
  takeUnsent(): UnsentRecord[] {
    const blocked = this.#blocked === undefined ? [] : [this.#blocked.batch]
    const batches = [...blocked, ...this.#batches, this.#currentBatch()]
    this.#blocked = undefined
    this.#batches = []
    this.#waiting = this.#waitingBytes = 0
    this.#count = 0
    this.#payloads = []
    const generations = new Map<object, Map<number, string>>()
    return batches.flatMap((batch) => {
      const texts = generations.get(batch.numbers) ?? textsOf(batch)
      generations.set(batch.numbers, texts)
      return Array.from({ length: batch.count }, (_, index) => unsentAt(batch, index, texts))
    })
  }

  #currentBatch(): Batch {
    const { numbers } = this.dictionary
    return { words: this.#words, payloads: this.#payloads, count: this.#count, bytes: this.#bytes, numbers }
  }

  #numberOf(party: Addressable | undefined): number {
    if (party === undefined) return 0
    return party instanceof RemoteAddress ? this.dictionary.ofParty(party) : this.dictionary.of(party.path)
  }

  #put(kind: number, to: number, payload: unknown): void {
    const at = this.#count * recordWords
    const words = this.#ownWords()
    words.fill(0, at, at + recordWords)
    words[at] = kind
    words[at + 1] = to
    this.#push(payload)
  }

  #ownWords(): Int32Array {
    if (this.#words.length === 0) this.#words = new Int32Array(frameRecordsMax * recordWords)
    return this.#words
  }

  #push(payload: unknown): void {
    this.#payloads.push(payload)
    this.#count++
    if (this.#count >= frameRecordsMax) this.flush()
    else if (!this.#isFlushDue) {
      this.#isFlushDue = true
      this.#deps.clock.later(this.#flushSoon)
    }
  }

  #write(batch: Batch): void {
    const { wire, lane } = this.#deps
    const encoded = this.#encode(batch)
    if (encoded === undefined) return
    const { bytes, attachments } = encoded
    const frame = { words: batch.words, count: batch.count, body: bytes, attachments }
    if (wire.write(lane, frame)) return
    const words = batch.words.slice(0, batch.count * recordWords)
    this.#blocked = {
      frame: { words, count: batch.count, body: bytes.slice(), attachments },
      batch: { ...batch, words },
    }
    this.#waiting += batch.count
  }

  /** Drops any payload that was mutated into an unencodable value, and encodes the rest of the frame. */
  #encode(batch: Batch): Encoded | undefined {
    for (;;) {
      try {
        return this.#deps.body.encode(batch.payloads, batch.count)
      } catch (error) {
        const index = Fault.is(error) ? error.details?.['index'] : undefined
        if (!Fault.is(error) || typeof index !== 'number' || index < 0) throw error
        this.#deps.encodeFailed?.(unsentAt(batch, index, textsOf(batch)), error)
        batch.payloads[index] = null
        batch.words[index * recordWords] = record.nothing
      }
    }
  }
}

function textsOf({ numbers }: Batch): Map<number, string> {
  return new Map([...numbers].map(([text, number]) => [number, text]))
}

function unsentAt(batch: Batch, index: number, texts: ReadonlyMap<number, string>): UnsentRecord {
  const at = index * recordWords
  const word = batch.words[at] ?? 0
  const text = (offset: number): string => texts.get(batch.words[at + offset] ?? 0) ?? ''
  return {
    kind: record.kindOf(word),
    flags: record.flagsOf(word),
    to: text(1),
    name: text(2),
    from: text(3),
    id: batch.words[at + 4] ?? 0,
    timeoutMs: batch.words[at + 5] ?? 0,
    payload: batch.payloads[index],
  }
}
