// tenant export: writes the current states of a tenant's entities as JSON Lines.
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { linesOfPages } from '../../../../runtime/durable/self-node.ts'
import { defineCommand } from '../../framework/define.ts'
import { text } from '../../framework/parameters.ts'
import { exportedLine } from '../entities/export-states.ts'
import { keyPrefixes, tenancyFor, tenantTypes } from './tenant-paths.ts'
import { tenantErased } from '../../../../runtime/cell/tenants/tenancy.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Command } from '../../framework/define.ts'

/** One entity of a tenant, as the command `export` writes it. */
export interface TenantLine {
  readonly type: string
  readonly key: string
  readonly version?: number | undefined
  /** Dates, maps, sets and bytes are tagged, as in `{"$date":"…"}`. */
  readonly state: unknown
}

export interface TenantPage {
  readonly lines: readonly TenantLine[]
  readonly next: string | null
}

export const tenantExport: Command<{ readonly tenant: string }, TenantLine> = defineCommand({
  name: 'tenant export',
  summary: "Write the current state of each of a tenant's entities and runs as a line of JSON.",
  details:
    'The lines are those of "export", with "type" added. It is no snapshot, and it activates no entity.',
  role: 'operate',
  parameters: { tenant: text("the tenant's id") },
  examples: ['tenant export acme'],
  answers: 'stream',
  view: { print: (record) => JSON.stringify(record) },
  async *run({ tenant }, { node, signal }) {
    const tenancy = tenancyFor(node, tenant, 'export a tenant')
    if ((await node.apps.tenants?.isErased(tenant)) === true) throw tenantErased(tenant)
    // An empty file must not pass for the export of a mistyped id.
    if ((await node.apps.tenants?.exists(tenant)) !== true) throw tenancy.unknown(tenant)
    yield* linesOfPages((after) => {
      signal.throwIfAborted()
      return tenantPage(node, tenant, after)
    })
  },
})

/** @param cursor the `next` of the previous page @throws {Fault} that of an entity of the tenant that cannot be read */
export async function tenantPage(node: CommandNode, tenant: string, cursor?: string): Promise<TenantPage> {
  const tenancy = tenancyFor(node, tenant, 'export a tenant')
  const ranges = tenantTypes(node, tenancy).flatMap((type) =>
    // The first range is the one entity whose key is the tenant's id.
    ['', ...keyPrefixes(tenant)].map((keys) => ({
      type,
      prefix: `${type}/${keys}`,
      paths: keys === '' ? [entityPath({ name: type }, tenant)] : undefined,
    })),
  )
  const [at, after] = cursor === undefined ? [0] : (JSON.parse(cursor) as [number, string?])
  if (ranges[at] === undefined) return { lines: [], next: null }
  const { type, prefix, paths } = ranges[at]
  const { walk } = await node.queries.changeSources()
  const page = await walk.page({ type, paths, after: after ?? prefix, withStates: true, withTimers: true })
  // A tenant with a very long id has its own entity among the long keys.
  const own = page.entities.filter(
    ({ path, key }) =>
      path.startsWith(prefix) &&
      tenancy.tenantAt(path) === tenant &&
      (key === tenant) === (paths !== undefined),
  )
  return {
    lines: Array.from(own, (entity) => ({ type, ...exportedLine(node, type, entity) })),
    next: JSON.stringify(page.next?.startsWith(prefix) === true ? [at, page.next] : [at + 1]),
  }
}
