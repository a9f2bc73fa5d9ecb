// Opens and disposes an incarnation's declared resources.
import { withOwner } from '../context.ts'
import { isThenable } from '../../base/thenable.ts'
import { runHook } from '../hook.ts'
import { ResourceOwner } from './resource-owner.ts'
import { disposeStream, hasNodeDisposer, isOpeningFile } from './stream-disposal.ts'
import type { Cell } from '../cell.ts'
import type { Flush, Guard } from './stream-disposal.ts'

/** The first of these methods that a resource has disposes it. */
const disposers = [Symbol.asyncDispose, Symbol.dispose, 'close', 'end'] as const

/** The share of the remaining time that a flush may take. The rest lets the stop or move complete. */
const flushShare = 0.9

/** The owners of an incarnation's resources, by the object that `self.resources` returns. */
const ownersOf = new WeakMap<object, Map<string, ResourceOwner>>()

/** The resources that are not yet disposed. Code of a later resource, such as a request in progress, may still use them. */
const closing = new WeakMap<Cell, object>()

/** Resources of the operating system that need more than a call of their disposer. */
export interface ResourceKind {
  /** Called as any resource begins to open. The returned function gets that resource. */
  follow(opening: Promise<unknown> | undefined): (resource: unknown) => void
  /** Undefined if the resource is of another kind. @param flush undefined in a kill */
  dispose(resource: unknown, flush: Flush | undefined, guard: Guard): Promise<void> | undefined
}

export const resourceKinds: Set<ResourceKind> = new Set()

type Opened = readonly [owner: ResourceOwner, resource: unknown]

export function resourcesOf(cell: Cell): object {
  return cell.extrasIfAny?.resources ?? closing.get(cell) ?? {}
}

/** Opens the resources in declaration order. If one fails, the halt that follows disposes the earlier ones. */
export async function openResources(cell: Cell): Promise<void> {
  const { self, definition, extras } = cell
  if (self === undefined || definition.resources.length === 0) return
  const resources: Record<string, unknown> = {}
  const owners = new Map<string, ResourceOwner>()
  extras.resources = resources
  ownersOf.set(resources, owners)
  for (const [name, open] of definition.resources) {
    const owner = new ResourceOwner(cell, name)
    const resource: unknown = await openResource(cell, owner, () => open(self))
    if (extras.resources !== resources) {
      // The actor was killed while this resource was opening.
      await dispose(cell, [[owner, resource]], undefined)
      return
    }
    resources[name] = resource
    owners.set(name, owner)
  }
}

function openResource(cell: Cell, owner: ResourceOwner, open: () => unknown): unknown {
  const result = runAs(cell, owner, open)
  const opening = isThenable(result) ? Promise.resolve(result) : undefined
  const followers = Array.from(resourceKinds, (kind) => kind.follow(opening))
  const opened = (resource: unknown): unknown => {
    for (const follow of followers) follow(resource)
    return onceOpen(resource)
  }
  return opening === undefined ? opened(result) : opening.then(opened)
}

function onceOpen(resource: unknown): unknown {
  if (!isOpeningFile(resource)) return resource
  return new Promise((resolve, reject) => {
    const done = (): void => {
      resource.off('error', reject).off('ready', done).off('close', done)
      resolve(resource)
    }
    resource.once('error', reject).once('ready', done).once('close', done)
  })
}

/** Replaces the resources of `reopensOnUndo`, which may hold changes of a message that was undone. */
export async function reopenAfterUndo(cell: Cell): Promise<void> {
  const { self, definition, extras } = cell
  const { resources } = extras
  const owners = resources && ownersOf.get(resources)
  if (self === undefined || resources === undefined || owners === undefined) return
  for (const [name, open] of definition.resources) {
    if (definition.spec.reopensOnUndo?.includes(name) !== true) continue
    const owner = new ResourceOwner(cell, name)
    const outdated: Opened = [owners.get(name) ?? owner, resources[name]]
    resources[name] = undefined
    owners.set(name, owner)
    await dispose(cell, [outdated], Infinity)
    resources[name] = await openResource(cell, owner, () => open(self))
    if (extras.resources !== resources) return await dispose(cell, [[owner, resources[name]]], undefined)
  }
}

/**
 * Disposes the resources in reverse order, and flushes the sockets and files among them. Failures are reported as
 * events; never rejects.
 * @param dueMs a deadline besides the shutdown timeouts, such as that of a move
 */
export function disposeResources(cell: Cell, dueMs: number = Infinity): Promise<void> {
  const left = { ...cell.extras.resources }
  closing.set(cell, left)
  return dispose(cell, takeResources(cell), dueMs, left)
}

/** Disposes the resources without a flush, and ends a flush that is under way. */
export function destroyResources(cell: Cell): void {
  cell.extras.endFlush?.()
  if (cell.extras.resources !== undefined) void dispose(cell, takeResources(cell), undefined)
}

function takeResources({ extras }: Cell): Opened[] {
  const { resources = {} } = extras
  extras.resources = undefined
  return Array.from(ownersOf.get(resources) ?? [], ([name, owner]): Opened => [
    owner,
    resources[name],
  ]).toReversed()
}

/** @param dueMs undefined if nothing is to be flushed @param left loses each resource as its disposal begins */
async function dispose(
  cell: Cell,
  opened: readonly Opened[],
  dueMs: number | undefined,
  left: object = {},
): Promise<void> {
  const { host, extras, spec } = cell
  const killed = Promise.withResolvers<void>()
  let limitMs = dueMs === undefined ? undefined : Math.min(dueMs, host.clock.now() + spec.shutdownMs)
  const endFlush = (): void => {
    limitMs = undefined
    killed.resolve()
  }
  if (dueMs !== undefined) extras.endFlush = endFlush
  for (const [owner, resource] of opened) {
    Reflect.deleteProperty(left, owner.name)
    const methods = Object(resource) as Partial<Record<PropertyKey, () => unknown>>
    try {
      const method = disposers.find((key) => typeof methods[key] === 'function')
      if (method === undefined) continue
      owner.beginClosing()
      const flush = limitMs === undefined ? undefined : flushOf(cell, owner, limitMs, killed.promise)
      const guard: Guard = (emit) => guarded(owner, emit)
      const result = runAs(cell, owner, () => disposeKnown(resource, flush, guard) ?? methods[method]?.())
      if (isThenable(result)) await result
    } catch (error) {
      owner.report(error)
    }
    owner.endClosing(resource)
  }
  if (extras.endFlush === endFlush) extras.endFlush = undefined
}

/** Undefined unless the resource is of a kind whose own disposer would lose data or leave something running. */
function disposeKnown(resource: unknown, flush: Flush | undefined, guard: Guard): Promise<void> | undefined {
  if (hasNodeDisposer(resource)) return disposeStream(resource, flush, guard)
  for (const kind of resourceKinds) {
    const disposal = kind.dispose(resource, flush, guard)
    if (disposal !== undefined) return disposal
  }
  return undefined
}

function flushOf(cell: Cell, { name }: ResourceOwner, limitMs: number, killed: Promise<void>): Flush {
  const { clock, timers, events } = cell.host
  for (let above: Cell | undefined = cell; above !== undefined; above = above.parent)
    limitMs = Math.min(limitMs, above.extrasIfAny?.killDueMs ?? Infinity)
  const warn = (predicate: string, details?: object): void => {
    const message = `The resource "${name}" ${predicate}`
    events.emit('log', cell, { level: 'warn', message, details: { resource: name, ...details } })
  }
  const lost = (bytes: number, reason: string): void =>
    warn(`was closed with up to ${bytes} bytes unwritten: ${reason}`, { bytes })
  return { timers, dueMs: clock.now() + flushShare * (limitMs - clock.now()), killed, lost, warn }
}

function runAs<T>(cell: Cell, owner: ResourceOwner, run: () => T): T {
  return runHook(cell.host, () => withOwner(owner, run))
}

/** A listener such as that of `readline` passes an error on to an emitter that has no listener for it. */
function guarded(owner: ResourceOwner, emit: () => boolean): boolean {
  try {
    return withOwner(owner, emit)
  } catch (error) {
    owner.report(error)
    return true
  }
}
