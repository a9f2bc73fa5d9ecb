// Stops a busy entity between two messages for a shard handoff, and takes its mailbox for the new owner.
import {
  committing,
  detached,
  ended,
  halting,
  paused,
  quiescePending,
} from '../../../runtime/cell/cell-flags.ts'
import { capturePositions, positionsName } from '../../../runtime/durable/keys/ask-order.ts'
import { drop } from '../../../runtime/messaging/router.ts'
import { quiesce, subtree, unpause } from '../../../runtime/migration/quiesce.ts'
import { finish, halt } from '../../../runtime/lifecycle/termination.ts'
import { STOPPED } from '../../../runtime/protocol/exit.ts'
import { Envelope } from '../../../runtime/protocol/envelope.ts'
import { backgroundWorkOf } from '../../../runtime/handlers/running-work.ts'
import { handoffStopMsMax } from './timings.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'

/** If its handler does not end in time, the entity resumes until the handoff tries again. */
export function stopForHandoff(cell: Cell, collect: (envelope: Envelope) => void): void {
  // Already stopping or moving to another thread.
  if ((cell.flags & (ended | halting | paused | quiescePending | detached)) !== 0) return
  // Read-only handlers are awaited, unless they stream.
  const interrupted = subtree(cell).flatMap((one) =>
    backgroundWorkOf(one, ({ reader }) => reader === undefined),
  )
  quiesce(cell, { deadlineMs: handoffStopMsMax, keepsResources: true }, (result) => {
    if (result !== 'still') {
      // On a slow disk, an entity that resumed would begin further writes, and outlast every attempt.
      const awaitsOnlyWrites = (cell.flags & committing) !== 0 && cell.current === undefined
      if (awaitsOnlyWrites) stopForHandoff(cell, collect)
      return
    }
    if (interrupted.length > 0)
      cell.host.events.log('warn', cell, `The move of its shard interrupts ${interrupted.join(', ')}`)
    unpause(subtree(cell))
    const seats = cell.extrasIfAny?.durable?.room?.handover()
    const positions = capturePositions(cell)
    // The mailbox accepts messages until the entity halts, so drain it only then, stashed messages first.
    halt(cell, STOPPED, (exit) => {
      if (positions.length > 0) collect(new Envelope(cell, positionsName, positions, undefined, undefined))
      if (seats !== undefined) collect(new Envelope(cell, seats.name, seats.payload, undefined, undefined))
      for (const envelope of takeMail(cell)) collect(envelope)
      finish(cell, exit)
    })
  })
}

/** Drops messages that will be redelivered anyway or are no longer wanted, such as ticks of cancelled timers. */
function takeMail(cell: Cell): Envelope[] {
  const mail: Envelope[] = []
  for (let next = cell.mailbox.shift(); next !== undefined; next = cell.mailbox.shift()) {
    if (next.origin?.receipt?.willBeRedelivered === true) drop(cell, next, 'actor-stopped')
    else if (next.origin?.wanted === false) drop(cell, next, 'message-unwanted')
    else {
      cell.accepted--
      mail.push(next)
    }
  }
  return mail
}
