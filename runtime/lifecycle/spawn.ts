// Creates, registers and starts actors.
import { startIncarnation } from './start.ts'
import { Cell } from '../cell/cell.ts'
import {
  booting,
  closed,
  detached,
  down,
  ended,
  halting,
  paused,
  quiescePending,
  remotelySupervised,
  settling,
  recovering,
} from '../cell/cell-flags.ts'
import { outsideOfActors } from '../cell/context.ts'
import { compiled } from '../definitions/definition.ts'
import { finish, halt } from './termination.ts'
import { failedExit } from '../protocol/exit.ts'
import { Fault } from '../faults/fault.ts'
import { withoutMessageContext } from '../cell/hook.ts'
import { checkName, checkPath, pathBytesMax } from '../contracts/path.ts'
import { journalMissing } from '../durable/recovery.ts'
import { refOf } from '../messaging/ref.ts'
import { strictRootArgs } from './strict-spawn.ts'
import { markUnready, queueBehindUnready, recoversChildren, retriesFailedStart } from './start-order.ts'
import type { EventKind } from '../cell/diagnostics/event-log.ts'
import type { ActorDefinition } from '../definitions/definition.ts'
import type { LocalRef } from '../messaging/ref.ts'
import type { SpawnOptions } from '../definitions/actor.ts'
import type { RespawnOptions } from '../definitions/supervision.ts'

/** Maximum actors per runtime. That many idle actors take about 4 GB. */
export const actorsMax = 10_000_000
/** Maximum depth of a supervision tree. Stopping is recursive. */
export const treeDepthMax = 256

/** Sharing the empty array saves 32 bytes per actor. */
const noArgs: readonly unknown[] = Object.freeze([])

export interface SpawnRequest {
  readonly definition: unknown
  readonly options: string | SpawnOptions | undefined
  readonly args: readonly unknown[]
  /** Node-assigned number for a root's generated name. */
  readonly number?: number | undefined
  /** A node generated the name, so it may contain reserved characters. */
  readonly isNamedByNode?: boolean
}

/**
 * Spawns without waiting. A synchronous start failure removes the child and throws; a later one goes to its
 * supervisor.
 */
export function spawnNow(parent: Cell, request: SpawnRequest): LocalRef {
  const cell = createCell(parent, request)
  const { spec, resources, isDurable } = cell.definition
  const isSynchronous = spec.started === undefined && resources.length === 0 && !isDurable
  const fault =
    isSynchronous && (cell.flags & recovering) === 0 ? startWithoutHook(cell) : startWithHook(cell)
  if (fault === undefined) return refOf(cell)
  halt(cell, failedExit(fault), (exit) => finish(cell, exit))
  throw fault
}

const handledByCaller = (): boolean => true

/** Fast path that avoids two closures. */
function startWithoutHook(cell: Cell): Fault | undefined {
  startIncarnation(cell, handledByCaller)
  return (cell.flags & down) === 0 ? undefined : cell.extras.lastFault
}

function startWithHook(cell: Cell): Fault | undefined {
  let isNow = true
  let thrown: Fault | undefined
  withoutMessageContext(cell.host, () =>
    startIncarnation(cell, (result) => {
      if (!isNow || typeof result === 'string' || retriesFailedStart(cell, result)) return false
      thrown = result
      return true
    }),
  )
  isNow = false
  return thrown
}

/**
 * Starts a child and waits until its `started` hook has ended; a failed start leaves nothing behind. In a tree that has
 * run before, it also resolves for a child that will start later: see `start-order.ts`.
 */
export function spawnAndWait(parent: Cell, request: SpawnRequest): Promise<LocalRef> {
  const cell = createCell(parent, request)
  if ((cell.flags & recovering) !== 0 && queueBehindUnready(cell)) return Promise.resolve(refOf(cell))
  return new Promise((resolve, reject) => {
    startIncarnation(cell, (result, directive) => {
      const mayRestart = directive === 'restart' && (cell.flags & closed) === 0
      if (mayRestart && typeof result !== 'string' && retriesFailedStart(cell, result)) {
        markUnready(cell)
        resolve(refOf(cell))
        return false
      }
      if (result === 'begun') resolve(refOf(cell))
      else if (result === 'abandoned') reject(abandonedFault(cell))
      else {
        // Report a start that was stopped meanwhile as abandoned, so the caller does not retry.
        const fault = (cell.flags & closed) === 0 ? result : abandonedFault(cell, result)
        halt(cell, failedExit(result), (exit) => {
          finish(cell, exit)
          reject(fault)
        })
      }
      return true
    })
  })
}

function abandonedFault(cell: Cell, cause?: Fault): Fault {
  return new Fault('start-abandoned', `Cannot start "${cell.path}": it was terminated during startup`, {
    hint: 'Find the cause with "why", and spawn it again if needed.',
    ...(cause === undefined ? {} : { cause }),
  })
}

/**
 * Activates an entity; its supervisor handles start failures. Inside a hook the start is deferred, so chained
 * activations cannot overflow the stack.
 * @throws {Fault} `actor-stopped` `actors-full` `name-invalid` `name-taken`; nothing is left behind
 */
export function activate(parent: Cell, request: SpawnRequest): Cell {
  const cell = createCell(parent, request, 'activated')
  const { host } = cell
  const { incarnation } = cell
  const start = (): void => {
    if (cell.incarnation === incarnation && (cell.flags & (ended | halting)) === 0) startIncarnation(cell)
  }
  if (host.hooks > 0) host.clock.soon(outsideOfActors(start))
  else withoutMessageContext(host, start)
  return cell
}

/** Creates and links a cell without starting it. */
function createCell(parent: Cell, request: SpawnRequest, kind: EventKind = 'spawned'): Cell {
  const { host } = parent
  const definition = compiled(request.definition)
  const { options } = request
  const name = typeof options === 'string' ? options : options?.name
  checkCapacity(parent, name ?? definition.name)
  const spec = host.supervision.childSpec(
    definition,
    typeof options === 'object' ? options : undefined,
    parent,
  )
  if (definition.isDurable) checkDurable(parent, name, definition)
  const key = name ?? (request.number === undefined ? ++host.totals.spawned : request.number - host.keyBase)
  let args = request.args.length === 0 ? noArgs : request.args
  if (host.isStrict && parent.parent === undefined && args !== noArgs)
    args = strictRootArgs(host, definition, args)
  const cell = new Cell({ host, parent, key }, definition, { spec, args })
  host.traces.adopt(cell, false)
  if (name !== undefined) {
    claimName(cell, name, request.isNamedByNode === true)
    host.totals.spawned++
  } else if (cell.hasName) host.registry.set(cell.path, cell)
  parent.link(cell)
  host.totals.actors++
  cell.flags |= parent.flags & settling
  const hasRun = (options as RespawnOptions | undefined)?.hasRun
  if (recoversChildren(parent) || hasRun === true) cell.flags |= recovering | (parent.flags & booting)
  else if (hasRun === 'declared') cell.flags |= recovering | booting
  if (spec.remoteParent !== undefined) cell.flags |= remotelySupervised
  if ((parent.flags & (paused | quiescePending)) !== 0) host.quiescence?.spawned(cell)
  host.events.emit(kind, cell)
  return cell
}

function claimName(cell: Cell, name: string, isChecked: boolean): void {
  const isRoot = cell.parent?.parent === undefined
  if (isRoot && !isChecked) checkPath(name)
  else if (!isRoot) checkName(name)
  const { registry } = cell.host
  const { path } = cell
  // An ancestor may have a generated name, so check only the total length.
  if (path.length > pathBytesMax) checkPath(path)
  if (registry.has(path)) {
    throw new Fault('name-taken', `Cannot spawn "${path}": an actor already exists at that path`, {
      hint: 'Choose another name, or stop the existing actor and wait for it to terminate.',
    })
  }
  registry.set(path, cell)
  cell.host.givenUp.forget(path)
}

/** The path is the journal key, so it must be stable across runs. */
function checkDurable(parent: Cell, name: string | undefined, { name: definition }: ActorDefinition): void {
  const { host } = parent
  if (host.durability === undefined) throw journalMissing(name ?? definition)
  let above: Cell | undefined = parent
  while (above?.parent !== undefined && typeof above.key === 'string') above = above.parent
  if (name !== undefined && above?.parent === undefined) return
  throw new Fault(
    'durable-unnamed',
    `Cannot spawn "${name ?? definition}" under "${parent.path}": it is durable, and its path would not be the same after a restart`,
    { hint: 'Name the actor and all its ancestors.' },
  )
}

function checkCapacity(parent: Cell, name: string): void {
  const { actors } = parent.host.totals
  if ((parent.flags & (ended | down | halting | closed | detached)) !== 0) {
    const where = parent.parent === undefined ? `on node "${parent.host.name}"` : `under "${parent.path}"`
    throw new Fault('actor-stopped', `Cannot spawn "${name}" ${where}: it is stopping`, {
      hint: 'Spawn children before the actor starts stopping.',
    })
  }
  if (actors >= actorsMax) {
    throw new Fault('actors-full', `Cannot spawn "${name}": ${actors} of ${actorsMax} actors are running`, {
      hint: 'Stop actors that are not needed, or spread them over more nodes.',
    })
  }
  let depth = 0
  for (let above = parent.parent; above !== undefined; above = above.parent) depth++
  if (depth >= treeDepthMax) {
    throw new Fault(
      'tree-too-deep',
      `Cannot spawn "${name}": its parent is ${depth} of ${treeDepthMax} levels deep`,
      {
        hint: 'Spawn it from an actor further up.',
      },
    )
  }
}
