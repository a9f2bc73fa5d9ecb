// Rebuilds a captured subtree in this runtime, paused.
import { RestoredSubtree, removeRestoredCell } from './restored-subtree.ts'
import { Cell, keysPerThread } from '../cell/cell.ts'
import {
  closed,
  down,
  ended,
  paused,
  remotelySupervised,
  resourcesClosed,
  suspended,
} from '../cell/cell-flags.ts'
import { escapeText } from '../faults/escape.ts'
import { Fault } from '../faults/fault.ts'
import { runHook } from '../cell/hook.ts'
import { actorsMax } from '../lifecycle/spawn.ts'
import { countCell } from './captured-subtree.ts'
import { restoreDurable } from '../durable/recovery.ts'
import { addNewFields, gainsFields } from '../durable/state/state-fields.ts'
import { inboxOf } from '../durable/reliable/inbox.ts'
import { Envelope } from '../protocol/envelope.ts'
import { adoptRef, refOf } from '../messaging/ref.ts'
import { restoreTimer } from '../handlers/actor-timer.ts'
import { watchCell, watchRemote } from '../messaging/watches.ts'
import { withRestoredObjects } from './captured-objects.ts'
import { copyData } from '../base/copy-data.ts'
import type { Captured, CapturedCell, CapturedMessage, CapturedSignal } from './captured.ts'
import type { Host, Signal } from '../cell/cell.ts'
import type { ActorDefinition, Behaviour } from '../definitions/definition.ts'
import type { Ref } from '../definitions/actor.ts'
import type { RestoredTimer } from './restored-subtree.ts'
import type { Origin, Addressable } from '../protocol/envelope.ts'
import type { ActorTimer } from '../handlers/actor-timer.ts'

/**
 * Validates a capture and builds it under the guardian. It is counted and registered, but must not receive messages
 * until `activate`; `dispose` removes it.
 * @throws {Fault} `definition-unknown` from `definitionOf` · `definition-differs` incompatible state version
 * @throws {Fault} `behaviour-unknown` `name-taken` `actors-full` `actor-stopped` it cannot be hosted here
 * @throws {Fault} `upgrade-failed` the definition's `upgrade` threw
 */
export function restore(
  host: Host,
  guardian: Cell,
  captured: Captured,
  context: RestoreContext,
): RestoredSubtree {
  checkCapacity(host, guardian, captured)
  const plans = withRestoredObjects(captured).cells.map((cell) =>
    planOf({ host, path: captured.path }, cell, context),
  )
  const cells: Cell[] = []
  for (const plan of plans) cells.push(createCell(host, guardian, cells, plan))
  try {
    checkNames(host, captured.path, cells)
  } catch (fault) {
    cells[0]?.parent?.unlink(cells[0])
    throw fault
  }
  const populated: Cell[] = []
  try {
    const ticks = plans.flatMap((plan, index) => {
      const cell = cells[index] as Cell
      const own = populateCell(cell, plan, context)
      populated.push(cell)
      return own
    })
    restoreWatches(cells, plans, context)
    const restored = new RestoredSubtree(captured, cells, ticks)
    restored.converted = new Set(cells.filter((_, index) => plans[index]?.isConverted))
    return restored
  } catch (error) {
    // The capture is malformed: roll back the partial restore.
    const half = cells[populated.length]
    if (half?.hasName === true) host.registry.delete(half.path)
    for (const cell of populated) removeRestoredCell(cell)
    cells[0]?.parent?.unlink(cells[0])
    throw error
  }
}

interface Attempt {
  readonly host: Host
  /** The root's path. */
  readonly path: string
}

function planOf({ host, path }: Attempt, data: CapturedCell, context: RestoreContext): Plan {
  const attempt = `Cannot restore "${path}"`
  const definition = context.definitionOf(data.definition, data.version)
  if (Fault.is(definition)) throw definition
  const isOld = checkVersion(attempt, data, definition)
  if (definition.childList !== undefined && data.isAlive) {
    checkChildren(attempt, data, definition.childList.digest)
    return {
      data,
      definition,
      behaviour: definition.on,
      state: definition.spec.state?.(),
      isConverted: false,
    }
  }
  const state = isOld && data.isAlive ? runHook(host, () => upgraded(attempt, data, definition)) : data.state
  let hasNewFields = false
  if (data.durable !== undefined && data.durable.isReshaped !== true) {
    const { removed } = data.durable
    const initial = runHook(host, () => definition.spec.state?.(...data.args))
    hasNewFields = gainsFields(initial, removed) && addNewFields(state, initial, removed).length > 0
  }
  const behaviour = definition.behaviours.get(data.behaviour)
  if (behaviour === undefined) {
    throw new Fault(
      'behaviour-unknown',
      `${attempt}: "${data.definition}" has no behaviour "${escapeText(data.behaviour, 64)}" here`,
      {
        hint: `Load a version here that has it, or let the actor become one of: ${[...definition.behaviours.keys()].join(', ')}.`,
      },
    )
  }
  return { data, definition, behaviour, state, isConverted: isOld || hasNewFields }
}

/** Returns whether the state needs an upgrade. */
function checkVersion(attempt: string, data: CapturedCell, { version, spec }: ActorDefinition): boolean {
  if (version === data.version) return false
  if (version > data.version && spec.upgrade !== undefined) return true
  const why = version < data.version ? 'which is older' : 'which has no upgrade'
  throw new Fault(
    'definition-differs',
    `${attempt}: it is "${data.definition}" of version ${data.version}, and version ${version} is loaded here, ${why}`,
    {
      hint: 'Load the same version here, or a newer one with an upgrade.',
      details: { definition: data.definition, version: data.version, loaded: version },
    },
  )
}

/** A moved supervisor does not start again, so it would go on with the children of the release that it comes from. */
function checkChildren(attempt: string, data: CapturedCell, ownDigest: string): void {
  const { digest } = Object(data.state) as { readonly digest?: unknown }
  if (digest === ownDigest) return
  throw new Fault(
    'definition-differs',
    `${attempt}: the supervisor "${data.definition}" lists other children, options or arguments here`,
    {
      hint: 'After a release that changes the list, stop the tree and spawn it again. Otherwise, keep values that vary by process out of args.',
    },
  )
}

function upgraded(attempt: string, data: CapturedCell, { spec }: ActorDefinition): unknown {
  try {
    // Siblings may share an object, which each upgrade must see unconverted.
    return spec.upgrade?.(copyData(data.state), data.version)
  } catch (error) {
    throw Fault.wrap(
      error,
      'upgrade-failed',
      `${attempt}: cannot upgrade "${data.definition}" from version ${data.version}`,
    )
  }
}

function checkCapacity(host: Host, guardian: Cell, { path, cells }: Captured): void {
  const attempt = `Cannot restore "${path}" on node "${host.name}"`
  if ((guardian.flags & (closed | ended)) !== 0) {
    throw new Fault('actor-stopped', `${attempt}: the node is stopping`, {
      hint: 'Move it to another node or thread.',
    })
  }
  if (host.totals.actors + cells.length > actorsMax) {
    throw new Fault(
      'actors-full',
      `${attempt}: ${host.totals.actors} of ${actorsMax} actors exist, and the move adds ${cells.length}`,
      {
        hint: 'Move it to another node or thread.',
      },
    )
  }
}

/** Creates and links an empty cell with a fresh incarnation counter. */
function createCell(host: Host, guardian: Cell, cells: readonly Cell[], { data, definition }: Plan): Cell {
  const parent = data.parent < 0 ? guardian : (cells[data.parent] ?? guardian)
  const key = typeof data.key === 'string' ? data.key : data.key - host.keyBase
  const cell = new Cell({ host, parent, key }, definition, {
    spec: Object.freeze(data.spec),
    args: data.args,
  })
  parent.link(cell)
  return cell
}

function checkNames(host: Host, path: string, cells: readonly Cell[]): void {
  const [root] = cells
  if (root === undefined) return
  const taken = cells.find((cell) => cell.hasName && host.registry.has(cell.path)) ?? findDuplicateRoot(root)
  if (taken === undefined) return
  throw new Fault('name-taken', `Cannot restore "${path}": an actor already exists at "${taken.path}"`, {
    hint: 'Stop the existing actor, wait for it to terminate, then retry the move.',
  })
}

/** An anonymous root is not in the registry, so its siblings must be scanned. */
function findDuplicateRoot(root: Cell): Cell | undefined {
  if (root.hasName) return undefined
  const { path } = root
  return root.parent
    ?.children()
    .find((other) => other !== root && other.key === root.key && other.path === path)
}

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
  readonly isConverted: boolean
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
  cell.flags = flagsOf(data) | (data.spec.remoteParent === undefined ? 0 : remotelySupervised)
  host.traces.adopt(cell, true)
  cell.behaviour = plan.behaviour
  cell.state = plan.state
  if (data.isAlive) cell.self = host.makeSelf(cell)
  if (data.isAlive && plan.definition.resources.length > 0) cell.flags |= resourcesClosed
  if (data.durable !== undefined) cell.extras.durable = restoreDurable(cell, data.durable)
  for (const handled of data.handled) inboxOf(cell).keep(handled)
  if (cell.hasName) {
    host.registry.set(cell.path, cell)
    host.givenUp.forget(cell.path)
  } else if (!host.refs.isEmpty) adoptRef(cell)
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
  const { restarts, faults, goodBelow, failedBelow, dead, refused } = counts
  if (dead.length > 0) for (const [reason, letters] of dead) cell.extras.dead.set(reason, letters)
  if (refused.length > 0) for (const [reason, letters] of refused) cell.extras.refused.set(reason, letters)
  if (restarts > 0) cell.extras.restarts = restarts
  if (faults > 0) cell.extras.faults = faults
  if (goodBelow > 0) cell.extras.goodBelow = goodBelow
  if (failedBelow > 0) cell.extras.failedBelow = failedBelow
  if (lastFault !== undefined) cell.extras.lastFault = Fault.from(lastFault)
  if (exit !== undefined) cell.extras.exit = exit
}
