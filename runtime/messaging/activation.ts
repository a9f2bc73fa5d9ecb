// Activates entities on demand when a message has no running receiver.
import { Cell } from '../cell/cell.ts'
import { closed } from '../cell/cell-flags.ts'
import { makeOffer } from './offer.ts'
import { deadLetterFault, deliver, rejectUndeliverable } from './router.ts'
import { Envelope } from '../protocol/envelope.ts'
import type { Host } from '../cell/cell.ts'
import type { RemoteAddress } from '../contracts/remote-address.ts'

/** Activates the entity at a path, if possible. */
export function tryActivate(host: Host, path: string): Cell | undefined {
  const found = host.activator?.activate(path)
  return found instanceof Cell ? found : undefined
}

/** Activates the receiver and delivers the message, or records a dead letter. */
export function activateAndDeliver(host: Host, envelope: Envelope): void {
  const { to, name, payload, from, origin } = envelope
  const found = host.activator?.activate(to.path)
  if (found instanceof Cell) deliver(found, new Envelope(found, name, payload, from, origin))
  else rejectUndeliverable(host, envelope, found)
}

/**
 * Waits for activation, then for mailbox capacity.
 * @throws {Fault} those of `offer`
 */
export async function activateAndOffer(
  host: Host,
  to: RemoteAddress,
  envelope: Envelope,
  timeoutMs: number,
): Promise<void> {
  const { name, payload, from } = envelope
  const { activator } = host
  if (activator === undefined) throw deadLetterFault(envelope, 'actor-unknown')
  const startMs = host.clock.now()
  await activator.activateWhenAvailable(to.path, timeoutMs, async (cell) => {
    if ((cell.flags & closed) !== 0) throw deadLetterFault(envelope, 'actor-stopped')
    const leftMs = Math.max(1, startMs + timeoutMs - host.clock.now())
    await makeOffer(cell, new Envelope(cell, name, payload, from, undefined), leftMs)
  })
}
