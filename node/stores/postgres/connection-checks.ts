// Checks how a node is connected to PostgreSQL.
import { Fault } from '../../../runtime/faults/fault.ts'
import { pools, storeConnectionsMax } from './lanes.ts'
import type { Database } from './database.ts'

export interface ConnectionBudget {
  /** The lowest of the limits of the server, the database and the role. */
  readonly limit: number
  /** The most that one node opens to the server itself. */
  readonly perNode: number
  readonly route: 'direct' | 'pooled' | 'pooled-with-direct-leases'
}

export async function readConnectionBudget(database: Database): Promise<ConnectionBudget> {
  const { limit } = await database.one<{ limit: number }>(
    `select least(
      current_setting('max_connections')::integer - current_setting('superuser_reserved_connections')::integer
        - coalesce(current_setting('reserved_connections', true)::integer, 0),
      (select nullif(datconnlimit, -1) from pg_database where datname = current_database()),
      (select nullif(rolconnlimit, -1) from pg_roles where rolname = current_user)) as limit`,
    [],
    { retryMs: 0 },
  )
  if (!(await database.isPooled())) return { limit, perNode: storeConnectionsMax, route: 'direct' }
  if (database.address.leaseUrl === undefined) return { limit, perNode: 0, route: 'pooled' }
  return {
    limit,
    perNode: pools.lease.connections + pools.councilRead.connections,
    route: 'pooled-with-direct-leases',
  }
}

export interface BlockingSession {
  readonly pid: number
  readonly user: string | null
  readonly application: string | null
  /** How many of Troupe's statements wait for it. */
  readonly waiting: number
}

/** Other programs' sessions for which statements on this store's schema have waited for a second or longer. */
export function readBlockingSessions(database: Database): Promise<BlockingSession[]> {
  return database.query<BlockingSession>(
    `with recursive own as (
      select * from pg_stat_activity where datname = current_database() and usename = current_user
        and (application_name like 'troupe %' or application_name = current_setting('application_name'))
    ), waits(waiter, pid) as (
      select pid, unnest(pg_blocking_pids(pid)) from own
      where wait_event_type = 'Lock' and strpos(query, $1) > 0 and query_start < now() - interval '1 second'
      union select own.pid, l.pid from own, pg_locks l
      where wait_event = 'PgSleep' and strpos(query, $1 || '.safe_tip') > 0
        and l.relation = to_regclass($1 || '.records') and l.mode = 'RowExclusiveLock'
      union select waiter, unnest(pg_blocking_pids(pid)) from waits
    ) select pid, usename as "user", application_name as application, count(*) as waiting
    from waits left join pg_stat_activity using (pid) where pid not in (select pid from own) group by 1, 2, 3 order by 1`,
    [database.schema],
  )
}

/** Leases in another database, even in a copy of this one, would protect nothing. @throws {Fault} `store-invalid` */
export async function checkLeaseUrl(database: Database): Promise<void> {
  if (database.address.leaseUrl === undefined) return
  const sql = `select current_database() || ' ' || extract(epoch from pg_postmaster_start_time()) as identity`
  const [own, direct] = await Promise.all(
    (['read', 'lease'] as const).map((lane) => database.one<{ identity: string }>(sql, [], { lane })),
  )
  if (own?.identity === direct?.identity) return
  throw new Fault(
    'store-invalid',
    'Cannot use the store URL: its lease_url leads to another server or database',
    {
      hint: 'Give the address at which the pooler reaches the same database.',
    },
  )
}
