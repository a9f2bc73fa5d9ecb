// Implements `self.node` as requests to the node's main thread.
import { transactOn } from '../durable/transaction/transact.ts'
import { contextMessage } from '../context.ts'
import { compiled } from '../definition.ts'
import { invariant } from '../invariant.ts'
import { withoutMessageContext } from '../lifecycle/hook.ts'
import { gateOf } from '../durable/gate-of.ts'
import { Fault } from '../fault.ts'
import type { MoveDestination } from '../handler-api.ts'
import type { Log, NodeAccess, Ref } from '../actor.ts'
import type { Cell, Host } from '../cell.ts'
import type { NodeRequest, NodeServices } from '../contracts/node-services.ts'

const cache = new WeakMap<Host, NodeAccess>()

export function servicesOf({ services }: Host): NodeServices {
  invariant(services !== undefined, 'The runtime does not belong to a node')
  return services
}

export function nodeAccessOf(host: Host): NodeAccess {
  const access = cache.get(host) ?? createAccess(host)
  cache.set(host, access)
  return access
}

/** The move waits for the calling handler, so its result can only be logged. */
export async function requestMove({ host, path }: Cell, to: MoveDestination, log: Log): Promise<void> {
  try {
    await callNode(host, { type: 'move', path, to })
  } catch (error) {
    const fault = Fault.wrap(error, 'move-refused', `Cannot move "${path}"`)
    log.warn(fault.message, fault)
  }
}

/** As from a worker thread, the request runs after the calling code and outside its context. */
export async function callNode(host: Host, request: NodeRequest): Promise<unknown> {
  const cause = host.current ?? contextMessage()
  // Publishing reads a group's members, and an entity then holds the tells themselves.
  const isLookup =
    request.type === 'members' && (cause?.to as Partial<Cell> | undefined)?.definition?.isAtomic === true
  const opened = isLookup
    ? undefined
    : gateOf(cause)?.forRequest(`request "${request.type}" of the node`).opened()
  return await withoutMessageContext(host, async () => {
    await opened
    return await servicesOf(host).call(request)
  })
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
