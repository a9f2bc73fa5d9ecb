// Dispatches system messages: reliable messages, idempotent asks, acknowledgements and reminders.
import { ackName, arrivedName, beatName, letterName, onceName } from './reserved.ts'
import { drop } from '../router.ts'
import { takeLetter } from './inbox.ts'
import { takeOnce } from './once.ts'
import type { Cell } from '../cell.ts'
import type { Envelope } from '../envelope.ts'

/** Returns the unwrapped user message, `taken` if it was handled here, or `dropped` for a dead letter. */
export function takeReserved(cell: Cell, envelope: Envelope): Envelope | 'taken' | 'dropped' {
  const durable = cell.rareIfAny?.durable
  switch (envelope.name) {
    case letterName:
      return takeLetter(cell, envelope)
    case onceName:
      return takeOnce(cell, envelope)
    case beatName:
      return durable === undefined ? 'taken' : durable.beats.take(envelope)
    case ackName:
      // A non-durable successor at this path has nothing outstanding.
      if (durable === undefined || durable.letters.take(envelope.payload)) return 'taken'
      break
    case arrivedName:
      durable?.letters.write()
      return 'taken'
  }
  drop(cell, envelope, 'message-unknown')
  return 'dropped'
}
