// Lets an operator name an entity by its plain key, as in `state cart/josé`.
import { entityPath } from '../../../../runtime/entity-key.ts'
import { isPath } from '../../../../runtime/path.ts'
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
