// The index derived from the log: heads, pages, full states, tags and wake times in one table.
import { Fault } from '../../../runtime/faults/fault.ts'
import { changeActor, wantsLastPage, wantsPageKeys, wantsWholeKeys } from './actor-changes.ts'
import { decodeCheckpoint, encodeCheckpoint } from './checkpoint.ts'
import { decodeHead } from './head.ts'
import { HeadFilter } from './head-filter.ts'
import {
  checkpointKey,
  headId,
  headKey,
  headsAfter,
  pageKey,
  tagKey,
  tagPosition,
  wakeOf,
  wakesUntil,
  wholeKey,
} from './keys.ts'
import { decodePage, verifyPage } from './page.ts'
import type { JournalRecord, WakeTime } from '../../../runtime/contracts/journal.ts'
import type { ActorUpdate } from './actor-changes.ts'
import type { Checkpoint } from './checkpoint.ts'
import type { Head } from './head.ts'
import type { Table, TableChange, TableRange } from './table.ts'
import type { CheckedFile } from './level-blocks.ts'

const seqMax = Number.MAX_SAFE_INTEGER

/** Actors whose changes are made between two turns of the event loop. */
const updatesInTurnMax = 256
const nothing = new Uint8Array()

type NewestValues = readonly [whole: Uint8Array | undefined, page: Uint8Array | undefined]

/** Reads throw `index-damaged` on corrupt values. */
export class RecordIndex {
  /** Rebuilds the index under the caller's lock, and resolves with whether it could. */
  rebuild: (cause: Fault) => Promise<boolean> = () => Promise.resolve(false)
  readonly #files: Table
  /** Set from the start of a rebuild until it succeeds, because a part of an index looks like a whole one. */
  #isPartial = false
  readonly #turn: () => Promise<void>
  #headFilter = new HeadFilter()
  /** By actor. A damaged head is left out, so that nothing here outlasts its repair. */
  readonly #prefetched = new Map<string, { readonly head: Head | null; newest?: NewestValues | undefined }>()

  /** @param turn yields to the event loop during large batches */
  constructor(table: Table, turn: () => Promise<void>) {
    this.#files = table
    this.#turn = turn
  }

  /** Whether the table detects damage by itself, and can begin anew. */
  get canRefill(): boolean {
    return this.#files.reset !== undefined
  }

  async *checkFiles(): AsyncGenerator<CheckedFile> {
    yield* this.#files.checkFiles?.() ?? []
  }

  get #table(): Table {
    if (this.#isPartial) throw indexDamaged('Cannot use the index: its rebuild has not finished')
    return this.#files
  }

  /** Empties the index, and lets `fill` write it again. The caller holds the lock. */
  async refill(fill: (empty: RecordIndex) => Promise<void>): Promise<void> {
    this.dropPrefetched()
    this.#isPartial = true
    this.#headFilter = new HeadFilter()
    await this.#files.reset?.()
    await fill(new RecordIndex(this.#files, this.#turn))
    this.#isPartial = false
  }

  /** Reads some entries of any kind, so that their damage shows. @returns the last key and the bytes read */
  scan(after: Uint8Array | undefined): Promise<readonly [last: Uint8Array | undefined, bytes: number]> {
    return this.#orAfterRebuild(async () => {
      for await (const entries of this.#table.range({ gt: after }))
        return [
          entries.at(-1)?.[0],
          entries.reduce((sum, [key, value]) => sum + key.length + value.length, 0),
        ]
      return [undefined, 0]
    })
  }

  /** Undefined if there is none that can be trusted. */
  async checkpoint(): Promise<Checkpoint | undefined> {
    const value = await this.#table.get(checkpointKey)
    return value === undefined ? undefined : decodeCheckpoint(value)
  }

  async setCheckpoint(checkpoint: Checkpoint): Promise<void> {
    await this.#table.write([[checkpointKey, encodeCheckpoint(checkpoint)]])
  }

  /** Heads in the order of the names; null where there is none, undefined where it is damaged. */
  async heads(ids: readonly string[]): Promise<readonly (Head | null | undefined)[]> {
    try {
      const values = await this.#orAfterRebuild(() => this.#table.getMany(ids.map(headKey)))
      return values.map((value) => (value === undefined ? null : decodeHead(value)))
    } catch (error) {
      if (!this.canRefill || this.#isPartial || !isIndexDamage(error)) throw error
      // The index has to stay as it is, and one damaged head must not fail the others.
      const one = (id: string): Promise<Head | null | undefined> =>
        this.#table.get(headKey(id)).then(
          (value) => (value === undefined ? null : decodeHead(value)),
          () => undefined,
        )
      return await Promise.all(ids.map(one))
    }
  }

  /** True only if `heads` would find none. It needs no lock. */
  lacksHead(id: string): boolean {
    return this.#headFilter.lacks(id)
  }

  /** Lets `lacksHead` learn more, after that many claims have found no head. The caller holds the lock. Never rejects. */
  async noteNewActors(count: number): Promise<void> {
    if (count > 0 && !this.#isPartial) await this.#headFilter.noteMisses(count, this.#files)
  }

  /** Like `heads`, for one actor. */
  async head(id: string): Promise<Head | null | undefined> {
    const known = this.#prefetched.get(id)
    return known === undefined ? (await this.heads([id]))[0] : known.head
  }

  /** Loads what `head` and `newestFrom` will need. The caller holds the lock until it has called `dropPrefetched`. */
  async prefetch(
    reads: readonly { readonly id: string; readonly needs: 'head' | 'records' }[],
  ): Promise<void> {
    const heads = await this.heads(reads.map(({ id }) => id))
    const withRecords: [string, Head][] = []
    for (const [place, { id, needs }] of reads.entries()) {
      const head = heads[place]
      if (head !== undefined) this.#prefetched.set(id, { head })
      if (head && needs === 'records') withRecords.push([id, head])
    }
    const values = await this.newest(withRecords)
    for (const [place, [id, head]] of withRecords.entries())
      this.#prefetched.set(id, { head, newest: values[place] })
  }

  dropPrefetched(): void {
    this.#prefetched.clear()
  }

  /** Heads after an id, in order; a damaged head is undefined. */
  async headsAfter(
    after: string | undefined,
    countMax: number,
  ): Promise<(readonly [id: string, head: Head | undefined])[]> {
    const chunks = await this.#orAfterRebuild(() =>
      Array.fromAsync(this.#table.range({ ...headsAfter(after), limit: countMax })),
    )
    return chunks.flat().map(([key, value]) => [headId(key), decodeHead(value)])
  }

  /**
   * Writes the updates and the checkpoint atomically.
   * @returns the new estimate of droppable bytes
   */
  async apply(updates: readonly ActorUpdate[], checkpoint: Checkpoint): Promise<number> {
    this.dropPrefetched()
    const longer = updates.filter(wantsLastPage)
    const lastPages = await this.#table.getMany(longer.map(({ id, old }) => pageKey(id, old.lastPage)))
    // Do not extend a damaged page; the next read repairs it.
    const pages = new Map(longer.map(({ id }, place) => [id, verifyPage(lastPages[place] ?? nothing)]))
    const batch: TableChange[] = []
    let { droppableBytes } = checkpoint
    for (const [place, update] of updates.entries()) {
      if (place % updatesInTurnMax === updatesInTurnMax - 1) await this.#turn()
      const { id } = update
      this.#headFilter.add(id)
      const parts = {
        lastPage: pages.get(id),
        pageKeys: wantsPageKeys(update) ? await this.#keys(pageRange(id)) : undefined,
        wholeKeys: wantsWholeKeys(update) ? await this.#keys(wholeRange(id)) : undefined,
      }
      droppableBytes += changeActor(update, parts, batch)
    }
    batch.push([checkpointKey, encodeCheckpoint({ ...checkpoint, droppableBytes })])
    await this.#table.write(batch)
    return droppableBytes
  }

  /** Each actor's newest full state and last page, which suffice for most recoveries. */
  async newest(heads: readonly (readonly [id: string, head: Head])[]): Promise<readonly NewestValues[]> {
    const keys = heads.flatMap(([id, { snapshotSeq, snapshotKind, lastPage }]) => [
      wholeKey(id, snapshotSeq, snapshotKind),
      pageKey(id, lastPage),
    ])
    const values = await this.#table.getMany(keys)
    return heads.map((_, place) => [values[place * 2], values[place * 2 + 1]])
  }

  /** The records from a number on, if the newest full state and the last page hold them all. That takes no range scan. */
  async newestFrom(id: string, head: Head, fromSeq: number): Promise<JournalRecord[] | undefined> {
    if (fromSeq < head.snapshotSeq || head.brokenSeq !== 0 || head.isEnded) return undefined
    const known = this.#prefetched.get(id)
    const isCurrent = known?.newest !== undefined && known.head?.position === head.position
    const [values = []] = isCurrent ? [known.newest] : await this.newest([[id, head]])
    const found = values
      .flatMap((value) => (value === undefined ? [] : records(id, value)))
      .filter(({ seq }) => seq >= fromSeq)
    const count = found.filter(({ kind }) => kind !== 'snapshot').length
    return count === head.seq + 1 - Math.max(fromSeq, head.firstSeq, 1) ? found : undefined
  }

  /** Commits and ends of an actor from a number on, a page at a time. */
  async *pages(id: string, fromSeq: number): AsyncGenerator<readonly JournalRecord[]> {
    const upTo = { gte: pageKey(id, 0), lte: pageKey(id, fromSeq), reverse: true, limit: 1 }
    const [first = pageKey(id, 0)] = await this.#keys(upTo)
    for await (const entries of this.#table.range({ gte: first, lte: pageKey(id, seqMax) })) {
      for (const [, value] of entries) {
        const page = records(id, value)
        yield (page[0]?.seq ?? fromSeq) >= fromSeq ? page : page.filter(({ seq }) => seq >= fromSeq)
      }
    }
  }

  /** Wholes and snapshots of an actor from a number on, each as a page of its own. */
  async *wholes(id: string, fromSeq: number): AsyncGenerator<readonly JournalRecord[]> {
    const range = { gte: wholeKey(id, fromSeq, 'whole'), lte: wholeKey(id, seqMax, 'snapshot') }
    for await (const entries of this.#table.range(range)) {
      for (const [, value] of entries) yield records(id, value)
    }
  }

  /** The first whole or snapshot from a number on. */
  async nextWhole(id: string, fromSeq: number): Promise<JournalRecord | undefined> {
    const [key] = await this.#keys({ ...wholeRange(id), gte: wholeKey(id, fromSeq, 'whole'), limit: 1 })
    return key && records(id, await this.#table.get(key))[0]
  }

  /** Positions of records with a tag, from one on, rising. */
  async tagged(tag: string, from: number, countMax: number): Promise<readonly number[]> {
    const keys = await this.#orAfterRebuild(() =>
      this.#keys({ gte: tagKey(tag, from), lte: tagKey(tag, seqMax), limit: countMax }),
    )
    return keys.map(tagPosition)
  }

  async wakes(untilMs: number, countMax: number, after?: WakeTime): Promise<readonly WakeTime[]> {
    const keys = await this.#orAfterRebuild(() =>
      this.#keys({ ...wakesUntil(untilMs, after), limit: countMax }),
    )
    return keys.map(wakeOf)
  }

  /** Deletes an actor's entries before they are rebuilt. */
  async clearActor(id: string): Promise<void> {
    this.dropPrefetched()
    await this.#table.clear(pageRange(id))
    await this.#table.clear(wholeRange(id))
    await this.#table.write([[headKey(id), undefined]])
  }

  async forgetTags(tags: readonly (readonly [tag: string, position: number])[]): Promise<void> {
    await this.#table.write(tags.map(([tag, position]) => [tagKey(tag, position), undefined]))
  }

  async compact(): Promise<void> {
    await this.#table.compact?.()
  }

  async clear(): Promise<void> {
    // Delete the checkpoint first, which invalidates everything else.
    await this.#table.write([[checkpointKey, undefined]])
    await this.#table.clear({})
  }

  close(): Promise<void> {
    return this.#files.close()
  }

  /** For reads that do not depend on an earlier one. A rebuild divides the records into other pages. */
  async #orAfterRebuild<T>(read: () => Promise<T>): Promise<T> {
    try {
      return await read()
    } catch (error) {
      if (!isIndexDamage(error) || !(await this.rebuild(error))) throw error
      return await read()
    }
  }

  async #keys(range: TableRange): Promise<Uint8Array[]> {
    const keys: Uint8Array[] = []
    for await (const entries of this.#table.range(range)) for (const [key] of entries) keys.push(key)
    return keys
  }
}

/** The records of a page that has to be there. @throws {Fault} `index-damaged` */
export function records(id: string, page: Uint8Array | undefined): readonly JournalRecord[] {
  const found = page === undefined ? undefined : decodePage(page, id)
  if (found !== undefined) return found
  throw indexDamaged(
    `Cannot read the index of "${id}": a page is ${page === undefined ? 'missing' : 'not as it was written'}`,
  )
}

export function isIndexDamage(error: unknown): error is Fault {
  return Fault.is(error) && error.code === 'index-damaged'
}

export function indexDamaged(message: string): Fault {
  return new Fault('index-damaged', message, {
    hint: 'Reopen the journal to rebuild the index from the log.',
  })
}

function pageRange(id: string): TableRange {
  return { gte: pageKey(id, 0), lte: pageKey(id, seqMax) }
}

function wholeRange(id: string): TableRange {
  return { gte: wholeKey(id, 0, 'whole'), lte: wholeKey(id, seqMax, 'snapshot') }
}

/** It is rebuilt like a damaged index, but says nothing about the disk. */
export function indexOutdated(folder: string): Fault {
  const { hint } = indexDamaged('')
  return new Fault(
    'index-damaged',
    `Cannot read the index in "${folder}": an earlier release has written it without checksums`,
    {
      hint,
      details: { isOutdated: true },
    },
  )
}

/** Continues "the index", if the fault is of `indexOutdated`. */
export function outdatedReason(error: unknown): string | undefined {
  return Fault.is(error) && error.details?.['isOutdated'] === true
    ? 'was last used by an earlier release'
    : undefined
}
