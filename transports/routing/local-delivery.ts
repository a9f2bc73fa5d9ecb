// Delivers a routed message to a local actor as if it had been sent locally.
import { checkAskCycle } from '../../runtime/messaging/ask-chain.ts'
import { closed, detached, ended } from '../../runtime/cell/cell-flags.ts'
import { kill } from '../../runtime/lifecycle/termination.ts'
import { requestStop } from '../../runtime/cell/request-stop.ts'
import { Envelope } from '../../runtime/protocol/envelope.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { makeOffer } from '../../runtime/messaging/offer.ts'
import { deadLetterFault, deliver, rejectUndeliverable } from '../../runtime/messaging/router.ts'
import { messageName } from '../../runtime/protocol/call-message.ts'
import type { Cell, Host } from '../../runtime/cell/cell.ts'
import type { RemoteOffer, RoutedMessage } from './routed-message.ts'

/** The local cell at a path, unless it has ended or is captured. */
export function hostedCell(host: Host, path: string): Cell | undefined {
  const cell = host.cellAt(path)
  return cell === undefined || (cell.flags & (ended | detached)) !== 0 ? undefined : cell
}

/** Delivers to the cell, or to dead letters if there is none. */
export function deliverLocally(
  host: Host,
  routed: RoutedMessage,
  cell: Cell | undefined = hostedCell(host, routed.to.path),
): void {
  if (routed.type === 'message') deliverMessage(host, cell, routed.envelope)
  else if (routed.type === 'offer') void offerLocally(cell, routed.envelope, routed.offer)
  else if (cell !== undefined) (routed.type === 'stop' ? requestStop : kill)(cell)
}

function deliverMessage(host: Host, cell: Cell | undefined, envelope: Envelope): void {
  const { name, payload, from, origin, isFromPeer } = envelope
  if (cell === undefined) {
    rejectUndeliverable(host, envelope)
    return
  }
  const cause = origin?.cause
  if (cause !== undefined) {
    try {
      checkAskCycle(cell, messageName(envelope), cause)
    } catch (fault) {
      origin?.refuse(fault as Fault)
      return
    }
  }
  deliver(cell, new Envelope(cell, name, payload, from, origin, isFromPeer))
}

async function offerLocally(cell: Cell | undefined, envelope: Envelope, offer: RemoteOffer): Promise<void> {
  const { name, payload, from, isFromPeer } = envelope
  if (cell === undefined || (cell.flags & closed) !== 0) {
    offer.refuse(deadLetterFault(envelope, cell === undefined ? 'actor-unknown' : 'actor-stopped'))
    return
  }
  try {
    const timeoutMs = Math.max(1, offer.dueMs - cell.host.clock.now())
    await makeOffer(cell, new Envelope(cell, name, payload, from, undefined, isFromPeer), timeoutMs)
    offer.settle(undefined)
  } catch (error) {
    offer.refuse(Fault.wrap(error, 'offer-expired', `Cannot offer "${name}" to "${cell.path}"`))
  }
}
