// Stores an actor's older idempotency keys and delivery marks in journal streams of their own, where a tag finds each.
// The streams are named like descendants, so they are replicated, moved, exported and erased with the actor.
import { recordsOf } from '../state/records-of.ts'
import { appendTo, endStream } from '../stream-writes.ts'
import { largeRecordBytes, requestPermit } from '../writes/write-budget.ts'
import { digestOf } from './digest.ts'
import { entryOf } from './recent-keys.ts'
import { Fault } from '../../faults/fault.ts'
import { isPath, pathBytesMax } from '../../contracts/path.ts'
import { recordTagsMax } from '../../contracts/journal.ts'
import { briefKeyMsMax } from '../../messaging/retry.ts'
import type { Clock } from '../../contracts/clock.ts'
import type { KeyFilter } from './key-filter.ts'
import type { Handled } from '../delivery-state.ts'
import type { JournalRecord } from '../../contracts/journal.ts'
import type { Archived, KeyEntry, KeyRow, RecentKeys } from './recent-keys.ts'
import type { Durability } from '../durable-context.ts'

/** `timed` and `brief` expire from their start. `lasting` is never trimmed. */
const streams = ['timed', 'brief', 'lasting'] as const
type Stream = (typeof streams)[number]
export type ExpiringStream = Exclude<Stream, 'lasting'>

/**
 * A stream is a sequence of sections, each starting with a `whole` record. A claim reads only the last section, and
 * expiry drops only entire ones. A section ends at any of these limits.
 */
const section = { records: 32, bytes: 131_072, ms: 3_600_000 }
/** More than one, so that trimming catches up. */
const sectionsTrimmedAtOnce = 4

export const onlyLasting: Archived = { timed: false, lasting: true, unscoped: false }
const onlyBrief: Archived = { timed: false, lasting: false, unscoped: false, briefUntilMs: Infinity }

/** Also matches the streams of `reliable/stored-letters.ts`, which belong to their actor in the same way. */
const streamSuffix = /\/keys\$(timed|brief|lasting|dead-[\da-f]{18,26})$/

/** Longest id of a journal stream, in ASCII bytes. */
export const journalIdBytesMax: number = pathBytesMax + '/keys$dead-'.length + 26

export function isJournalId(id: string): boolean {
  return isPath(actorOfStream(id))
}

export function actorOfStream(id: string): string {
  return id.replace(streamSuffix, '')
}

export function isKeyStream(id: string): boolean {
  return streamSuffix.test(id)
}

export const lostReply: Fault = new Fault('reply-lost', 'The ask was handled, but its reply was not stored', {
  hint: 'With defineEntity, the ask changed nothing, so make it again. Otherwise some or all of its writes took effect: query the actor, and do not retry with another key.',
})

export class KeyArchive {
  readonly #path: string
  readonly #durability: Durability

  constructor(path: string, durability: Durability) {
    this.#path = path
    this.#durability = durability
  }

  /** The id under which a key without a scope is stored. */
  unscopedId(key: string): string {
    return digestOf(JSON.stringify([this.#path, key]))
  }

  /** The newest entry with this id in each stream, expired or not. @throws {Fault} those of `Journal.find` */
  async find(archived: Archived, id: string): Promise<KeyEntry[]> {
    const { journal, codec } = this.#durability
    const used = streams.filter((stream) => hasStream(archived, stream))
    const records = await Promise.all(used.map((stream) => journal.find(this.#idOf(stream), tagOf(id))))
    return records
      .flatMap((record) => (record === undefined ? [] : (codec.decode(record.body).replies ?? [])))
      .flatMap((row) => entryOf(row) ?? [])
      .filter((entry) => entry.id === id)
  }

  /**
   * Stores the recent keys that have not expired. Doing so twice is harmless.
   * @param keepMs how long keys without an expiry of their own remain valid
   * @throws {Fault} those of `Journal.recover` and `Journal.append`
   */
  async add(recent: RecentKeys, clock: Clock, keepMs: number): Promise<Archived> {
    const nowMs = clock.wall()
    const rows: Record<Stream, KeyRow[]> = { timed: [], brief: [], lasting: [] }
    let unscoped = recent.archived?.unscoped === true
    for (const row of recent.rows()) {
      const { expiresMs, ...result } = entryOf(row) ?? { fault: lostReply }
      if (expiresMs === Infinity) rows.lasting.push(row)
      else if (expiresMs === undefined) {
        // It may be the key of a workflow step, which is honoured after it has expired.
        rows.lasting.push([row[0], { ...result, id: this.unscopedId(row[0]), expiresMs: nowMs + keepMs }])
        unscoped = true
      } else if (expiresMs > nowMs) rows[result.isBrief === true ? 'brief' : 'timed'].push(row)
    }
    for (const row of Object.values(rows).flat()) recent.filter?.add(entryOf(row)?.id ?? '')
    const bytes = recent.hasLarge ? this.#bytesOf(Object.values(rows).flat()) : 0
    const permit =
      bytes >= largeRecordBytes ? requestPermit(this.#durability.journal, clock, bytes) : undefined
    try {
      if (permit?.granted !== undefined) await permit.granted
      await Promise.all(streams.map((stream) => this.#append(stream, rows[stream], nowMs)))
    } finally {
      permit?.end()
    }
    const has = (stream: 'timed' | 'lasting'): boolean =>
      recent.archived?.[stream] === true || rows[stream].length > 0
    const briefUntilMs = Math.max(
      recent.archived?.briefUntilMs ?? 0,
      ...rows.brief.map((row) => entryOf(row)?.expiresMs ?? 0),
    )
    return {
      timed: has('timed'),
      lasting: has('lasting'),
      unscoped,
      ...(briefUntilMs > 0 && { briefUntilMs }),
    }
  }

  /** Adds the archived keys to a filter, which `add` keeps current. @throws {Fault} those of `Journal.read` */
  async fill(filter: KeyFilter): Promise<void> {
    const { journal, codec } = this.#durability
    for (const stream of streams)
      for await (const { kind, body } of recordsOf(journal, this.#idOf(stream), 0)) {
        if (filter.isFull) return
        if (kind !== 'end')
          for (const row of codec.decode(body).replies ?? []) filter.add(entryOf(row)?.id ?? '')
      }
    filter.isComplete = true
  }

  /** Stores the delivery marks of senders for good. @throws {Fault} as `add` */
  addMarks(marks: readonly (readonly [from: string, mark: Handled])[], nowMs: number): Promise<void> {
    const rows = marks.map(([from, reply]): KeyRow => ['mark', { id: this.#markId(from), reply }])
    return this.#append('lasting', rows, nowMs)
  }

  /** @throws {Fault} as `find` */
  async findMark(from: string): Promise<Handled | undefined> {
    const [entry] = await this.find(onlyLasting, this.#markId(from))
    return (entry as { readonly reply: Handled } | undefined)?.reply
  }

  /** Stores a secret of encrypted replies, until it expires like a key. @throws {Fault} as `add` */
  addSecret(stream: ExpiringStream, entry: KeyEntry, nowMs: number): Promise<void> {
    return this.#append(stream, [['secret', entry]], nowMs)
  }

  /** @throws {Fault} as `find` */
  async findSecret(id: string): Promise<Uint8Array | undefined> {
    const [entry] = await this.find({ ...onlyBrief, timed: true }, id)
    return (entry as { readonly reply: Uint8Array } | undefined)?.reply
  }

  /** Deletes the brief keys and the secrets. @throws {Fault} those of `Journal.read`, and as `add` */
  async clearBrief(nowMs: number): Promise<void> {
    // A claim of a stream that does not exist could leave a row in the store.
    const records = await this.#durability.journal.read(this.#idOf('brief'), 0, 2)
    if (records.some(({ kind }) => kind !== 'end')) await this.clear(onlyBrief, nowMs)
  }

  /** @returns whether no timed key is left @throws {Fault} those of `Journal.read`, and as `add` */
  async clearTimedIfExpired(nowMs: number): Promise<boolean> {
    const { journal, codec } = this.#durability
    let hasKeys = false
    for await (const { kind, body } of recordsOf(journal, this.#idOf('timed'), 0)) {
      if (kind === 'end') continue
      if (codec.decode(body).replies?.some((row) => (entryOf(row)?.expiresMs ?? 0) > nowMs) === true)
        return false
      hasKeys = true
    }
    if (hasKeys) await endStream(this.#durability, this.#idOf('timed'), nowMs)
    return true
  }

  /** Deletes all keys. @throws {Fault} those of `Journal.recover` and `Journal.append` */
  async clear(archived: Archived, nowMs: number): Promise<void> {
    for (const stream of streams.filter((one) => hasStream(archived, one)))
      await endStream(this.#durability, this.#idOf(stream), nowMs)
  }

  async #append(stream: Stream, rows: readonly KeyRow[], atMs: number): Promise<void> {
    if (rows.length === 0) return
    const { journal, codec } = this.#durability
    const id = this.#idOf(stream)
    const last: JournalRecord[] = []
    const { epoch, seq } = await journal.recover(id, undefined, (records) => last.push(...records))
    try {
      const isNewSection = isSectionOver(last, atMs, stream === 'brief' ? briefKeyMsMax : section.ms)
      const keepFrom = isNewSection && stream !== 'lasting' ? await this.#firstUnexpired(id, atMs) : undefined
      const appended: Promise<void>[] = []
      for (const replies of recordsFor(rows)) {
        appended.push(
          appendTo(journal, {
            id,
            epoch,
            atMs,
            seq: seq + appended.length + 1,
            ...(isNewSection && appended.length === 0 ? { kind: 'whole', keepFrom } : { kind: 'commit' }),
            tags: replies.map((row) => tagOf(entryOf(row)?.id ?? '')),
            body: codec.encode({ replies }, `store the idempotency keys of "${this.#path}"`),
          }),
        )
      }
      await Promise.all(appended)
    } finally {
      journal.release(id, epoch)
    }
  }

  /** The start of the first section to keep, as far as one call looks. */
  async #firstUnexpired(id: string, nowMs: number): Promise<number | undefined> {
    const { journal, codec } = this.#durability
    let [start, next, sections] = [undefined as number | undefined, 0, 0]
    for (;;) {
      const records = await journal.read(id, next, next === 0 ? 1 : section.records)
      // The record that is about to be appended starts a section.
      if (records.length === 0) return next === 0 ? undefined : next
      for (const { kind, seq, body } of records) {
        next = seq + 1
        if (kind === 'end') continue
        if (kind === 'whole') [start, sections] = [seq, sections + 1]
        const isLive = codec.decode(body).replies?.some((row) => (entryOf(row)?.expiresMs ?? 0) > nowMs)
        if (isLive === true || sections > sectionsTrimmedAtOnce) return start
      }
    }
  }

  #bytesOf(rows: readonly KeyRow[]): number {
    const { codec } = this.#durability
    const sizes = recordsFor(rows).map((replies) => codec.encode({ replies }, 'store a reply').byteLength)
    return sizes.reduce((sum, size) => sum + size, 0)
  }

  #markId(from: string): string {
    return digestOf(JSON.stringify([this.#path, 'mark', from]))
  }

  #idOf(stream: Stream): string {
    return `${this.#path}/keys$${stream}`
  }
}

function hasStream(archived: Archived, stream: Stream): boolean {
  return stream === 'brief' ? archived.briefUntilMs !== undefined : archived[stream]
}

/** A large reply may need a record of its own. */
function recordsFor(rows: readonly KeyRow[]): KeyRow[][] {
  const { large = [], small = [] } = Object.groupBy(rows, (row) =>
    entryOf(row)?.isLarge ? 'large' : 'small',
  )
  const records = large.map((row) => [row])
  for (let from = 0; from < small.length; from += recordTagsMax)
    records.push(small.slice(from, from + recordTagsMax))
  return records
}

function isSectionOver(records: readonly JournalRecord[], nowMs: number, ageMsMax: number): boolean {
  const [first] = records
  if (first === undefined || records.length >= section.records || nowMs - first.atMs >= ageMsMax) return true
  return records.reduce((bytes, { body }) => bytes + body.byteLength, 0) >= section.bytes
}

function tagOf(id: string): string {
  return `$key:${id}`
}
