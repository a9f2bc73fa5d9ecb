// Handles `$import`, with which `troupe import` gives an entity a state without running a handler.
import { Fault } from '../../faults/fault.ts'
import { currentState, isRewrite } from './replay.ts'
import { isSameState } from './same-state.ts'
import { erasedAtMs } from './erasure-mark.ts'
import type { Cell } from '../../cell/cell.ts'
import type { CommitCause } from '../../contracts/commit.ts'
import type { Envelope, Postponed } from '../../protocol/envelope.ts'
import type { Durable } from '../durable.ts'

export const importCause: CommitCause = ['(import)', null]

export interface ImportRequest {
  /** A commit with the state and the timers. */
  readonly body: Uint8Array
  readonly replaces: boolean
  /** Whether those timers replace the entity's own. */
  readonly hasTimers?: boolean
  /** The entity's last erasure before the export. */
  readonly erasedAtMs?: number | undefined
}

export type ImportOutcome = 'created' | 'replaced' | 'equal' | 'different' | 'deleted'

export async function importState(cell: Cell, durable: Durable, { payload, origin }: Envelope): Postponed {
  try {
    await durable.settle(false)
    const outcome = await store(cell, durable, Object(payload) as ImportRequest)
    if (outcome === undefined) return () => 'taken'
    return () => {
      origin?.settle(outcome)
      // The start hooks of the next activation then see the state.
      if (cell.accepted === 1) cell.host.passivateSoon(cell)
      return 'taken'
    }
  } catch (error) {
    return () => (
      origin?.refuse(Fault.wrap(error, 'journal-failed', `Cannot import "${cell.path}"`)),
      'taken'
    )
  }
}

/** Undefined if the incarnation has ended. */
async function store(
  cell: Cell,
  durable: Durable,
  { body, replaces, hasTimers = false, erasedAtMs: knownErasureMs }: ImportRequest,
): Promise<ImportOutcome | undefined> {
  const { definition, path: id, args } = cell
  const { journal, codec } = durable.durability
  const { state: given, timers = [] } = codec.decode(new Uint8Array(body))
  if (given === undefined || !definition.keepsState)
    throw new Fault('definition-differs', `Cannot import "${id}": its node has a definition with events`, {
      hint: 'Finish the release on all nodes first.',
    })
  const state = currentState({ definition, id, fresh: () => definition.spec.state?.(...args) }, given)
  const exists = durable.stored.log.willHaveData !== false
  if (exists && isSameState(cell.state, state)) return 'equal'
  const erasureMs = erasedAtMs(durable.deliveryState)
  if (erasureMs !== undefined && erasureMs !== knownErasureMs) return 'deleted'
  if (exists && !replaces) return 'different'
  // The tombstone of an erasure by release 0.9.0 looks like that of `forget`, so neither entity is brought back.
  const [last] = exists || durable.seq === 0 ? [] : await journal.read(id, durable.seq, 1)
  if (last !== undefined && last.kind !== 'commit' && !isRewrite(codec, last)) return 'deleted'
  if (cell.extras.durable !== durable) return undefined
  if (hasTimers) {
    const own = [...durable.deliveryState.timers.values()]
    ;(durable.stage().timers ??= []).push(...own.map(({ key }) => ({ key })), ...timers)
  }
  durable.replaceState(state, undefined, importCause)
  await durable.settle(false)
  return exists ? 'replaced' : 'created'
}
