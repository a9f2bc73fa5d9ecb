// Finds an entity's records around a time, in the journal or else in the continuous backup, and rebuilds its states.
import { rebuildState } from '../../../../runtime/durable/state/replay.ts'
import { download } from '../../../stores/backup/continuous/download.ts'
import { PastRecords } from '../../../stores/backup/continuous/past-records.ts'
import { lastCutUpTo, timeOfCut } from '../../../stores/backup/continuous/timeline.ts'
import { journalAccess } from '../../../commands/built-in/journal/journal-access.ts'
import { ChangeMonitor } from '../../../features/live-views/change-monitor.ts'
import { RecordClient } from '../../../features/live-views/record-client.ts'
import { traceOf } from './entity-trace.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { StoredActor, StoredRecord } from '../../../../runtime/durable/state/replay.ts'
import type { RecordRequest } from '../../../cluster/commit-feed/committed-records.ts'
import type { Recovery } from '../recovery.ts'
import type { TracedEntity } from './consistent-points.ts'

/** A cut gets its time only after the nodes have resumed, so one that is less late may lack a write. */
const cutMarginMs = 2_000

/** A time or a record number. Without either, the present. */
export interface Moment {
  readonly atMs?: number
  readonly seq?: number
}

export interface History extends Pick<TracedEntity, 'seq' | 'reach'> {
  /** Without a gap, from the entity's first record or from a whole state, through the moment and beyond it. */
  readonly records: readonly StoredRecord[]
}

interface OpenCut {
  /** The time of the last cut up to the moment. */
  readonly previousMs: number
  readonly erased: readonly string[]
  readonly records: PastRecords
}

export class PastStates implements AsyncDisposable {
  readonly codec: CommitCodec
  readonly moment: Moment
  readonly #recovery: Recovery
  readonly #types: readonly string[]
  readonly #live: RecordClient
  readonly #cleanup = new AsyncDisposableStack()
  #cut: Promise<OpenCut | undefined> | undefined
  #isBeforeBackup = false

  /** @param types the entity types, or the entities, that may be read */
  constructor(recovery: Recovery, types: readonly string[], moment: Moment) {
    this.codec = journalAccess(recovery.node, 'revert').codec
    this.moment = moment
    this.#recovery = recovery
    this.#types = types
    this.#live = new RecordClient(recovery.node, new ChangeMonitor(recovery.node))
  }

  /** Known once `history` has looked in the backup. */
  get isBeforeBackup(): boolean {
    return this.#isBeforeBackup
  }

  async lastSeq(path: string): Promise<number> {
    return (await this.#live.read({ path, from: 'last' })).lastSeq
  }

  /** Whether the records after `seq` that the journal still has show a transaction. */
  async hasTransactionAfter(path: string, seq: number): Promise<boolean> {
    if ((await this.lastSeq(path)) === seq) return false
    const { records = [] } = (await this.#fromJournal(path, {})) ?? {}
    return traceOf(this.codec, records).parts.some((part) => part.seq > seq && part.outcome !== 'unchanged')
  }

  async current(actor: StoredActor): Promise<unknown> {
    const history = await this.#fromJournal(actor.id, {})
    return history && (await this.stateAt(actor, history, history.seq))
  }

  /** Undefined if the state at the moment is no longer kept. */
  async history(path: string): Promise<History | undefined> {
    const kept = await this.#fromJournal(path, this.moment)
    if (kept !== undefined) return kept
    const cut = await (this.#cut ??= this.#openCut())
    if (cut === undefined || cut.erased.includes(path)) return undefined
    const past = await cut.records.of(path)
    return past && { ...past, reach: past.hasGap ? 'gap' : 'cut' }
  }

  /** @param seq after the last record, it stands for the commit of the change that is prepared there */
  async stateAt(actor: StoredActor, { records, reach }: History, seq: number): Promise<unknown> {
    const { prepared } = seq > (records.at(-1)?.seq ?? 0) ? traceOf(this.codec, records) : {}
    const { state } = await rebuildState(actor, this.codec, async (from, take) => {
      const needsAll = from === 'start' && reach === 'present'
      const all = needsAll ? await this.#read({ path: actor.id, from: 0 }, { seq }) : undefined
      for (const record of all?.records ?? records) if (record.seq <= seq) take(record)
      if (prepared === undefined || all !== undefined) return
      if (prepared.forgets) take({ kind: 'end', seq, body: new Uint8Array() })
      take({ kind: 'commit', seq, body: new Uint8Array(prepared.body) }, true)
    })
    return state
  }

  /** The last time before the requested one of which the backup has all states, unless the actor is erased. */
  async nearestTime(id: string): Promise<string | undefined> {
    const cut = await this.#cut
    if (cut === undefined || cut.erased.includes(id) || cut.previousMs === this.moment.atMs) return undefined
    return new Date(cut.previousMs).toISOString()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync()
  }

  async #fromJournal(path: string, moment: Moment): Promise<History | undefined> {
    return (
      (await this.#read({ path, from: 'snapshot' }, moment)) ?? (await this.#read({ path, from: 0 }, moment))
    )
  }

  async #read(request: RecordRequest, moment: Moment): Promise<History | undefined> {
    const { records: page, lastSeq } = await this.#live.read(request)
    // A replica begins with an empty tombstone, which is no part of the actor's history.
    const records = page.slice(page.length > 1 && page[0]?.body.byteLength === 0 ? 1 : 0)
    const [first] = records
    if (first === undefined) return lastSeq === 0 ? { records, seq: 0, reach: 'present' } : undefined
    const isBase = first.kind !== 'commit' && isUpTo(moment, first)
    if (!isBase && (first.seq !== 1 || first.kind === 'snapshot')) return undefined
    for (let from = first.seq + records.length; from <= lastSeq; from = first.seq + records.length) {
      const { records: more } = await this.#live.read({ path: request.path, from })
      if (more[0]?.seq !== from) return undefined
      records.push(...more)
    }
    if (records.at(-1)?.seq !== first.seq + records.length - 1) return undefined
    const seq = (records.find((record) => !isUpTo(moment, record))?.seq ?? first.seq + records.length) - 1
    return seq === (moment.seq ?? seq) ? { records, seq, reach: 'present' } : undefined
  }

  async #openCut(): Promise<OpenCut | undefined> {
    const { atMs } = this.moment
    const { backup, node } = this.#recovery
    // The backup of a refused writer holds the states of another service.
    if (atMs === undefined || backup?.status.problems.some(({ kind }) => kind === 'refused') !== false)
      return undefined
    const archive = await backup.archive()
    const head = await archive.latest()
    const cuts = await archive.cutNumbers(head)
    const previous = lastCutUpTo(head, cuts, atMs)
    this.#isBeforeBackup = previous === undefined
    if (previous === undefined) return undefined
    const previousMs = timeOfCut(head, previous)
    const cutMs = cuts
      .filter((cut) => cut >= previous)
      .map((cut) => timeOfCut(head, cut))
      .find((timeMs) => timeMs === atMs || timeMs >= atMs + cutMarginMs)
    if (cutMs === undefined) await backup.cutNow()
    const { clock } = node.runtime.host
    const { journals } = this.#cleanup.use(
      await download(archive, { atMs: cutMs ?? Infinity, clock, keepsErased: true }),
    )
    const records = this.#cleanup.use(new PastRecords(this.#types, previousMs === atMs ? Infinity : atMs))
    for (const [name, folder] of journals) await records.add(name, folder, clock)
    return { previousMs, records, erased: await archive.erasedSince(await archive.cut(previous)) }
  }
}

function isUpTo({ atMs = Infinity, seq = Infinity }: Moment, record: JournalRecord): boolean {
  return Math.floor(record.atMs) <= atMs && record.seq <= seq
}
