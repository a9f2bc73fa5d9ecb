// Finds the runs that a run has started with `flow.child`, and theirs, from their stored histories.
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { ChangeMonitor } from '../../../features/live-views/change-monitor.ts'
import { RecordClient } from '../../../features/live-views/record-client.ts'
import { StateReplica } from '../../../features/live-views/state-replica.ts'
import { ancestorsOf } from '../../../features/workflows/children/child.ts'
import { journalAccess } from '../journal/journal-access.ts'
import { matchingKeys, workflowTypes } from './run-filter.ts'
import type { History } from '../../../features/workflows/history/history.ts'
import type { CommandNode } from '../../framework/context.ts'

const runsAtOnce = 100

export interface ChildRuns {
  /** Each run comes after the one that led to it. Includes deleted runs, whose records may still be in a file. */
  readonly levels: readonly string[][]
  /** Called as children, but started by someone else or by a release that did not record the parent. */
  readonly kept: readonly string[]
}

/** @throws {Fault} `workflow-unknown` */
export async function childRuns(node: CommandNode, run: string): Promise<ChildRuns> {
  workflowTypes(node, run.split('/')[0])
  const types = workflowTypes(node, undefined)
  const records = new RecordClient(node, new ChangeMonitor(node))
  const { codec } = journalAccess(node, `list the children of "${run}"`)
  const historyOf = async (path: string): Promise<History> => {
    const [type = '', key = ''] = path.split('/')
    const entity = { path, key, definition: node.definitions.get(type) }
    return (await new StateReplica(entity, records, codec).read()).state as History
  }
  const wasDeleted = async (path: string): Promise<boolean> =>
    ((await records.read({ path, from: 0 })).records[0]?.seq ?? 1) !== 1
  const [seen, called] = [new Set([run]), new Set<string>()]
  let byAncestor: ReturnType<typeof runsByAncestor> | undefined
  async function childrenOf(parent: string): Promise<string[]> {
    const own = await historyOf(parent)
    // Another run may have started a deleted child, so only those that name a known ancestor count.
    if (own.status === 'new' && parent !== run) return []
    const paths = pathsCalled(own, types)
    // Where steps are gone, only the descendants know their origin.
    let hasGaps = (own.generation ?? 0) > 0
    for (const path of [parent, ...paths]) hasGaps ||= await wasDeleted(path)
    const others = hasGaps ? (await (byAncestor ??= runsByAncestor(node, historyOf))).get(parent) : undefined
    const children: string[] = []
    for (const path of new Set([...paths, ...(others ?? [])])) {
      if (!types.includes(path.split('/')[0] ?? '')) continue
      const history = await historyOf(path)
      if (history.status !== 'new') called.add(path)
      const isDeleted = history.status === 'new' && history.signals.length === 0 && (await wasDeleted(path))
      if (seen.has(path) || !(isDeleted || ancestorsOf(history).includes(parent))) continue
      seen.add(path)
      children.push(path)
    }
    return children
  }
  const levels: string[][] = []
  for (
    let level = await childrenOf(run);
    level.length > 0;
    level = (await Promise.all(level.map(childrenOf))).flat()
  )
    levels.push(level)
  return { levels, kept: [...called.difference(seen)] }
}

function pathsCalled({ steps, runId }: History, types: readonly string[]): string[] {
  return [...steps.values()].flatMap(({ name, target }) => {
    const key = types.includes(name) ? target?.slice(name.length + 1) : undefined
    return key === undefined ? [] : [key, `${key}~${runId}`].map((one) => entityPath({ name }, one))
  })
}

/** Reads every stored run, and lists it and the runs in between under each of its ancestors. */
async function runsByAncestor(
  node: CommandNode,
  historyOf: (path: string) => Promise<History>,
): Promise<Map<string, Set<string>>> {
  const runs = new Map<string, Set<string>>()
  const add = async (path: string): Promise<void> => {
    const below = [path]
    for (const ancestor of ancestorsOf(await historyOf(path))) {
      for (const one of below) runs.set(ancestor, (runs.get(ancestor) ?? new Set<string>()).add(one))
      below.push(ancestor)
    }
  }
  for (const name of workflowTypes(node, undefined))
    for await (const keys of matchingKeys(node, name, { where: {} }, runsAtOnce))
      await Promise.all(keys.map((key) => add(entityPath({ name }, key))))
  return runs
}
