// The fault for a full activation queue.
import { Fault } from '../../runtime/fault.ts'
import { activationWaitersMax } from './waiting-room.ts'

export function offersFull(path: string, count: number): Fault {
  return new Fault(
    'offers-full',
    `Cannot offer to "${path}": ${count} of ${activationWaitersMax} offers are waiting for an activation`,
    { hint: 'Slow the callers down; each offer must be awaited before the next.' },
  )
}
