// workflow ls, workflow counts and schedule ls: read the indexes of workflows and cron jobs.
import { count, option, optionOr, text } from '../../framework/parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import {
  countRuns,
  entityTypes,
  keysWithPrefix,
  filterParameters,
  runStatuses,
  whereOf,
  workflowTypes,
} from './run-filter.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isCron } from '../../../features/patterns/cron.ts'
import { cursorAfter, queryRowsMax, sortKey } from '../../../features/queries/index.ts'
import { Unindexed } from '../entities/unindexed.ts'
import type { WithUnindexed } from '../entities/unindexed.ts'
import type { Command } from '../../framework/define.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Query } from '../../../../runtime/contracts/query.ts'
import type { RunFields } from '../../../features/workflows/types.ts'
import type { RunFilter } from './run-filter.ts'

const rowsDefault = 50

/** An entity's index fields, with dates as text. */
type Line<F> = { readonly path: string } & {
  readonly [K in keyof F]: F[K] extends Date | null ? string | null : F[K]
}

export type RunLine = Line<RunFields>
export type ScheduleLine = Line<{
  pattern: string
  timeZone: string | null
  nextAt: Date | null
  lastAt: Date | null
  runs: number
  failures: number
  attempts: number
  /** Absent in the rows of a node with the previous release. */
  isPaused?: boolean
  lastError: string | null
}>

export interface Listing<L> extends WithUnindexed {
  readonly lines: readonly L[]
  readonly total: number
  /** For `after`; null on the last page. */
  readonly next: string | null
  /** The node has no definition of this kind, so it cannot tell which stored entities belong in the list. */
  readonly hasNoDefinitions?: true
}

export type RunCounts = { readonly type: string; readonly failing: number } & Readonly<
  Record<RunFields['status'], number>
>

export interface WorkflowCounts extends WithUnindexed {
  readonly types: readonly RunCounts[]
}

interface Paging {
  readonly limit: number
  readonly after: string | undefined
}

const paging = {
  limit: optionOr(
    count(`maximum number of rows; default ${rowsDefault}`, { min: 1, max: queryRowsMax }),
    rowsDefault,
  ),
  after: option(text('"next" of the previous page')),
}

export const workflowLs: Command<RunFilter & Paging, Listing<RunLine>> = defineCommand({
  name: 'workflow ls',
  summary: 'List workflow runs, the newest first.',
  role: 'view',
  parameters: { ...filterParameters, ...paging },
  examples: ['workflow ls --failing', 'workflow ls --type order --status failed --since 2h'],
  view: async () => (await import('./list.view.ts')).workflowLs,
  async run(input, { node }) {
    const { step, limit, after } = input
    const [where, types] = [whereOf(input, node.runtime.host.clock.wall()), workflowTypes(node, input.type)]
    const query = { where, orderBy: 'startedAt', descending: true }
    const unindexed = new Unindexed()
    const keys = new Map<string, string[] | undefined>()
    for (const type of types)
      keys.set(type, await keysWithPrefix(node, type, input.key, { where, access: unindexed }))
    if (step === undefined || types.length === 0)
      return await listAcross<RunLine>(node, types, query, input, keys)
    const lines: RunLine[] = []
    let next: string | null | undefined = after
    while (next !== null && lines.length < limit) {
      const page: Listing<RunLine> = await listAcross(
        node,
        types,
        query,
        {
          limit: limit - lines.length,
          after: next,
        },
        keys,
      )
      lines.push(...page.lines.filter((line) => (line.steps ?? [step]).includes(step)))
      next = page.next
    }
    const totals = await Promise.all(
      types.map((type) => countRuns(node, type, { where, step, keys: keys.get(type), access: unindexed })),
    )
    return {
      lines,
      total: totals.reduce((sum, total) => sum + total, 0),
      next: next ?? null,
      ...unindexed.report,
    }
  },
})

export const scheduleLs: Command<Paging, Listing<ScheduleLine>> = defineCommand({
  name: 'schedule ls',
  summary: 'List the schedules of cron jobs, the next one first.',
  role: 'view',
  parameters: paging,
  view: async () => (await import('./list.view.ts')).scheduleLs,
  run: (input, { node }) => listAcross(node, entityTypes(node, isCron), { orderBy: 'nextAt' }, input),
})

export const workflowCounts: Command<object, WorkflowCounts> = defineCommand({
  name: 'workflow counts',
  summary: 'Count the runs of each workflow by status.',
  role: 'view',
  view: async () => (await import('./list.view.ts')).workflowCounts,
  async run(_input, { node }) {
    const types: RunCounts[] = []
    const unindexed = new Unindexed()
    for (const type of workflowTypes(node, undefined)) {
      const counts: Record<string, unknown> = { type }
      for (const name of ['failing', ...runStatuses] as const) {
        const where = whereOf(name === 'failing' ? { failing: true } : { status: name }, 0)
        const staleMs = name === 'failing' ? 0 : 1_000
        counts[name] = (
          await node.queries.query(type, { where, count: true, limit: 0, staleMs }, unindexed)
        ).total
      }
      types.push(counts as RunCounts)
    }
    return { types, ...unindexed.report }
  },
})

/** Merges the pages of several types. The cursor holds each type's own, or null for one that has no rows left. */
async function listAcross<L>(
  node: CommandNode,
  types: readonly string[],
  query: Query & { orderBy: string },
  { limit, after }: Paging,
  keysByType?: ReadonlyMap<string, string[] | undefined>,
): Promise<Listing<L>> {
  const cursors = parseCursors(after)
  if (types.length === 0) return { lines: [], total: 0, next: null, hasNoDefinitions: true }
  const unindexed = new Unindexed()
  const read = (type: string, rows: number) => {
    const keys = keysByType?.get(type)
    const page = { count: true, limit: rows, after: cursors.get(type), ...(keys && { keys }) }
    return node.queries.query(type, { ...query, ...page }, unindexed)
  }
  const pages = await Promise.all(
    types.map(async (type) => ({ type, ...(await read(type, cursors.get(type) === null ? 0 : limit)) })),
  )
  const timeOf = ({ fields }: { fields: Readonly<Record<string, unknown>> }): number =>
    Number(fields[query.orderBy])
  const direction = query.descending === true ? -1 : 1
  const shown = pages
    .flatMap(({ type, rows }) => rows.map((row) => ({ type, ...row })))
    .toSorted((a, b) => direction * (timeOf(a) - timeOf(b)))
    .slice(0, limit)
  for (const { type, rows, next } of pages) {
    const last = shown.findLast((row) => row.type === type)
    if (last?.key === rows.at(-1)?.key) cursors.set(type, next)
    else if (last !== undefined) {
      const place = { id: entityPath({ name: type }, last.key), sort: sortKey(last.fields[query.orderBy]) }
      cursors.set(type, cursorAfter(place, { orderBy: query.orderBy, descending: direction < 0 }))
    }
  }
  const hasMore = types.some((type) => cursors.get(type) !== null)
  return {
    lines: shown.map(
      ({ type, key, fields }) =>
        JSON.parse(JSON.stringify({ path: entityPath({ name: type }, key), ...fields })) as L,
    ),
    total: pages.reduce((sum, { total = 0 }) => sum + total, 0),
    next: hasMore ? Buffer.from(JSON.stringify([...cursors])).toString('base64url') : null,
    ...unindexed.report,
  }
}

function parseCursors(after: string | undefined): Map<string, string | null> {
  try {
    return new Map(
      after === undefined
        ? []
        : (JSON.parse(Buffer.from(after, 'base64url').toString()) as [string, string][]),
    )
  } catch {
    throw new Fault('argument-invalid', 'Cannot continue the list: --after is not the "next" of a page', {
      hint: 'Leave it out for the first page.',
    })
  }
}
