// Replaces another name for an actor with its path: a node's name, or an app's name such as that of an avatar.
// That happens before a command is authorized, so that the policy, the audit event and the command see the same actor.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import { isUnknown } from '../../framework/dispatch/actor-home.ts'
import { execute } from '../../framework/dispatch/execute.ts'
import { info } from './inspect/info.ts'
import { whyNode } from './inspect/why-node.ts'
import { holdersOf } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { nodeActorPath } from '../../../hosting/directory/spawn-request.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { AnySignature } from '../../framework/signature.ts'

const lookupMs = 3_000

/** The parameter of a built-in command that names an existing actor. */
export function actorParameter({ name, parameters }: AnySignature): string | undefined {
  // The `path` of `spawn` is a new one.
  const candidates = name === 'spawn' ? ['near'] : ['actor', 'path']
  return candidates.find((key) => parameters[key]?.kind === 'path')
}

/** An actor with that path comes first. @param given the input of a built-in command, not yet validated */
export async function withResolvedName<I>(
  node: CommandNode,
  command: AnySignature,
  given: I,
  signal: AbortSignal,
): Promise<I> {
  const parameter = actorParameter(command) ?? ''
  const name = (given as Readonly<Record<string, unknown>>)[parameter]
  if (typeof name !== 'string' || name.includes('*') || isKnownPath(node, name)) return given
  if (command.name === 'why' && whyNode(node, name) !== undefined) return given
  const paths = [...new Set(await Array.fromAsync(pathsNamed(node, name)))]
  if (paths.length === 0 || (await mayExist(node, name, signal))) return given
  if (paths.length > 1)
    throw new Fault('argument-invalid', `Cannot use the name "${name}": several actors have it`, {
      hint: `Use one of their paths: ${paths.join(', ')}.`,
    })
  // The tree of a node's actor is the whole node.
  if (command.name === 'tree' && paths[0] === nodeActorPath(name))
    return { ...given, path: undefined, node: name }
  return { ...given, [parameter]: paths[0] }
}

/** An app that cannot answer leaves the name unknown. */
async function* pathsNamed(node: CommandNode, name: string): AsyncGenerator<string, undefined> {
  if (node.cluster?.facts.memberByName(name) !== undefined) yield nodeActorPath(name)
  for (const pathOf of node.apps.nameResolvers) {
    const asked = Promise.try(pathOf, name).catch(() => undefined)
    const path = await within(node.runtime.host.clock, { ms: lookupMs }, asked)
    if (path !== expired && path !== undefined && path !== name) yield path
  }
}

/**
 * Needs no messages, so that an app that does not answer delays no command on a root or an entity.
 * Some commands take an entity type in place of a path.
 */
function isKnownPath({ runtime, cluster, coordinator, entityManager }: CommandNode, path: string): boolean {
  const root = runtime.cellAt(path) ?? cluster?.facts.home(path) ?? coordinator?.directory.homes.get(path)
  const { register } = entityManager
  return (root ?? register.find(path) ?? register.find(`${path}/key`)) !== undefined
}

/**
 * Also finds children elsewhere, and the records of a stopped actor. An unreachable actor counts, so that no other is
 * killed or erased in its place.
 */
async function mayExist(node: CommandNode, actor: string, signal: AbortSignal): Promise<boolean> {
  try {
    if (node.cluster !== undefined && holdersOf(node.cluster.facts.replicas(actor)).length > 0) return true
    if ((await node.runtime.host.durability?.journal.head(actor)) !== undefined) return true
    await execute(node, info, { actor }, { signal })
    return true
  } catch (error) {
    return !isUnknown(error)
  }
}
