// Gives a durable actor an earlier state. Its timers, keys and message numbers stay as they are.
import { Fault } from '../../faults/fault.ts'
import { revertedEvent } from '../../protocol/system-messages.ts'
import { copyData } from '../../base/copy-data.ts'
import { currentState } from './replay.ts'
import { restoreSharedObjects } from './shared-objects.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Commit } from '../../contracts/commit.ts'
import type { Envelope } from '../../protocol/envelope.ts'
import type { DurableContext } from '../durable-context.ts'

export interface RevertRequest {
  readonly state: NonNullable<Commit['state']>
  /** The payload of the event `$reverted`. */
  readonly to: unknown
  /** The operator, whom the entity's history names. */
  readonly by?: string
}

/** Replies with the number of the new record. */
export async function revert(
  cell: Cell,
  durable: DurableContext,
  { payload, origin }: Envelope,
): Promise<() => 'taken'> {
  const { definition, path: id, args } = cell
  try {
    const { state, to, by = null } = copyData(payload) as RevertRequest
    restoreSharedObjects(state.data, state.shared)
    const earlier = currentState({ definition, id, fresh: () => definition.spec.state?.(...args) }, state)
    await durable.settle(false)
    if (cell.extras.durable !== durable) return () => 'taken'
    durable.replaceState(earlier, [[revertedEvent, to, 1]], ['revert', by])
    await durable.settle(false)
    return () => (origin?.settle(durable.seq), 'taken')
  } catch (error) {
    return () => (origin?.refuse(Fault.wrap(error, 'journal-failed', `Cannot revert "${id}"`)), 'taken')
  }
}
