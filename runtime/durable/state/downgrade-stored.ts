// Converts the stored state of an inactive actor for older code.
import { preparedTimer } from '../../protocol/transaction-messages.ts'
import { copyData } from '../../base/copy-data.ts'
import { appendTo } from '../stream-writes.ts'
import { Fault } from '../../faults/fault.ts'
import { runHook } from '../../cell/hook.ts'
import { appliedTo, claimingSource, currentState, commitOf, rebuildState } from './replay.ts'
import { expandPreparedPatch } from './patches/prepared-patch.ts'
import type { Prepared } from '../../protocol/transaction-messages.ts'
import type { Host } from '../../cell/cell.ts'
import type { ActorDefinition } from '../../definitions/definition.ts'
import type { Durability } from '../durable-context.ts'

export interface DowngradedActor {
  readonly id: string
  /** Has both `upgrade` and `downgrade`. */
  readonly definition: ActorDefinition
  readonly args: readonly unknown[]
}

/**
 * Appends the actor's whole state in the older version, so that recovery skips what newer code wrote. It runs no
 * hooks and keeps timers and undelivered messages. Records that the older version can read stay as they are. Idempotent.
 * @throws {Fault} those of `Journal.recover`, `rebuildState` and `Journal.append`; what `downgrade` throws
 */
export async function downgradeStored(
  host: Host,
  { journal, codec }: Durability,
  { id, definition, args }: DowngradedActor,
  version: number,
): Promise<void> {
  const { spec, keepsState } = definition
  const actor = { id, definition, fresh: () => runHook(host, () => spec.state?.(...args)) }
  const source = claimingSource(journal, id)
  const found = { newerState: false, events: false }
  try {
    const replay = await rebuildState(actor, codec, (from, take) =>
      source.read(from, (record, isChecked) => {
        const { converted, state = converted, events } = commitOf(codec, record)
        const continues = record.kind === 'commit' || record.kind === 'snapshot'
        found.newerState = (continues && found.newerState) || (state?.version ?? 0) > version
        found.events = (continues && found.events) || events !== undefined
        runHook(host, () => take(record, isChecked))
      }),
    )
    expandPreparedPatch(replay.deliveryState, replay, codec)
    const timer = replay.deliveryState.internal.get(preparedTimer)
    if (source.claim === undefined || !(found.newerState || found.events || timer !== undefined)) return
    const older = (data: unknown) => ({ version, data: runHook(host, () => spec.downgrade?.(data, version)) })
    // A prepared transaction cannot be decided during the handoff, so its change becomes an older state too.
    if (timer !== undefined) {
      const prepared = timer.payload as Prepared
      const { state: stored, events, ...rest } = codec.decode(prepared.body)
      let next = stored === undefined ? copyData(replay.state) : currentState(actor, stored)
      for (const event of events ?? []) next = appliedTo(next, actor, replay.seq, event)
      const body = new Uint8Array(
        codec.encode({ ...rest, ...((stored ?? events) && { state: older(next) }) }, `downgrade "${id}"`),
      )
      replay.deliveryState.apply({ timers: [{ ...timer, payload: { ...prepared, body } }] })
    }
    const { epoch } = source.claim
    const seq = source.claim.seq + 1
    const state = replay.hasData && { state: older(replay.state) }
    const body = codec.encode(
      { ...replay.deliveryState.capture(), ...state },
      `write record ${seq} of "${id}"`,
    )
    const keepFrom = keepsState ? seq : undefined
    await appendTo(journal, {
      id,
      epoch,
      seq,
      kind: 'whole',
      atMs: host.clock.wall(),
      body,
      tags: [],
      keepFrom,
    })
  } catch (error) {
    // Code that cannot upgrade the stored state has never started the actor, so the events after it are older too.
    if (found.newerState || !Fault.is(error) || error.code !== 'upgrade-failed') throw error
  } finally {
    if (source.claim !== undefined) journal.release(id, source.claim.epoch)
  }
}
