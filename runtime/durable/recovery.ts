// Recovers a durable actor from its journal or from a capture.
import { Participant, participantOf } from './transaction/participant.ts'
import { transactionAborted } from '../protocol/transaction-messages.ts'
import { invariant } from '../base/invariant.ts'
import { committing } from '../cell/cell-flags.ts'
import { noteGate } from '../messaging/gate-of.ts'
import { Durable } from './durable.ts'
import { DeliveryState } from './delivery-state.ts'
import { Fault } from '../faults/fault.ts'
import { inContextOf } from '../cell/context.ts'
import { Envelope } from '../protocol/envelope.ts'
import { claimingSource, rebuildState } from './state/replay.ts'
import { numberingSpan } from '../contracts/journal.ts'
import { runHook } from '../cell/hook.ts'
import { openResources } from '../cell/resources/resources.ts'
import { expandPreparedPatch } from './state/patches/prepared-patch.ts'
import { noteErasure } from './state/erasure-mark.ts'
import { findErasure } from './erased-tenant.ts'
import type { Cell } from '../cell/cell.ts'
import type { CapturedDurable, Durability } from './durable-context.ts'

/**
 * Replays the journal, then runs the `recovered` and `started` hooks.
 * @throws {Fault} those of `Journal.recover` and `rebuildState`; what the hooks throw
 */
export async function recoverActor(cell: Cell): Promise<void> {
  const { host, incarnation } = cell
  const { spec } = cell.definition
  const durability = durabilityOf(cell)
  const { durable, state, isConverted, hasLostBase } = await recovered(cell, durability)
  // This comes second, because a claim that arrives with the order to start must be taken at once.
  const isErased =
    host.tenancy !== undefined &&
    (await findErasure(cell, host.tenancy).catch((error: unknown) => {
      durability.journal.release(cell.path, durable.epoch)
      throw error
    }))
  if (cell.incarnation !== incarnation) {
    durability.journal.release(cell.path, durable.epoch)
    return
  }
  cell.state = state
  cell.extras.durable = durable
  durable.stored.noteInitial()
  if (hasLostBase && durable.atomic !== undefined) {
    // The other readers of the records do not know that the loss was accepted.
    durable.replaceState(state, undefined, ['(accepted loss)', null])
    await durable.settle(false)
  } else if (isConverted) await durable.storeConversion()
  if (cell.incarnation !== incarnation) return
  const hasWrites = (): boolean =>
    (spec.recovered ?? spec.started) !== undefined ||
    durable.deliveryState.timers.values().some(({ catchUp }) => catchUp === 'skip')
  if (durable.participant !== undefined && hasWrites() && durable.participant.relock() !== undefined)
    await awaitVerdict(cell)
  const fetching = cell.incarnation === incarnation ? durable.room?.fetchAttributes() : undefined
  if (fetching !== undefined) await fetching
  if (cell.incarnation !== incarnation) return
  if (durable.deliveryState.timers.size > 0) durable.reminders.skipMissed()
  durable.start()
  const self = host.makeSelf(cell)
  cell.self = self
  if (isErased) return await durable.settle(false)
  if (cell.definition.resources.length > 0) await openResources(cell)
  if (cell.incarnation !== incarnation) return
  if ((spec.recovered ?? spec.started) === undefined && (cell.flags & committing) === 0) return
  // The message that creates the entity runs these hooks.
  if (durable.atomic?.isMissing === true) return await durable.settle(false)
  for (const name of ['recovered', 'started'] as const) {
    // Attribute the hook's sends to this actor.
    const envelope = new Envelope(cell, 'started', undefined, undefined, undefined)
    if (durable.atomic !== undefined && spec[name] !== undefined) noteGate(cell, envelope)
    const hook = (): unknown =>
      name === 'started' ? spec.started?.(self) : spec.recovered?.(self, { seq: durable.seq })
    await runHook(host, () => inContextOf(envelope, hook, self))
    await durable.settle(false)
    if (cell.incarnation !== incarnation) return
  }
}

/** A start that may write has to wait for a prepared transaction. Any other leaves that to the first message. */
async function awaitVerdict(cell: Cell): Promise<void> {
  const participant = participantOf(cell)
  await participant?.hold()
  if (participant?.prepared !== undefined)
    throw transactionAborted(
      `"${cell.path}" is waiting for the decision of "${participant.prepared.decider}"`,
    )
}

/** @throws {Fault} `definition-differs` */
function withTransactions(cell: Cell, durable: Durable): Durable {
  if (durable.deliveryState.internalOf('transaction').length === 0) return durable
  if (durable.atomic === undefined)
    throw new Fault('definition-differs', `Cannot recover "${cell.path}": it has an unfinished transaction`, {
      hint: 'Load a version that uses defineEntity.',
    })
  durable.participant = new Participant(cell, durable)
  return durable
}

/** @throws {Fault} `journal-missing` */
function durabilityOf(cell: Cell): Durability {
  const { durability } = cell.host
  if (durability === undefined) throw journalMissing(cell.path)
  return durability
}

export function journalMissing(path: string): Fault {
  return new Fault('journal-missing', `Cannot start "${path}": it is durable, and the node has no journal`, {
    hint: 'Give the node a folder for it: --journal FOLDER on the command line, or the option `journal` of startNode.',
  })
}

/** Rebuilds the durable context of a moved actor. */
export function restoreDurable(cell: Cell, captured: CapturedDurable): Durable {
  const deliveryState = new DeliveryState()
  deliveryState.apply(captured.duties)
  return withTransactions(cell, new Durable(cell, durabilityOf(cell), captured, deliveryState))
}

/**
 * Claims the replicated records of an actor that moved from another node, fencing the previous writer.
 * @throws {Fault} `journal-conflict` some are missing · those of `Journal.recover`
 */
export async function claimJournal(
  cell: Cell,
  captured: CapturedDurable,
  isConverted: boolean,
): Promise<void> {
  const { journal } = durabilityOf(cell)
  const claim = await journal.recover(cell.path, undefined, () => undefined)
  const shift = claim.seq - captured.seq
  if (shift % numberingSpan !== 0) {
    journal.release(cell.path, claim.epoch)
    throw new Fault(
      'journal-conflict',
      `Cannot claim the journal of "${cell.path}": its last record is number ${captured.seq}, but the local replica ends at ${claim.seq}`,
      { hint: 'No action is needed: the actor recovers from the local records.' },
    )
  }
  const snapshotSeq = captured.snapshotSeq + shift
  const durable = restoreDurable(cell, { ...captured, ...claim, snapshotSeq })
  cell.extras.durable = durable
  if (captured.isReshaped === true) await saveDowngradedState(cell, durable)
  else if (isConverted) await durable.storeConversion()
}

/** Saves the state so that recovery can skip records of newer code. If this fails, recovery may need that code. */
async function saveDowngradedState(cell: Cell, durable: Durable): Promise<void> {
  try {
    await durable.save()
  } catch (error) {
    const fault = Fault.wrap(error, 'snapshot-failed', `Cannot save the state of "${cell.path}"`)
    cell.host.events.emit('snapshot-failed', cell, fault)
  }
}

async function recovered(
  cell: Cell,
  durability: Durability,
): Promise<{
  readonly durable: Durable
  readonly state: unknown
  readonly isConverted: boolean
  readonly hasLostBase: boolean
}> {
  const { journal, codec } = durability
  const { host, definition, path } = cell
  const actor = {
    definition,
    id: path,
    fresh: () => runHook(host, () => definition.spec.state?.(...cell.args)),
  }
  const source = claimingSource(journal, path)
  try {
    const replay = await rebuildState(actor, codec, (from, take) =>
      source.read(from, (record, isChecked) => runHook(host, () => take(record, isChecked))),
    )
    invariant(source.claim !== undefined, 'A recovery has not claimed its records')
    const { state, deliveryState, hasData, hasLostBase, replacedBy } = replay
    if (definition.isAtomic && definition.keepsState && !hasData && source.claim.seq > 0)
      await noteErasure(durability, { path, seq: source.claim.seq }, deliveryState)
    expandPreparedPatch(deliveryState, replay, codec)
    // Deleted records do not count towards the next snapshot.
    const snapshotSeq = replay.seq === 0 ? source.claim.seq : replay.snapshotSeq
    const found = {
      ...source.claim,
      snapshotSeq,
      wakeMs: deliveryState.wakeMsAfter([]),
      duties: {},
      hasData,
      replacedBy: definition.keepsState ? replacedBy : undefined,
    }
    return {
      durable: withTransactions(cell, new Durable(cell, durability, found, deliveryState)),
      state,
      isConverted: replay.conversion !== 'none',
      hasLostBase,
    }
  } catch (error) {
    if (source.claim !== undefined) journal.release(path, source.claim.epoch)
    throw error
  }
}
