// Lists the hung handlers and steps of one node, and ends the one that an operator names.
import { hangMonitorOf } from '../../../hosting/entities/hang-monitor.ts'
import { threadTimeoutMs } from '../statistics/node-query.ts'
import { isUnder } from '../../framework/dispatch/actor-lookup.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { encodedPath } from './stuck-items.ts'
import type { HungItem, StuckRequest } from '../../../../runtime/contracts/stuck.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { StuckFilter } from './stuck-items.ts'

export interface HungLine extends HungItem {
  readonly node: string
}

export const endItemProbe: Probe<{ readonly id: string; readonly action: StuckRequest['action'] }, boolean> =
  {
    name: 'thread-end-hung-item',
    run: ({ runtime }, { id, action }) => hangMonitorOf(runtime.host).end(id, action),
  }

export function matchingHung(node: CommandNode, { path, id }: StuckFilter): HungLine[] {
  return node.entityManager.hung
    .list()
    .filter(
      (item) =>
        (id ?? item.id) === item.id &&
        [item.path, item.queue ?? item.path].some((one) => isUnder(one, encodedPath(path))),
    )
    .map((item) => Object.assign({ node: node.name }, item))
}

/** Running code may only be slow, so a path alone ends none. @returns how many have been ended */
export async function endHung(
  node: CommandNode,
  action: StuckRequest['action'],
  filter: StuckFilter,
  signal: AbortSignal,
): Promise<number> {
  const { id } = filter
  if (id === undefined || matchingHung(node, filter).length === 0) return 0
  const { parts } = await gather(node, endItemProbe, {
    input: { id, action },
    signal,
    ms: 10 * threadTimeoutMs,
  })
  return parts.filter(({ data }) => data).length
}
