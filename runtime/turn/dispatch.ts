// Handles the reserved messages of calls, tasks, deferred replies and subscriptions.
import { checkOrder } from '../durable/keys/ask-order.ts'
import { withRetryKey } from '../durable/keys/key-lookup.ts'
import { dispatchSystemMessage } from '../durable/system-dispatch.ts'
import {
  accessCheckIn,
  callName,
  cancelledFault,
  cancelName,
  isCallId,
  isControl,
  messageName,
  parseCall,
  pullName,
  taskName,
  unwrapped,
} from '../protocol/call-message.ts'
import { CallEnvelope, Envelope } from '../protocol/envelope.ts'
import { drop } from '../messaging/router.ts'
import { capacityFault, hasUnfinishedWork, workOf } from '../handlers/activities.ts'
import { findCall, IncomingCall, streamInterrupted } from '../handlers/incoming-call.ts'
import { deferredName, holdReply } from '../handlers/replies.ts'
import { resubscribe, resubscribeName } from '../handlers/subscriptions.ts'
import { takeTaskResult } from '../handlers/tasks.ts'
import { onceName, parseOnce, pingName } from '../protocol/system-messages.ts'
import { roomName } from '../protocol/room-messages.ts'
import type { Cell } from '../cell/cell.ts'
import type { Handler } from '../definitions/definition.ts'
import type { Postponed } from '../protocol/envelope.ts'

/** Cancellations that an actor remembers for calls that have not started. */
export const earlyCancellationsMax = 1_024

/** The message to handle next, a task's error for the supervisor, or what became of the reserved message. */
export type Dispatched = Envelope | Postponed | { readonly error: unknown } | 'taken' | 'dropped'

export function dispatchReserved(cell: Cell, envelope: Envelope): Dispatched {
  const { payload } = envelope
  switch (envelope.name) {
    case callName:
      return unwrapCall(cell, envelope)
    case cancelName:
    case pullName:
      handleControl(cell, envelope)
      return 'taken'
    case taskName: {
      const result = takeTaskResult(cell, payload)
      if (result === undefined || 'error' in result) return result ?? 'taken'
      return new Envelope(cell, result.name, result.payload, cell, undefined)
    }
    case deferredName:
      if (isCallId(payload)) holdReply(cell, envelope, payload)
      return 'taken'
    case resubscribeName:
      void resubscribe(cell, payload)
      return 'taken'
    case roomName: {
      // What an untrusted node sends arrives in a call.
      const room = envelope.call === undefined ? cell.extrasIfAny?.durable?.room : undefined
      return room?.take(envelope) ?? dispatchDurable(cell, envelope)
    }
    case pingName:
      if (payload !== 'work') return dispatchDurable(cell, envelope)
      envelope.origin?.settle(hasUnfinishedWork(cell))
      return 'taken'
    default:
      return dispatchDurable(cell, envelope)
  }
}

function dispatchDurable(cell: Cell, envelope: Envelope): Dispatched {
  const inner = dispatchSystemMessage(cell, envelope)
  if (inner instanceof Promise) return inner.then((proceed) => () => keepSource(cell, envelope, proceed()))
  return keepSource(cell, envelope, inner)
}

/** The unwrapped message keeps the call and the source of its wrapper. */
function keepSource<T extends string>(cell: Cell, envelope: Envelope, inner: Envelope | T): Envelope | T {
  if (typeof inner === 'string' || inner.call?.connection !== undefined) return inner
  const { name, payload, from, origin } = inner
  const { call, isFromPeer } = envelope
  if (call !== undefined) return new CallEnvelope({ to: cell, name, payload, from, origin, isFromPeer }, call)
  return isFromPeer ? new Envelope(cell, name, payload, from, origin, isFromPeer) : inner
}

function unwrapCall(cell: Cell, wrapper: Envelope): Envelope | 'taken' | 'dropped' {
  const message = parseCall(wrapper.payload)
  if (message === undefined) {
    drop(cell, wrapper, 'message-unknown')
    return 'dropped'
  }
  const { id, window, order } = message
  if (order !== undefined) {
    const inner = message.name === onceName ? parseOnce(message.payload) : undefined
    const refusal = checkOrder(cell, message, (inner ?? message).name)
    if (refusal !== undefined) {
      wrapper.origin?.refuse(refusal)
      return 'taken'
    }
  }
  const { name, payload } = withRetryKey(cell, message)
  const { from, origin, isFromPeer } = wrapper
  const context = {
    wrapper,
    order,
    accessCheck: wrapper.call?.isUntrusted === true ? undefined : accessCheckIn(message),
    needsSeat: message.needsSeat,
    metadata: message.metadata && Object.freeze(message.metadata),
    isExternal: message.isExternal === true || wrapper.call?.isExternal === true,
    isUntrusted: message.isUntrusted === true || wrapper.call?.isUntrusted === true,
  }
  if (id === undefined || origin?.isAsk !== true)
    return new CallEnvelope({ to: cell, name, payload, from, origin, isFromPeer }, context)
  if (!cell.mailbox.isEmpty) handleQueuedControls(cell)
  const fault =
    cell.extrasIfAny?.work?.cancelled?.delete(id) === true
      ? cancelledFault(cell.path, name)
      : capacityFault(cell)
  if (fault !== undefined) {
    drop(cell, wrapper, fault.code === 'work-full' ? 'mailbox-full' : 'message-unwanted', fault)
    return 'dropped'
  }
  const call = new IncomingCall(cell, message, origin)
  const handler =
    cell.definition.isAtomic && window === undefined ? cell.behaviour.handlers.get(name) : undefined
  if (handler === undefined || handler.mayWait || handler.isReadOnly) call.track()
  return new CallEnvelope(
    { to: cell, name, payload, from, origin: call, isFromPeer },
    {
      wrapper,
      accessCheck: context.accessCheck,
      needsSeat: context.needsSeat,
      metadata: context.metadata,
      isExternal: context.isExternal,
      isUntrusted: context.isUntrusted,
      id,
      window,
      cancellable: call,
    },
  )
}

/** Handles the cancellations and pulls that arrived since the last search, ahead of all other messages. */
export function handleQueuedControls(cell: Cell): void {
  const work = workOf(cell)
  const controls = cell.mailbox.extract(cell.accepted - work.scannedControls, ({ name }) => isControl(name))
  work.scannedControls = cell.accepted
  cell.handled += controls.length
  for (const envelope of controls) handleControl(cell, envelope)
}

/** Removes the read-only messages that arrived since the last search. */
export function takeQueuedReads(cell: Cell): Envelope[] {
  const work = workOf(cell)
  const reads = cell.mailbox.extract(
    cell.accepted - work.scannedReads,
    (envelope) => cell.behaviour.handlers.get(messageName(envelope))?.isReadOnly === true,
  )
  work.scannedReads = cell.accepted
  return reads
}

/** Removes the first messages while `answersAhead` accepts them, and returns each with the handler that answers it. */
export function takeQueuedRepeats(cell: Cell): Map<Envelope, Handler> {
  const { answersAhead } = cell.definition.spec
  const taken = new Map<Envelope, Handler>()
  if (answersAhead === undefined) return taken
  let isBehindChange = false
  cell.mailbox.extract(Infinity, (envelope) => {
    if (isBehindChange) return false
    const message = unwrapped(envelope)
    const keyed = message.name === onceName ? parseOnce(message.payload) : undefined
    const { name, payload } = keyed ?? message
    const reader = cell.behaviour.find(answersAhead(cell.self as never, name, payload) ?? '')
    isBehindChange = reader === undefined
    // A key or a receipt is stored when the handler completes, which requires exclusive access.
    if (reader === undefined || keyed !== undefined || envelope.origin?.receipt !== undefined) return false
    taken.set(envelope, reader)
    return true
  })
  return taken
}

function handleControl(cell: Cell, { name, payload: id, origin }: Envelope): void {
  if (!isCallId(id)) return
  const call = findCall(cell, id)
  if (name === cancelName) {
    if (call === undefined) rememberCancellation((workOf(cell).cancelled ??= new Set()), id)
    else call.cancel()
  } else if (call === undefined) origin?.refuse(streamInterrupted(cell))
  else if (origin !== undefined) call.pull(origin)
}

function rememberCancellation(cancelled: Set<string>, id: string): void {
  cancelled.add(id)
  const [oldest = id] = cancelled
  if (cancelled.size > earlyCancellationsMax) cancelled.delete(oldest)
}
