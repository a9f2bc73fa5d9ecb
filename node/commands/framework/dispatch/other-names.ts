// Lets a command take an app's own name for an actor, such as that of a node or an avatar.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import { isUnknown } from './actor-home.ts'
import type { CommandNode } from '../context.ts'

const lookupMs = 3_000

/** An actor with that path comes first. */
export async function byPathOrName<D>(
  node: CommandNode,
  name: string,
  run: (path: string) => D | Promise<D>,
): Promise<D> {
  try {
    return await run(name)
  } catch (error) {
    if (!isUnknown(error)) throw error
    const { value: path } = await pathsFromApps(node, name).next()
    if (path === undefined) throw error
    return await run(path)
  }
}

/** An app that cannot answer leaves the name unknown. */
export async function* pathsFromApps(node: CommandNode, name: string): AsyncGenerator<string, undefined> {
  for (const pathOf of node.apps.nameResolvers) {
    const asked = Promise.try(pathOf, name).catch(() => undefined)
    const path = await within(node.runtime.host.clock, { ms: lookupMs }, asked)
    if (path !== expired && path !== undefined && path !== name) yield path
  }
}

export function pathNeeded(name: string, path: string): Fault {
  return new Fault(
    'actor-unknown',
    `Cannot use the name "${name}" here: this command takes an actor's path`,
    {
      hint: `Use "${path}".`,
    },
  )
}
