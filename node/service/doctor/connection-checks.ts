// Compares the connections that a cluster can open to PostgreSQL with the server's limit, and finds sessions that block them.
import type { Node } from '../../node.ts'
import type { ConnectionBudget } from '../../stores/postgres/connection-checks.ts'
import type { StoreOptions } from '../../store-options.ts'
import type { Finding } from './finding.ts'

const check = 'connections'
/** The share of extra nodes that Kubernetes starts during a rollout, by default. */
const rolloutShare = 0.25

/** @param nodes those that connect to the database */
export async function connectionFindings(
  { runtime }: Pick<Node, 'runtime'>,
  nodes: number,
): Promise<Finding[]> {
  const journal = runtime.host.durability?.journal
  if (journal?.isShared !== true) return []
  const { PostgresJournal } = await import('../../stores/postgres/journal/postgres-journal.ts')
  if (!(journal instanceof PostgresJournal)) return []
  const budget = await journal.connectionBudget().catch((error: unknown) => error as Error)
  if (budget instanceof Error) return [{ check, level: 'warning', message: budget.message }]
  return budgetFindings(budget, nodes)
}

/** Without a running service, counts the nodes that are connected. The check `store` reports a database that cannot be used. */
export async function storeConnectionFindings(store: string | StoreOptions): Promise<Finding[]> {
  const { inspectConnections } = await import('../../stores/postgres/check-store.ts')
  return await inspectConnections(typeof store === 'string' ? store : store.url).then(
    ({ nodes, ...budget }) => budgetFindings(budget, Math.max(1, nodes)),
    () => [],
  )
}

/** Other checks report a database that cannot be used. */
export async function lockFindings(store: string | StoreOptions | undefined): Promise<Finding[]> {
  if (store === undefined) return []
  const { inspectLocks } = await import('../../stores/postgres/check-store.ts')
  const sessions = await inspectLocks(typeof store === 'string' ? store : store.url).catch(() => [])
  return sessions.map(({ pid, user, application, waiting }) => ({
    check: 'locks',
    level: 'warning',
    message: `PostgreSQL session ${pid} (${[user, application].filter(Boolean).join(', ')}) blocks ${waiting} of Troupe's statements`,
    hint: `Finish its transaction, or end it with "select pg_terminate_backend(${pid})".`,
  }))
}

function budgetFindings({ limit, perNode, route }: ConnectionBudget, nodes: number): Finding[] {
  if (route === 'pooled') {
    const message = 'lease renewals go through a pooler, so all nodes pause while its pool is exhausted'
    return [
      {
        check,
        level: 'warning',
        message,
        hint: 'Add lease_url, a direct URL of the database, to the store URL.',
      },
    ]
  }
  const inRollout = perNode * (nodes + Math.ceil(nodes * rolloutShare))
  const besides = route === 'direct' ? '' : " besides the pooler's"
  const message = `the nodes open up to ${perNode * nodes} connections${besides}, or ${inRollout} during a rollout, and PostgreSQL allows ${limit}`
  if (inRollout <= limit) return [{ check, level: 'ok', message }]
  const hint = `Raise max_connections and any limit of the role or database${route === 'direct' ? ', or use PgBouncer in transaction mode' : ''}.`
  return [{ check, level: 'warning', message, hint }]
}
