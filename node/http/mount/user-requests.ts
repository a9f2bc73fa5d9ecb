// Reads views and queries for a page that the host renders, exactly as that page's watches would get them.
import { fromExactJson, toExactJson } from '../../../transports/codec/exact-json.ts'
import { subjectOf } from '../../client/initial-value.ts'
import { queryFor } from '../query-gateway.ts'
import type { Query, QueryResult } from '../../../runtime/contracts/query.ts'
import type { InitialValue } from '../../client/initial-value.ts'
import type { Caller } from '../../commands/access.ts'
import type { HttpContext } from '../http-context.ts'
import type { PageReader } from './mount-options.ts'

/** Identifies the caller once, at the first read. */
export function pageReader({ node, live }: HttpContext, identify: () => Promise<Caller>): PageReader {
  let caller: Promise<Caller> | undefined
  return {
    async view(type: string, key: string): Promise<InitialValue<unknown>> {
      const json = await live.readView(await (caller ??= identify()), { type, key })
      return { subject: subjectOf(type, key), value: decode(json) }
    },
    async query(type: string, query: Query = {}): Promise<InitialValue<QueryResult>> {
      const request = { type, query: toExactJson(query), codec: 'exact' }
      const json = await queryFor(node, await (caller ??= identify()), request)
      return { subject: subjectOf(type, query), value: decode(json) as QueryResult }
    },
  }
}

/** The value travels to the browser as data, so a ref keeps only its path. */
function decode(json: unknown): unknown {
  return fromExactJson(json, (path) => ({ path }))
}
