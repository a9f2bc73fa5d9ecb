// Finds the records that made up an actor's state at a time, in the logs of a later cut. A log keeps replaced records
// until it is compacted.
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import { Log } from '../../../journal/log/log.ts'
import { noCluster } from '../../../journal/system-journal.ts'
import { isNewer, versionOf } from '../../../cluster/mirrors/resume-point.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { ReplicaVersion } from '../../../cluster/mirrors/resume-point.ts'

type Entry = Pick<JournalRecord, 'seq' | 'kind' | 'position'>

/** One node's records of one actor. */
interface Copy {
  version: ReplicaVersion
  /** The last numbered records up to the time, without a gap. */
  entries: Entry[]
  snapshot?: Entry
  /** The numbered records after the time. */
  readonly later: Entry[]
}

export interface RecordsAround {
  /** Those up to the time, and the later ones up to the first gap. */
  readonly records: readonly JournalRecord[]
  /** The last record up to the time. */
  readonly seq: number
  readonly hasGap: boolean
}

export class PastRecords implements AsyncDisposable {
  readonly #paths: readonly string[]
  readonly #atMs: number
  readonly #logs = new Map<Log, Map<string, Copy>>()

  /** @param paths entities, or entity types */
  constructor(paths: readonly string[], atMs: number) {
    this.#paths = paths
    this.#atMs = atMs
  }

  /** Reads one node's journal. */
  async add(node: string, folder: string, clock: Clock): Promise<void> {
    const copies = new Map<string, Copy>()
    const replay = (records: readonly JournalRecord[]): void => {
      for (const record of records)
        if (this.#paths.some((path) => `${record.id}/`.startsWith(`${path}/`))) this.#take(copies, record)
    }
    const deps = { disk: new SystemDurableDisk(), folder, identity: { cluster: noCluster, node }, clock }
    this.#logs.set(await Log.open(deps, { after: 0, replay }), copies)
  }

  /** Undefined unless a current copy shows that no record is missing. */
  async of(id: string): Promise<RecordsAround | undefined> {
    const found = Array.from(this.#logs, ([log, copies]) => ({ log, copy: copies.get(id) ?? emptyCopy() }))
    for (const { log, copy } of found) {
      if (found.some((other) => isNewer(other.copy.version, copy.version))) continue
      const entries = copy.later.length === 0 && log.findings.holes.length > 0 ? undefined : entriesOf(copy)
      if (entries === undefined) continue
      const records: JournalRecord[] = []
      const lastSeq = entries.at(-1)?.seq ?? 0
      const later = copy.later.filter(({ seq }, index) => seq === lastSeq + index + 1)
      for (const { seq, position } of [...entries, ...later])
        for (const record of (await log.read(position, 1)).records)
          records.push({ ...record, seq, body: new Uint8Array(record.body) })
      return { records, seq: lastSeq, hasGap: later.length < copy.later.length }
    }
    return undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const log of this.#logs.keys()) await log.close()
  }

  #take(copies: Map<string, Copy>, record: JournalRecord): void {
    const { id, kind, position } = record
    // An empty tombstone resets a replica, which then gets the records again.
    if (record.body.byteLength === 0) return void (kind === 'end' && copies.delete(id))
    const copy = copies.get(id) ?? emptyCopy()
    copies.set(id, copy)
    const seq = record.seq % numberingSpan
    if (kind !== 'snapshot') copy.version = versionOf(record)
    const isPastTime = copy.later.length > 0
    if (isPastTime && kind === 'snapshot') return
    if (kind === 'snapshot') copy.snapshot = { seq, kind, position }
    else if (isPastTime || Math.floor(record.atMs) > this.#atMs) copy.later.push({ seq, kind, position })
    else if (kind === 'commit' && copy.entries.at(-1)?.seq === seq - 1)
      copy.entries.push({ seq, kind, position })
    else copy.entries = [{ seq, kind, position }]
  }
}

function emptyCopy(): Copy {
  return { version: { epoch: 0, records: 0 }, entries: [], later: [] }
}

function entriesOf({ entries, snapshot, later }: Copy): Entry[] | undefined {
  const [first] = entries
  const lastSeq = entries.at(-1)?.seq ?? 0
  if ((later[0]?.seq ?? lastSeq + 1) !== lastSeq + 1 || (snapshot?.seq ?? 0) > lastSeq) return undefined
  if (first?.kind !== 'commit' || first.seq === 1) return entries
  if (snapshot === undefined || snapshot.seq < first.seq - 1) return undefined
  return [snapshot, ...entries.filter(({ seq }) => seq > snapshot.seq)]
}
