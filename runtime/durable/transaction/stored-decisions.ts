// Reads the unfinished decisions of an entity from its records, without starting it.
import { Fault } from '../../faults/fault.ts'
import { hasTrait } from '../../faults/declaration.ts'
import { DeliveryState } from '../delivery-state.ts'
import { commitOf } from '../state/replay.ts'
import { decidedTimer } from '../../protocol/transaction-messages.ts'
import type { CommitCodec, TimerChange } from '../../contracts/commit.ts'
import type { JournalRecord } from '../../contracts/journal.ts'

/** @returns their timers */
export async function storedDecisions(
  codec: CommitCodec,
  read: (from: number | 'snapshot') => Promise<readonly JournalRecord[]>,
): Promise<Extract<TimerChange, { readonly name: string }>[]> {
  let deliveryState = new DeliveryState()
  try {
    for (let from: number | 'snapshot' = 'snapshot'; ;) {
      const records = await read(from)
      if (records.length === 0) break
      for (const record of records) {
        if (record.kind !== 'commit') deliveryState = new DeliveryState()
        deliveryState.apply(commitOf(codec, record))
        from = record.seq + 1
      }
    }
  } catch (error) {
    // Erasing is the remedy for records that nobody can read.
    if (!Fault.is(error) || !hasTrait(error, 'unreadable')) throw error
  }
  return [...deliveryState.internal.values()].filter(({ name }) => name === decidedTimer)
}
