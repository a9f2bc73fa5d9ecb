// The wire form of one message that follows its entity to another thread or node.
import { Ask } from '../../../runtime/messaging/ask.ts'
import { Envelope } from '../../../runtime/protocol/envelope.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { RemoteOrigin } from '../../../transports/rpc/remote-origin.ts'
import { isCarriedAsk } from '../root-moves/validate-capture.ts'
import { isPath } from '../../../runtime/contracts/path.ts'
import { originOfCarried } from '../root-moves/carried-asks.ts'
import { rejectUndeliverable } from '../../../runtime/messaging/router.ts'
import type { CarriedAsk, CarriedAsks } from '../root-moves/carried-asks.ts'
import type { ShardMark } from '../../../runtime/cluster/commands/command.ts'
import type { DeadReason } from '../../../runtime/messaging/dead-letters.ts'
import type { Origin } from '../../../runtime/protocol/envelope.ts'
import type { Endpoint } from '../threads/endpoint.ts'

export interface HandoffMessage {
  readonly entity: string
  readonly to: string
  readonly name: string
  readonly payload: unknown
  readonly from: string | undefined
  readonly isFromPeer: boolean
  readonly ask: CarriedAsk | undefined
  /** The handoff that must complete before the message is delivered. Absent between threads. */
  readonly handoff?: ShardMark | undefined
}

interface Sending extends Pick<HandoffMessage, 'entity' | 'handoff'> {
  readonly asks: CarriedAsks
  /** The asks whose replies bypass this node. */
  readonly direct?: ReadonlyMap<Origin, CarriedAsk> | undefined
}

interface SendFailure {
  readonly reason: DeadReason
  readonly fault?: Fault | undefined
}

/** One call per message, so that the mailbox has no size limit and a bad payload fails alone. Never rejects. */
export async function sendMessage(
  endpoint: Endpoint,
  target: number,
  { to, name, payload, from, origin, isFromPeer }: Envelope,
  { asks, direct, ...rest }: Sending,
): Promise<SendFailure | undefined> {
  if (origin?.wanted === false) return { reason: 'message-unwanted' }
  const isAsk = origin instanceof Ask || origin instanceof RemoteOrigin
  const ask = isAsk ? (direct?.get(origin) ?? asks.take(origin)) : undefined
  const message: HandoffMessage = { ...rest, to: to.path, name, payload, from: from?.path, isFromPeer, ask }
  try {
    await endpoint.callInBulk(target, 'handoff-mail', message)
    return undefined
  } catch (error) {
    return { reason: 'payload-unencodable', fault: Fault.is(error) ? error : undefined }
  }
}

/** A message that has certainly not arrived becomes a dead letter. */
export function reportUnsent(
  { runtime: { host } }: Endpoint,
  envelope: Envelope,
  { reason, fault }: SendFailure,
): void {
  if (fault?.outcome !== 'unknown') return rejectUndeliverable(host, envelope, reason, fault)
  // The target may have the message, so replaying a dead letter could handle it twice.
  const { to, name, origin } = envelope
  origin?.refuse(fault)
  const message = `The message "${name}" may have been lost in a handoff: ${fault.message}`
  if (origin?.isAsk !== true) host.events.log('warn', { path: to.path }, message)
}

/** @param source a node, or any thread of this one */
export function envelopeOf(endpoint: Endpoint, source: number, message: HandoffMessage): Envelope {
  const { to, name, payload, from, isFromPeer, ask } = message
  const origin = ask === undefined ? undefined : originOfCarried(endpoint, source, ask)
  const sender = from === undefined ? undefined : new RemoteAddress(from)
  return new Envelope(new RemoteAddress(to), name, payload, sender, origin, isFromPeer)
}

/** The id in the reply table, if this runtime has sent the ask or passed it on, and still expects its reply. */
export function ownAskId({ thread, replies }: Endpoint, { origin }: Envelope): number | undefined {
  if (origin instanceof Ask) return replies.peek(origin.id) === origin ? origin.id : undefined
  return origin instanceof RemoteOrigin && origin.ask.thread === thread ? origin.ask.id : undefined
}

/** Validates a message from another node. */
export function parseHandoffMessage(input: unknown): HandoffMessage | undefined {
  const { entity, to, name, payload, from, ask, handoff } = Object(input) as Record<string, unknown>
  if (typeof entity !== 'string' || !isPath(entity) || typeof to !== 'string' || typeof name !== 'string')
    return undefined
  if ((from !== undefined && typeof from !== 'string') || (ask !== undefined && !isCarriedAsk(ask)))
    return undefined
  if (handoff !== undefined && !isShardMark(handoff)) return undefined
  return { entity, to, name, payload, from, ask, handoff, isFromPeer: true }
}

function isShardMark(value: unknown): value is ShardMark {
  const { shard, epoch } = Object(value) as Record<string, unknown>
  return Number.isSafeInteger(shard) && Number.isSafeInteger(epoch)
}
