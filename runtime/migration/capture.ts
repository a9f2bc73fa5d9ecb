// Converts a quiescent subtree to plain data for migration.
import { accountOf } from '../cell/diagnostics/accounting.ts'
import { closed, down, ended, suspended } from '../cell/cell-flags.ts'
import { CapturedSubtree } from './captured-subtree.ts'
import { subtree } from './quiesce.ts'
import { ActorTimer, timersOf } from '../handlers/actor-timer.ts'
import { watcherOf } from '../messaging/watches.ts'
import { callName, parseCall } from '../protocol/call-message.ts'
import { withSharedObjects } from './captured-objects.ts'
import type { Message } from '../protocol/call-message.ts'
import type {
  CapturedCell,
  CapturedFailing,
  CapturedMessage,
  CapturedOrigin,
  CapturedSignal,
} from './captured.ts'
import type { Cell, Signal } from '../cell/cell.ts'
import type { HandoffContext } from './captured-subtree.ts'
import type { Envelope, Origin } from '../protocol/envelope.ts'

/** Routing callbacks supplied by the migration driver. */
export interface CaptureContext extends HandoffContext {
  /** Serializes the reply address of a queued ask. */
  origin(origin: Origin): unknown
}

/**
 * Synchronously captures and detaches a quiescent root: frees its names, pauses its timers and removes it from the
 * totals. Follow with `release` to abort or `discard` to commit.
 */
export function capture(root: Cell, context: CaptureContext): CapturedSubtree {
  const { host } = root
  const { path } = root
  const cells = subtree(root)
  const indexes = new Map(cells.map((cell, index) => [cell, index]))
  const nowMs = host.clock.now()
  const captured = cells.map((cell) => captureCell(cell, { nowMs, indexes, context }))
  return new CapturedSubtree(withSharedObjects({ path, cells: captured }), cells, context)
}

interface CaptureScope {
  readonly nowMs: number
  /** Each cell's index in the capture. */
  readonly indexes: ReadonlyMap<Cell, number>
  readonly context: CaptureContext
}

function captureCell(cell: Cell, scope: CaptureScope): CapturedCell {
  const { flags, host, definition, spec, parent } = cell
  const extras = cell.extrasIfAny
  const mail = cell.mailbox.peek(cell.mailbox.count)
  const stash = extras?.stash ?? []
  const toData = (envelope: Envelope): CapturedMessage => captureMessage(cell, envelope, scope.context)
  return {
    parent: (parent === undefined ? undefined : scope.indexes.get(parent)) ?? -1,
    key: typeof cell.key === 'string' ? cell.key : host.keyBase + cell.key,
    definition: definition.name,
    version: definition.version,
    args: [...cell.args],
    spec: { ...spec, ...(spec.backoff === undefined ? {} : { backoff: { ...spec.backoff } }) },
    behaviour: cell.behaviour.name,
    isAlive: cell.self !== undefined,
    isDown: (flags & down) !== 0,
    isClosed: (flags & closed) !== 0,
    isSuspended: (flags & suspended) !== 0,
    state: definition.childList ?? cell.state,
    durable: extras?.durable?.capture(),
    handled: extras?.inbox?.capture() ?? [],
    counts: countsOf(cell),
    mailbox: mail.map(toData),
    stash: stash.map(toData),
    failing: failingOf(cell, mail, stash),
    timers: timersOf(cell).map((tick) => tick.capture(scope.nowMs)),
    signals: signalsOf(cell),
    watches: watchesOf(cell),
    isWatched: isWatchedFromOutside(cell, scope.indexes),
    lastFault: extras?.lastFault?.toJSON(),
    exit: extras?.exit,
    startsInMs: extras?.nextStartMs === undefined ? undefined : extras.nextStartMs - scope.nowMs,
    startsAlone: extras?.nextStart !== undefined,
    supervision: host.supervision.capture(cell),
  }
}

function countsOf(cell: Cell): CapturedCell['counts'] {
  const extras = cell.extrasIfAny
  const { accepted, handled } = accountOf(cell)
  return {
    accepted,
    handled,
    restarts: extras?.restarts ?? 0,
    faults: extras?.faults ?? 0,
    goodBelow: extras?.goodBelow ?? 0,
    failedBelow: extras?.failedBelow ?? 0,
    dead: [...(extras?.dead ?? [])],
    refused: [...(extras?.refused ?? [])],
  }
}

/** The source is not captured, so a message that still needs validation is marked. */
function markedIfExternal(cell: Cell, envelope: Envelope): Message {
  if (cell.definition.spec.accepts === undefined || envelope.call?.isExternal !== true) return envelope
  const { name, payload } = envelope
  const message = name === callName ? parseCall(payload) : { name, payload }
  return { name: callName, payload: { ...message, isExternal: true } }
}

function captureMessage(cell: Cell, envelope: Envelope, context: CaptureContext): CapturedMessage {
  const { from, origin } = envelope
  const { name, payload } = markedIfExternal(cell, envelope)
  return { name, payload, from: from?.path, origin: originOf(origin, context) }
}

function originOf(origin: Origin | undefined, context: CaptureContext): CapturedOrigin | undefined {
  if (origin === undefined) return undefined
  if (!origin.wanted) return { kind: 'unwanted' }
  if (origin instanceof ActorTimer) return { kind: 'tick', key: origin.key }
  return { kind: 'ask', data: context.origin(origin) }
}

/** Locates the message being retried; undefined if it has since been handled. */
function failingOf(
  cell: Cell,
  mail: readonly Envelope[],
  stash: readonly Envelope[],
): CapturedFailing | undefined {
  const failing = cell.extrasIfAny?.failing
  if (failing === undefined) return undefined
  const { envelope, tries } = failing
  const inMail = mail.indexOf(envelope)
  if (inMail >= 0) return { isStashed: false, index: inMail, tries }
  const inStash = stash.indexOf(envelope)
  return inStash < 0 ? undefined : { isStashed: true, index: inStash, tries }
}

function signalsOf(cell: Cell): CapturedSignal[] {
  return (cell.signals?.list() ?? []).map(captureSignal)
}

export function captureSignal(signal: Signal): CapturedSignal {
  switch (signal.type) {
    case 'restart':
      return { type: 'restart' }
    case 'down':
      return { type: 'down', path: signal.ref.path, exit: signal.exit }
  }
}

/** Omits terminated targets, whose `down` signals are already queued. */
function watchesOf(cell: Cell): string[] {
  const extras = cell.extrasIfAny
  const here = [...(extras?.watching?.keys() ?? [])].filter(({ flags }) => (flags & ended) === 0)
  return [...here.map(({ path }) => path), ...(extras?.watchingRemote?.keys() ?? [])]
}

function isWatchedFromOutside(cell: Cell, inside: ReadonlyMap<Cell, number>): boolean {
  for (const token of cell.extrasIfAny?.watchers?.keys() ?? []) {
    const watcher = watcherOf(token)
    if (watcher === undefined || !inside.has(watcher)) return true
  }
  return false
}
