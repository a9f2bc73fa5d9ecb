// Appends exported records to a journal, skipping those already present.
import { Fault } from '../../../runtime/faults/fault.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { AppendBatch, batchRecordsMax } from './append-batch.ts'
import { isRef } from '../../../runtime/messaging/ref.ts'
import { toExactJson } from '../../../transports/codec/exact-json.ts'
import { RecordCache } from './record-cache.ts'
import { columnOf, malformed, parseLine } from './export-line.ts'
import { ImportTable } from './system-import-table.ts'
import { bodyOfJson } from './commit-json.ts'
import type { JournalRecord, RecordKind } from '../../../runtime/contracts/journal.ts'
import type { JournalAdminContext } from '../maintenance/admin-context.ts'
import type { RecordLine } from './export-line.ts'
import type { ActorProgress, LinePlace } from './system-import-table.ts'

const actorsInMemory = 100_000

export class Importer {
  readonly counts: Record<'records' | 'present' | 'loose' | 'actors' | 'renumbered', number> = {
    records: 0,
    present: 0,
    loose: 0,
    actors: 0,
    renumbered: 0,
  }
  readonly #journalAdmin: JournalAdminContext
  /** The latest actors. The table has the others, whose claims are released. */
  readonly #progress = new Map<string, ActorProgress>()
  readonly #capacity: number
  readonly #table = new ImportTable()
  readonly #batch: AppendBatch
  readonly #known: RecordCache

  constructor(journalAdmin: JournalAdminContext, capacity: number = actorsInMemory) {
    this.#journalAdmin = journalAdmin
    this.#capacity = capacity
    this.#batch = new AppendBatch(journalAdmin.journal, journalAdmin.clock)
    this.#known = new RecordCache(journalAdmin.journal)
  }

  /** Stores a wake time to attach to the actor's records. */
  wake(id: string, wakeMs: number): void {
    this.#table.setWake(id, wakeMs)
  }

  /** @throws {Fault} `import-refused` `export-malformed` and those of the journal */
  async take(line: RecordLine, place: LinePlace): Promise<void> {
    if (this.#progress.size > this.#capacity) await this.#evict()
    const progress = this.#progress.get(line.id) ?? (await this.#reload(line, place))
    if (progress !== undefined) return await this.#next(progress, line, place)
    if (line.kind === 'commit' && line.seq !== 1) {
      // Its base snapshot comes later in the file, or was dropped.
      this.counts.loose++
      return this.#table.defer(line.id, place)
    }
    await this.#next(await this.#begin(line, place), line, place)
    for (const deferred of this.counts.loose === 0 ? [] : this.#table.takeDeferred(line.id)) {
      const loose = parseLine(deferred.text, deferred.number)
      this.counts.loose--
      // The base record covers the earlier ones.
      if (loose.is === 'record' && loose.record.seq > line.seq) await this.take(loose.record, deferred)
    }
  }

  /** Waits until all records are durable. */
  async finish(): Promise<void> {
    await this.#batch.flush()
  }

  /** Releases the import's claims, and completes `counts`. */
  release(): void {
    for (const [id, progress] of this.#progress) this.#releaseActor(id, progress)
    this.#table.close()
  }

  /** Takes only a batch of actors, so that a running node is not blocked. */
  async #evict(): Promise<void> {
    await this.#batch.flush()
    for (const [id, progress] of this.#progress.entries().take(batchRecordsMax)) {
      this.#table.setProgress(id, progress)
      this.#releaseActor(id, progress)
    }
  }

  /** An actor is counted while it is out of memory. */
  #releaseActor(id: string, { isKnown, epoch, shift }: ActorProgress): void {
    this.#progress.delete(id)
    if (isKnown) return
    this.#journalAdmin.journal.release(id, epoch)
    this.counts.actors++
    if (shift !== 0) this.counts.renumbered++
  }

  async #reload(line: RecordLine, place: LinePlace): Promise<ActorProgress | undefined> {
    const progress = this.#table.progressOf(line.id)
    if (progress === undefined) return undefined
    this.#progress.set(line.id, progress)
    if (progress.isKnown) return progress
    this.counts.actors--
    if (progress.shift !== 0) this.counts.renumbered--
    await this.#claimUnchanged(progress, line, place, Math.max(line.epoch, progress.epoch + 1))
    return progress
  }

  async #claimUnchanged(
    progress: ActorProgress,
    line: RecordLine,
    place: LinePlace,
    epoch?: number,
  ): Promise<void> {
    const { seq } = progress
    await this.#claim(progress, line, place, epoch)
    if (progress.seq !== seq) throw refused(line.id, place, `it has ${progress.seq} records, the file ${seq}`)
  }

  /** Starts an actor at its first usable base record. */
  async #begin(line: RecordLine, place: LinePlace): Promise<ActorProgress> {
    const { id, seq, epoch } = line
    // Most actors are new, and a missing head is far cheaper to find than missing records.
    const isNew = (await this.#journalAdmin.journal.head(id)) === undefined
    const [first] = isNew ? [] : await this.#known.from(id, 1)
    const progress: ActorProgress =
      first === undefined
        ? { shift: 0, seq: 0, epoch: 0, isKnown: false }
        : { shift: seq - first.seq, seq: first.seq - 1, epoch: first.epoch, isKnown: true }
    this.#progress.set(id, progress)
    if (progress.isKnown) return progress
    await this.#claim(progress, line, place, epoch)
    progress.shift = seq - progress.seq - 1
    return progress
  }

  async #next(progress: ActorProgress, line: RecordLine, place: LinePlace): Promise<void> {
    if (progress.isKnown && (await this.#isPresent(progress, line, place))) {
      this.counts.present++
      return
    }
    if (progress.isKnown) await this.#claimUnchanged(progress, line, place)
    else if (line.epoch > progress.epoch) await this.#claim(progress, line, place, line.epoch)
    this.#append(progress, line, place)
    if (this.#batch.isFull) await this.#batch.flush()
  }

  /** Whether the journal has the record, as far as it had any before. @throws {Fault} `import-refused` it has another one */
  async #isPresent(progress: ActorProgress, line: RecordLine, place: LinePlace): Promise<boolean> {
    const seq = line.seq - progress.shift
    const found = await this.#known.from(line.id, seq)
    const [first] = found
    // A journal need not keep every snapshot.
    if (first === undefined) return line.kind === 'snapshot' && seq <= progress.seq
    const same = found.find((record) => record.seq === seq && isAlike(record.kind, line.kind))
    if (same === undefined && line.kind === 'snapshot' && first.seq <= seq) return true
    if (same === undefined || !this.#matches(same, line)) {
      throw refused(line.id, place, `its record ${seq} is not the one of the file`)
    }
    progress.seq = Math.max(progress.seq, seq)
    return true
  }

  #matches(record: JournalRecord, line: RecordLine): boolean {
    const { atMs, tags, body } = record
    if (atMs !== line.atMs || JSON.stringify(tags) !== JSON.stringify(line.tags)) return false
    if (line.body !== undefined) return Buffer.compare(body, line.body) === 0
    try {
      return (
        JSON.stringify(toExactJson(this.#journalAdmin.codec.decode(body), isRef)) ===
        JSON.stringify(line.commit)
      )
    } catch {
      return false
    }
  }

  async #claim(
    progress: ActorProgress,
    { id }: RecordLine,
    place: LinePlace,
    wanted?: number,
  ): Promise<void> {
    if (this.#journalAdmin.isAlive(id)) throw refused(id, place, 'the actor is running')
    if (this.#batch.has(id)) await this.#batch.flush()
    this.#known.forget(id)
    const { journal } = this.#journalAdmin
    const claim = await journal
      .recover(id, wanted, () => {})
      .catch((error: unknown) => {
        const isFenced = wanted !== undefined && Fault.is(error) && error.code === 'journal-fenced'
        // The journal has already issued a higher epoch. Epochs only need to increase.
        if (isFenced) return journal.recover(id, undefined, () => {})
        throw error
      })
    progress.isKnown = false
    progress.epoch = claim.epoch
    progress.seq = claim.seq
  }

  #append(progress: ActorProgress, line: RecordLine, place: LinePlace): void {
    const { id, atMs, tags } = line
    const isSnapshot = line.kind === 'snapshot'
    let seq = line.seq - progress.shift
    // A snapshot with no predecessor, or after a gap, becomes a full-state record.
    const isBase = isSnapshot && seq > progress.seq
    const kind = isBase ? 'whole' : line.kind
    if (seq !== progress.seq + 1 && (kind === 'whole' || kind === 'end')) {
      progress.shift = line.seq - progress.seq - 1
      seq = progress.seq + 1
    }
    if (kind !== 'snapshot' && seq !== progress.seq + 1) {
      throw refused(id, place, `its record ${line.seq} follows record ${progress.seq + progress.shift}`)
    }
    const wakeMs = this.#table.wakeOf(id)
    const body = this.#bodyOf(line, place)
    this.#batch.add({
      id,
      epoch: progress.epoch,
      seq,
      kind,
      atMs,
      body,
      tags,
      ...(kind === 'end' ? {} : { wakeMs }),
    })
    this.counts.records++
    if (kind !== 'snapshot') progress.seq = seq
  }

  /** @throws {Fault} `export-malformed` if the commit is invalid */
  #bodyOf({ id, seq, body, commit }: RecordLine, { text, number }: LinePlace): Uint8Array {
    if (body !== undefined) return body
    try {
      return bodyOfJson(this.#journalAdmin, commit, `import record ${seq} of "${id}"`)
    } catch (error) {
      throw malformed(number, columnOf(text, 'commit'), describeThrown(error).message)
    }
  }
}

/** A base snapshot is imported as a full-state record. */
function isAlike(kept: RecordKind, given: RecordKind): boolean {
  return kept === given || (kept === 'whole' && given === 'snapshot')
}

function refused(id: string, { number }: LinePlace, how: string): Fault {
  return new Fault('import-refused', `Cannot import the records of "${id}" from line ${number} on: ${how}`, {
    hint: 'Import into a journal that does not have this actor, or where it has been stopped and has records of this file alone.',
    details: { id, line: number },
  })
}
