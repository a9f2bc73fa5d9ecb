// The on-disk `Journal`: a segmented log and an index that can be rebuilt from it.
import { Fault } from '../../runtime/faults/fault.ts'
import { CompactionScheduler } from './maintenance/compaction-scheduler.ts'
import { JournalReader } from './journal-reader.ts'
import { Mutex } from '../../runtime/base/mutex.ts'
import { Recovery } from './recovery.ts'
import { StorageVerifier } from './maintenance/storage-verifier.ts'
import { closed, fenced, describeRecord, tooLarge } from './append-faults.ts'
import { tailBytesMax } from './tail.ts'
import { WriteHealth } from './write-health.ts'
import { repairLog } from './maintenance/log-repair.ts'
import { PastStateExpiry } from './maintenance/past-state-expiry.ts'
import { replacesState } from './past-state-policy.ts'
import { RecentRecords } from './recent-records.ts'
import { scrub } from './maintenance/scrub.ts'
import { RepairingReader } from './maintenance/repairing-reader.ts'
import type { SyncTimes } from './sync-timer.ts'
import type { Impairment } from './write-health.ts'
import type {
  Append,
  Claim,
  FeedOptions,
  FeedPage,
  Journal,
  JournalDamage,
  JournalHead,
  JournalRecord,
  RecentRecord,
  PastStatePolicy,
  WakeTime,
} from '../../runtime/contracts/journal.ts'
import type { Checkpointer, CheckpointerDeps } from './index/checkpointer.ts'
import type {
  CompactReport,
  JournalFinding,
  JournalSizes,
  JournalMaintenance,
  MaintenanceOptions,
  PausableLog,
  Scrubbing,
  VerifyReport,
} from './maintenance/maintenance.ts'
import type { DiskLock, DurableDisk } from '../../runtime/contracts/disk.ts'
import type { Findings } from './maintenance/findings.ts'
import type { Log } from './log/log.ts'
import type { Owner, Owners } from './owners.ts'
import type { CrashLoopGuard } from './crash-loop-guard.ts'
import type { Tail, TailRecord } from './tail.ts'
import type { TipMark } from './maintenance/tip-mark.ts'

type Done = (fault: Fault | undefined) => void

export interface DiskJournalDeps extends CheckpointerDeps {
  readonly disk: DurableDisk
  readonly folder: string
  readonly lock: DiskLock
  readonly crashLoopGuard: CrashLoopGuard
  readonly tipMark?: TipMark | undefined
  readonly log: Log
  readonly checkpointing: Checkpointer
  readonly findings: Findings
  /** Deletes the closed index, so that the next open rebuilds it. */
  readonly discardIndex: () => Promise<void>
  readonly compactBytes?: number | undefined
}

export class DiskJournal implements Journal, JournalMaintenance {
  readonly #deps: DiskJournalDeps
  readonly #log: Log
  readonly #owners: Owners
  readonly #tail: Tail
  readonly #recovery: Recovery
  readonly #reader: JournalReader
  readonly #compactions: CompactionScheduler
  readonly #writeHealth: WriteHealth
  readonly #listeners = new Set<() => void>()
  readonly #appendListeners = new Set<(id: string) => void>()
  readonly #checkpointBytes: number
  readonly #tip = (): number => this.#log.tip
  readonly #purging = new Mutex()
  readonly #repairedFiles: string[] = []
  readonly #recent = new RecentRecords()
  #pastStates: PastStateExpiry | undefined = undefined
  #nextPurge: Promise<void> | undefined = undefined
  #closing: Promise<void> | undefined = undefined
  readonly scrubbing: Scrubbing = {
    damaged: () => this.#log.segments.filter(({ isDamaged }) => isDamaged).map(({ file }) => file),
    repaired: () => this.#repairedFiles,
    rebuilds: () => this.#deps.repair.rebuilds,
    check: (pace) => scrub({ ...this.#deps, tip: this.#tip }, pace),
    repair: async () => {
      const report = await this.#compactions.exclusively(() => repairLog({ ...this.#deps, tip: this.#tip }))
      this.#repairedFiles.push(...report.repaired)
      this.scrubbing.onRepair?.(report)
      return report
    },
  }

  constructor(deps: DiskJournalDeps) {
    this.#deps = deps
    this.#log = deps.log
    this.#owners = deps.owners
    this.#tail = deps.tail
    this.#checkpointBytes = deps.checkpointBytes
    const indexedUpTo = (): number => deps.checkpointing.position
    this.#recovery = new Recovery({ ...deps, indexedUpTo })
    const log = new RepairingReader(deps.log, () => this.scrubbing.repair())
    this.#reader = new JournalReader({ ...deps, log, indexedUpTo })
    this.#compactions = new CompactionScheduler({ ...deps, tip: this.#tip })
    this.#writeHealth = new WriteHealth({
      ...deps,
      logFailure: () => deps.log.failed,
      indexFailure: () => (deps.tail.bytes < tailBytesMax ? undefined : deps.checkpointing.failure),
    })
    deps.checkpointing.onCheckpoint = () => this.#compactions.maybeStart()
    deps.log.onDurable = () => {
      for (const listener of this.#listeners) listener()
    }
  }

  get tip(): number {
    return this.#log.tip
  }

  get log(): PausableLog {
    return this.#log
  }

  get folder(): string {
    return this.#deps.folder
  }

  get mayLack(): boolean {
    const { damaged, isCut } = this.#deps.findings
    return damaged > 0 || isCut
  }

  get isOnlyTorn(): boolean {
    const { damaged, isCut } = this.#deps.findings
    return damaged === 0 && isCut
  }

  get damage(): JournalDamage | undefined {
    const { damage, gate } = this.#deps
    if (damage.suspectUntil === 0) return undefined
    return { where: damage.where, dismiss: () => gate.run(() => damage.dismiss()) }
  }

  get findings(): readonly JournalFinding[] {
    return this.#deps.findings.list
  }

  async recover(
    id: string,
    epoch: number | undefined,
    take: (records: readonly JournalRecord[]) => void,
  ): Promise<Claim> {
    this.#checkOpen(`recover "${id}"`)
    return this.#recovery.recover(id, epoch, take)
  }

  claimUnused(id: string): Claim | undefined {
    return this.#closing === undefined ? this.#recovery.claimUnused(id) : undefined
  }

  async follow(id: string, epoch: number): Promise<number> {
    this.#checkOpen(`copy "${id}"`)
    return this.#recovery.follow(id, epoch)
  }

  append(append: Append, done: Done, written?: () => void): void {
    const owner = this.#owners.get(append.id)
    const problem = this.#validate(owner, append)
    if (problem !== undefined || owner === undefined) {
      this.#log.enqueueCallback(() => done(problem))
      return
    }
    const keepsEarlier = this.#pastStates !== undefined && replacesState(append, this.#pastStates.policy)
    this.#write(owner, keepsEarlier ? { ...append, keepFrom: undefined } : append, done, written)
  }

  keepPastStates(policy: PastStatePolicy): void {
    const append = (record: Append, done: Done): void =>
      this.#write(this.#owners.getOrCreate(record.id), record, done)
    this.#pastStates?.close()
    this.#pastStates = new PastStateExpiry({ ...this.#deps, tip: this.#tip, append }, policy)
  }

  #write(owner: Owner, append: Append, done: Done, written?: () => void): void {
    const record = this.#tail.take(append)
    this.#owners.markDirty(owner, record)
    owner.send(record)
    this.#writeHealth.appended()
    const position = this.#log.append(append, (fault) => this.#settle(owner, record, fault, done), written)
    record.position = position === 0 ? Infinity : position
    // The rejection is reported later, but the sequence number must be reusable now.
    if (position === 0) owner.undo(record, 'known')
    else this.#recent.add(append, position)
  }

  whenIndexed(): Promise<void> | undefined {
    const { checkpointing } = this.#deps
    const canIndex = checkpointing.failure === undefined && this.#closing === undefined
    if (this.#tail.bytes < tailBytesMax / 2 || checkpointing.position >= this.tip - 1 || !canIndex)
      return undefined
    // The next append reports a broken index.
    return checkpointing.run(this.#tip).catch(() => undefined)
  }

  endOf(type: string): number {
    return this.#recent.endOf(type, this.tip)
  }

  recent(type: string, from: number): readonly RecentRecord[] | undefined {
    return this.#recent.since(type, from, this.tip)
  }

  takeRecent(type: string, from: number, to: number): readonly RecentRecord[] | undefined {
    return this.#recent.take(type, { from, to }, this.tip)
  }

  release(id: string, epoch: number): void {
    this.#owners.release(id, epoch)
  }

  async read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]> {
    this.#checkOpen(`read the records of "${id}"`)
    return this.#reader.read(id, fromSeq, countMax)
  }

  async find(id: string, tag: string): Promise<JournalRecord | undefined> {
    this.#checkOpen(`read the records of "${id}"`)
    return this.#reader.find(id, tag)
  }

  async feed(from: number, options: FeedOptions): Promise<FeedPage> {
    this.#checkOpen('read the journal')
    return this.#reader.feed(from, options)
  }

  onTip(listener: () => void): () => void {
    // Wrap, so that the same function can subscribe twice.
    const own = (): void => listener()
    this.#listeners.add(own)
    return () => void this.#listeners.delete(own)
  }

  onOwnAppend(listener: (id: string) => void): () => void {
    this.#appendListeners.add(listener)
    return () => void this.#appendListeners.delete(listener)
  }

  async head(id: string): Promise<JournalHead | undefined> {
    this.#checkOpen(`look for "${id}" in the journal`)
    return this.#reader.head(id)
  }

  async heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    this.#checkOpen('list the journal')
    return this.#reader.heads(after, countMax)
  }

  async wakes(untilMs: number, countMax: number, after?: WakeTime): Promise<readonly WakeTime[]> {
    this.#checkOpen('read due wake times')
    return this.#reader.wakes(untilMs, countMax, after)
  }

  get syncTimes(): SyncTimes {
    return this.#writeHealth.syncTimer
  }

  checkWrites(): Impairment | undefined {
    if (this.#closing !== undefined) return undefined
    if (this.#tail.bytes >= tailBytesMax) this.#deps.checkpointing.start(this.#tip)
    return this.#writeHealth.check()
  }

  sizes(): JournalSizes {
    const { bytes, segments } = this.#log
    const { droppableBytes } = this.#deps.checkpointing
    const compactions = this.#compactions.counts
    return {
      logBytes: bytes,
      segments: segments.length,
      tailBytes: this.#tail.bytes,
      droppableBytes,
      compactions,
    }
  }

  async verify(options: MaintenanceOptions): Promise<VerifyReport> {
    this.#checkOpen('verify the journal')
    return new StorageVerifier({ ...this.#deps, tip: this.#tip }).run(options)
  }

  async compact(options: MaintenanceOptions): Promise<CompactReport> {
    this.#checkOpen('compact the journal')
    // An erasure should not wait for this.
    if (options.erases !== true) await this.#pastStates?.sweep()
    const report = await this.#compactions.compact(options)
    if (this.scrubbing.damaged().length === 0) return report
    const { repaired } = await this.scrubbing.repair()
    return repaired.length === 0 ? report : await this.#compactions.compact(options)
  }

  /** Calls that arrive during a compaction share the next one. */
  async purge(): Promise<void> {
    this.#checkOpen('erase records')
    this.#nextPurge ??= this.#purge()
    await this.#nextPurge
    const [damaged] = this.scrubbing.damaged()
    if (damaged === undefined) return
    throw new Fault('erase-incomplete', `Cannot erase records from "${damaged}": the file is damaged`, {
      hint: 'Run "journal verify". Export the journal and import it into a new folder, then delete the old one.',
    })
  }

  async #purge(): Promise<void> {
    await this.#purging.run(() => {
      this.#nextPurge = undefined
      return this.compact({ erases: true })
    })
  }

  async acceptLoss(): Promise<void> {
    this.#checkOpen('accept a loss')
    const { gate, damage, checkpointing } = this.#deps
    await gate.run(async () => {
      await damage.accept(Math.max(this.#log.tip - 1, damage.suspectUntil))
      await checkpointing.saveMetadata()
    })
  }

  close(): Promise<void> {
    this.#closing ??= this.#end()
    return this.#closing
  }

  async #end(): Promise<void> {
    this.#pastStates?.close()
    this.#compactions.close()
    try {
      await this.#log.close()
      await this.#writeHealth.close()
    } finally {
      await this.#releaseFolder()
    }
  }

  async #releaseFolder(): Promise<void> {
    const { checkpointing, discardIndex, gate, index, lock, repair, crashLoopGuard } = this.#deps
    // Unindexed records are replayed from the log on the next open.
    await checkpointing.run(this.#tip).catch(() => {})
    await gate.run(() => checkpointing.end(this.#log.tip - 1)).catch(() => {})
    await gate
      .close(
        () => index.close(),
        () => closed('read the journal'),
      )
      .catch(() => {})
    // If the log has a hole, the index may hold the only copy of some records.
    const isDistrusted = repair.hasFailed || gate.hasFoundDamage
    if (isDistrusted && this.#log.findings.holes.length === 0) await discardIndex()
    if (this.#deps.tipMark !== undefined) await this.#deps.tipMark.close().catch(() => {})
    await crashLoopGuard.end()
    await lock.release()
  }

  #validate(owner: Owner | undefined, append: Append): Fault | undefined {
    if (this.#closing !== undefined) return closed(`append ${describeRecord(append)}`)
    const large = tooLarge(append)
    if (large !== undefined) return large
    const problem = owner === undefined ? fenced(append, undefined) : owner.validate(append)
    if (problem !== undefined || this.#tail.bytes < tailBytesMax || this.#log.continuesReset(append))
      return problem
    this.#deps.checkpointing.start(this.#tip)
    return new Fault(
      'journal-busy',
      `Cannot append ${describeRecord(append)}: ${this.#tail.bytes} of ${tailBytesMax} bytes wait for the index`,
      {
        hint: 'Retry when the index has caught up; check the disk if it does not.',
        details: { id: append.id, tailBytes: this.#tail.bytes },
        ...(this.#deps.checkpointing.failure === undefined
          ? {}
          : { cause: this.#deps.checkpointing.failure }),
      },
    )
  }

  #settle(owner: Owner, record: TailRecord, fault: Fault | undefined, done: Done): void {
    this.#writeHealth.settled(fault)
    if (fault !== undefined) {
      this.#tail.drop(record.size)
      this.#tail.untag(record)
      this.#recent.clear()
    }
    try {
      owner.settle(record, fault)
      if (fault !== undefined) this.#owners.evictIfIdle(owner)
      done(fault)
    } finally {
      for (const listener of this.#appendListeners) listener(owner.id)
      if (this.#tail.bytes >= this.#checkpointBytes) this.#deps.checkpointing.start(this.#tip)
    }
  }

  #checkOpen(attempt: string): void {
    if (this.#closing !== undefined) throw closed(attempt)
  }
}
