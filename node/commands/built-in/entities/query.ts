// query: finds entities by the fields of their index.
import { count, duration, flag, json, option, optional, optionOr, text } from '../../framework/parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import { fromExactJson, toExactJson } from '../../../../transports/codec/exact-json.ts'
import { queryInvalid, queryRowsMax, queryTimeoutMsDefault } from '../../../features/queries/index.ts'
import { Unindexed } from './unindexed.ts'
import type { WithUnindexed } from './unindexed.ts'
import type { Command } from '../../framework/define.ts'
import type { QueryResult, Where } from '../../../../runtime/contracts/query.ts'

const rowsDefault = 50

export interface QueryInput {
  readonly type: string
  readonly where: unknown
  readonly orderBy: string | undefined
  readonly descending: boolean
  readonly limit: number
  readonly after: string | undefined
  readonly count: boolean
  readonly allowIncomplete: boolean
  readonly timeout: number
}

export interface QueryOutput extends QueryResult<Record<string, unknown>>, WithUnindexed {
  /** The progress of a build that the query did not have to wait for. */
  readonly building?: string
}

export const query: Command<QueryInput, QueryOutput> = defineCommand({
  name: 'query',
  summary: 'Find entities by the fields of their index, without activating them.',
  details: 'Write a date as {"$date":"2026-01-31T00:00:00.000Z"} and a big integer as {"$bigint":"7"}.',
  risk: 'low',
  role: 'view',
  parameters: {
    type: text('entity type'),
    where: optional(json('values or comparisons by field')),
    orderBy: option(text('field to order by')),
    descending: flag('highest first'),
    limit: optionOr(
      count(`maximum number of rows; default ${rowsDefault}`, { min: 0, max: queryRowsMax }),
      rowsDefault,
    ),
    after: option(text('"next" of the previous page')),
    count: flag('also count all matches'),
    allowIncomplete: flag('answer while the index is being built, and show its progress'),
    timeout: optionOr(
      duration('how long to wait for the index', { min: 0, max: 3_600_000 }),
      queryTimeoutMsDefault,
    ),
  },
  examples: [
    `query order '{"customer":"c7","total":{"gte":100}}' --order-by total`,
    'query order --count --limit 0',
  ],
  view: async () => (await import('./query.view.ts')).query,
  async run({ type, where = {}, timeout: timeoutMs, ...options }, { node }) {
    const unindexed = new Unindexed()
    const result = await node.queries.query(
      type,
      { ...options, where: parseWhere(where), timeoutMs },
      unindexed,
    )
    const rows = result.rows.map(({ key, fields }) => ({ key, fields: shownFields(fields) }))
    const building = result.isComplete ? (await node.queries.builds()).get(type) : undefined
    return { ...result, ...unindexed.report, rows, ...(building !== undefined && { building }) }
  },
})

function parseWhere(where: unknown): Where {
  try {
    return fromExactJson(where, String) as Where
  } catch (error) {
    throw queryInvalid((error as Error).message)
  }
}

function shownFields(fields: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, toExactJson(value ?? null)]))
}
