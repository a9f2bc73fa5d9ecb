// Lets an operator name an entity by its plain key, as in `state cart/josé`.
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { isPath } from '../../../../runtime/contracts/path.ts'
import type { CommandNode } from '../../framework/context.ts'

/** Encodes the key in a built-in command's `actor`. Call it before authorizing, so that policies see the real path. */
export function withEncodedKey<I>(node: CommandNode, input: I): I {
  const { actor } = input as { readonly actor?: unknown }
  if (typeof actor !== 'string' || isPath(actor)) return input
  // A further slash may mean a child, and an asterisk a pattern.
  const [, name = '', key] = /^([^/]+)\/([^/*]+)$/.exec(actor) ?? []
  if (key === undefined || node.entityManager.register.find(`${name}/key`) === undefined) return input
  return { ...input, actor: entityPath({ name }, key) }
}

/**
 * Reads `customer/alpen/c17` as the key `alpen/c17` if that entity is stored, and the path cannot be a child's.
 * @returns undefined at once for a path that is not ambiguous
 */
export function withStoredKey<I>(node: CommandNode, input: I): Promise<I> | undefined {
  const { actor } = input as { readonly actor?: unknown }
  const [name = '', first = '', ...rest] = typeof actor === 'string' ? actor.split('/') : []
  if (rest.length === 0 || node.entityManager.register.find(`${name}/key`) === undefined) return undefined
  const resolve = async (literal: string): Promise<I> => {
    const { readStored } = await import('../../framework/dispatch/stored-entity.ts')
    const encoded = entityPath({ name }, [first, ...rest].join('/'))
    if ((await readStored(node, encoded)) === undefined) return input
    const parent = entityPath({ name }, first)
    const mayBeChild =
      isPath(literal) &&
      ((node.find(literal) ?? (await node.runtime.host.durability?.journal.head(literal))) !== undefined ||
        (node.cluster !== undefined && (await readStored(node, parent)) !== undefined))
    return mayBeChild ? input : { ...input, actor: encoded }
  }
  // The command reports what is wrong with the path as it was given.
  return resolve(String(actor)).catch(() => input)
}
