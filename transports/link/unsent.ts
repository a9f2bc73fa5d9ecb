// Converts the unsent records of a closed link back into routed messages.
import { Decoder } from '../codec/decoder.ts'
import { Encoder } from '../codec/encoder.ts'
import { Envelope } from '../../runtime/envelope.ts'
import { Far } from '../../runtime/far.ts'
import * as record from './record.ts'
import { refAt } from '../../runtime/ref.ts'
import { deliverToNobody } from '../../runtime/router.ts'
import type { AskerParts, Askers } from './askers.ts'
import type { Fault } from '../../runtime/fault.ts'
import type { Host } from '../../runtime/cell.ts'
import type { Origin } from '../../runtime/envelope.ts'
import type { Unsent } from './lane-writer.ts'
import type { Beside } from './record.ts'
import type { Traveller } from './traveller.ts'

export interface UnsentParts extends Pick<AskerParts, 'host' | 'thread'> {
  readonly askers: Askers
}

/** Preserves order, and merges each header extension into the record that follows it. */
export function travellersOf(unsent: readonly Unsent[], parts: UnsentParts): Traveller[] {
  const travellers: Traveller[] = []
  let beside: Beside | undefined
  for (const one of unsent) {
    if (one.kind === record.beside) beside = one.payload as Beside
    else if (one.kind === record.nothing) beside = undefined
    else if (one.kind >= record.tell) {
      const traveller = travellerOf(one, beside, parts)
      beside = undefined
      if (traveller !== undefined) travellers.push(traveller)
    }
  }
  return travellers
}

function travellerOf(unsent: Unsent, beside: Beside | undefined, parts: UnsentParts): Traveller | undefined {
  const { kind, hops, name, from, id, timeoutMs } = unsent
  const { thread, askers } = parts
  const to = new Far(unsent.to)
  const sender = from === '' ? undefined : new Far(from)
  const replyTo = beside?.replyTo ?? thread
  const via = beside?.via
  const dueMs = askers.nowMs() + timeoutMs
  const envelope = (origin: Origin | undefined): Envelope =>
    new Envelope(to, name, revived(unsent.payload, parts.host), sender, origin)
  switch (kind) {
    case record.tell:
      return { type: 'message', to, envelope: envelope(undefined), hops, via }
    case record.ask: {
      const ask = { thread: replyTo, id, dueMs, chain: beside?.chain ?? [] }
      // A local ask may no longer be pending.
      const origin = replyTo === thread ? askers.ownAsk(id) : askers.originOf(ask)
      return origin === undefined ? undefined : { type: 'message', to, envelope: envelope(origin), hops, via }
    }
    case record.offer:
      return {
        type: 'offer',
        to,
        offer: askers.offerOf({ to, envelope: envelope(undefined), dueMs, replyTo, id }),
        hops,
        via,
      }
    case record.stop:
      return { type: 'stop', to, hops, via }
    case record.flush:
      return { type: 'flush', to, id, replyTo }
    default:
      return undefined
  }
}

/** Restores the original payload from its normalized form by encoding and decoding it. */
function revived(admitted: unknown, host: Host): unknown {
  const { bytes, attachments } = new Encoder().encode([admitted], 1)
  const decoder = new Decoder({ refAt: (path) => refAt(host, path) })
  return decoder.decode(bytes, attachments)[0]
}

/** Fails a message whose payload was mutated into an unencodable value after sending. */
export function endSpoilt(
  { host, replies }: Pick<AskerParts, 'host' | 'replies'>,
  { kind, to, name, from, id }: Unsent,
  fault: Fault,
): void {
  const sender = from === '' ? undefined : new Far(from)
  const waiting = kind === record.tell ? undefined : replies.take(id)
  const envelope = new Envelope(new Far(to), name, undefined, sender, undefined)
  deliverToNobody(host, envelope, 'payload-unencodable', fault)
  waiting?.refuse(fault)
}
