// Opens a journal: locks the folder, opens the index and replays the unindexed log.
import { Checkpointer } from './index/checkpointer.ts'
import { DamageTracker } from './damage-tracker.ts'
import { DiskJournal } from './disk-journal.ts'
import { Findings } from './maintenance/findings.ts'
import { IndexLock } from './index/index-lock.ts'
import { Log } from './log/log.ts'
import { Owners } from './owners.ts'
import { RecordIndex, isIndexDamage, outdatedReason } from './index/record-index.ts'
import { IndexRepair } from './maintenance/index-repair.ts'
import { Tail, tailBytesMax, tailBytesMin } from './tail.ts'
import { CrashLoopGuard } from './crash-loop-guard.ts'
import { nothingIndexed } from './index/checkpoint.ts'
import { ignoreMissing } from '../../runtime/contracts/disk-reads.ts'
import type { Checkpoint } from './index/checkpoint.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DiskLock, DurableDisk } from '../../runtime/contracts/disk.ts'
import type { LogHole, StoredRecord } from './log/stored-record.ts'
import type { LogIdentity } from './log/segment-header.ts'
import type { Table } from './index/table.ts'
import type { TipMark } from './maintenance/tip-mark.ts'

const unreadable = 'could not be read'

export interface OpenJournalOptions {
  readonly disk: DurableDisk
  /** Opens the table of a folder, and makes it where there is none. */
  readonly table: (folder: string, turn: () => Promise<void>) => Promise<Table>
  readonly folder: string
  readonly identity: LogIdentity
  readonly clock: Clock
  readonly tipMark?: TipMark
  /** Bytes of a segment of the log before the next one is begun. Default and most: `segmentBytesMax`. */
  readonly segmentBytes?: number | undefined
  /** Tail size that triggers a checkpoint. Default `tailBytesMin`. */
  readonly checkpointBytes?: number | undefined
  /** Droppable bytes in closed segments that trigger compaction. Default `compactBytesMin`. */
  readonly compactBytes?: number | undefined
  /** Called with bytes of the log that have been read and all there are. */
  readonly progress?: ((done: number, all: number) => void) | undefined
}

/**
 * Opens a node's journal, or makes a new one in an empty folder.
 * @throws {Fault} `folder-locked` `journal-newer` `journal-foreign` `journal-damaged` `disk-failed` `index-failed`
 */
export async function openJournal(place: OpenJournalOptions): Promise<DiskJournal> {
  const { disk, folder } = place
  await disk.makeFolder(folder)
  const lock = await disk.lock(folder)
  const crashLoopGuard = await CrashLoopGuard.begin(place, folder)
  let opener = new JournalOpener(
    place,
    { lock, crashLoopGuard },
    crashLoopGuard.isTripped ? 'was open in processes that ended soon' : undefined,
  )
  try {
    try {
      if (crashLoopGuard.isTripped) await opener.discard()
      return await opener.run()
    } catch (error) {
      if (!isIndexDamage(error)) throw error
      // Discard the damaged index and retry once, rebuilding it from the log.
      await opener.discard()
      opener = new JournalOpener(place, { lock, crashLoopGuard }, outdatedReason(error) ?? unreadable)
      return await opener.run()
    }
  } catch (error) {
    await opener.close()
    await crashLoopGuard.end()
    await lock.release()
    throw error
  }
}

/** Released when the journal closes. */
interface HeldResources {
  readonly lock: DiskLock
  readonly crashLoopGuard: CrashLoopGuard
}

class JournalOpener {
  readonly #options: OpenJournalOptions
  readonly #hold: HeldResources
  #owners = new Owners()
  readonly #tail = new Tail()
  readonly #gate = new IndexLock()
  readonly #findings = new Findings()
  readonly #indexFolder: string
  #rebuildReason: string | undefined
  #table: Table | undefined = undefined
  #log: Log | undefined = undefined
  #missing = 0
  #replayedTo = 0

  constructor(place: OpenJournalOptions, hold: HeldResources, problem?: string) {
    this.#options = place
    this.#hold = hold
    this.#rebuildReason = problem
    this.#indexFolder = `${place.folder}/index`
  }

  async run(): Promise<DiskJournal> {
    const { disk, folder, clock, checkpointBytes = tailBytesMin } = this.#options
    const damage = await DamageTracker.open(disk, folder)
    const index = await this.#openIndex()
    const checkpoint = await this.#readCheckpoint(index)
    damage.suspect(checkpoint.suspectUntil, checkpoint.where)
    this.#owners = new Owners(checkpoint.epoch)
    const repair = new IndexRepair({
      index,
      owners: this.#owners,
      log: () => this.#log,
      isLogDamaged: () =>
        this.#log?.findings.holes.some(({ toPosition }) => toPosition - 1 > damage.resolvedUntil) === true,
      damage,
      checkpoint: () => checkpointing.checkpoint,
      found: (id, text) => this.#findings.add({ kind: 'index', isDamage: false, id, text }),
    })
    const shared = {
      clock,
      index,
      owners: this.#owners,
      tail: this.#tail,
      gate: this.#gate,
      damage,
      repair,
      checkpointBytes,
    }
    const checkpointing = new Checkpointer(shared, checkpoint)
    const { tipMark } = this.#options
    const log = await this.#openLog(checkpointing, tipMark === undefined ? 0 : await tipMark.read())
    this.#log = log
    this.#findings.addLog(log.findings, checkpoint.position)
    await this.#assessDamage(log, checkpoint, { damage, checkpointing })
    if (this.#rebuildReason !== undefined && log.tip > 1) {
      if (this.#rebuildReason === unreadable) repair.rebuilds++
      const text = `the index ${this.#rebuildReason} and has been rebuilt from the log`
      this.#findings.add({ kind: 'index', isDamage: false, text })
    }
    const { compactBytes } = this.#options
    const findings = this.#findings
    const discardIndex = (): Promise<void> => this.#removeIndex()
    const parts = { ...shared, ...this.#hold, log, checkpointing, findings, discardIndex, compactBytes }
    return new DiskJournal({ ...parts, disk, folder, tipMark })
  }

  /** Throws the index away. */
  async discard(): Promise<void> {
    await this.close()
    await this.#removeIndex()
  }

  async #removeIndex(): Promise<void> {
    await this.#options.disk.remove(this.#indexFolder).catch(ignoreMissing)
  }

  async close(): Promise<void> {
    await this.#log?.close().catch(() => {})
    await this.#table?.close().catch(() => {})
    this.#table = this.#log = undefined
  }

  async #openIndex(): Promise<RecordIndex> {
    const { clock, table } = this.#options
    const turn = (): Promise<void> => new Promise((resolve) => clock.later(resolve))
    this.#table = await table(this.#indexFolder, turn)
    return new RecordIndex(this.#table, turn)
  }

  async #readCheckpoint(index: RecordIndex): Promise<Checkpoint> {
    const checkpoint = await index.checkpoint()
    if (checkpoint !== undefined) return checkpoint
    this.#rebuildReason ??= 'had no checkpoint'
    await index.clear()
    return nothingIndexed
  }

  #openLog(checkpointing: Checkpointer, reached: number): Promise<Log> {
    const { disk, folder, identity, clock, progress, segmentBytes } = this.#options
    return Log.open(
      { disk, folder, identity, clock, ...(segmentBytes === undefined ? {} : { segmentBytes }) },
      {
        after: checkpointing.position,
        reached,
        replay: (records) => this.#replay(records, checkpointing),
        ...(progress === undefined ? {} : { progress }),
      },
    )
  }

  async #replay(records: readonly StoredRecord[], checkpointing: Checkpointer): Promise<void> {
    for (const stored of records) {
      const owner = this.#owners.getOrCreate(stored.id)
      const record = this.#tail.takeStored(stored)
      this.#owners.markDirty(owner, record)
      owner.records.push(record)
      this.#replayedTo = stored.position
    }
    if (this.#tail.bytes >= (this.#options.checkpointBytes ?? tailBytesMax / 2))
      this.#missing += await checkpointing.index(this.#replayedTo)
  }

  /** Determines which actors may have lost records in holes that the index does not cover. */
  async #assessDamage(
    log: Log,
    known: Checkpoint,
    { damage, checkpointing }: { readonly damage: DamageTracker; readonly checkpointing: Checkpointer },
  ): Promise<void> {
    // A crash cannot leave the log shorter than the index. Without a clean shutdown, an unknown amount is missing.
    const isCut = log.findings.isShort === true && !known.isLast
    const from = isCut ? known.position : known.position + 1
    const holes = log.findings.holes.filter(({ toPosition }) => toPosition > from)
    // Clear the clean-shutdown flag.
    if (holes.length === 0 && known.isLast) await checkpointing.saveMetadata()
    if (holes.length === 0) return
    // A clean shutdown has indexed all that the holes held. Only a table that syncs its writes proves that no run followed.
    if (known.isLast && this.#replayedTo === 0 && this.#table?.reset !== undefined)
      return void (await checkpointing.index(log.tip - 1))
    const last = holes.at(-1)
    damage.suspect(
      (last?.toPosition ?? 1) - 1,
      holes.length === 1 ? placeOf(last) : `${placeOf(holes[0])} and elsewhere`,
    )
    // Indexing detects gaps in sequence numbers.
    this.#missing += await checkpointing.index(log.tip - 1)
    // Compaction beyond a stale checkpoint also leaves sequence gaps, which must not be attributed to the holes.
    const isWhole = log.segments.every(
      ({ isCompacted, endPosition }) => !isCompacted || endPosition - 1 <= known.position,
    )
    const isNew = known.suspectUntil <= damage.resolvedUntil
    if (isNew && isWhole && !isCut && this.#missing >= lostPositions(holes, known.position))
      damage.clearSuspicion()
    await checkpointing.saveMetadata()
  }
}

function placeOf(hole: LogHole | undefined): string {
  return hole === undefined ? 'the log' : `${hole.file} at byte ${hole.offset}`
}

/** Counts possibly lost records, merging overlapping holes. */
function lostPositions(holes: readonly LogHole[], indexedUpTo: number): number {
  let end = indexedUpTo + 1
  let lost = 0
  for (const { fromPosition, toPosition } of holes) {
    lost += Math.max(0, toPosition - Math.max(fromPosition, end))
    end = Math.max(end, toPosition)
  }
  return lost
}
