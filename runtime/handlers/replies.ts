// Deferred and forwarded replies.
import { hideIfNested } from '../faults/nested-faults.ts'
import { transactionInvalid } from '../protocol/transaction-messages.ts'
import { replying } from '../cell/cell-flags.ts'
import { Fault } from '../faults/fault.ts'
import { withoutMessageContext } from '../cell/hook.ts'
import { timeoutMsDefault } from '../protocol/ask-timeout.ts'
import { callName, cancelName, withHeader } from '../protocol/call-message.ts'
import { randomId } from '../messaging/outgoing-call.ts'
import { Deadline } from '../time/timer-queue.ts'
import { addActivity, capacityFault, findActivity, removeActivity, workOf } from './activities.ts'
import { currentMessage } from '../cell/current-message.ts'
import { findCall } from './incoming-call.ts'
import type { Cell } from '../cell/cell.ts'
import type { Message } from '../protocol/call-message.ts'
import type { Envelope, Origin } from '../protocol/envelope.ts'
import type { LocalRef } from '../messaging/ref.ts'
import type { Activity, HandOverMessage } from './work.ts'

/** Carries a deferred ask through a move; the payload is its reply id. */
export const deferredName = '$deferred'

/** @throws {Fault} `reply-misused` `work-full` */
export function deferReply(cell: Cell): string {
  const envelope = unansweredMessage(cell)
  if (envelope.call?.window !== undefined) throw misused(cell, 'the caller reads a stream')
  const full = capacityFault(cell)
  if (full !== undefined) throw full
  const id = randomId(cell.host.random)
  holdReply(cell, envelope, id)
  return id
}

export function holdReply(cell: Cell, envelope: Envelope, id: string): void {
  if (envelope.origin?.isAsk !== true) return
  const reply = new DeferredReply(cell, envelope, id)
  addActivity(cell, reply)
  workOf(cell).deferred.set(envelope, () => reply.remove())
}

/** Answers a deferred ask, and returns whether its caller was still waiting. */
export function completeReply(cell: Cell, id: string, answer: (origin: Origin) => void): boolean {
  const reply = findActivity(cell, `reply:${id}`)
  if (!(reply instanceof DeferredReply) || reply.isAnswered) return false
  const { origin } = reply.envelope
  if (origin?.wanted !== true) return false
  reply.isAnswered = true
  afterWrites(cell, (fault) => {
    reply.remove()
    if (fault === undefined) answer(origin)
    else origin.refuse(fault)
  })
  return true
}

/** @throws {Fault} `reply-misused` `payload-unencodable` */
export function forwardMessage(cell: Cell, target: LocalRef, message: Message): void {
  const { name, payload } = message
  cell.host.tenancy?.check('forward to', target.path)
  const send = prepareForward(cell, { name, payload: target.prepare('forward', name, payload) })
  afterWrites(cell, (fault) => {
    if (fault === undefined) send(target)
  })
}

/** Takes over the current message's caller and metadata. The result may be called later. @throws {Fault} `reply-misused` */
export function prepareForward(cell: Cell, message: Message): (target: LocalRef) => void {
  const envelope = unansweredMessage(cell)
  const metadata = currentMessage(cell)?.call?.metadata
  const { id, window } = envelope.call ?? {}
  // A relay such as a pool must not make a client's message look like its own.
  const isUntrusted = envelope.call?.isUntrusted === true
  // The first handler that has a schema parses the payload.
  const isExternal =
    envelope.call?.isExternal === true && !Object.hasOwn(cell.definition.spec.accepts ?? {}, envelope.name)
  const retryKey = envelope.origin?.isAsk === true ? envelope.origin.receipt?.id : undefined
  const outgoing = withHeader(message, {
    metadata,
    id,
    window,
    ...(retryKey !== undefined && { retryKey }),
    ...(isExternal && { isExternal }),
    ...(isUntrusted && { isUntrusted }),
  })
  const isAsk = envelope.origin?.isAsk === true
  if (isAsk) workOf(cell).deferred.set(envelope, () => undefined)
  return (target) => {
    if (isAsk) void relay(cell, envelope, target, outgoing)
    else target.tellFrom(cell, outgoing.name, outgoing.payload)
  }
}

/** Sends the replies that waited for the handler, or the handler's fault in their place. */
export function flushReplies(cell: Cell, fault?: Fault): void {
  takeReplies(cell)(fault)
}

/** Like `flushReplies`, but they are sent when the returned function is called. */
export function takeReplies(cell: Cell): (fault: Fault | undefined) => void {
  cell.flags &= ~replying
  const replies = cell.extrasIfAny?.work?.afterHandler.splice(0) ?? []
  return (fault) => {
    for (const send of replies) send(fault)
  }
}

/** @throws {Fault} `reply-misused` */
export function checkNotDeferred(cell: Cell, envelope: Envelope): void {
  if (cell.extrasIfAny?.work?.isDeferred(envelope) === true)
    throw misused(cell, 'the ask may be retried, so its reply has to be stored with its change')
}

/** Withdraws the deferral of a message whose handler failed. */
export function undoDeferral(cell: Cell, envelope: Envelope): void {
  const deferred = cell.extrasIfAny?.work?.deferred
  deferred?.get(envelope)?.()
  deferred?.delete(envelope)
}

/** Belongs to the runtime rather than the actor, so it outlasts the actor's restart, move or stop. */
async function relay(
  cell: Cell,
  envelope: Envelope,
  target: LocalRef,
  { name, payload }: Message,
): Promise<void> {
  const { host } = cell
  const { origin } = envelope
  if (origin?.wanted !== true) return
  envelope.call?.cancellable?.track()
  const call = findCall(cell, envelope.call?.id)
  if (call !== undefined)
    call.onCancel = (): void => target.tellFrom(undefined, cancelName, envelope.call?.id)
  const timeoutMs = Math.max(1, Math.ceil(dueMsOf(cell, envelope) - host.clock.now()))
  try {
    // The forwarding actor does not wait, so it is not part of the ask chain.
    const ask = withoutMessageContext(host, () => target.startAsk(name, payload, timeoutMs))
    ask.operation?.sentBy(cell)
    origin.settle(await ask.promise)
  } catch (error) {
    // A pool's worker stands for the pool.
    if (cell.definition.pool === undefined) hideIfNested(error)
    origin.refuse(Fault.wrap(error, 'handler-failed', `Cannot forward to "${target.path}"`))
  }
}

function afterWrites(cell: Cell, send: (fault?: Fault) => void): void {
  const envelope = cell.definition.isDurable ? handledMessage(cell) : undefined
  if (envelope === undefined && cell.closedGate !== undefined) cell.closedGate.hold(send)
  else if (envelope === undefined || workOf(cell).reading.has(envelope)) send()
  else {
    workOf(cell).afterHandler.push(send)
    cell.flags |= replying
  }
}

/** The current message, if its handler is still running. */
function handledMessage(cell: Cell): Envelope | undefined {
  const envelope = currentMessage(cell)
  if (envelope === undefined || envelope === cell.host.current || envelope === cell.current) return envelope
  return workOf(cell).reading.has(envelope) || cell.atomic?.isOpenFor(envelope) === true
    ? envelope
    : undefined
}

function unansweredMessage(cell: Cell): Envelope {
  const envelope = handledMessage(cell)
  if (envelope === undefined) throw misused(cell, 'no handler is running')
  if (cell.participant?.lock !== undefined && cell.atomic?.isOpenFor(envelope) === true)
    throw transactionInvalid(`"${cell.path}" defers or forwards "${envelope.name}"`, 'Return the reply.')
  if (workOf(cell).deferred.has(envelope)) throw misused(cell, 'it is already deferred or forwarded')
  if (
    envelope.origin?.isAsk === true &&
    envelope.origin.receipt !== undefined &&
    envelope.origin.receipt.isOptional !== true
  )
    throw misused(cell, 'the reply to an ask with an idempotencyKey is stored when the handler returns')
  return envelope
}

function dueMsOf(cell: Cell, envelope: Envelope): number {
  return (envelope.call?.wrapper ?? envelope).origin?.dueMs ?? cell.host.clock.now() + timeoutMsDefault
}

function misused(cell: Cell, why: string): Fault {
  return new Fault('reply-misused', `Cannot defer or forward a reply in "${cell.path}": ${why}`, {
    hint: 'Call self.defer or self.forward once, in the handler of an ordinary ask.',
  })
}

class DeferredReply implements Activity {
  readonly key: string
  readonly envelope: Envelope
  isAnswered = false
  readonly #cell: Cell
  readonly #id: string
  readonly #deadline = new Deadline(() => this.remove())

  constructor(cell: Cell, envelope: Envelope, id: string) {
    this.key = `reply:${id}`
    this.envelope = envelope
    this.#cell = cell
    this.#id = id
    cell.host.timers.add(this.#deadline, dueMsOf(cell, envelope))
    envelope.call?.cancellable?.track()
    const call = findCall(cell, envelope.call?.id)
    if (call !== undefined) call.onCancel = (): void => this.remove()
  }

  remove(): void {
    this.#cell.host.timers.remove(this.#deadline)
    removeActivity(this.#cell, this)
  }

  abort(fault: Fault): void {
    this.remove()
    this.envelope.origin?.refuse(fault)
  }

  handOver(): HandOverMessage {
    this.remove()
    const { call, origin } = this.envelope
    const message = { name: deferredName, payload: this.#id }
    if (call?.id === undefined) return { ...message, origin }
    return { name: callName, payload: { ...message, id: call.id }, origin: call.wrapper.origin }
  }
}
