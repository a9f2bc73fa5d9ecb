// Converts the unsent records of a closed link back into routed messages.
import { Decoder } from '../codec/decoder.ts'
import { Encoder } from '../codec/encoder.ts'
import { Envelope } from '../../runtime/messaging/envelope.ts'
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import * as record from '../link/record.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { rejectUndeliverable } from '../../runtime/messaging/router.ts'
import type { ReplyRouterDeps, ReplyRouter } from '../rpc/reply-router.ts'
import type { Fault } from '../../runtime/fault.ts'
import type { Host } from '../../runtime/cell.ts'
import type { Origin } from '../../runtime/messaging/envelope.ts'
import type { UnsentRecord } from '../link/lane-writer.ts'
import type { HeaderExtension } from '../link/record.ts'
import type { RoutedMessage } from './routed-message.ts'

export interface UnsentDeps extends Pick<ReplyRouterDeps, 'host' | 'thread'> {
  readonly replyRouter: ReplyRouter
}

/** Preserves order, and merges each header extension into the record that follows it. */
export function toRoutedMessages(unsent: readonly UnsentRecord[], deps: UnsentDeps): RoutedMessage[] {
  const messages: RoutedMessage[] = []
  let extension: HeaderExtension | undefined
  for (const one of unsent) {
    if (one.kind === record.beside) extension = one.payload as HeaderExtension
    else if (one.kind === record.nothing) extension = undefined
    else if (one.kind >= record.tell) {
      const routed = toRoutedMessage(one, extension, deps)
      extension = undefined
      if (routed !== undefined) messages.push(routed)
    }
  }
  return messages
}

function toRoutedMessage(
  unsent: UnsentRecord,
  extension: HeaderExtension | undefined,
  deps: UnsentDeps,
): RoutedMessage | undefined {
  const { kind, hops, name, from, id, timeoutMs } = unsent
  const { thread, replyRouter } = deps
  const to = new RemoteAddress(unsent.to)
  const sender = from === '' ? undefined : new RemoteAddress(from)
  const replyTo = extension?.replyTo ?? thread
  const via = extension?.via
  const dueMs = replyRouter.nowMs() + timeoutMs
  const envelope = (origin: Origin | undefined): Envelope =>
    new Envelope(to, name, restorePayload(unsent.payload, deps.host), sender, origin)
  switch (kind) {
    case record.tell:
      return { type: 'message', to, envelope: envelope(undefined), hops, via }
    case record.ask: {
      const ask = { thread: replyTo, id, dueMs, chain: extension?.chain ?? [] }
      // A local ask may no longer be pending.
      const origin = replyTo === thread ? replyRouter.ownAsk(id) : replyRouter.originOf(ask)
      return origin === undefined ? undefined : { type: 'message', to, envelope: envelope(origin), hops, via }
    }
    case record.offer:
      return {
        type: 'offer',
        to,
        offer: replyRouter.offerOf({ to, envelope: envelope(undefined), dueMs, replyTo, id }),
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
function restorePayload(admitted: unknown, host: Host): unknown {
  const { bytes, attachments } = new Encoder().encode([admitted], 1)
  const decoder = new Decoder({ refAt: (path) => refAt(host, path) })
  return decoder.decode(bytes, attachments)[0]
}

/** Fails a message whose payload was mutated into an unencodable value after sending. */
export function failUnencodable(
  { host, replies }: Pick<ReplyRouterDeps, 'host' | 'replies'>,
  { kind, to, name, from, id }: UnsentRecord,
  fault: Fault,
): void {
  const sender = from === '' ? undefined : new RemoteAddress(from)
  const waiting = kind === record.tell ? undefined : replies.take(id)
  const envelope = new Envelope(new RemoteAddress(to), name, undefined, sender, undefined)
  rejectUndeliverable(host, envelope, 'payload-unencodable', fault)
  waiting?.refuse(fault)
}
