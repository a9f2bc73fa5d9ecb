// Removes what the nodes keep of erased actors beside their records: the tables of stuck, hung and unreadable work,
// dead letters and recent events.
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { isUnder } from '../../framework/dispatch/actor-lookup.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { queryNodes } from '../../admin/statistics/node-query.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { NodeAnswer, NodeQuery } from '../../admin/statistics/node-query.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'

const remnantsTimeoutMs = 4_000
const compactionTimeoutMs = 600_000

/** A tenant's own entity stands for the whole tenant, whose erasure removes it last. */
function erasedWith({ tenancy }: Host, erased: string): (path: string) => boolean {
  const tenant = tenancy?.isTenantEntity(erased) === true ? tenancy.tenantAt(erased) : undefined
  return (path) => (tenant === undefined ? isUnder(path, erased) : tenancy?.tenantAt(path) === tenant)
}

export const remnantsProbe: Probe<string, null> = {
  name: 'erase-remnants',
  run({ runtime: { host } }, erased) {
    const isErased = erasedWith(host, erased)
    host.deadLetters.remove(
      ({ to, from }) => isErased(to.path) || (from !== undefined && isErased(from.path)),
    )
    // A failed request's log entry can quote any actor's values.
    host.events.remove(
      ({ kind, subject }) => isErased(subject.path) || (kind === 'log' && subject.path === 'http'),
    )
    return null
  },
}

export const nodeRemnants: NodeQuery<true> = {
  name: 'node-erase-remnants',
  async run(node, input, signal) {
    const erased = String(input)
    const isErased = erasedWith(node.runtime.host, erased)
    const { stuck, hung, unreadable } = node.entityManager
    for (const table of [stuck, hung, unreadable]) table.erase(isErased)
    await gather(node, remnantsProbe, { input: erased, signal })
    return true
  },
}

export const nodeDeletedRecords: NodeQuery<true> = {
  name: 'node-erase-deleted',
  async run({ journalUpkeep }) {
    await journalUpkeep?.compact({ erases: true })
    return true
  },
}

/** Call once the actors have been killed, which leaves dead letters and events too. */
export async function eraseRemnants(node: CommandNode, path: string): Promise<void> {
  await onTrustedNodes(node, nodeRemnants, path, remnantsTimeoutMs)
}

/** Removes the records that snapshots have replaced from each node's files. @returns whether all nodes have done so */
export async function eraseDeletedRecords(node: CommandNode): Promise<boolean> {
  const answers = await onTrustedNodes(node, nodeDeletedRecords, null, compactionTimeoutMs)
  return answers.every(({ data }) => data === true)
}

async function onTrustedNodes(
  node: CommandNode,
  query: NodeQuery<true>,
  input: unknown,
  timeoutMs: number,
): Promise<NodeAnswer<true>[]> {
  const members = [...(node.cluster?.facts.members() ?? [])].filter(isTrusted)
  const names = new Set([node.name, ...members.map(({ name }) => name)])
  return (
    await Promise.all(Array.from(names, (name) => queryNodes(node, query, input, name, timeoutMs)))
  ).flat()
}
