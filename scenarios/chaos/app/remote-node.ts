// The `node` that a test's setup and check get when every node is another process, and the calls that implement it.
import { Fault } from '../../../runtime/faults/fault.ts'
import { problemsOf, workOf } from '../../testing/app/node-work.ts'
import type { Node } from '../../../node/node.ts'
import type { Callable } from '../../sim/determinism-guard.ts'
import type { Methods } from './test-sockets.ts'

const refMethods = ['ask', 'tell', 'result'] as const

export function controlMethods(node: Node): Methods {
  const definitionOf = (name: string): never => node.entityManager.register.get(name)?.definition as never
  return {
    entity(type: string, key: string, method: string, args: unknown[]) {
      const ref = node.entity(definitionOf(type), key)
      return Reflect.apply(Reflect.get(ref, method) as Callable, ref, args)
    },
    query: (type: string, query: never) => node.query(definitionOf(type), query),
    command: (...args: Parameters<Node['apps']['call']>) => node.apps.call(...args),
    work: () => workOf(node),
    problems: () => problemsOf(node),
  }
}

export function remoteNode(call: (method: string, ...args: unknown[]) => Promise<unknown>): Node {
  const supported = {
    entity: ({ name }: { name: string }, key: string) =>
      Object.fromEntries(
        refMethods.map((method) => [method, (...args: unknown[]) => call('entity', name, key, method, args)]),
      ),
    query: ({ name }: { name: string }, query: unknown) => call('query', name, query),
    apps: { call: (...args: unknown[]) => call('command', ...args) },
  }
  return new Proxy(supported, {
    get(target, member): unknown {
      if (member in target || typeof member === 'symbol' || member === 'then')
        return Reflect.get(target, member)
      throw onlySimulated(`node.${member}`, 'Use node.entity, node.query or node.apps.call.')
    },
  }) as unknown as Node
}

export function onlySimulated(what: string, hint: string): Fault {
  return new Fault('act-impossible', `Cannot use ${what} with real processes`, { hint })
}
