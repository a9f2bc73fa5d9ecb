// Delivers a routed message to a local actor as if it had been sent locally.
import { checkAskCycle } from '../../runtime/messaging/ask-chain.ts'
import { absent, closed } from '../../runtime/cell-flags.ts'
import { kill, requestStop } from '../../runtime/lifecycle/termination.ts'
import { Envelope } from '../../runtime/messaging/envelope.ts'
import { Fault } from '../../runtime/fault.ts'
import { makeOffer } from '../../runtime/messaging/offer.ts'
import { deadLetterFault, deliver, rejectUndeliverable } from '../../runtime/messaging/router.ts'
import { messageOf } from './routed-message.ts'
import { messageName } from '../../runtime/messaging/call-message.ts'
import type { Cell, Host } from '../../runtime/cell.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { RemoteOffer, RoutedMessage } from './routed-message.ts'

/** The local cell at a path, if it accepts local sends. */
export function cellFor(host: Host, { path }: RemoteAddress): Cell | undefined {
  const cell = host.cellAt(path)
  return cell === undefined || (cell.flags & absent) !== 0 ? undefined : cell
}

/** Delivers to the cell, or to dead letters if there is none. Returns false for a flush, which the caller handles. */
export function deliverLocally(host: Host, cell: Cell | undefined, routed: RoutedMessage): boolean {
  switch (routed.type) {
    case 'message':
      deliverMessage(host, cell, routed.envelope)
      return true
    case 'offer':
      void offerLocally(host, cell, routed.offer)
      return true
    case 'stop':
      if (cell !== undefined) requestStop(cell)
      return true
    case 'kill':
      if (cell !== undefined) kill(cell)
      return true
    case 'flush':
      return false
  }
}

function deliverMessage(host: Host, cell: Cell | undefined, envelope: Envelope): void {
  const { name, payload, from, origin, via } = envelope
  if (cell === undefined) {
    rejectUndeliverable(host, envelope)
    return
  }
  if (origin?.cause !== undefined) {
    try {
      checkAskCycle(cell, messageName(envelope), origin.cause)
    } catch (fault) {
      origin.refuse(fault as Fault)
      return
    }
  }
  deliver(cell, new Envelope(cell, name, payload, from, origin, via))
}

async function offerLocally(host: Host, cell: Cell | undefined, offer: RemoteOffer): Promise<void> {
  const { name, payload, from, via } = offer.envelope
  const reason =
    cell === undefined ? 'actor-unknown' : (cell.flags & closed) !== 0 ? 'actor-stopped' : undefined
  if (cell === undefined || reason !== undefined) {
    offer.refuse(
      deadLetterFault(messageOf({ type: 'offer', to: offer.to, offer, hops: 0 }), reason ?? 'actor-unknown'),
    )
    return
  }
  try {
    const timeoutMs = Math.max(1, offer.dueMs - host.clock.now())
    await makeOffer(cell, new Envelope(cell, name, payload, from, undefined, via), timeoutMs)
    offer.settle(undefined)
  } catch (error) {
    offer.refuse(Fault.wrap(error, 'offer-expired', `Cannot offer "${name}" to "${cell.path}"`))
  }
}
