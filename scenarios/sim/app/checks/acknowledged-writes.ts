// Checks that no acknowledged record of a simulated cluster is later missing or written over.
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import { entityAt } from '../stored-entities.ts'
import type { Append, Journal } from '../../../../runtime/contracts/journal.ts'
import type { Arena } from '../../workloads/story.ts'

export class AcknowledgedWrites {
  /** The record numbers of each actor, since its last deletion. */
  readonly #numbers = new Map<string, Set<number>>()
  readonly #overwritten: string[] = []

  /** @param journal the one that a node's actors write to, which answers after replication */
  observe(journal: Journal, appended: (record: Append) => void): void {
    const append = journal.append.bind(journal)
    journal.append = (record, done, written) => {
      appended(record)
      const { id, kind } = record
      const seq = record.seq % numberingSpan
      if (kind === 'end') this.#numbers.delete(id)
      if (kind === 'end' || kind === 'snapshot') return append(record, done, written)
      const numbers = this.#numbers.get(id) ?? new Set()
      this.#numbers.set(id, numbers)
      const noted: typeof done = (fault) => {
        if (fault === undefined && numbers.has(seq)) this.#overwritten.push(`record ${seq} of ${id}`)
        if (fault === undefined) numbers.add(seq)
        done(fault)
      }
      return append(record, noted, written)
    }
  }

  async check(arena: Arena): Promise<void> {
    const report = (what: string): void =>
      arena.brokenGuarantee === undefined ? arena.flaw(what) : arena.brokenGuarantee(what)
    for (const what of this.#overwritten) report(`the acknowledged ${what} was written over`)
    for (const [id, numbers] of this.#numbers) {
      const [last, entity] = [Math.max(...numbers), entityAt(arena, id)]
      if (entity !== undefined && ((await entity.journal.head(id))?.seq ?? 0) % numberingSpan < last)
        report(`the acknowledged record ${last} of ${id} is lost`)
    }
  }
}
