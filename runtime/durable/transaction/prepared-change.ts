// Makes a prepared change again from its record, after a recovery or a move.
import { refAt } from '../../messaging/ref.ts'
import { cancelTimer, startTimer } from '../../handlers/actor-timer.ts'
import { cancelTask, reportInterrupted } from '../../handlers/tasks.ts'
import { currentState } from '../state/replay.ts'
import { copyData } from '../../base/copy-data.ts'
import { patchedState } from '../state/patches/apply.ts'
import type { VolatileEffect } from '../../protocol/volatile-effect.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Durable } from '../durable.ts'
import type { Prepared } from '../../protocol/transaction-messages.ts'

/** Call with an open message. @throws {Fault} the loaded definition cannot read the change */
export function redoChange(cell: Cell, durable: Durable, { body, forgets, effects = [] }: Prepared): void {
  const { definition, path: id, args } = cell
  const {
    state,
    patch,
    events,
    timers = [],
    sent = [],
    replies,
  } = durable.durability.codec.decode(new Uint8Array(body))
  if (forgets) durable.atomic?.forgetState()
  ;(durable.stage().timers ??= []).push(...timers)
  if (replies !== undefined) durable.stage().replies = [...replies]
  for (const { to, name, payload } of sent) durable.outbox.send(to, name, payload)
  for (const effect of effects) durable.atomic?.onCommit(() => redoEffect(cell, effect))
  if (state !== undefined && (events === undefined || state.version === definition.version)) {
    const data = currentState({ definition, id, fresh: () => definition.spec.state?.(...args) }, state)
    // A downgrade has turned the events into their result.
    if (events === undefined && !definition.keepsState) return durable.replaceState(data)
    cell.state = data
    if (definition.creates !== undefined && durable.atomic?.open !== undefined)
      durable.atomic.open.creates = true
    durable.stored.noteInitial()
  }
  // Only the activation that has prepared a patch still has it in this form.
  if (patch !== undefined)
    cell.state = patchedState({ version: definition.version, data: copyData(cell.state) }, patch).data
  if (events !== undefined) void durable.atomic?.persist(events)
}

function redoEffect(cell: Cell, effect: VolatileEffect): void {
  if (effect.type === 'tell')
    cell.gate?.hold(
      (fault) => fault ?? refAt(cell.host, effect.to).tellFrom(cell, effect.name, effect.payload),
    )
  else if (effect.type === 'timer') startTimer(cell, effect.message, effect.time)
  else if (effect.type === 'task') reportInterrupted(cell, effect.options)
  else if (effect.type === 'replace' || !cancelTask(cell, effect.key)) cancelTimer(cell, effect.key)
}
