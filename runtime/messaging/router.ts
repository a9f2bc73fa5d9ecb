// Delivers envelopes to local mailboxes or to dead letters.
import { lockName, stepName } from '../protocol/transaction-messages.ts'
import {
  blocked,
  closed,
  detached,
  ended,
  enlisted,
  paused,
  remotelySupervised,
  traced,
  working,
} from '../cell/cell-flags.ts'
import { Envelope } from '../protocol/envelope.ts'
import { RemoteAddress } from '../contracts/remote-address.ts'
import { copyOfReply } from './copy-reply.ts'
import { unsentReply } from '../protocol/late-fault.ts'
import { Fault } from '../faults/fault.ts'
import { notQueued } from '../cell/scheduler.ts'
import {
  accessCheckIn,
  callName,
  isControl,
  messageName,
  taskName,
  withHeader,
} from '../protocol/call-message.ts'
import { reliableName } from '../protocol/system-messages.ts'
import { asDelivered } from './delivered-value.ts'
import { childOrderName } from '../contracts/remote-spawner.ts'
import type { Cell, Host } from '../cell/cell.ts'
import type { DeadReason } from './dead-letters.ts'
import type { Addressable, Origin } from '../protocol/envelope.ts'

const slowDelivery = closed | ended | traced | paused | detached | enlisted | remotelySupervised

/** Puts a message into a mailbox, or refuses it. Never throws and never runs an actor's code. */
export function deliver(cell: Cell, envelope: Envelope): void {
  if ((cell.flags & slowDelivery) !== 0 && !isOpen(cell, envelope)) return
  if (envelope.name === reliableName && cell.extrasIfAny?.inbox?.absorbsRepeat(envelope) === true) return
  if (cell.mailbox.count >= cell.definition.messagesMax && !makeRoom(cell, envelope)) return
  envelope.origin?.operation?.reached(cell)
  cell.accepted++
  if (envelope.name === callName && accessCheckIn(envelope.payload)?.goesFirst === true)
    putFirst(cell, envelope)
  else cell.mailbox.push(envelope)
  if (cell.readyMs === notQueued && ((cell.flags & blocked) === 0 || cell.hasUrgentLane))
    cell.host.scheduler.ready(cell)
}

function putFirst(cell: Cell, envelope: Envelope): void {
  cell.mailbox.unshift(envelope)
  // The search for read-only messages looks only at the newest ones, so it has to start again.
  const work = cell.extrasIfAny?.work
  if (work !== undefined) work.scannedReads = cell.accepted - cell.mailbox.count
}

/** Records a dead letter for a message with no receiver or route. */
export function rejectUndeliverable(
  host: Host,
  envelope: Envelope,
  reason: DeadReason = 'actor-unknown',
  fault?: Fault,
): void {
  host.totals.refused++
  recordDeadLetter(host, envelope, reason, fault)
}

/** Drops a message that the cell has already accepted. */
export function drop(cell: Cell, envelope: Envelope, reason: DeadReason, fault?: Fault): void {
  if (envelope.origin?.receipt?.willBeRedelivered === true) {
    // It will be redelivered, so count this attempt as handled.
    cell.handled++
    if (fault !== undefined) cell.host.operations.notHandled(envelope, () => fault)
    envelope.origin.refuse(fault ?? deadLetterFault(envelope, reason))
    return
  }
  const dead = cell.extras.dead
  dead.set(reason, (dead.get(reason) ?? 0) + 1)
  if ((cell.flags & traced) !== 0) cell.host.traces.handled(cell, envelope, reason)
  recordDeadLetter(cell.host, envelope, reason, fault)
}

/** Answers with a handler's return value, unless the reply is deferred or forwarded. */
export function sendReply(cell: Cell, envelope: Envelope, origin: Origin, reply: unknown): void {
  if (cell.extrasIfAny?.work?.isDeferred(envelope) === true) return
  const gate = cell.host.hasGates && origin.isAsk ? cell.gate : undefined
  if (gate !== undefined) {
    try {
      const copy = gate.copy(reply)
      gate.hold((fault) => (fault === undefined ? origin.settle(copy) : origin.refuse(fault)))
    } catch (error) {
      origin.refuse(unsentReply(error, `Cannot answer "${envelope.name}" from "${cell.path}"`))
    }
    return
  }
  if (cell.host.isStrict && origin.isAsk) {
    try {
      reply = checkedReply(cell, envelope, reply)
    } catch (error) {
      return origin.refuse(unsentReply(error))
    }
  }
  const mustCopy = cell.definition.isDurable && origin.isAsk && origin.serializesReply !== true
  origin.settle(mustCopy ? copyOfReply(cell, reply) : reply)
}

function checkedReply({ host, path }: Cell, { name }: Envelope, reply: unknown): unknown {
  const attempt = `answer "${name}" from "${path}"`
  const problem = host.findPayloadProblem(reply)
  if (problem === undefined) return asDelivered(host, attempt, reply)
  throw new Fault('payload-unencodable', `Cannot ${attempt}: ${problem.path} is ${problem.what}`, {
    hint: 'Reply with plain data, refs, or a Fault.',
  })
}

/** Replays a dead letter as a tell, since any ask has already settled. */
export function resend(letter: Envelope, cell: Cell): void {
  // A dead letter has its payload as it came, before any schema.
  const { name, payload } = withHeader(
    { name: letter.name, payload: letter.payload },
    { isExternal: letter.call?.isExternal },
  )
  deliver(cell, new Envelope(cell, name, payload, letter.from, undefined))
}

function isOpen(cell: Cell, envelope: Envelope): boolean {
  if ((cell.flags & detached) !== 0) {
    forwardToRemote(cell, envelope)
    return false
  }
  if (envelope.name === childOrderName && (cell.flags & remotelySupervised) !== 0) {
    cell.host.supervision.ordered(cell, envelope)
    return false
  }
  if ((cell.flags & traced) !== 0) cell.host.traces.sent(cell, envelope)
  if (
    (envelope.name === stepName || envelope.name === lockName) &&
    cell.participant?.intercept(envelope) === true
  )
    return false
  if (isAwaitedControl(cell, envelope)) return true
  if ((cell.flags & (closed | ended)) === 0) {
    if ((cell.flags & paused) !== 0) cell.host.quiescence?.arrived(cell, envelope)
    return true
  }
  refuse(cell, envelope, cell.extrasIfAny?.exit?.cause === 'killed' ? 'actor-killed' : 'actor-stopped')
  return false
}

/** Routes a local message for a cell that is moving or has moved. */
function forwardToRemote(cell: Cell, envelope: Envelope): void {
  const { name, payload, from, origin, isFromPeer } = envelope
  const remoteAddress = new RemoteAddress(cell.path)
  cell.host.remoting?.send(
    remoteAddress,
    new Envelope(remoteAddress, name, payload, from, origin, isFromPeer),
  )
}

function isAwaitedControl(cell: Cell, { name }: Envelope): boolean {
  return (cell.flags & working) !== 0 && isControl(name)
}

function makeRoom(cell: Cell, envelope: Envelope): boolean {
  if (isAwaitedControl(cell, envelope)) return true
  const overflow = cell.definition.overflow
  if (overflow === 'drop-oldest') {
    const oldest = takeOldest(cell)
    if (oldest !== undefined) drop(cell, oldest, 'message-dropped')
    return true
  }
  refuse(cell, envelope, overflow === 'reject' ? 'mailbox-full' : 'message-dropped')
  return false
}

/** Skips task results, which are never dropped. */
function takeOldest({ mailbox }: Cell): Envelope | undefined {
  const results: Envelope[] = []
  let oldest = mailbox.shift()
  for (; oldest?.name === taskName; oldest = mailbox.shift()) results.push(oldest)
  for (const result of results.toReversed()) mailbox.unshift(result)
  return oldest
}

function refuse(cell: Cell, envelope: Envelope, reason: DeadReason): void {
  cell.host.totals.refused++
  const refused = cell.extras.refused
  refused.set(reason, (refused.get(reason) ?? 0) + 1)
  recordDeadLetter(cell.host, envelope, reason)
}

function recordDeadLetter(host: Host, envelope: Envelope, reason: DeadReason, fault?: Fault): void {
  host.deadLetters.add(reason, envelope, fault)
  // Building a fault for every lost tell would slow a flood of them.
  if (reason !== 'actor-stopped')
    host.operations.notHandled(
      envelope,
      () => fault ?? { code: reason, message: `"${envelope.to.path}": ${causes[reason][0]}` },
    )
  envelope.origin?.refuse(fault ?? withFailure(host, envelope, deadLetterFault(envelope, reason)))
}

/** Adds the reason why the receiver failed, if this thread knows it. */
function withFailure(host: Host, { to }: Envelope, fault: Fault): Fault {
  if (fault.code !== 'actor-failed' && fault.code !== 'entity-cooling') return fault
  const exit = (to as Partial<Cell>).extrasIfAny?.exit
  const failure = exit?.cause === 'failed' ? exit.fault : host.asks.failureOf?.(to.path)
  if (failure === undefined) return fault
  // Only other code helps, so the caller is told what is wrong instead of being told to wait.
  if (failure.code === 'upgrade-failed' && failure.details?.['needsNewerCode'] !== true)
    return Fault.from(failure)
  return new Fault(fault.code, `${fault.message}. ${failure.message}`, {
    hint: failure.hint,
    details: {
      failure: failure.code,
      ...(failure.details?.['needsNewerCode'] === true && { isTransient: true }),
    },
    cause: Fault.from(failure),
  })
}

const causes: Record<DeadReason, readonly [how: string, hint: string]> = {
  'actor-unknown': ['no such actor', 'Spawn it first, or look for its path with "ls".'],
  'actor-stopped': ['the actor is stopping or has stopped', 'Watch the ref to learn when an actor ends.'],
  'actor-failed': [
    'the actor has failed permanently',
    'Find the failure with "why", fix it and spawn the actor again.',
  ],
  'actor-killed': [
    'the actor was killed',
    'Spawn it again, or let a supervisor do so with restart "permanent".',
  ],
  'mailbox-full': ['its mailbox is full', 'Use offer, which waits for room, or raise mailbox.messagesMax.'],
  'message-dropped': [
    'its mailbox was full and the overflow policy dropped the message',
    'Use offer, which waits for room, or raise mailbox.messagesMax.',
  ],
  'message-unknown': ['its behaviour has no such message', 'List its messages with "info".'],
  'message-unwanted': [
    'it expired or was cancelled',
    'Increase the timeout, or find out why the actor is slow.',
  ],
  'handler-failed': ['its handler failed', 'Find the failure with "why" and fix the handler.'],
  'message-poisoned': [
    'its handler failed on every attempt',
    'Inspect it with "dead", fix the handler and replay it.',
  ],
  'wire-full': [
    'the send queue to its thread is full',
    'Use offer for backpressure, or inspect the slow thread with "threads".',
  ],
  'payload-unencodable': [
    'its payload cannot be serialized',
    'Send plain data, Map, Set, Date, bytes, refs or Faults.',
  ],
  'thread-lost': [
    'its thread was lost',
    'Treat the outcome as unknown; retry only if the message is idempotent.',
  ],
  'node-lost': [
    'a node on its route was lost',
    'Treat the outcome as unknown; retry only if the message is idempotent.',
  ],
  'entities-full': [
    'the limit of active entities or of their memory is reached, and none is idle',
    'Retry, use offer, which waits for room, or raise residentMax or the memory limit.',
  ],
  'entity-cooling': [
    'the entity failed and cannot be reactivated until its cooldown ends',
    'Find the failure with "why", fix it and retry later.',
  ],
  'entity-unhosted': [
    'the node that has its shard has not loaded its definition',
    'Load its file on that node, or on all trusted nodes; see "nodes".',
  ],
  'senders-full': [
    'it has reached its limit of reliable senders',
    'Send through fewer actors, or give each sender another receiver.',
  ],
  'sender-elsewhere': [
    'the source node does not host its sender',
    'Retry if the message is idempotent; if this recurs, check actor locations with "homes".',
  ],
  'message-denied': [
    "the receiving node's message policy denies it",
    'Find the rule with "message-policy check".',
  ],
  'handler-abandoned': ['the actor terminated while handling it', 'Treat the outcome as unknown.'],
}

const unknowns: ReadonlySet<DeadReason> = new Set(['handler-abandoned', 'thread-lost', 'node-lost'])

/** Builds the fault reported to the sender of a dead letter. */
export function deadLetterFault(
  envelope: { readonly to: Addressable; readonly name: string },
  reason: DeadReason,
): Fault {
  const [how, hint] = causes[reason]
  return new Fault(reason, `Cannot deliver "${messageName(envelope)}" to "${envelope.to.path}": ${how}`, {
    hint,
    ...(unknowns.has(reason) ? { outcome: 'unknown' as const } : {}),
  })
}
