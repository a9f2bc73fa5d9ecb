// Implements `self.node`: transactions, and requests to the node's main thread.
import { compiled } from '../definitions/definition.ts'
import { callNode } from '../handlers/node-calls.ts'
import { transactOn } from './transaction/transact.ts'
import type { Groups, NodeAccess, Ref } from '../definitions/actor.ts'
import type { Host } from '../cell/cell.ts'
import type { NodeRequest } from '../contracts/node-services.ts'
import type { Tenancy } from '../cell/tenants/tenancy.ts'

const cache = new WeakMap<Host, NodeAccess>()
const hosts = new WeakMap<Groups, Host>()

export function nodeAccessOf(host: Host): NodeAccess {
  const access = cache.get(host) ?? createAccess(host)
  cache.set(host, access)
  if (host.tenancy !== undefined) hosts.set(access.groups, host)
  return access
}

/** Undefined unless their node has tenants. */
export function tenancyOf(groups: Groups): Tenancy | undefined {
  return hosts.get(groups)?.tenancy
}

/** Reads an export a page at a time, since a stream cannot cross threads. */
export async function* linesOfPages<Line>(
  pageAfter: (
    after: string | undefined,
  ) => Promise<{ readonly lines: readonly Line[]; readonly next: string | null }>,
): AsyncGenerator<Line> {
  for (let after: string | undefined | null; after !== null;) {
    const page = await pageAfter(after)
    yield* page.lines
    after = page.next
  }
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
        if (method === 'exportTenant')
          return (tenant: string) =>
            linesOfPages(
              (after) => call({ type: 'admin', method: 'exportTenantPage', args: [tenant, after] }) as never,
            )
        return (...args: unknown[]) => call({ type: 'admin', method, args })
      },
    }),
  }
}
