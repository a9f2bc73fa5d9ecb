// Runs one actor turn: signals first, then messages, each to completion.
import { lockedName } from '../protocol/transaction-messages.ts'
import { classifyAppFault } from '../handlers/look-alikes.ts'
import { reopenResources, runIdleCallback } from '../lifecycle/start.ts'
import {
  blocked,
  busy,
  closed,
  committing,
  down,
  enlisted,
  halting,
  quiescePending,
  stashing,
  traced,
  paused,
  replying,
  working,
} from '../cell/cell-flags.ts'
import { inNewContextOf, outOfContext, replaceTurnOwner } from '../cell/context.ts'
import { endIncarnation } from '../lifecycle/termination.ts'
import { noteGate } from '../messaging/gate-of.ts'
import { handlerFault, publishHandlerBug } from '../handlers/failure-kind.ts'
import { afterStoredWrites } from '../protocol/late-fault.ts'
import { admitOffers } from '../messaging/offer.ts'
import { deadLetterFault, drop, sendReply } from '../messaging/router.ts'
import { processSignals } from '../lifecycle/signals.ts'
import { addToStash } from '../messaging/stash.ts'
import { isThenable, whenSettled } from '../base/thenable.ts'
import { callName, parseCall, taskName } from '../protocol/call-message.ts'
import { CallEnvelope, Envelope, toQueued } from '../protocol/envelope.ts'
import { dispatchReserved, handleQueuedControls, takeQueuedReads, takeQueuedRepeats } from './dispatch.ts'
import { noteStarted } from '../durable/keys/ask-order.ts'
import { invoke } from '../handlers/invoke.ts'
import { runReadOnly } from '../handlers/read-only.ts'
import { flushReplies, undoDeferral } from '../handlers/replies.ts'
import { logFailure } from '../cell/diagnostics/log-failure.ts'
import { discardCheckReplies } from '../handlers/access-check.ts'
import { warnOnce } from '../cell/diagnostics/warn-once.ts'
import { noteBacklog } from '../cell/diagnostics/mailbox-age.ts'
import type { Fault } from '../faults/fault.ts'
import type { Self } from '../definitions/actor.ts'
import type { Handler } from '../definitions/definition.ts'
import { holdsForOtherCode } from '../messaging/unknown-message.ts'
import { refusesAsErased } from '../durable/erased-tenant.ts'
import type { Cell } from '../cell/cell.ts'
import type { Outcome, Postponed } from '../protocol/envelope.ts'

const slowTurnMessages = 4
const afterHandlerFlags = stashing | traced | committing | replying

/** Processes up to `budget` signals and messages and returns the count. */
export function takeTurn(cell: Cell, budget: number): number {
  let count = 0
  let { incarnation } = cell
  for (;;) {
    if (cell.signals !== undefined) count += processSignals(cell, budget - count)
    if ((cell.flags & blocked) !== 0) {
      count += serveBlocked(cell)
      break
    }
    if ((cell.flags & enlisted) !== 0 && relocks(cell)) continue
    if (cell.host.postpones?.(cell) === true) continue
    const envelope = count < budget ? cell.mailbox.shift() : undefined
    if (envelope === undefined) {
      // Stop even if the budget is spent, rather than queueing another turn just to terminate.
      if ((cell.flags & (closed | halting)) === closed && cell.mailbox.isEmpty) endIncarnation(cell)
      break
    }
    count++
    if (cell.incarnation !== incarnation) {
      incarnation = cell.incarnation
      replaceTurnOwner(cell.host.ownerOf(cell))
    }
    const { tenancy } = cell.host
    if (tenancy !== undefined && refusesAsErased(cell, envelope, tenancy)) continue
    if (envelope.origin !== undefined) cell.host.shedder.taken(cell, envelope)
    handle(cell, envelope)
  }
  // Quick handlers fill their turns, and leave no old backlog.
  if (count < slowTurnMessages && cell.mailbox.count > 1) noteBacklog(cell, cell.host.scheduler.recordMs)
  if (cell.extrasIfAny?.offers !== undefined) admitOffers(cell)
  if ((cell.flags & quiescePending) !== 0) cell.host.quiescence?.stateChanged(cell)
  return count
}

/** An entity with a prepared transaction handles nothing else until it is decided. */
function relocks(cell: Cell): boolean {
  const locked = cell.mailbox.isEmpty ? undefined : cell.participant?.relock()
  if (locked === undefined) return false
  cell.accepted++
  handle(cell, locked)
  return true
}

/** Handles what need not wait for the running handler, and returns the count. */
function serveBlocked(cell: Cell): number {
  let count = 0
  if (cell.mustReopen) reopenResources(cell)
  if ((cell.flags & working) !== 0) handleQueuedControls(cell)
  if (cell.definition.readOnly.size === 0 && !cell.definition.isRoom) return count
  const isInHandler = (cell.flags & blocked & ~paused) === busy && cell.current !== undefined
  if (isInHandler) cell.extrasIfAny?.durable?.room?.serveUrgent()
  if (cell.definition.readOnly.size === 0) return count
  if (!isInHandler || cell.atomic?.mayRead === false || cell.current?.name === lockedName) return count
  const { accepted, host } = cell
  for (const envelope of takeQueuedReads(cell)) {
    handle(cell, envelope)
    count++
  }
  if (cell.definition.spec.answersAhead !== undefined) count += answerRepeats(cell)
  // What the actor sent itself during this turn has not scheduled another.
  if (cell.accepted !== accepted) host.clock.soon(() => host.scheduler.ready(cell))
  return count
}

function answerRepeats(cell: Cell): number {
  const repeats = takeQueuedRepeats(cell)
  for (const [queued, reader] of repeats) {
    const envelope = queued.name === callName ? dispatchReserved(cell, queued) : queued
    if (envelope instanceof Envelope) handleWrapped(cell, envelope, reader, cell.self as Self)
    else if (envelope === 'taken') cell.handled++
  }
  return repeats.size
}

/** @param wrapped replaces the handler; splitting this function instead measurably slows plain messages */
function handle(cell: Cell, envelope: Envelope, wrapped?: Handler): void {
  const { host, self } = cell
  const { origin } = envelope
  if (origin !== undefined && !origin.wanted) {
    drop(cell, envelope, 'message-unwanted')
    return
  }
  if (cell.extrasIfAny?.checkReplies !== undefined) discardCheckReplies(cell, envelope)
  const handler = wrapped ?? cell.behaviour.find(envelope.name)
  if (handler === undefined || self === undefined) {
    handleUnknown(cell, envelope)
    return
  }
  if (
    wrapped === undefined &&
    !(handler.isPlain && envelope.call === undefined && host.interceptors === undefined)
  ) {
    handleWrapped(cell, envelope, handler, self)
    return
  }
  let result: unknown
  // A stream lasts as long as its reader wants, so its duration is no latency.
  if (host.latencies !== undefined && envelope.call?.window === undefined) host.latencies.begin(cell)
  if ((cell.flags & traced) !== 0) host.traces.began(cell, envelope)
  if (host.hasGates) noteGate(cell, envelope)
  host.current = envelope
  try {
    // Call without a receiver, so `this` is unset and stack traces show the handler's own name.
    const { run } = handler
    result = handler.isAsync ? inNewContextOf(envelope, run, self) : run(self, envelope.payload)
    if ((typeof result === 'object' || typeof result === 'function') && isThenable(result)) {
      host.current = undefined
      cell.failHandler = awaitHandler(cell, envelope, result)
      host.services?.hangs.watchHandler(cell as never)
      return
    }
  } catch (error) {
    host.current = undefined
    if ((cell.flags & committing) === 0) failed(cell, envelope, error)
    else awaitHandler(cell, envelope, settled(cell, envelope, { error }))
    return
  }
  host.current = undefined
  if ((cell.flags & afterHandlerFlags) !== 0) {
    if ((cell.flags & committing) !== 0) {
      finishWrites(cell, envelope, result)
      return
    }
    if (applyHandlerFlags(cell, envelope, result)) return
  }
  cell.handled++
  host.operations.handled(cell, envelope, host.latencies?.end(cell, 'returned'))
  if (origin !== undefined) sendReply(cell, envelope, origin, result)
}

/** Runs a handler that has a schema, interceptors, a stream or a call context, or is read-only. */
function handleWrapped(cell: Cell, queued: Envelope, handler: Handler, self: Self): void {
  const envelope = queued.call === undefined ? new CallEnvelope(queued, { wrapper: queued }) : queued
  // A receipt is committed when the handler completes, which requires exclusive access.
  if (handler.isReadOnly && envelope.origin?.receipt === undefined) runReadOnly(cell, envelope, handler)
  else
    handle(cell, envelope, {
      ...handler,
      run() {
        if (!handler.isReadOnly) noteStarted(cell, envelope.call)
        return invoke({ cell, self, envelope, handler })
      },
      isAsync: false,
    })
}

/** A message without a handler may be a system message. */
function handleUnknown(cell: Cell, envelope: Envelope): void {
  if (cell.self !== undefined && holdsForOtherCode(cell, envelope)) return
  if (cell.self !== undefined && envelope.origin?.receipt !== undefined && !isCall(envelope)) {
    const error = deadLetterFault(envelope, 'message-unknown')
    awaitHandler(cell, envelope, settled(cell, envelope, { error }))
    return
  }
  if (cell.self === undefined || !envelope.name.startsWith('$')) {
    drop(cell, envelope, 'message-unknown')
    return
  }
  const taken = dispatchReserved(cell, envelope)
  if (taken === 'dropped') return
  if (taken instanceof Promise) void handlePostponed(cell, envelope, taken)
  else if (typeof taken === 'object' && 'error' in taken) failed(cell, envelope, taken.error)
  else if (taken !== 'taken') handle(cell, taken)
  else if ((cell.flags & committing) === 0) cell.handled++
  else {
    // Whatever took an ask answers it, perhaps after these writes have ended, as a stream does with a pull.
    const { name, payload, from, origin } = envelope
    const waiting = origin?.isAsk === true ? new Envelope(cell, name, payload, from, undefined) : envelope
    awaitHandler(cell, waiting, settled(cell, waiting, { reply: undefined }))
  }
}

/** The actor is busy with the message from the start, so it neither moves nor stops in between. */
async function handlePostponed(cell: Cell, envelope: Envelope, postponed: Postponed): Promise<void> {
  cell.flags |= busy
  cell.setInFlight(envelope, cell.host.scheduler.recordMs)
  const { incarnation } = cell
  const proceed = await postponed
  if (cell.incarnation !== incarnation) return
  cell.flags &= ~busy
  cell.clearInFlight()
  if (envelope.origin?.wanted === false) drop(cell, envelope, 'message-unwanted')
  else {
    const taken = proceed()
    if (taken !== 'taken') outOfContext(() => handle(cell, taken))
    else if ((cell.extrasIfAny?.durable?.fatalFault ?? cell.extrasIfAny?.durable?.staged) === undefined)
      cell.handled++
    // Something is left to write, or an earlier message's write has failed and the actor has to recover.
    else awaitHandler(cell, envelope, settled(cell, envelope, { reply: undefined }))
  }
  if ((cell.flags & busy) === 0 && !runIdleCallback(cell)) cell.wake()
}

function isCall({ name, payload }: Envelope): boolean {
  return name === callName && parseCall(payload) !== undefined
}

/** Returns a function that fails the handler early. Its own outcome is then ignored. */
function awaitHandler(
  cell: Cell,
  envelope: Envelope,
  result: PromiseLike<unknown>,
): (error: unknown) => void {
  envelope.call?.cancellable?.track()
  cell.flags |= busy
  cell.host.latencies?.suspend(cell)
  cell.setInFlight(envelope, cell.host.scheduler.recordMs)
  const { incarnation } = cell
  let hasFailed = false
  const complete = (reply: unknown): void => {
    if (cell.incarnation !== incarnation || hasFailed) return
    if ((cell.flags & committing) === 0) resume(cell, envelope, reply)
    else if (finishWrites(cell, envelope, reply)) {
      cell.flags &= ~busy
      cell.clearInFlight()
      if (!runIdleCallback(cell)) cell.wake()
    }
  }
  const fail = (error: unknown): void => {
    if (cell.incarnation !== incarnation || hasFailed) return
    hasFailed = true
    if (isUnsettled(cell)) {
      awaitHandler(cell, envelope, settled(cell, envelope, { error }))
      return
    }
    const thrown = afterStoredWrites(cell, error)
    cell.flags &= ~busy
    cell.clearInFlight()
    failed(cell, envelope, thrown)
    if (!runIdleCallback(cell)) cell.wake()
  }
  whenSettled(result, complete, fail)
  return fail
}

/** Completes a handler that returned while writes are pending. @returns whether the next message may start at once */
function finishWrites(cell: Cell, envelope: Envelope, reply: unknown): boolean {
  const outcome = cell.atomic?.commit(reply) ?? { reply }
  if ('reply' in outcome && runsAhead(cell, envelope, outcome.reply)) return true
  awaitHandler(cell, envelope, settled(cell, envelope, outcome))
  return false
}

/** Completes a handler behind an output gate, which holds its reply. Anything unusual waits for the writes instead. */
function runsAhead(cell: Cell, envelope: Envelope, result: unknown): boolean {
  const { origin } = envelope
  const { gate, atomic } = cell
  const { durable } = cell.extras
  if (gate === undefined || durable?.mayRunAhead !== true) return false
  const isRecorded = origin?.receipt === undefined || (atomic !== undefined && origin.receipt.mayRunAhead)
  if (!isRecorded || (cell.flags & (stashing | traced | replying)) !== 0) return false
  if (origin !== undefined) {
    if (cell.extras.work?.isDeferred(envelope) === true) return false
    try {
      const reply = atomic === undefined ? gate.copy(result) : result
      gate.hold((fault) => (fault === undefined ? origin.settle(reply) : origin.refuse(fault)))
    } catch {
      return false
    }
  }
  durable.endCommitting()
  cell.handled++
  cell.host.operations.handled(cell, envelope, cell.host.latencies?.end(cell, 'returned'))
  return true
}

/** A handler completes only when its writes are durable. */
async function settled(cell: Cell, envelope: Envelope, outcome: Outcome): Promise<unknown> {
  if ('error' in outcome) classifyAppFault(outcome.error, cell.host, cell.path)
  const receipt = envelope.origin?.receipt
  if (receipt !== undefined) return await receipt.complete(outcome)
  const hasFailed = 'error' in outcome
  await cell.extrasIfAny?.durable?.settle(hasFailed)
  if (hasFailed) throw outcome.error
  return outcome.reply
}

/** After a fatal persistence fault there is nothing left to wait for. */
function isUnsettled(cell: Cell): boolean {
  return (cell.flags & committing) !== 0 && cell.extrasIfAny?.durable?.fatalFault === undefined
}

function resume(cell: Cell, envelope: Envelope, reply: unknown): void {
  cell.flags &= ~busy
  cell.clearInFlight()
  if ((cell.flags & (stashing | traced | replying)) === 0 || !applyHandlerFlags(cell, envelope, reply)) {
    cell.handled++
    cell.host.operations.handled(cell, envelope, cell.host.latencies?.end(cell, 'returned'))
    if (envelope.origin !== undefined) sendReply(cell, envelope, envelope.origin, reply)
  }
  if (runIdleCallback(cell)) return
  // After an ask, the caller continues first, before the next message can change what the reply refers to.
  if (envelope.origin === undefined && cell.wantsTurn) cell.host.scheduler.readyAndRun(cell)
  else cell.wake()
}

function applyHandlerFlags(cell: Cell, envelope: Envelope, reply: unknown): boolean {
  const isStashed = (cell.flags & stashing) !== 0
  cell.flags &= ~stashing
  if ((cell.flags & replying) !== 0) flushReplies(cell)
  if (isStashed) {
    cell.host.latencies?.end(cell, 'stashed')
    addToStash(cell, envelope)
  }
  if ((cell.flags & traced) !== 0)
    cell.host.traces.handled(cell, envelope, isStashed ? 'stashed' : 'handled', reply)
  return isStashed
}

/** Reports a handler's exception to the caller and the supervisor. */
function failed(cell: Cell, envelope: Envelope, error: unknown): void {
  const { host } = cell
  classifyAppFault(error, host, cell.path)
  cell.flags &= ~stashing
  host.latencies?.end(cell, 'failed')
  host.operations.load?.note(cell, envelope.call?.metadata)
  const hasFatalFault = cell.extrasIfAny?.durable?.fatalFault !== undefined
  const directive = hasFatalFault ? 'restart' : host.supervision.directive(cell, error)
  const fault = handlerFault(error, envelope.name, cell.path)
  publishHandlerBug(
    error,
    directive,
    envelope.origin?.isAsk === true && envelope.origin.receipt?.willBeRedelivered !== true,
  )
  flushReplies(cell, fault)
  undoDeferral(cell, envelope)
  envelope.origin?.receipt?.failed(error, directive)
  cell.extras.lastRefusal = directive === 'resume' ? fault : undefined
  cell.extras.lastFailedSender = envelope.from?.path
  if (directive === 'resume' && envelope.origin?.isAsk === true) {
    // An expected failure counts as a reply.
    cell.handled++
    cell.extras.faults++
    if ((cell.flags & traced) !== 0) host.traces.handled(cell, envelope, fault.code)
    envelope.origin.refuse(fault)
    return
  }
  if (directive === 'resume') {
    if (fault.code === 'payload-refused' && envelope.call?.connection !== undefined)
      warnOnce(
        cell,
        `The schema of "${envelope.name}" has refused a seat's send, and its client is not told. An older page may be open; see the dead letters.`,
      )
    drop(cell, envelope, 'handler-failed', fault)
    return
  }
  const isUndone = cell.definition.isAtomic && directive === 'restart' && !hasFatalFault
  const remedy = isUndone ? (cell.extras.durable?.room?.failed(envelope, fault) ?? 'log') : 'restart'
  if (remedy !== 'restart') {
    // The message is undone, so a restart would only let one caller's bad input stop the entity for all.
    cell.extras.lastFault = fault
    if (remedy === 'log') logFailure(host, cell, fault, envelope.call?.metadata)
    retryOrDrop(cell, envelope, fault)
    return
  }
  // An escalation from a child may already have started the halt.
  const isEnding = (cell.flags & (down | halting)) !== 0
  cell.extras.lastFault = fault
  host.events.emit(isEnding ? 'failed-ending' : 'failed', cell, fault)
  retryOrDrop(cell, envelope, fault)
  if (isEnding) return
  cell.flags |= down
  host.supervision.failed(cell, fault, directive)
}

/** Requeues a failed message for the next incarnation up to `triesMax` attempts, then quarantines it. */
function retryOrDrop(cell: Cell, envelope: Envelope, fault: Fault): void {
  const { triesMax } = cell.definition
  const receipt = envelope.origin?.receipt
  if (receipt?.isPoisoned === true) {
    cell.host.events.emit('quarantined', cell, { message: envelope.name })
    drop(cell, envelope, 'message-poisoned', fault)
    return
  }
  if (
    triesMax === 1 ||
    envelope.name === taskName ||
    envelope.call?.window !== undefined ||
    receipt !== undefined
  ) {
    drop(cell, envelope, 'handler-failed', fault)
    return
  }
  const { extras } = cell
  const queued = toQueued(envelope)
  const tries = extras.failing?.envelope === queued ? extras.failing.tries + 1 : 1
  if (tries < triesMax) {
    extras.failing = { envelope: queued, tries }
    cell.mailbox.unshift(queued)
    return
  }
  extras.failing = undefined
  cell.host.events.emit('quarantined', cell, { message: envelope.name, tries })
  drop(cell, queued, 'message-poisoned', fault)
}
