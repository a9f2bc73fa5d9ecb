// Populates restored cells from their captured data.
import { keysPerThread } from './cell.ts'
import { closed, down, paused, suspended } from './cell-flags.ts'
import { countCell } from './departure.ts'
import { restoreDurable } from './durable/recovery.ts'
import { inboxOf } from './durable/inbox.ts'
import { Envelope } from './envelope.ts'
import { Fault } from './fault.ts'
import { refOf } from './ref.ts'
import { restoreTimer } from './tick.ts'
import { watchCell, watchRemote } from './watches.ts'
import type { Ref } from './actor.ts'
import type { RestoredTimer } from './arrival.ts'
import type { CapturedCell, CapturedMessage, CapturedSignal } from './captured.ts'
import type { Cell, Signal } from './cell.ts'
import type { ActorDefinition, Behaviour } from './definition.ts'
import type { Origin, Addressable } from './envelope.ts'
import type { ActorTimer } from './tick.ts'

/** Definitions and routing supplied by the migration driver. */
export interface RestoreContext {
  /** The definition that is loaded here under a name; a fault if there is none. */
  definitionOf(name: string, version: number): ActorDefinition | Fault
  /** Rebuilds a reply address serialized by `CaptureContext.origin`. */
  origin(data: unknown): Origin
  /** Resolves a queued message's sender. */
  party(path: string): Addressable
  ref(path: string): Ref
  /** Watches an actor outside the subtree through `notifyRemoteExit`, even if the source already did. */
  watches(cell: Cell, path: string): () => void
  /** Registers that `cell` has watchers outside the subtree. */
  watched(cell: Cell): void
}

/** A validated and upgraded cell, ready to create. */
export interface Plan {
  readonly data: CapturedCell
  readonly definition: ActorDefinition
  readonly behaviour: Behaviour
  readonly state: unknown
}

/** The origin of an expired or cancelled message. */
const unwanted: Origin = Object.freeze({
  isAsk: false,
  wanted: false,
  cause: undefined,
  settle: () => undefined,
  refuse: () => undefined,
})

/** Populates, counts and registers a cell. Returns its timers, not yet started. */
export function populateCell(cell: Cell, plan: Plan, context: RestoreContext): RestoredTimer[] {
  const { data } = plan
  const { host } = cell
  cell.incarnation = 1
  cell.flags = flagsOf(data)
  cell.behaviour = plan.behaviour
  cell.state = plan.state
  if (data.isAlive) cell.self = host.makeSelf(cell)
  if (data.durable !== undefined) cell.extras.durable = restoreDurable(cell, data.durable)
  for (const handled of data.handled) inboxOf(cell).keep(handled)
  if (cell.hasName) host.registry.set(cell.path, cell)
  // Avoid reusing a generated name. Other threads' ranges cannot collide.
  if (typeof cell.key === 'number' && cell.key > 0 && cell.key < keysPerThread)
    host.totals.spawned = Math.max(host.totals.spawned, cell.key)
  const ticks = restoreTimers(cell, data)
  restoreMail(cell, data, { ticks, context })
  for (const signal of data.signals) cell.signal(restoreSignal(signal, context))
  restoreHistory(cell, data)
  host.supervision.restore(cell, data.supervision)
  countCell(cell, 1)
  if (data.isWatched) context.watched(cell)
  return data.timers.flatMap(({ key, remainingMs }) => {
    const tick = ticks.get(key)
    return tick === undefined || remainingMs === undefined ? [] : [{ tick, remainingMs }]
  })
}

/** Call after all cells exist. */
export function restoreWatches(
  cells: readonly Cell[],
  plans: readonly Plan[],
  context: RestoreContext,
): void {
  const inside = new Map(cells.map((cell) => [cell.path, cell]))
  for (const [index, { data }] of plans.entries()) {
    const watcher = cells[index]
    if (watcher === undefined) continue
    for (const path of data.watches) {
      const target = inside.get(path)
      if (target === undefined)
        watchRemote(watcher, { ref: context.ref(path) }, () => context.watches(watcher, path))
      else watchCell(watcher, target, refOf(target))
    }
  }
}

function flagsOf(data: CapturedCell): number {
  return paused | (data.isDown ? down : 0) | (data.isClosed ? closed : 0) | (data.isSuspended ? suspended : 0)
}

function restoreTimers(cell: Cell, data: CapturedCell): Map<string, ActorTimer> {
  const waiting = new Set<string>()
  for (const { origin } of [...data.mailbox, ...data.stash])
    if (origin?.kind === 'tick') waiting.add(origin.key)
  return new Map(data.timers.map((timer) => [timer.key, restoreTimer(cell, timer, waiting.has(timer.key))]))
}

interface MailboxScope {
  readonly ticks: ReadonlyMap<string, ActorTimer>
  readonly context: RestoreContext
}

function restoreMail(cell: Cell, data: CapturedCell, scope: MailboxScope): void {
  const mail = data.mailbox.map((message) => restoreMessage(cell, message, scope))
  const stash = data.stash.map((message) => restoreMessage(cell, message, scope))
  cell.accepted = data.counts.accepted
  cell.handled = data.counts.handled
  for (const envelope of mail) cell.mailbox.push(envelope)
  if (stash.length > 0) cell.extras.stash = stash
  const { failing } = data
  const envelope = failing === undefined ? undefined : (failing.isStashed ? stash : mail)[failing.index]
  if (failing !== undefined && envelope !== undefined)
    cell.extras.failing = { envelope, tries: failing.tries }
}

function restoreMessage(cell: Cell, message: CapturedMessage, { ticks, context }: MailboxScope): Envelope {
  const { name, payload, from } = message
  return new Envelope(
    cell,
    name,
    payload,
    from === undefined ? undefined : context.party(from),
    originOf(message),
  )

  function originOf({ origin }: CapturedMessage): Origin | undefined {
    if (origin === undefined) return undefined
    if (origin.kind === 'ask') return context.origin(origin.data)
    return origin.kind === 'tick' ? (ticks.get(origin.key) ?? unwanted) : unwanted
  }
}

function restoreSignal(signal: CapturedSignal, context: RestoreContext): Signal {
  if (signal.type === 'restart') return signal
  return { type: 'down', ref: context.ref(signal.path), exit: signal.exit, watched: undefined }
}

/** Sets only non-default values, to avoid allocating `extras`. */
function restoreHistory(cell: Cell, { counts, lastFault, exit }: CapturedCell): void {
  const { restarts, faults = 0, goodBelow = 0, failedBelow = 0, dead, refused } = counts
  if (dead.length > 0) for (const [reason, letters] of dead) cell.extras.dead.set(reason, letters)
  if (refused.length > 0) for (const [reason, letters] of refused) cell.extras.refused.set(reason, letters)
  if (restarts > 0) cell.extras.restarts = restarts
  if (faults > 0) cell.extras.faults = faults
  if (goodBelow > 0) cell.extras.goodBelow = goodBelow
  if (failedBelow > 0) cell.extras.failedBelow = failedBelow
  if (lastFault !== undefined) cell.extras.lastFault = Fault.from(lastFault)
  if (exit !== undefined) cell.extras.exit = exit
}
