// Opens and disposes an incarnation's declared resources.
import { Fault } from '../fault.ts'
import { isThenable } from '../thenable.ts'
import { runHook, runOwnedHook } from './hook.ts'
import type { Cell } from '../cell.ts'

/** The first of these methods that a resource has disposes it. */
const disposers = [Symbol.asyncDispose, Symbol.dispose, 'close', 'end'] as const

/** Opens the resources in declaration order. If one fails, the halt that follows disposes the earlier ones. */
export async function openResources(cell: Cell): Promise<void> {
  const { host, self, definition, extras } = cell
  if (self === undefined || definition.resources.length === 0) return
  const resources: Record<string, unknown> = {}
  extras.resources = resources
  for (const [name, open] of definition.resources) {
    const resource: unknown = await runHook(host, () => open(self))
    if (extras.resources !== resources) {
      // The actor was killed while this resource was opening.
      await dispose(cell, [[name, resource]])
      return
    }
    resources[name] = resource
  }
}

/** Replaces the resources of `reopensOnUndo`, which may hold changes of a message that was undone. */
export async function reopenAfterUndo(cell: Cell): Promise<void> {
  const { self, definition, extras } = cell
  const { resources } = extras
  for (const [name, open] of definition.resources) {
    if (
      self === undefined ||
      resources === undefined ||
      definition.spec.reopensOnUndo?.includes(name) !== true
    )
      continue
    const outdated = resources[name]
    resources[name] = undefined
    await dispose(cell, [[name, outdated]])
    resources[name] = await runOwnedHook(cell, () => open(self))
    if (extras.resources !== resources) return await dispose(cell, [[name, resources[name]]])
  }
}

/** Disposes the resources in reverse order. Failures are reported as events; never rejects. */
export function disposeResources(cell: Cell): Promise<void> {
  const resources = Object.entries(cell.extras.resources ?? {})
  cell.extras.resources = undefined
  return dispose(cell, resources.toReversed())
}

async function dispose(cell: Cell, resources: readonly (readonly [string, unknown])[]): Promise<void> {
  for (const [name, resource] of resources) {
    try {
      const methods = Object(resource) as Partial<Record<PropertyKey, () => unknown>>
      const method = disposers.find((key) => typeof methods[key] === 'function')
      const result = method === undefined ? undefined : runOwnedHook(cell, () => methods[method]?.())
      if (isThenable(result)) await result
    } catch (error) {
      const fault = Fault.wrap(error, 'hook-failed', `Cannot dispose resource "${name}" of "${cell.path}"`)
      cell.host.events.emit('hook-failed', cell, fault)
    }
  }
}
