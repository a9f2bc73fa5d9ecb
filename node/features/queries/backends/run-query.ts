// Runs a query on the nodes that hold a type's entities, and merges their rows.
import { isCaughtUp } from '../indexes/entity-index.ts'
import {
  comparePlaces,
  cursorAfter,
  isAggregate,
  isOnPage,
  planQuery,
  queryInvalid,
  queryRowsMax,
  usedFields,
} from '../plan/query-plan.ts'
import { decodeKey } from '../../../../runtime/contracts/entity-key.ts'
import { mayPass, ownerRetryMs } from '../../changes/owner-changes.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { queryTooLarge } from '../indexes/index-reader.ts'
import { aggregate } from '../plan/aggregates.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import { decodeFields } from '../indexes/row-data.ts'
import { checkFields, checkTypes } from '../indexes/match-checks.ts'
import { seesAllRows } from '../plan/query-access.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { tenantField } from '../../../../runtime/durable/state/index-fields.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { IndexFields, Query, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { Place, QueryPlan } from '../plan/query-plan.ts'
import type { QueryAccess } from '../plan/query-access.ts'

const checkedAtOnce = 50
/** Below the timeout of a call between nodes. */
const attemptMsMax = 5_000
/** For the statements of a query that has spent its timeout waiting for the index, or that has a timeout of 0. */
const statementGraceMs = 2_000

export interface QuerySource {
  readonly clock: Clock
  readonly codec: CommitCodec
  /** Whether `timeoutMs` also limits the statements. */
  readonly hasDeadline?: boolean
  /** Returns the matches of every shard once. */
  read(type: string, plan: QueryPlan): Promise<readonly Matches[]>
}

/**
 * @throws {Fault} `query-invalid` `query-too-large` `index-incomplete` `records-unavailable` `query-timeout`
 */
export async function runQuery(
  source: QuerySource,
  type: string,
  query: Query,
  { scope, hidden = [], mayShow, paths, dependsOn, skipped }: QueryAccess = {},
): Promise<QueryResult> {
  const plan = { ...planQuery(type, query, scope), ...(paths && { paths }) }
  if (mayShow !== undefined && isAggregate(plan))
    throw queryInvalid(
      `the access rule of "${type}" decides for each row, so it cannot be grouped or summed; use defineRead`,
    )
  const forbidden = hidden.find((field) => usedFields(planQuery(type, query)).includes(field))
  if (forbidden !== undefined) throw queryInvalid(`only staff may use the field "${forbidden}"`)
  // A count or a cursor must not tell of hidden rows, so they are computed from the permitted ones.
  const candidates = {
    ...plan,
    limit: queryRowsMax,
    count: false,
    ...(plan.count && { after: null, until: undefined }),
  }
  const parts = await (source.hasDeadline === true ? readInTime : readParts)(
    source,
    type,
    mayShow === undefined ? plan : candidates,
  )
  const isComplete = parts.every(({ backlog }) => backlog === null)
  const isCurrent = parts.every(({ backlog }) => isCaughtUp(backlog))
  const mayBeIncomplete = plan.allowIncomplete || (skipped !== undefined && isCurrent && !isUnusable(parts))
  if (!isComplete && (!mayBeIncomplete || isAggregate(plan)))
    throw plan.tenant === undefined ? incomplete(type, parts) : incompleteInTenant(type, isCurrent)
  if (!isComplete) skipped?.(parts.flatMap(({ backlog }) => backlog?.failedPaths ?? []))
  if (isCurrent) checkFields(type, plan, parts)
  checkTypes(plan, parts)
  let found = parts.flatMap(({ rows }) => rows)
  let total = parts.reduce((sum, part) => sum + part.total, 0)
  if (parts.length > 1) found.sort((a, b) => comparePlaces(plan, a, b))
  const skippedRows = parts[0]?.skipped ?? 0
  invariant(skippedRows === 0 || parts.length === 1, 'Rows were skipped before the parts were merged')
  if (isComplete && !isAggregate(plan) && total <= found.length) {
    // The row after a full page decides `next`, so it still belongs to the result.
    const end = plan.count || mayShow !== undefined ? undefined : found[plan.limit]
    const shown = end === undefined ? found : found.slice(0, plan.limit + 1)
    dependsOn?.(new Set(shown.map(({ id }) => id)), end && { id: end.id, sort: new Uint8Array(end.sort) })
  }
  if (mayShow !== undefined) {
    const shown = await permitted(type, found, mayShow, plan.count ? Infinity : plan.limit + 1)
    total = shown.length
    found = shown.filter((row) => isOnPage(plan, row))
  }
  const hasMore = skippedRows + found.length > plan.limit
  if (hasMore && query.limit === undefined && !isAggregate(plan))
    throw queryTooLarge(type, `it matches more than ${queryRowsMax} entities`)
  const { offset = 0, limit = 0 } = query
  const left = paths === undefined ? [...hidden, tenantField] : hidden
  const end = hasMore ? offset + limit : plan.limit
  const last = hasMore ? found[end - 1 - skippedRows] : undefined
  return {
    rows: found.slice(offset - skippedRows, end - skippedRows).map(({ id, data }) => ({
      key: decodeKey(id.slice(type.length + 1)) ?? '',
      fields: without(left, decodeFields(source.codec, data.slice())),
    })),
    next: last === undefined ? null : cursorAfter(last, plan),
    ...(plan.count && { total }),
    ...aggregate(
      plan,
      parts.flatMap(({ tallies = [] }) => tallies),
      query.limit,
    ),
    isComplete,
    // The backlog counts the entities of the whole type.
    ...(!isComplete &&
      seesAllRows({ scope, mayShow }) &&
      plan.tenant === undefined && { waiting: waitingIn(parts) }),
  }
}

function without(hidden: readonly string[], fields: IndexFields): IndexFields {
  for (const field of hidden) if (field in fields) Reflect.deleteProperty(fields, field)
  return fields
}

/** An operator's list may leave out some odd entities, but a release that cannot index its type must not look like an empty list. */
function isUnusable(parts: readonly Matches[]): boolean {
  return (
    parts.some(({ backlog }) => backlog?.isUnusable === true) ||
    parts.every(({ hasNoRows }) => hasNoRows === true)
  )
}

/** The first rows that the caller may see. @throws {Fault} `query-too-large` */
async function permitted<Row extends Place>(
  type: string,
  rows: readonly Row[],
  mayShow: (path: string) => Promise<boolean>,
  wanted: number,
): Promise<Row[]> {
  const shown: Row[] = []
  for (let from = 0; from < rows.length && shown.length < wanted; from += checkedAtOnce) {
    if (from >= queryRowsMax)
      throw new Fault(
        'query-too-large',
        `Cannot query "${type}": its access rule would have to check more than ${queryRowsMax} rows`,
        {
          hint: 'Narrow the query. The "query" function of the rule should select only the rows of its caller.',
        },
      )
    const some = rows.slice(from, from + checkedAtOnce)
    const answers = await Promise.all(some.map(({ id }) => mayShow(id)))
    shown.push(...some.filter((_, index) => answers[index]))
  }
  return shown
}

async function readInTime(source: QuerySource, type: string, plan: QueryPlan): Promise<readonly Matches[]> {
  const deadlineMs = plan.timeoutMs + statementGraceMs
  const parts = await within(
    source.clock,
    { ms: deadlineMs },
    readParts(source, type, { ...plan, deadlineMs }),
  )
  if (parts !== expired) return parts
  throw new Fault(
    'query-timeout',
    `Cannot query "${type}": PostgreSQL has not answered within ${deadlineMs} ms`,
    {
      hint: 'Narrow the query or raise timeoutMs. "troupe doctor" names a session that blocks Troupe.',
    },
  )
}

/** Waits through a failover, a move of shards or a backfill. */
async function readParts(
  { clock, read }: QuerySource,
  type: string,
  plan: QueryPlan,
): Promise<readonly Matches[]> {
  for (const untilMs = clock.now() + plan.timeoutMs; ;) {
    try {
      const timeoutMs = Math.min(attemptMsMax, Math.max(0, untilMs - clock.now()))
      const parts = await read(type, { ...plan, timeoutMs })
      if (
        clock.now() >= untilMs ||
        parts.every(
          ({ backlog }) =>
            isCaughtUp(backlog) ||
            (plan.allowIncomplete && backlog?.hasOldRows === true) ||
            (backlog?.failed === undefined && backlog?.problem !== null),
        )
      )
        return parts
      if (parts.some(({ backlog }) => backlog?.lacksField === true)) await pause(clock, ownerRetryMs)
    } catch (error) {
      if (!mayPass(error) || clock.now() >= untilMs) throw error
      await pause(clock, ownerRetryMs)
    }
  }
}

function incomplete(type: string, parts: readonly Matches[]): Fault {
  const backlogs = parts.flatMap(({ backlog }) => backlog ?? [])
  const waiting = waitingIn(parts)
  const problem = backlogs.find((backlog) => backlog.problem !== null)?.problem ?? undefined
  const count = `${backlogs.some(({ isListing }) => isListing) ? 'at least ' : ''}${waiting}`
  const progress =
    waiting === 0
      ? 'its index is catching up with the journal'
      : `its index is being built, and ${count} entities are waiting`
  const remedy = backlogs.some(({ lacksField }) => lacksField === true)
    ? 'Finish the rollout'
    : 'Fix the definition or erase that entity'
  return new Fault('index-incomplete', `Cannot query "${type}": ${problem ?? progress}`, {
    hint: `${problem === undefined ? 'Retry later or raise timeoutMs' : remedy}, or pass allowIncomplete.`,
    details: { waiting },
  })
}

/** The backlog is that of the whole type, so its count and its first problem may be another tenant's. */
function incompleteInTenant(type: string, isCurrent: boolean): Fault {
  const problem = isCurrent ? 'an entity cannot be indexed' : 'its index is catching up'
  return new Fault('index-incomplete', `Cannot query "${type}": ${problem}`, {
    hint: `${isCurrent ? "Fix the entity that the node's log names" : 'Retry later or raise timeoutMs'}, or pass allowIncomplete.`,
  })
}

function waitingIn(parts: readonly Matches[]): number {
  return parts.reduce((sum, { backlog }) => sum + (backlog?.waiting ?? 0), 0)
}
