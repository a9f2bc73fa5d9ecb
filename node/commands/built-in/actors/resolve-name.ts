// Replaces an app's name for an actor with its path before a command is authorized, so that the policy, the audit
// event and the command all see the same actor.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isUnknown } from '../../framework/dispatch/actor-home.ts'
import { execute } from '../../framework/dispatch/execute.ts'
import { pathsFromApps } from '../../framework/dispatch/other-names.ts'
import { info } from './inspect/info.ts'
import { whyNode } from './inspect/why-node.ts'
import type { CommandNode } from '../../framework/context.ts'

/** By built-in command, the parameter that takes a name. */
const nameParameters: ReadonlyMap<string, string> = new Map([
  ['info', 'actor'],
  ['move', 'actor'],
  ['kill', 'actor'],
  ['restart', 'actor'],
  ['why', 'actor'],
  ['tree', 'path'],
])

export function resolvesName(command: string): boolean {
  return nameParameters.has(command)
}

/** An actor with that path comes first. @param given the input of a command for which `resolvesName` holds, not yet validated */
export async function withResolvedName<I>(
  node: CommandNode,
  command: string,
  given: I,
  signal: AbortSignal,
): Promise<I> {
  const parameter = nameParameters.get(command) ?? ''
  const name = (given as Readonly<Record<string, unknown>>)[parameter]
  if (typeof name !== 'string' || isKnownPath(node, name)) return given
  if (command === 'why' && whyNode(node, name) !== undefined) return given
  const paths = [...new Set(await Array.fromAsync(pathsFromApps(node, name)))]
  if (paths.length === 0 || (await mayExist(node, name, signal))) return given
  if (paths.length === 1) return { ...given, [parameter]: paths[0] }
  throw new Fault('argument-invalid', `Cannot use the name "${name}": several actors have it`, {
    hint: `Use one of their paths: ${paths.join(', ')}.`,
  })
}

/** Needs no messages, so that an app that does not answer delays no command on a root. */
function isKnownPath({ runtime, cluster, coordinator }: CommandNode, path: string): boolean {
  return (
    (runtime.cellAt(path) ?? cluster?.facts.home(path) ?? coordinator?.directory.homes.get(path)) !==
    undefined
  )
}

/** Also finds children elsewhere and stored entities. An unreachable actor counts, so that no other is killed in its place. */
async function mayExist(node: CommandNode, actor: string, signal: AbortSignal): Promise<boolean> {
  try {
    await execute(node, info, { actor }, { signal, isNameResolved: true })
    return true
  } catch (error) {
    return !isUnknown(error)
  }
}
