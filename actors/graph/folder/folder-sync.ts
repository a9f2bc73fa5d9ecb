// Keeps one folder and the graph in step. Each pass reads the changed files, and then writes the changed nodes.
import { join } from 'node:path'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { Mutex } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { measureFile } from '../attachments/attachments.ts'
import { listFiles } from '../files/listing.ts'
import { withoutConflictMark } from '../files/node-file.ts'
import { Disk, isTemporary, originOf, signatureOf, stampOf } from './disk.ts'
import { LargeFiles, largeFileBytes } from './large-files.ts'
import { findMassChange } from './mass-change.ts'
import { FolderReader, attempt, author } from './reader.ts'
import { Survey } from './survey.ts'
import { SyncedFiles } from './synced-files.ts'
import { FolderWatcher } from './watcher.ts'
import { FolderWriter } from './writer.ts'
import type { Stats } from 'node:fs'
import type { Attachment } from '../model.ts'
import type { FileProblem, Listing } from '../files/listing.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Graph } from '../store/graph.ts'
import type { MassChange, PendingChange } from './mass-change.ts'
import type { FolderParts } from './reader.ts'
import type { FoundFile, PausedFiles } from './survey.ts'
import type { SyncedFile } from './synced-files.ts'

/** How long a file of a linked folder must be unchanged before it is read. */
const graphFolderQuietMsMin = 75
/** How long a file of a linked folder must stay missing or empty before that counts, since editors do both to save. */
const graphFolderMissingMsMin = 1_000
/** The interval at which a linked folder is scanned for changes that the system has not reported. */
const graphFolderScanMsMax = 60_000
/** A copy over the folder counts as finished when it has reached no further file for this long. */
const copyGapMs = 500
/** The gap while the files that went back are too few for a pause, since they may be the first of a slow restore. */
const restoreGapMs = 2_000
const copyingMs = 10_000
const retryMs = 3_000
const receivingMs = 500
/** How many passes in a row may wait for files that are being saved, in order to read related changes together. */
const groupingPasses = 3
const lastPassMs = 2_000
const settlingPasses = 20

export interface FolderOptions extends Pick<FolderParts, 'isIgnored'> {
  readonly warn: (message: string) => void
  /** Whether more changes of other devices are known to follow those that the graph shows. */
  readonly isReceiving?: () => boolean
}

export interface FolderStatus {
  readonly path: string
  /** The number of synced files. */
  readonly files: number
  /** Why nothing is read or written. */
  readonly pausedBecause: string | undefined
  /** Present while a pause waits for your choice: what `sync('accept')` would change on all devices. */
  readonly pending?: readonly PendingChange[]
  /** The files that are not in step. They are retried. */
  readonly problems: readonly FileProblem[]
  /** Conflict copies, files that are fetched on demand, and those read in an unusual way since the device started. */
  readonly warnings: readonly FileProblem[]
  /** Hidden, temporary and ignored entries, which stay on this device. */
  readonly skipped: readonly string[]
}

/**
 * Ends a pause. `accept` takes the folder as it is. `restore` brings old files up to date and writes missing ones again.
 * `delete` also brings old files up to date, but deletes the notes of missing ones.
 */
export type PauseChoice = 'accept' | 'delete' | 'restore'

const listed = (map: Map<string, string>): FileProblem[] =>
  [...map].map(([file, problem]) => ({ file, problem }))

export class FolderSync {
  readonly #stopped = new AbortController()
  readonly #mutex = new Mutex()
  readonly #watcher: FolderWatcher
  readonly #warn: (message: string) => void
  readonly #isReceiving: () => boolean
  readonly #onGraphChange = (): void => this.#schedule(0)
  readonly #changed = new Set<string>(['.'])
  #parts: FolderParts
  #writer: FolderWriter
  #listing: Listing = { files: [], skipped: [], problems: [] }
  #scanned: { identity: string | undefined; atMs: number } = { identity: undefined, atMs: 0 }
  #missing = { files: '', sinceMs: 0 }
  /** By signature: large files, and those of a pass that did not commit, so that they are hashed once. */
  readonly #measured = new Map<string, Attachment>()
  #paused: { cause: string; changes: readonly PendingChange[] | undefined } | undefined
  /** When a pause for a choice began, the files that may have come from a backup, and the other files. */
  #suspected:
    | { readonly sinceMs: number; readonly files: Set<string>; readonly others: PausedFiles }
    | undefined
  #timer: { handle: NodeJS.Timeout; atMs: number } | undefined
  #hasFailed = false
  #waitedPasses = 0
  #copying: { sinceMs: number; files: number; grewAtMs: number } | undefined

  constructor(
    graph: Graph,
    log: FeedLog,
    root: string,
    { warn, isIgnored, encoding, isReceiving = () => false }: FolderOptions & Pick<FolderParts, 'encoding'>,
  ) {
    const { signal } = this.#stopped
    const [disk, synced] = [new Disk(root), new SyncedFiles(log)]
    const large = new LargeFiles(() => {
      this.#changed.add('.')
      this.#schedule(0)
    })
    this.#parts = {
      graph,
      log,
      disk,
      synced,
      large,
      problems: new Map(),
      warnings: new Map(),
      signal,
      isIgnored,
      encoding,
    }
    this.#writer = new FolderWriter(this.#parts)
    this.#warn = warn
    this.#isReceiving = isReceiving
    this.#watcher = new FolderWatcher(root, (path) => {
      if (isIgnored(path)) return
      this.#changed.add(path)
      this.#schedule(graphFolderQuietMsMin)
    })
    graph.attachments.transfers.on('arrived', this.#onGraphChange)
    graph.on('changed', this.#onGraphChange)
    this.#schedule(0)
  }

  get status(): FolderStatus {
    const { disk, synced, problems, warnings } = this.#parts
    const absent = (isWanted: boolean, problem: string): FileProblem[] =>
      [...this.#writer.absent.values()].flatMap((each) =>
        each.isWanted === isWanted ? { file: each.file, problem } : [],
      )
    const unwritten = [...this.#writer.failed.values(), ...absent(true, 'its content has not arrived yet')]
    const copies = [...synced.byFile.keys()]
      .filter((file) => withoutConflictMark(file) !== file)
      .map((file) => ({
        file,
        problem: `there is another version of ${withoutConflictMark(file)}; keep one of them`,
      }))
    const { problem } = this.#watcher
    const polling = problem === undefined ? [] : [{ file: '.', problem: `it is polled, because ${problem}` }]
    return {
      path: disk.root,
      files: synced.byFile.size,
      pausedBecause: this.#paused?.cause,
      ...(this.#paused?.changes && { pending: this.#paused.changes }),
      problems: [...this.#listing.problems, ...listed(problems), ...unwritten],
      warnings: [
        ...polling,
        ...copies,
        ...listed(warnings),
        ...absent(false, 'the content is fetched on demand'),
      ],
      skipped: this.#listing.skipped,
    }
  }

  /** Scans the folder, and waits for the files that are being saved, and briefly for attachments. */
  async settle(choice?: PauseChoice): Promise<FolderStatus> {
    await Promise.race([
      this.#parts.graph.attachments.transfers.run(),
      sleep(lastPassMs, undefined, { ref: false }),
    ])
    let waitMs = await this.#run(true, choice)
    for (let pass = 0; (waitMs !== undefined || this.#parts.large.isBusy) && pass < settlingPasses; pass++) {
      await this.#parts.large.ended()
      await sleep(Math.max(waitMs ?? 0, pass * 5), undefined, { signal: this.#stopped.signal })
      waitMs = await this.#run(false, choice)
    }
    const { status } = this
    const busy =
      waitMs === undefined
        ? []
        : [...this.#changed].map((file) => ({ file, problem: 'it is still changing' }))
    return { ...status, problems: [...status.problems, ...busy] }
  }

  /** A last pass lets a command that runs without the service write its change. */
  async stop(): Promise<void> {
    await Promise.race([this.#run(false), sleep(lastPassMs, undefined, { ref: false })])
    this.#stopped.abort()
    this.#parts.graph.attachments.transfers.off('arrived', this.#onGraphChange)
    this.#parts.graph.off('changed', this.#onGraphChange)
    clearTimeout(this.#timer?.handle)
    await this.#mutex.run(async () => this.#watcher.close())
    await this.#parts.large.ended()
  }

  #schedule(delayMs: number): void {
    const atMs = performance.now() + delayMs
    if (this.#stopped.signal.aborted || atMs >= (this.#timer?.atMs ?? Infinity)) return
    clearTimeout(this.#timer?.handle)
    const start = (): void => {
      this.#timer = undefined
      void this.#run(false)
    }
    this.#timer = { handle: setTimeout(start, Math.max(0, delayMs)).unref(), atMs }
  }

  /** Returns when to look again at files that may still be changing. */
  #run(mustScan: boolean, choice?: PauseChoice): Promise<number | undefined> {
    return this.#mutex.run(async () => {
      const { signal } = this.#stopped
      let waitMs: number | undefined
      if (mustScan) this.#changed.add('.')
      try {
        signal.throwIfAborted()
        waitMs = await this.#pass(choice)
      } catch (error) {
        this.#hasFailed = true
        this.#pause(signal.aborted ? 'the graph was closed' : messageOf(error))
      }
      const isPolling = (this.#paused ?? this.#watcher.problem) !== undefined
      const scanInMs = this.#scanned.atMs + graphFolderScanMsMax - performance.now()
      this.#schedule(waitMs ?? (isPolling ? retryMs : scanInMs))
      return waitMs
    })
  }

  async #pass(choice: PauseChoice | undefined): Promise<number | undefined> {
    const startedMs = Date.now() + 1
    // After a stall, timers run before the watcher's reports. Without the report of a rename, a new file with the old
    // name would be read as an edit. Two turns of the event loop include one poll for these reports.
    await nextTurn()
    await nextTurn()
    if (this.#hasFailed) this.#reload()
    const { disk, synced, log } = this.#parts
    this.#parts.large.startPass()
    const identity = disk.pin()
    if (identity === undefined) return this.#pause('the folder is missing')
    const isReplaced = identity !== (synced.identity ?? identity)
    synced.finishWrites(({ temporary, record }) =>
      isReplaced ? originOf(disk.stat(record.file)) === record.origin : disk.stat(temporary) === undefined,
    )
    const reported = new Set(this.#changed)
    this.#changed.clear()
    const mustScan = this.#mustScan(reported)
    const missing = mustScan ? await this.#scan() : []
    const { files, waitMs: savingMs } = await this.#findChanged(
      mustScan ? this.#listing.files : reported,
      reported,
      startedMs,
    )
    disk.verify()
    // The new and the old name of a renamed file must be judged in one pass, although one of them rests first.
    const mayBeRename = [...files.map(({ file }) => file), ...this.#changed].some(
      (file) => file !== '.' && !synced.byFile.has(file),
    )
    if (savingMs !== undefined && mayBeRename && this.#waitedPasses++ < groupingPasses)
      return this.#scanAgainIn(graphFolderQuietMsMin)
    const pausedFiles = this.#suspected?.others
    let survey = new Survey(this.#parts, files, missing, { isRestored: false, pausedFiles })
    const missingMs = choice === undefined ? this.#timeUntilDeleted([...survey.gone], mustScan) : 0
    const mass = findMassChange(this.#parts, survey, {
      isReplaced,
      isEmpty: this.#listing.files.length === 0,
    })
    const gapMs = mass === undefined && survey.reverted.size > 0 ? restoreGapMs : copyGapMs
    const copyMs = this.#timeUntilCopied(survey, isReplaced, savingMs, gapMs)
    if (copyMs > 0) return this.#scanAgainIn(copyMs)
    if (mass !== undefined && choice === undefined)
      return missingMs > 0 ? this.#scanAgainIn(missingMs) : this.#pauseForChoice(mass, survey)
    // A file that is being saved was not counted, so the cause of a pause may only seem to be gone.
    if (this.#paused?.changes !== undefined && choice === undefined && savingMs !== undefined)
      return this.#scanAgainIn(savingMs)
    if (mass?.mayBeBackup === true && choice !== 'accept')
      survey = new Survey(this.#parts, files, missing, { isRestored: true, pausedFiles })
    for (const found of files)
      if (this.#suspected?.files.has(found.file) === false && found.info.mtimeMs >= this.#suspected.sinceMs)
        survey.editedSince.add(found)
    this.#paused = this.#suspected = undefined
    this.#copying = undefined
    this.#waitedPasses = 0

    const gone = [...survey.gone]
    const reader = new FolderReader(this.#parts, survey)
    if (survey.isRestored) synced.identity = ''
    // A file that another was moved over is not in the middle of a save.
    const deleted = gone.filter(({ file }) => missingMs === 0 || disk.stat(file) !== undefined)
    if (choice === 'restore') log.atomically(() => gone.forEach((file) => synced.remove(file)))
    else reader.delete(deleted)
    if (missingMs > 0) this.#changed.add('.')
    await reader.read()
    for (const [signature, { size }] of this.#measured)
      if (size < largeFileBytes) this.#measured.delete(signature)
    if (savingMs === undefined) synced.identity = identity
    // A conflict copy is permanent, so it must not be made of a save that the next received change replaces.
    if (this.#isReceiving() && this.#writer.hasNewConflicts()) return this.#scanAgainIn(receivingMs)
    await this.#writer.write()
    this.#parts.large.dropUnclaimed()
    return savingMs ?? (missingMs > 0 ? missingMs : undefined)
  }

  /** Edits of known files need no scan, so that their cost does not depend on the size of the folder. */
  #mustScan(reported: ReadonlySet<string>): boolean {
    const { disk, synced } = this.#parts
    const intervalMs = this.#watcher.problem === undefined ? graphFolderScanMsMax : retryMs
    return (
      disk.identity !== this.#scanned.identity ||
      performance.now() >= this.#scanned.atMs + intervalMs ||
      [...reported].some((file) => !synced.byFile.has(file) || disk.stat(file)?.isFile() !== true)
    )
  }

  /** Returns the known files that are missing. */
  async #scan(): Promise<SyncedFile[]> {
    const { disk, synced, problems, warnings, isIgnored } = this.#parts
    this.#scanned = { identity: disk.identity, atMs: performance.now() }
    this.#listing = await this.#watcher.during((enter) => listFiles(disk.root, enter, isIgnored))
    const { files, skipped, problems: unknown } = this.#listing
    const unreadable = unknown.find(({ file }) => file === '.')
    if (unreadable !== undefined) throw new Error(unreadable.problem)
    if (!this.#parts.large.isBusy) for (const file of skipped.filter(isTemporary)) disk.discard(file)
    const present = new Set(files)
    for (const map of [problems, warnings])
      for (const file of map.keys()) if (!present.has(file)) map.delete(file)
    return [...synced.byFile.values()].filter(
      ({ file }) =>
        !present.has(file) &&
        !isIgnored(file) &&
        !unknown.some((entry) => `${file}/`.startsWith(`${entry.file}/`)),
    )
  }

  /** Leaves a file for a later pass if it may be in the middle of a save, or is newer than the listing. */
  async #findChanged(
    candidates: Iterable<string>,
    reported: ReadonlySet<string>,
    startedMs: number,
  ): Promise<{ files: FoundFile[]; waitMs: number | undefined }> {
    const { disk, synced, problems } = this.#parts
    const files: FoundFile[] = []
    let waitMs: number | undefined
    const inspect = async (file: string): Promise<void> => {
      const [info, known] = [disk.stat(file), synced.byFile.get(file)]
      if (info === undefined) return
      if (!info.isFile()) throw new Error('it is not a regular file')
      const stamp = stampOf(info)
      if (stamp !== undefined && stamp === known?.stamp && !reported.has(file)) return
      const quietMs = info.size === 0 && known ? graphFolderMissingMsMin : graphFolderQuietMsMin
      const remainingMs = quietMs - Math.abs(startedMs - info.mtimeMs)
      // A renamed file must be known before another with its old name is read.
      const isRenamed = (synced.byOrigin.get(originOf(info))?.file ?? file) !== file
      if ((remainingMs > 0 && !isRenamed) || (info.ctimeMs > startedMs && info.ctimeMs <= Date.now())) {
        this.#changed.add(file)
        waitMs = Math.min(waitMs ?? Infinity, Math.max(1, remainingMs))
        return
      }
      const measured = this.#measured.get(signatureOf(info)) ?? (await this.#measure(file, info))
      if (measured === undefined) return void problems.set(file, 'it is being read')
      if (stamp !== undefined || info.size >= largeFileBytes) this.#measured.set(signatureOf(info), measured)
      files.push({ file, info, stamp, ...measured })
    }
    for (const file of candidates) await attempt(this.#parts, file, () => inspect(file))
    return { files, waitMs }
  }

  /** Undefined while a large file is read in the background. Renames and replaced folders are judged at once. */
  async #measure(file: string, info: Stats): Promise<Attachment | undefined> {
    const { disk, synced, graph, large, signal } = this.#parts
    const [path, known] = [join(disk.root, file), synced.byOrigin.get(originOf(info))]
    if (info.size < largeFileBytes) return measureFile(path, signal)
    if (known !== undefined && known.file !== file)
      return known.mtimeMs === info.mtimeMs
        ? { hash: known.hash, size: info.size }
        : measureFile(path, signal)
    if (disk.identity !== (synced.identity ?? disk.identity)) return measureFile(path, signal)
    return large.poll(`read ${signatureOf(info)}`, async () => {
      // A download may pause for longer than a save does.
      await sleep(Math.max(0, graphFolderMissingMsMin - Math.abs(Date.now() - info.mtimeMs)), undefined, {
        signal,
      })
      const measured = disk.isUnchanged(file, info) ? await measureFile(path, signal) : undefined
      if (measured === undefined || !disk.isUnchanged(file, info)) return undefined
      await graph.attachments.storeFrom(path, measured, author, signal)
      return measured
    })
  }

  /** The wait starts again while more files disappear, so that the removal of a whole folder is judged as one. */
  #timeUntilDeleted(gone: readonly SyncedFile[], isScanned: boolean): number {
    const files = gone.map(({ file }) => file).join('\0')
    if (isScanned && files !== this.#missing.files) this.#missing = { files, sinceMs: performance.now() }
    return files === '' ? 0 : Math.max(0, this.#missing.sinceMs + graphFolderMissingMsMin - performance.now())
  }

  /** A copy is judged as a whole, when it reaches no further files. The wait is limited, since a file may never rest. */
  #timeUntilCopied(
    { reverted, rewritten, touched }: Survey,
    isReplaced: boolean,
    savingMs: number | undefined,
    gapMs: number,
  ): number {
    const [files, nowMs] = [reverted.size + rewritten.size + touched.size, performance.now()]
    if (files === 0 && !isReplaced) return 0
    const copying = (this.#copying ??= { sinceMs: nowMs, files, grewAtMs: nowMs })
    if (files > copying.files) Object.assign(copying, { files, grewAtMs: nowMs })
    const restMs = nowMs < copying.sinceMs + copyingMs ? (savingMs ?? 0) : 0
    return Math.max(restMs, copying.grewAtMs + gapMs - nowMs)
  }

  #scanAgainIn(delayMs: number): number {
    this.#changed.add('.')
    return delayMs
  }

  /** A failed transaction may have left the records in memory ahead of the stored ones. */
  #reload(): void {
    const { log } = this.#parts
    this.#parts = { ...this.#parts, synced: new SyncedFiles(log) }
    this.#writer = new FolderWriter(this.#parts)
    this.#hasFailed = false
  }

  #pauseForChoice({ cause, changes }: MassChange, survey: Survey): undefined {
    this.#suspected ??= {
      sinceMs: Date.now(),
      files: new Set(changes.map(({ file }) => file)),
      others: new Map(),
    }
    const { files, others } = this.#suspected
    for (const { file, change } of changes) if (change !== 'edit') files.add(file)
    for (const [{ file, info }, record] of survey.previous) {
      const origin = originOf(info)
      if (origin !== undefined && !files.has(file)) others.set(origin, record.file)
    }
    return this.#pause(cause, changes)
  }

  #pause(reason: string, changes?: readonly PendingChange[]): undefined {
    if (reason !== this.#paused?.cause && !this.#stopped.signal.aborted)
      this.#warn(
        `The linked folder ${this.#parts.disk.root} is paused: ${reason}. See "graph folder status".`,
      )
    this.#paused = { cause: reason, changes }
    this.#changed.add('.')
    return undefined
  }
}
