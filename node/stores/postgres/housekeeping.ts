// Deletes old council entries, leases and obsolete records. Any node may do this at any time.
import { mayOutlast } from '../../../runtime/cluster/state/decision.ts'
import type { StateReplica } from '../../cluster/consensus/state-replica.ts'
import type { Database } from './database.ts'

/** Time for readers of the feed to see an obsolete commit, and for a retried proposal to be recognized. */
export const obsoleteRetention = `interval '1 hour'`
const entriesPerSnapshot = 1_000
const rangesPerStatement = 100
const noRetry = { retryMs: 0 }

export async function compactCouncil(
  database: Database,
  machine: StateReplica,
  entriesMin: number = entriesPerSnapshot,
): Promise<void> {
  const { schema } = database
  const last = await database.one<{ index: number }>(
    `select snapshot_index as index from ${schema}.council`,
    [],
    noRetry,
  )
  if (machine.index - last.index < entriesMin) return
  const { facts, index } = machine
  // The successors of a revoked or superseded member read its lease to learn how long they must wait.
  const kept = [...facts.members(), ...facts.ended().filter(({ end }) => mayOutlast(end))]
  const members = [facts.lastMember, kept.map(({ number }) => number)]
  await database.query(
    `update ${schema}.council set snapshot_index = $1, snapshot = $2 where snapshot_index < $1 and last_index >= $1`,
    [index, machine.snapshot()],
    noRetry,
  )
  await database.query(
    `delete from ${schema}.council_log
    where index < (select snapshot_index from ${schema}.council) and created < now() - ${obsoleteRetention}`,
    [],
    noRetry,
  )
  await database.query(
    `delete from ${schema}.leases where member <= $1 and member <> all ($2)`,
    members,
    noRetry,
  )
}

export async function deleteObsoleteRecords(database: Database): Promise<void> {
  const { schema } = database
  const sql = `with due as (
      delete from ${schema}.obsolete where ctid = any (array(
        select ctid from ${schema}.obsolete where since < now() - ${obsoleteRetention} order by since limit ${rangesPerStatement}
      )) returning id, before_seq
    ), deleted as (
      delete from ${schema}.records r using due where r.id = due.id and r.seq < due.before_seq
    ) select count(*) from due`
  for (;;) {
    const { count } = await database.one<{ count: number }>(sql, [], noRetry)
    if (count < rangesPerStatement) return
  }
}
