// A read model that applies journal events in order and resumes from its checkpoint after a restart.
import { checkPosition } from './position.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isRewrite } from '../../../runtime/durable/state/replay.ts'
import { checkpointPrefix } from '../../journal/checkpoint-prefix.ts'
import { ClusterReader } from './cluster-reader.ts'
import { JournalReader } from '../../cluster/commit-feed/journal-reader.ts'
import { PositionWaits } from './position-waits.ts'
import { saveEventsDefault, saveMsDefault } from './projection-spec.ts'
import { CursorArchive, cursorBatch } from './cursor-archive.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { AnyProjectionSpec } from './projection-spec.ts'
import type { Fold, FoldOptions } from './fold.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { CheckpointStore, CheckpointContext } from './checkpoint-store.ts'
import type { RecordedEvent } from './recorded-event.ts'

/** Events handled before yielding to the event loop. */
export const turnEventsMax = 256
/** Checkpoint after this many positions even if no event matched. */
export const passedMax = 10_000
/** Record bytes after which a cluster-wide projection checkpoints, since it keeps them in memory until then. */
export const retainedBytesMax = 16_777_216
/** How long a projection's `stop` waits for its handler. */
export const stopMsMax = 5_000

export type ProjectionStatus = 'running' | 'failed' | 'stopped'

/** Created by `node.project`. */
export class Projection<S = unknown> implements AsyncDisposable {
  readonly name: string
  /** Resolves when the projection stops, with its fault if any. */
  readonly ended: Promise<Fault | undefined>
  readonly #startsTruncated: boolean
  readonly #context: CheckpointContext
  readonly #spec: AnyProjectionSpec
  readonly #record: CheckpointStore
  readonly #fold: Fold
  readonly #reader: JournalReader | ClusterReader
  readonly #archive: CursorArchive
  readonly #waits = new PositionWaits()
  #status: ProjectionStatus = 'running'
  #fault: Fault | undefined = undefined
  #lastSkipped: Fault | undefined = undefined
  #unsaved = 0
  #savedNext: number
  /** Since the checkpoint, and other than checkpoints. If compaction drops one, a restart cannot tell that it was read. */
  #hasPassedRecords = false
  #isSaveDue = false
  #saveAlarm: Alarm | undefined = undefined
  #eventsOfTurn = 0
  #isAborted = false

  /** Starts immediately. `startProjection` has already claimed the checkpoint. */
  constructor(options: FoldOptions, spec: AnyProjectionSpec, begin: ProjectionStart) {
    const { context, record, filter } = options
    this.name = spec.name
    this.#startsTruncated = begin.truncated
    this.#context = context
    this.#spec = spec
    this.#record = record
    this.#fold = begin.fold
    this.#savedNext = begin.fold.progress.next
    const { actors, hasArchive = false } = begin.fold.progress
    const archive = new CursorArchive(context, spec.name, hasArchive)
    this.#archive = archive
    this.#reader =
      actors !== undefined
        ? new ClusterReader(context, { filter, isLive: true, actors, archive, position: this.#savedNext + 1 })
        : new JournalReader(context, { from: this.#savedNext, tags: filter.tags })
    this.ended = this.#runToEnd()
  }

  /** Whether the journal had been truncated past the start position, or unread records were deleted or lost. */
  get truncated(): boolean {
    return this.#startsTruncated || this.#reader.isTruncated
  }

  /** The live state. It is mutated in place, so copy what you need to keep. */
  get state(): S {
    // Created by the spec's `state` function.
    return this.#fold.progress.state as S
  }

  /** The last fully processed position; initially 0. */
  get position(): number {
    return this.#fold.progress.next - 1
  }

  /** Number of journal positions not yet processed. With the scope `cluster`, records discovered but not yet read. */
  get lag(): number {
    if (this.#reader instanceof ClusterReader) return this.#reader.lag
    return Math.max(0, this.#context.journal.tip - this.#fold.progress.next)
  }

  get status(): ProjectionStatus {
    return this.#status
  }

  /** The fault that stopped the projection or is blocking checkpoints, if any. */
  get fault(): Fault | undefined {
    return this.#fault
  }

  /** Total events applied. */
  get applied(): number {
    return this.#fold.progress.applied
  }

  /** Total events skipped because their handlers threw. */
  get skipped(): number {
    return this.#fold.progress.skipped
  }

  /** The fault of the last event skipped since this instance started. */
  get lastSkipped(): Fault | undefined {
    return this.#lastSkipped
  }

  /**
   * Waits until all records up to a position are applied, though not necessarily checkpointed.
   * @param position defaults to the journal's current last record, or to all acknowledged events of the cluster
   * @throws {Fault} `position-invalid` `projection-waits-full` `projection-stopped`, or the projection's fault
   */
  async reached(position?: number): Promise<void> {
    if (position !== undefined || !(this.#reader instanceof ClusterReader)) {
      const { journal } = this.#context
      if (journal.refreshTip !== undefined && this.#status === 'running') await journal.refreshTip()
      await this.#reachedPosition(position ?? journal.tip - 1)
    } else if (!(await this.#reader.caughtUp())) throw this.#fault ?? stopped(this.name)
  }

  async #reachedPosition(position: number): Promise<void> {
    if (position !== 0) checkPosition(position, `wait for the projection "${this.name}"`)
    if (position <= this.position) return
    if (this.#status !== 'running') throw this.#fault ?? stopped(this.name)
    await this.#waits.until(position, this.name)
  }

  /** Stops after the current handler and writes a checkpoint. Never throws; check `fault`. */
  async stop(): Promise<void> {
    const { clock } = this.#context
    this.#reader.close()
    const alarm = clock.alarm(clock.now() + stopMsMax, () => {
      this.#isAborted = true
      this.#fold.abort(stuck(this.name))
    })
    await this.ended
    alarm.cancel()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #runToEnd(): Promise<Fault | undefined> {
    const attempt = `Cannot continue the projection "${this.name}"`
    try {
      await this.#run()
      if (this.#isBehind() || this.#hasPassedRecords) await this.#save()
      this.#status = 'stopped'
    } catch (error) {
      this.#fault = Fault.wrap(error, 'projection-failed', attempt)
      this.#status = 'failed'
    }
    this.#saveAlarm?.cancel()
    this.#reader.close()
    this.#record.release()
    this.#waits.end(this.#fault ?? stopped(this.name))
    return this.#fault
  }

  async #run(): Promise<void> {
    for (let page = await this.#reader.page(); page !== undefined; page = await this.#reader.page()) {
      if (this.#reader instanceof JournalReader) this.#fold.noteGap(this.#reader.tipAtLastGap)
      for (const record of page.records) {
        if (this.#reader.isClosed) return
        await this.#take(record)
      }
      if (this.#reader.isClosed) return
      this.#advance(page.next)
      await this.#saveIfDue()
      if (this.#reader instanceof ClusterReader) await this.#archiveCursors(this.#reader)
    }
  }

  async #archiveCursors(reader: ClusterReader): Promise<void> {
    const { deleted } = reader
    // A busy projection is never fully saved by chance. It takes an extra checkpoint once that saves a quarter.
    const isWorthSaving =
      deleted.size >= Math.max(cursorBatch.most, (this.#fold.progress.actors?.size ?? 0) / 4)
    if (isWorthSaving && this.#isBehind()) await this.#save()
    while (!this.#isBehind() && !reader.isClosed && deleted.size >= cursorBatch.least) {
      const cursors = new Map(deleted.entries().take(cursorBatch.most))
      try {
        await this.#archive.add(cursors)
      } catch (error) {
        if (Fault.is(error) && isTransient(error)) return
        throw error
      }
      reader.forget(cursors.keys())
      this.#fold.dropCursors(cursors.keys())
      this.#scheduleSave()
    }
  }

  async #take(record: JournalRecord): Promise<void> {
    if (this.#reader instanceof ClusterReader && this.#fold.retain(record) > retainedBytesMax)
      this.#isSaveDue = true
    const preparing = this.#fold.prepare(record, this.#reader)
    if (preparing !== undefined) await preparing
    // The earlier records of a patch may be unread, so the next start must take this record again.
    if (preparing !== undefined && this.#reader.isClosed) return
    for (const event of await this.#eventsOf(record)) {
      if (this.#reader.isClosed) return
      await this.#apply(event)
      await this.#saveIfDue()
      if (++this.#eventsOfTurn >= turnEventsMax) await this.#yield()
    }
    this.#advance(record.position + 1)
    if (this.#reader instanceof ClusterReader || record.id.startsWith(checkpointPrefix)) return
    this.#hasPassedRecords = true
    // After a crash and a compaction, this record would count as a deletion.
    if (isRewrite(this.#context.codec, record)) this.#changed()
  }

  #advance(next: number): void {
    this.#fold.advance(next)
    this.#waits.passed(this.#fold.progress.next)
  }

  async #eventsOf(record: JournalRecord): Promise<RecordedEvent[]> {
    try {
      return this.#fold.pendingEvents(record)
    } catch (error) {
      const { position, id, seq, atMs, tags } = record
      const event = { position, index: 0, actor: id, seq, atMs, event: '(unreadable)', version: 0, tags }
      await this.#failed({ ...event, payload: undefined }, error)
      return []
    }
  }

  async #apply(event: RecordedEvent): Promise<void> {
    try {
      if (await this.#fold.apply(event)) this.#changed()
    } catch (error) {
      if (this.#isAborted) {
        this.#fold.reset()
        throw error
      }
      await this.#undo(event)
      await this.#failed(event, error)
    }
  }

  async #undo(event: RecordedEvent): Promise<void> {
    try {
      await this.#fold.undo(this.#reader)
    } catch (error) {
      throw failed(this.name, event, error)
    }
  }

  /** Called with the state already rolled back. */
  async #failed(event: RecordedEvent, error: unknown): Promise<void> {
    const fault = failed(this.name, event, error)
    if (this.#spec.onError !== 'skip') {
      await this.#save()
      throw fault
    }
    this.#lastSkipped = fault
    this.#fold.skip(event)
    this.#changed()
  }

  #changed(): void {
    this.#unsaved++
    this.#scheduleSave()
  }

  #scheduleSave(): void {
    const { clock } = this.#context
    const { saveMs = saveMsDefault } = this.#spec
    this.#saveAlarm ??= clock.alarm(clock.now() + saveMs, () => {
      this.#isSaveDue = true
      this.#reader.wake()
    })
  }

  async #saveIfDue(): Promise<void> {
    const { saveEvents = saveEventsDefault } = this.#spec
    const isFar = this.#fold.progress.next - this.#savedNext >= passedMax
    if (this.#isSaveDue || this.#unsaved >= saveEvents || isFar) await this.#save()
  }

  /** Checkpoints advance the journal themselves, so a changed position alone must not trigger another. */
  #isBehind(): boolean {
    return this.#unsaved > 0
  }

  async #save(): Promise<void> {
    const packed = this.#fold.pack()
    const { next } = this.#fold.progress
    this.#saveAlarm?.cancel()
    this.#saveAlarm = undefined
    this.#isSaveDue = false
    this.#unsaved = 0
    this.#hasPassedRecords = false
    this.#savedNext = next
    try {
      await this.#record.write(packed)
    } catch (fault) {
      this.#fault = Fault.wrap(fault, 'projection-failed', `Cannot save the projection "${this.name}"`)
      if (!isTransient(this.#fault)) throw this.#fault
      this.#changed()
      return
    }
    this.#fault = undefined
    this.#fold.setCheckpoint(packed)
  }

  #yield(): Promise<void> {
    this.#eventsOfTurn = 0
    return new Promise((resolve) => this.#context.clock.later(resolve))
  }
}

export interface ProjectionStart {
  readonly fold: Fold
  readonly truncated: boolean
}

/** Whether the write had no effect and can be retried. */
function isTransient({ code }: Fault): boolean {
  return code === 'journal-full' || code === 'journal-busy'
}

function failed(name: string, event: RecordedEvent, error: unknown): Fault {
  const { position, index, actor } = event
  const thrown = describeThrown(error)
  return new Fault(
    'projection-failed',
    `Cannot continue the projection "${name}": at "${event.event}" of "${actor}", position ${position}, it threw ${thrown.name}: ${thrown.message}`,
    {
      hint: 'Fix the handler and restart the projection; it resumes at this event.',
      cause: error,
      details: { projection: name, position, index, actor, event: event.event },
    },
  )
}

function stopped(name: string): Fault {
  return new Fault('projection-stopped', `Cannot wait for the projection "${name}": it has been stopped`, {
    hint: 'Restart it with node.project; it resumes from its checkpoint.',
  })
}

function stuck(name: string): Fault {
  return new Fault(
    'projection-stopped',
    `Cannot save the projection "${name}": a handler has not ended ${stopMsMax} ms after stop`,
    {
      hint: 'Make sure that handlers finish. Events since the last checkpoint will be applied again.',
      outcome: 'known',
    },
  )
}
