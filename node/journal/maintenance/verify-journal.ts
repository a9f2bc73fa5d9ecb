// Verifies a journal's storage, then each actor's sequence numbers, epochs and bodies.
import { cancelledFault } from '../../../runtime/time/timeout.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { recordsOf } from '../../../runtime/durable/state/records-of.ts'
import { findingsMax } from './maintenance.ts'
import { headsBelow } from '../heads-below.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { JournalAdminContext } from './admin-context.ts'
import type { ProgressOptions } from '../import-export/journal-export.ts'
import type { JournalFinding, VerifyReport } from './maintenance.ts'

export interface Verified {
  readonly isWhole: boolean
  readonly actors: number
  readonly records: number
  /** Left out of a journal that has no files. */
  readonly bytes?: number
  readonly segments?: number
  /** At most `findingsMax`. */
  readonly findings: readonly JournalFinding[]
  readonly findingsCount: number
  readonly damaged: number
}

/** Reads everything. @throws {Fault} `command-cancelled` and those of the journal */
export async function verifyJournal(
  journalAdmin: JournalAdminContext,
  { signal, progress }: ProgressOptions,
): Promise<Verified> {
  const { tip } = journalAdmin.journal
  const all = journalAdmin.maintenance === undefined ? tip : tip * 2
  const files = await journalAdmin.maintenance?.verify({
    signal,
    progress: (done, most) => progress?.(most === 0 ? 0 : (done / most) * tip, all),
  })
  const verifier = new RecordVerifier(journalAdmin, files)
  await verifier.run(signal, (records) => progress?.(all - tip + Math.min(records, tip), all))
  const { findings, findingsCount, damaged } = verifier
  return {
    isWhole: damaged === 0,
    actors: verifier.actors,
    records: verifier.records,
    ...(files === undefined ? {} : { bytes: files.bytes, segments: files.segments }),
    findings,
    findingsCount,
    damaged,
  }
}

class RecordVerifier {
  readonly #journalAdmin: JournalAdminContext
  readonly findings: JournalFinding[]
  /** Actors of which damage is known already. */
  readonly #damaged: ReadonlySet<string>
  readonly #isLogWhole: boolean
  findingsCount: number
  damaged: number
  actors = 0
  records = 0

  constructor(journalAdmin: JournalAdminContext, files: VerifyReport | undefined) {
    this.#journalAdmin = journalAdmin
    this.findings = [...(files?.findings ?? [])]
    this.findingsCount = files?.findingsCount ?? 0
    this.damaged = files?.damaged ?? 0
    this.#isLogWhole = files?.damaged === 0
    this.#damaged = new Set(
      this.findings.flatMap(({ id, isDamage }) => (isDamage && id !== undefined ? id : [])),
    )
  }

  async run(signal: AbortSignal, progress: (records: number) => void): Promise<void> {
    for await (const { id } of headsBelow(this.#journalAdmin.journal)) {
      if (signal.aborted) throw cancelledFault()
      this.actors++
      await this.#verifyActor(id, signal)
      progress(this.records)
    }
  }

  async #verifyActor(id: string, signal: AbortSignal): Promise<void> {
    let last: JournalRecord | undefined
    try {
      for await (const record of recordsOf(this.#journalAdmin.journal, id, 1)) {
        if (signal.aborted) return
        this.records++
        await this.#check(record, last)
        if (record.kind !== 'snapshot' || last === undefined) last = record
      }
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'journal-damaged') throw error
      this.#unreadable(id, (last?.seq ?? 0) + 1, error.message)
    }
  }

  async #check(record: JournalRecord, last: JournalRecord | undefined): Promise<void> {
    const { id, seq, epoch, kind, body } = record
    if (
      last !== undefined &&
      kind !== 'snapshot' &&
      seq !== last.seq + 1 &&
      (await this.#isKept(id, last.seq))
    ) {
      this.#found(id, last.seq + 1, `record ${seq} of "${id}" follows record ${last.seq}`)
    }
    if (last !== undefined && epoch < last.epoch && kind !== 'snapshot') {
      this.#found(id, seq, `record ${seq} of "${id}" is of epoch ${epoch}, the one before of ${last.epoch}`)
    }
    if (body.byteLength === 0) return
    try {
      this.#journalAdmin.codec.decode(body)
    } catch (error) {
      if (!Fault.is(error)) throw error
      this.#found(id, seq, `record ${seq} of "${id}" cannot be decoded: ${error.message}`)
    }
  }

  /** A concurrent writer may have dropped a record since it was read. */
  async #isKept(id: string, seq: number): Promise<boolean> {
    const [first] = await this.#journalAdmin.journal.read(id, 1, 1)
    return first !== undefined && first.seq <= seq
  }

  /** If the log is intact, an unreadable index is not data loss. */
  #unreadable(id: string, seq: number, text: string): void {
    if (this.#isLogWhole) this.#add({ kind: 'index', isDamage: false, id, seq, text })
    else if (!this.#damaged.has(id)) this.#found(id, seq, text)
  }

  #found(id: string, seq: number, text: string): void {
    this.#add({ kind: 'actor', isDamage: true, id, seq, text })
  }

  #add(finding: JournalFinding): void {
    this.findingsCount++
    if (finding.isDamage) this.damaged++
    if (this.findings.length < findingsMax) this.findings.push(finding)
  }
}
