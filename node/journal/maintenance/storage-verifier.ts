// Compares the log with the index, actor by actor.
import { crc32 } from 'node:zlib'
import { Findings } from './findings.ts'
import { checkCancelled } from './compactor.ts'
import { advance, isSuperseded, newHead } from '../index/head.ts'
import { scanIndex } from './scrub.ts'
import { isIndexDamage } from '../index/record-index.ts'
import { ignoreMissing } from '../../../runtime/contracts/disk-reads.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Head } from '../index/head.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { Log } from '../log/log.ts'
import type { StoredRecord } from '../log/stored-record.ts'
import type { MaintenanceOptions, VerifyReport } from './maintenance.ts'
import type { IndexRepair } from './index-repair.ts'
import type { CompactorDeps } from './compactor.ts'

/** Records that are read at once. */
const recordsAtOnce = 5_000
/** Heads that are read at once. */
const headsAtOnce = 1_000

export interface StorageVerifierDeps extends CompactorDeps {
  /** Findings since the journal was opened. */
  readonly findings: Findings
  readonly repair: IndexRepair
}

interface LogSummary {
  readonly head: Head
  /** Order-independent checksum of the retained sequenced records. */
  sum: number
  /** Checksums of the two newest snapshots; the last write of a sequence number wins. */
  readonly snapshots: Map<number, number>
}

type Bounds = Pick<Head, 'floor' | 'snapshotSeq' | 'previousSeq'>

/** Memory use is proportional to actors, not records. */
export class StorageVerifier {
  readonly #deps: StorageVerifierDeps
  readonly #findings = new Findings()
  readonly #summaries = new Map<string, LogSummary>()
  readonly #bounds = new Map<string, Bounds>()
  #records = 0

  constructor(deps: StorageVerifierDeps) {
    this.#deps = deps
  }

  async run(options: MaintenanceOptions): Promise<VerifyReport> {
    const { log, checkpointing, findings, gate, repair, tip } = this.#deps
    const { rebuilds } = repair
    await scanIndex(this.#deps, () => checkCancelled(options.signal, 'verify the journal'))
    const bytes = log.bytes
    this.#findings.addLog(log.findings, checkpointing.position)
    for (const one of findings.list) if (one.kind === 'compaction') this.#findings.add(one)
    await checkpointing.run(tip)
    const upTo = checkpointing.position
    await this.#eachHead(options.signal, async (id, head) => {
      const { floor, snapshotSeq, previousSeq } = head ?? newHead()
      this.#bounds.set(id, { floor, snapshotSeq, previousSeq })
    })
    await log.check(() => checkCancelled(options.signal, 'verify the journal'))
    const marked = log.segments.filter(({ isDamaged }) => isDamaged)
    await this.#readLog(upTo, bytes, options)
    for (const { file } of marked)
      if (!this.#findings.list.some((one) => one.isDamage && one.file === file))
        this.#findings.add({ kind: 'hole', isDamage: true, file, text: `${file} is damaged` })
    await this.#eachHead(options.signal, (id, head) => this.#compare(id, head, upTo))
    for (const [id, { head }] of this.#summaries) this.#differs(id, head.seq, 'it is missing from the index')
    const mismatch = this.#findings.list.find(({ kind }) => kind === 'index')
    if (mismatch !== undefined) await gate.run(() => repair.rebuildAll(mismatch.text))
    if (repair.rebuilds > rebuilds)
      this.#findings.add({
        kind: 'index',
        isDamage: true,
        text: 'the index was damaged and has been rebuilt from the log',
      })
    options.progress?.(bytes, bytes)
    const { list, count, damaged } = this.#findings
    return {
      actors: this.#bounds.size,
      records: this.#records,
      bytes,
      segments: log.segments.length,
      findings: list,
      findingsCount: count,
      damaged,
    }
  }

  async #readLog(upTo: number, bytes: number, { signal, progress }: MaintenanceOptions): Promise<void> {
    let from = 1
    while (from <= upTo) {
      checkCancelled(signal, 'verify the journal')
      const page = await this.#pageAt(from)
      for (const { file, offset, bytes: lost, fromPosition, toPosition } of page.holes) {
        if (lost === 0 || this.#findings.list.some((one) => one.file === file && one.offset === offset))
          continue
        const text = `${lost} bytes of ${file} at ${offset} are corrupt`
        const positions = [fromPosition, toPosition] as const
        this.#findings.add({ kind: 'hole', isDamage: true, file, offset, bytes: lost, positions, text })
      }
      for (const record of page.records) {
        if (record.position > upTo) continue
        this.#records++
        this.#take(record)
      }
      if (page.next <= from) return
      from = page.next
      progress?.(Math.round((bytes * Math.min(from - 1, upTo)) / Math.max(upTo, 1)), bytes)
    }
  }

  /** Skips a missing file, which `log.check` has marked. */
  async #pageAt(from: number, countMax: number = recordsAtOnce): ReturnType<Log['read']> {
    const { log } = this.#deps
    try {
      return await log.read(from, countMax)
    } catch (error) {
      ignoreMissing(error)
      // The page may have begun in an earlier file.
      if (countMax > 1) return await this.#pageAt(from, countMax >> 1)
      const missing = log.segments.find(({ isDamaged, endPosition }) => isDamaged && endPosition > from)
      if (missing === undefined) throw error
      return { records: [], holes: [], next: missing.endPosition }
    }
  }

  #take(record: StoredRecord): void {
    const { id, seq, kind } = record
    const summary = this.#summaries.get(id) ?? { head: newHead(), sum: 0, snapshots: new Map() }
    this.#summaries.set(id, summary)
    advance(summary.head, record)
    const bounds = this.#bounds.get(id) ?? newHead()
    if (isSuperseded(bounds, kind, seq)) return
    if (kind !== 'snapshot') summary.sum = added(summary.sum, checksumOf(record))
    else if (seq === bounds.snapshotSeq || seq === bounds.previousSeq)
      summary.snapshots.set(seq, checksumOf(record))
  }

  async #compare(id: string, head: Head | undefined, upTo: number): Promise<void> {
    const summary = this.#summaries.get(id)
    this.#summaries.delete(id)
    if (head === undefined) return this.#differs(id, 1, 'their index entry cannot be read')
    // Skip actors that changed during verification.
    if (head.position > upTo || head.floor !== this.#bounds.get(id)?.floor) return
    if (summary === undefined) return this.#differs(id, head.firstSeq, 'the log has none of them')
    if (summary.head.seq !== head.seq || summary.head.position !== head.position) {
      const how = `the log has them up to ${summary.head.seq}, the index up to ${head.seq}`
      if (summary.head.seq < head.seq) this.#lost(id, summary.head.seq + 1, how)
      else this.#differs(id, head.seq + 1, how)
      return
    }
    try {
      const sum = await this.#sum(id, head.floor)
      if (sum !== summary.snapshots.values().reduce(added, summary.sum))
        this.#differs(id, head.firstSeq, 'the log and the index have different ones')
    } catch (error) {
      if (!isIndexDamage(error)) throw error
      this.#differs(id, head.firstSeq, 'those in the index cannot be read')
    }
  }

  async #sum(id: string, floor: number): Promise<number> {
    const { index } = this.#deps
    let sum = 0
    for (const pages of [index.pages(id, floor), index.wholes(id, floor)]) {
      for await (const page of pages) for (const record of page) sum = added(sum, checksumOf(record))
    }
    return sum
  }

  async #eachHead(
    signal: CancelSignal | undefined,
    visit: (id: string, head: Head | undefined) => Promise<void>,
  ): Promise<void> {
    const { gate, index } = this.#deps
    let after: string | undefined
    for (;;) {
      checkCancelled(signal, 'verify the journal')
      const from = after
      after = await gate.run(async () => {
        const heads = await index.headsAfter(from, headsAtOnce)
        for (const [id, head] of heads) await visit(id, head)
        return heads.at(-1)?.[0]
      })
      if (after === undefined) return
    }
  }

  /** The log does not have what the index has, or had. */
  #lost(id: string, seq: number, how: string): void {
    this.#findings.add({ kind: 'actor', isDamage: true, id, seq, text: `records of "${id}": ${how}` })
  }

  /** The log is authoritative: if it is intact, a mismatch is a repairable index problem. */
  #differs(id: string, seq: number, how: string): void {
    if (this.#findings.damaged > 0) this.#lost(id, seq, how)
    else this.#findings.add({ kind: 'index', isDamage: false, id, seq, text: `records of "${id}": ${how}` })
  }
}

function added(sum: number, one: number): number {
  return (sum + one) >>> 0
}

function checksumOf({ seq, kind, body }: JournalRecord): number {
  return crc32(body, (seq + kind.length * 7) >>> 0)
}
