// Counts what the gaps in a journal cost, for `journal accept`.
import { commitOf } from '../../../../runtime/durable/state/replay.ts'
import { walkHeads } from '../../../journal/walk.ts'
import { recordsOf } from '../../../../runtime/durable/state/records-of.ts'
import type { Durability } from '../../../../runtime/durable/durable-context.ts'
import type { JournalHead } from '../../../../runtime/contracts/journal.ts'

const examplesMost = 5

export interface LostChanges {
  /** Missing records that a later one reveals. */
  readonly lostRecords: number
  /** Readable patches that were made for a lost state. */
  readonly lostPatches: number
  readonly actors: number
  readonly examples: readonly string[]
}

export async function countLostChanges(durability: Durability): Promise<LostChanges> {
  const lost = { lostRecords: 0, lostPatches: 0, actors: 0, examples: [] as string[] }
  for await (const heads of walkHeads(durability.journal, ''))
    for (const head of heads) {
      const { records, patches } = await lossOf(durability, head)
      if (records === 0) continue
      lost.lostRecords += records
      lost.lostPatches += patches
      if (lost.actors++ < examplesMost) lost.examples.push(head.id)
    }
  return lost
}

async function lossOf(
  { journal, codec }: Durability,
  { id, firstSeq, snapshotSeq, seq }: JournalHead,
): Promise<{ records: number; patches: number }> {
  const loss = { records: 0, patches: 0 }
  let last = Math.max(snapshotSeq, firstSeq - 1)
  let hasLostBase = false
  for await (const record of recordsOf(journal, id, last + 1, seq)) {
    if (record.kind !== 'commit') continue
    const missing = record.seq - last - 1
    last = record.seq
    loss.records += missing
    if (loss.records === 0) continue
    const { state, patch } = commitOf(codec, record)
    hasLostBase = state === undefined && (hasLostBase || missing > 0)
    // A later whole state includes the changes before it.
    if (state !== undefined) loss.patches = 0
    else if (hasLostBase && patch !== undefined) loss.patches++
  }
  return loss
}
