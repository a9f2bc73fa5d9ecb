// Read-only queries on a disk journal, combining the index and the in-memory tail.
import { TopK } from './index/top-k.ts'
import { copyRecord } from './tail.ts'
import { indexDamaged, isIndexDamage } from './index/record-index.ts'
import { damaged } from './damage-tracker.ts'
import { journalHead } from './index/head.ts'
import { compareWakeTimes, limitOf } from '../../runtime/contracts/journal.ts'
import { isPlaceholder } from './log/stored-record.ts'
import { ReadBatcher } from './index/read-batcher.ts'
import type {
  FeedOptions,
  FeedPage,
  JournalHead,
  JournalRecord,
  WakeTime,
} from '../../runtime/contracts/journal.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { IndexLock } from './index/index-lock.ts'
import type { Head } from './index/head.ts'
import type { LogReader, IndexRepair } from './maintenance/index-repair.ts'
import type { Owner, Owners } from './owners.ts'
import type { RecordIndex } from './index/record-index.ts'
import type { Tail } from './tail.ts'

/** Positions within this span are fetched in one read. */
const spanMax = 256

type Wakes = readonly WakeTime[]

export interface JournalReaderDeps {
  readonly index: RecordIndex
  readonly log: LogReader & { readonly tip: number }
  readonly owners: Owners
  readonly tail: Tail
  readonly gate: IndexLock
  readonly repair: IndexRepair
  readonly indexedUpTo: () => number
}

export class JournalReader {
  readonly #deps: JournalReaderDeps
  readonly #batcher: ReadBatcher

  constructor(deps: JournalReaderDeps) {
    this.#deps = deps
    this.#batcher = new ReadBatcher(deps.gate, deps.index)
  }

  async read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]> {
    const { repair, indexedUpTo, owners } = this.#deps
    const most = limitOf(countMax)
    return this.#batcher.run(id, 'records', async () => {
      try {
        return await this.#records(id, fromSeq, most)
      } catch (error) {
        if (!isIndexDamage(error)) throw error
        const head = await repair.rebuildActor(id, undefined, indexedUpTo())
        const owner = owners.get(id)
        if (owner !== undefined) owner.stored = head
      }
      return this.#records(id, fromSeq, most).catch((error: unknown) => {
        throw isIndexDamage(error) ? damaged(id, fromSeq, error.message, error) : error
      })
    })
  }

  async find(id: string, tag: string): Promise<JournalRecord | undefined> {
    const { gate, index, log, owners, tail } = this.#deps
    const positions = await gate.run(async () => {
      const unindexed = tail.tags.has(tag) ? (owners.get(id)?.durableRecords(log.tip - 1) ?? []) : []
      const recent = unindexed.filter(({ tags }) => tags.includes(tag)).map(({ position }) => position)
      return [...(await index.tagged(tag, 1, Infinity)), ...recent]
    })
    for (const position of positions.toReversed()) {
      const { records, holes } = await log.read(position, 1)
      const hole = holes.find(({ fromPosition, toPosition }) => isBetween(position, fromPosition, toPosition))
      if (hole !== undefined) throw damaged(id, 0, `${hole.file} at byte ${hole.offset} is damaged`)
      const [record] = records
      if (record?.position !== position || record.id !== id) continue
      const firstSeq = (await this.head(id))?.firstSeq ?? Infinity
      return record.seq >= firstSeq ? copyRecord(record) : undefined
    }
    return undefined
  }

  async feed(from: number, { countMax, tags }: FeedOptions): Promise<FeedPage> {
    const most = limitOf(countMax)
    if (most === 0) return { records: [], next: Math.max(1, from) }
    if (tags !== undefined) return this.#tagged(Math.max(1, from), tags, most)
    const { records, next, holes } = await this.#deps.log.read(Math.max(1, from), most)
    const page = { records: records.filter((record) => !isPlaceholder(record)).map(copyRecord), next }
    return holes.length === 0 ? page : { ...page, hasHoles: true }
  }

  async head(id: string): Promise<JournalHead | undefined> {
    const { index, repair, indexedUpTo, log } = this.#deps
    return this.#batcher.run(id, 'head', async () => {
      const owner = await this.#ownerOf(id)
      const stored = owner === undefined ? await index.head(id) : owner.head(log.tip - 1)
      const head = stored === undefined ? await repair.rebuildActor(id, undefined, indexedUpTo()) : stored
      return head === null || head.position === 0 ? undefined : journalHead(id, head, owner?.epoch ?? 0)
    })
  }

  async heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    const { gate, index, owners, repair } = this.#deps
    const most = limitOf(countMax)
    return gate.run(async () => {
      const upTo = this.#deps.log.tip - 1
      const stored = new Map<string, Head>()
      for (const [id, head] of await index.headsAfter(after, most)) {
        const sound = head ?? (await repair.rebuildActor(id, undefined, this.#deps.indexedUpTo()))
        if (sound !== null) stored.set(id, sound)
      }
      const first = new TopK(most, stored.keys())
      for (const owner of owners.dirty)
        if ((after === undefined || owner.id > after) && first.isCandidate(owner.id) && isKnown(owner, upTo))
          first.add(owner.id)
      const ids = first.list()
      await this.#readHeads(ids)
      return ids.flatMap((id) => {
        const owner = owners.get(id)
        const head = owner === undefined || owner.records.length === 0 ? stored.get(id) : owner.head(upTo)
        return head === undefined ? [] : journalHead(id, head, owner?.epoch ?? 0)
      })
    })
  }

  async wakes(untilMs: number, countMax: number, after?: WakeTime): Promise<Wakes> {
    const { gate, index, owners, log } = this.#deps
    const most = limitOf(countMax)
    return gate.run(async () => {
      const said = owners.waking(log.tip - 1)
      const kept: WakeTime[] = []
      // Unindexed records seldom replace many of the first entries, so the reads start small.
      for (let [from, count] = [after, most]; kept.length < most; count *= 2) {
        const stored = await index.wakes(untilMs, count, from)
        for (const wake of stored) if (wake.wakeMs <= untilMs && !said.has(wake.id)) kept.push(wake)
        if (stored.length < count) break
        from = stored.at(-1)
      }
      const lastMs = kept[most - 1]?.wakeMs ?? untilMs
      for (const [id, wakeMs] of said) if (wakeMs <= lastMs && wakeMs !== Infinity) kept.push({ id, wakeMs })
      return kept
        .filter((wake) => after === undefined || compareWakeTimes(wake, after) > 0)
        .toSorted(compareWakeTimes)
        .slice(0, most)
    })
  }

  async #records(id: string, fromSeq: number, most: number): Promise<readonly JournalRecord[]> {
    const { index, log } = this.#deps
    const owner = await this.#ownerOf(id)
    const safe = owner?.durableRecords(log.tip - 1) ?? []
    // Pages may still contain records below the floor.
    const head = owner === undefined ? await index.head(id) : owner.head(log.tip - 1)
    const from = Math.max(fromSeq, head?.floor ?? 0)
    // Copied before any wait, because the owner's list grows by records that are not durable yet.
    const rest = safe.filter(({ seq }) => seq >= from).map(copyRecord)
    const stored = safe.length === 0 ? head : owner?.stored
    // A state that was just written or copied often replaces all that the index has.
    const isAllInMemory = rest[0]?.kind === 'whole' && stored !== undefined && (stored?.seq ?? -1) < from
    const newest = isAllInMemory ? [] : stored && (await index.newestFrom(id, stored, from))
    const indexed = newest?.map(copyRecord) ?? [
      ...(await some(index.pages(id, from), most)),
      ...(await some(index.wholes(id, from), most)),
    ]
    const records = [...indexed, ...rest]
      .toSorted((a, b) => a.seq - b.seq || a.position - b.position)
      .slice(0, most)
    if (head) checkContiguous(records, { id, from, most }, head)
    return records
  }

  async #tagged(from: number, tags: readonly string[], most: number): Promise<FeedPage> {
    const { gate, index, tail, log } = this.#deps
    const { kept, tip, positions } = await gate.run(async () => {
      const end = log.tip
      const unindexed = tail.tagged.filter(
        (record) => isBetween(record.position, from, end) && hasOne(record, tags),
      )
      const stored: (readonly number[])[] = []
      for (const tag of new Set(tags)) stored.push(await index.tagged(tag, from, most))
      const all = new Set([...stored.flat(), ...unindexed.map(({ position }) => position)])
      const first = [...all].filter((position) => position < end).toSorted((a, b) => a - b)
      return {
        kept: new Map(unindexed.map((record) => [record.position, record])),
        tip: end,
        positions: first.slice(0, most),
      }
    })
    const inLog = await this.#at(positions.filter((position) => !kept.has(position)))
    const records = positions.flatMap((position) => {
      const record = kept.get(position) ?? inLog.get(position)
      return record === undefined ? [] : copyRecord(record)
    })
    const last = positions.length < most ? undefined : positions.at(-1)
    return { records, next: last === undefined ? Math.max(from, tip) : last + 1 }
  }

  /** Records at some positions, rising; those that were dropped since are left out. */
  async #at(positions: readonly number[]): Promise<ReadonlyMap<number, JournalRecord>> {
    const wanted = new Set(positions)
    const found = new Map<number, JournalRecord>()
    let at = 0
    while (at < positions.length) {
      const first = positions[at] ?? 0
      let end = at
      while ((positions[end + 1] ?? Infinity) - first < spanMax) end++
      const { records, next } = await this.#deps.log.read(first, (positions[end] ?? first) - first + 1)
      for (const record of records) if (wanted.has(record.position)) found.set(record.position, record)
      if (next <= first) break
      while (at < positions.length && (positions[at] ?? 0) < next) at++
    }
    return found
  }

  /** Returns the owner with its head loaded. Loops because a concurrent claim may create one without it. */
  async #ownerOf(id: string): Promise<Owner | undefined> {
    for (;;) {
      await this.#readHeads([id])
      const owner = this.#deps.owners.get(id)
      if (owner === undefined || owner.stored !== undefined) return owner
    }
  }

  /** Loads the stored heads that owners have not cached. */
  async #readHeads(ids: readonly string[]): Promise<void> {
    const { index, owners, repair, indexedUpTo } = this.#deps
    const unknown = ids.flatMap((id) => owners.get(id) ?? []).filter(({ stored }) => stored === undefined)
    if (unknown.length === 0) return
    const heads = await index.heads(unknown.map(({ id }) => id))
    for (const [place, owner] of unknown.entries()) {
      const head = heads[place]
      owner.stored = head === undefined ? await repair.rebuildActor(owner.id, undefined, indexedUpTo()) : head
    }
  }
}

async function some(pages: AsyncIterable<readonly JournalRecord[]>, most: number): Promise<JournalRecord[]> {
  const found: JournalRecord[] = []
  if (most === 0) return found
  for await (const page of pages) {
    for (const record of page.slice(0, most - found.length)) found.push(copyRecord(record))
    if (found.length >= most) break
  }
  return found
}

/**
 * LevelDB silently skips unreadable data.
 * @throws {Fault} `index-damaged` a number is missing that the log has
 */
function checkContiguous(
  records: readonly JournalRecord[],
  { id, from, most }: { readonly id: string; readonly from: number; readonly most: number },
  head: Head,
): void {
  // Gaps in the log itself are reported by `DamageTracker`.
  if (head.seq === 0 || head.brokenSeq !== 0 || head.isEnded) return
  let next = Math.max(from, head.firstSeq, 1)
  for (const { kind, seq } of records) {
    if (kind === 'snapshot' || seq < next) continue
    if (seq > next) throw missing(id, next)
    next = seq + 1
  }
  if (records.length < most && next <= head.seq) throw missing(id, next)
}

function missing(id: string, seq: number): Fault {
  return indexDamaged(`Cannot read the index of "${id}": record ${seq} is missing`)
}

function isBetween(position: number, from: number, end: number): boolean {
  return position >= from && position < end
}

function hasOne({ tags }: JournalRecord, wanted: readonly string[]): boolean {
  return tags.some((tag) => wanted.includes(tag))
}

/** Whether the actor has any durable record. */
function isKnown({ stored, records }: Owner, upTo: number): boolean {
  return (stored !== undefined && stored !== null) || (records[0]?.position ?? Infinity) <= upTo
}
