// Lists the runs that wait for an operator as stuck work. They have no timer that would make them report after a restart
// or a failover, so the node finds them in the workflows' indexes, without activating them.
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { compensationFailedText } from '../../../features/workflows/replay/compensation.ts'
import { stuckRunOf } from '../../../features/workflows/operator/stuck-run.ts'
import { bodyOfWorkflow } from '../../../features/workflows/workflow.ts'
import { readStored } from '../../framework/dispatch/stored-entity.ts'
import type { Where } from '../../../../runtime/contracts/query.ts'
import type { History } from '../../../features/workflows/history/history.ts'
import type { CommandNode } from '../../framework/context.ts'

/** How often a service looks for runs that wait for an operator. */
export const waitingRunsCheckMs = 30_000
const indexWaitMs = 2_000
const pageSize = 1_000

const candidates: readonly Where[] = [
  { status: 'paused', problem: { gte: '' } },
  { status: 'failed', problem: { prefix: compensationFailedText } },
]

/** A type whose index is unavailable keeps its entries. */
export async function listWaitingRuns(node: CommandNode): Promise<void> {
  for (const { definition } of node.entityManager.register.kinds())
    if (bodyOfWorkflow(definition) !== undefined) await listType(node, definition.name).catch(() => undefined)
}

async function listType(node: CommandNode, type: string): Promise<void> {
  const { stuck } = node.entityManager
  const unconfirmed = new Set(
    stuck
      .entries()
      .flatMap(([path, { needsDecision }]) => (needsDecision && path.startsWith(`${type}/`) ? [path] : [])),
  )
  for await (const path of candidatesOf(node, type)) {
    if (stuck.isElsewhere(path)) continue
    if (unconfirmed.delete(path)) stuck.keep(path)
    else if (stuck.itemsOf(path).length === 0) await listRun(node, path)
  }
  for (const path of unconfirmed) {
    stuck.remove(path)
    await listRun(node, path)
  }
}

async function listRun(node: CommandNode, path: string): Promise<void> {
  const stored = await readStored(node, path)
  const item = stored && stuckRunOf(stored.state as History)?.item
  if (item !== undefined) node.entityManager.stuck.report(path, { items: [item], wakeMs: Infinity })
}

async function* candidatesOf({ queries }: CommandNode, name: string): AsyncGenerator<string> {
  for (const where of candidates)
    for (let after: string | null | undefined; after !== null;) {
      const query = { where, after, limit: pageSize, timeoutMs: indexWaitMs }
      const { rows, next } = await queries.query(name, query, { skipped: () => undefined })
      for (const { key } of rows) yield entityPath({ name }, key)
      after = next
    }
}
