// Rebuilds a damaged index from the log: all of it or, while the log has a gap, one actor's entries.
import { Fault } from '../../../runtime/faults/fault.ts'
import { advance, newHead } from '../index/head.ts'
import { damaged } from '../damage-tracker.ts'
import { TailRecord } from '../tail.ts'
import { indexDamaged } from '../index/record-index.ts'
import type { Checkpoint } from '../index/checkpoint.ts'
import type { Head } from '../index/head.ts'
import type { RecordIndex } from '../index/record-index.ts'
import type { DamageTracker } from '../damage-tracker.ts'
import type { LogHole, StoredRecord } from '../log/stored-record.ts'
import type { Owners } from '../owners.ts'
import type { LogPage } from '../log/log-reader.ts'
import type { ActorUpdate } from '../index/actor-changes.ts'

/** Records of the log that are read at once. */
const recordsAtOnce = { first: 16, most: 10_000 }
const bytesAtOnce = 8_388_608

/** Reads the log, from a position on. */
export interface LogReader {
  read(from: number, countMax: number): Promise<LogPage>
}

export interface IndexRepairDeps {
  readonly index: RecordIndex
  /** Undefined while the log is being opened. */
  readonly log: () => LogReader | undefined
  readonly damage: DamageTracker
  readonly checkpoint: () => Checkpoint
  readonly owners: Owners
  /** Whether a file of the log is known to be damaged. */
  readonly isLogDamaged: () => boolean
  readonly found: (id: string | undefined, text: string) => void
}

export class IndexRepair {
  readonly #deps: IndexRepairDeps
  /** The index could not be written where it is damaged. */
  hasFailed = false
  /** How often the whole index has been rebuilt. */
  rebuilds = 0
  /** Where the last search for a gap found one. */
  #gapPosition = 1

  constructor(deps: IndexRepairDeps) {
    this.#deps = deps
    deps.index.rebuild = ({ message }) => this.rebuildAll(message)
  }

  /**
   * The caller must hold the index lock. Appends go on meanwhile, and reads wait.
   * @returns false if the index stays, because it may have the only copy of what a gap in the log held
   */
  async rebuildAll(reason: string): Promise<boolean> {
    const { index, owners, checkpoint, found } = this.#deps
    const log = this.#deps.log()
    if (log === undefined || !index.canRefill || this.#deps.isLogDamaged() || (await this.#hasGap(log)))
      return false
    await index.refill(async (empty) => {
      for await (const { records, holes, next } of pagesOf(log, 1, checkpoint().position)) {
        if (holes.some((hole) => this.#isUnresolved(hole)))
          throw indexDamaged('Cannot rebuild the index: the log is damaged too')
        await empty.apply(await updatesFor(empty, records), {
          ...checkpoint(),
          position: next - 1,
          isLast: false,
        })
      }
      await empty.setCheckpoint(checkpoint())
      const cached = owners.all()
      const heads = await empty.heads(cached.map(({ id }) => id))
      for (const [place, owner] of cached.entries()) owner.stored = heads[place]
    })
    this.rebuilds++
    found(undefined, `the index was damaged and has been rebuilt from the log (${reason})`)
    return true
  }

  /** Begins at the last known gap, so that a lasting one costs little. */
  async #hasGap(log: LogReader): Promise<boolean> {
    for (const from of new Set([this.#gapPosition, 1]))
      for await (const { holes } of pagesOf(log, from, this.#deps.checkpoint().position)) {
        const gap = holes.find((hole) => this.#isUnresolved(hole))
        if (gap === undefined) continue
        this.#gapPosition = gap.fromPosition
        return true
      }
    return false
  }

  #isUnresolved({ toPosition }: LogHole): boolean {
    return toPosition - 1 > this.#deps.damage.resolvedUntil
  }

  /**
   * Scans the whole log for one actor. The caller must hold the index lock.
   * @param known its head, if that can be read
   * @returns its head up to a position, null if it has no records there
   * @throws {Fault} `journal-damaged` the log does not have them all
   */
  async rebuildActor(id: string, known: Head | undefined, upTo: number): Promise<Head | null> {
    const { index, damage, checkpoint, found } = this.#deps
    if (index.canRefill) {
      // A read of many actors fails for all of them, and another may have repaired the damage since.
      const sound = await this.#readableHead(id)
      if (sound !== undefined) return sound
      if (await this.rebuildAll(`the records of "${id}" could not be read`))
        return (await index.head(id)) ?? null
    }
    const { records, hole } = await this.#recordsOf(id, upTo)
    const head = newHead()
    for (const record of records) advance(head, record)
    // Without the head, the actor's last record could be in the hole.
    if (known === undefined && hole !== undefined && hole.toPosition - 1 > head.position) {
      const where = `${hole.file} at byte ${hole.offset} is damaged`
      throw damaged(id, head.seq + 1, `the index of its records is damaged, and ${where}`)
    }
    if (known !== undefined && head.seq < known.seq) {
      throw damaged(
        id,
        head.seq + 1,
        `the index of its records is damaged and the log has them up to ${head.seq} of ${known.seq}`,
      )
    }
    const fault = damage.fault(id, head)
    if (fault !== undefined && fault.details?.['seq'] === head.brokenSeq - 1) throw fault
    // A lost snapshot only lengthens replay; a real gap would have thrown above.
    const isLess = known !== undefined && head.snapshotSeq < known.snapshotSeq
    const less = isLess ? `, which does not have its snapshot at ${known.snapshotSeq} any more` : ''
    found(id, `the index of "${id}" was damaged and has been rebuilt from the log${less}`)
    try {
      await index.clearActor(id)
      if (records.length === 0) return null
      await index.apply([{ id, old: newHead(), head, records }], checkpoint())
    } catch (error) {
      this.hasFailed = true
      throw indexUnwritable(id, error)
    }
    return head
  }

  /** The actor's head, if all of its entries can be read. */
  async #readableHead(id: string): Promise<Head | null | undefined> {
    const { index } = this.#deps
    try {
      const head = await index.head(id)
      const [[whole, page] = []] = head ? await index.newest([[id, head]]) : []
      if (head && ((head.snapshotSeq > 0 && !whole) || (head.pages > 0 && !page))) return undefined
      for (const pages of [index.pages(id, 0), index.wholes(id, 0)])
        while ((await pages.next()).done !== true);
      return head
    } catch {
      return undefined
    }
  }

  /** @returns the records and the last hole whose loss has not been accepted */
  async #recordsOf(
    id: string,
    upTo: number,
  ): Promise<{ readonly records: readonly TailRecord[]; readonly hole: LogHole | undefined }> {
    const { damage } = this.#deps
    const log = this.#deps.log()
    if (log === undefined) {
      throw new Fault('index-damaged', `Cannot read the index of "${id}": a value is corrupt`, {
        hint: 'Reopen the journal to rebuild the index from the log.',
      })
    }
    const own: TailRecord[] = []
    let hole: LogHole | undefined
    for await (const { records, holes } of pagesOf(log, 1, upTo)) {
      hole = holes.findLast(({ toPosition }) => toPosition - 1 > damage.acceptedUntil) ?? hole
      for (const record of records) if (record.id === id) own.push(tailRecordOf(record))
    }
    return { records: own, hole }
  }
}

/** Sizes each read by the one before. If the log ends too early, the last page has that as a hole. */
async function* pagesOf(log: LogReader, from: number, upTo: number): AsyncGenerator<LogPage> {
  for (let count = recordsAtOnce.first; from <= upTo;) {
    const { records, next, holes } = await log.read(from, count)
    if (next <= from) {
      const hole = {
        file: 'the end of the log',
        offset: 0,
        bytes: 0,
        fromPosition: from,
        toPosition: upTo + 1,
      }
      yield { records: [], next: upTo + 1, holes: [hole] }
      return
    }
    from = Math.min(next, upTo + 1)
    yield { records: records.filter(({ position }) => position <= upTo), next: from, holes }
    const bytes = records.reduce((sum, { body }) => sum + body.byteLength, 1)
    count = Math.min(recordsAtOnce.most, 4 * count, Math.ceil((count * bytesAtOnce) / bytes))
  }
}

async function updatesFor(index: RecordIndex, page: readonly StoredRecord[]): Promise<ActorUpdate[]> {
  const byActor = Map.groupBy(page.map(tailRecordOf), ({ id }) => id)
  const heads = await index.heads([...byActor.keys()])
  return Array.from(byActor, ([id, records], place) => {
    const old = heads[place] ?? newHead()
    const head = { ...old }
    for (const record of records) advance(head, record)
    return { id, old, head, records }
  })
}

function tailRecordOf(record: StoredRecord): TailRecord {
  const kept = new TailRecord(record, Buffer.from(record.body), 0, record.body.byteLength)
  kept.position = record.position
  return kept
}

function indexUnwritable(id: string, cause: unknown): Fault {
  return new Fault(
    'journal-damaged',
    `Cannot recover "${id}": the index of its records is damaged and cannot be written`,
    {
      hint: 'Stop the node, delete the folder "index" of its journal, and restart it to rebuild the index from the log.',
      details: { id },
      cause,
    },
  )
}
