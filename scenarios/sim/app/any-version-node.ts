// A check cannot know whether the seed has upgraded its node, so it may name an entity type of either version.
import type { Node } from '../../../node/node.ts'

/** The node, except that `entity` and `query` take a definition to mean the registered type of the same name. */
export function anyVersionNode(node: Node): Node {
  const registered = (given: unknown): unknown => {
    const { name } = Object(given) as { name?: string }
    return (
      (name === undefined ? undefined : node.entityManager.register.find(`${name}/key`)?.definition) ?? given
    )
  }
  return new Proxy(node, {
    get(_, member) {
      const value: unknown = Reflect.get(node, member)
      if (typeof value !== 'function') return value
      const takesDefinition = member === 'entity' || member === 'query'
      // Methods use private fields, so their receiver must be the node itself.
      return new Proxy(value, {
        apply: (method, __, args: unknown[]): unknown =>
          Reflect.apply(method, node, takesDefinition ? [registered(args[0]), ...args.slice(1)] : args),
      })
    },
  })
}
