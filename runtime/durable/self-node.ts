// Implements `self.node`: transactions, and requests to the node's main thread.
import { compiled } from '../definitions/definition.ts'
import { callNode } from '../handlers/node-calls.ts'
import { transactOn } from './transaction/transact.ts'
import type { NodeAccess, Ref } from '../definitions/actor.ts'
import type { Host } from '../cell/cell.ts'
import type { NodeRequest } from '../contracts/node-services.ts'

const cache = new WeakMap<Host, NodeAccess>()

export function nodeAccessOf(host: Host): NodeAccess {
  const access = cache.get(host) ?? createAccess(host)
  cache.set(host, access)
  return access
}

function createAccess(host: Host): NodeAccess {
  const call = (request: NodeRequest): Promise<unknown> => callNode(host, request)
  return {
    name: host.name,
    get formatLevel(): number {
      return host.formatLevel()
    },
    spawn: async (definition, options, ...args) =>
      (await call({ type: 'spawn', definition: compiled(definition), options, args })) as never,
    transact: transactOn(host),
    groups: {
      join: async (group, { path }) => void (await call({ type: 'join', group, path })),
      leave: async (group, { path }) => void (await call({ type: 'leave', group, path })),
      members: async (group) => (await call({ type: 'members', group })) as Ref[],
    },
    admin: new Proxy({} as NodeAccess['admin'], {
      get(_target, method): unknown {
        if (typeof method !== 'string' || method === 'then' || method === 'toJSON') return undefined
        return (...args: unknown[]) => call({ type: 'admin', method, args })
      },
    }),
  }
}
