// Runs clients' queries, limited to the entities that an app exposes to the caller.
import { decideQuery, enterForQuery } from '../../apps/access-decision.ts'
import { planQuery, seesAllRows } from '../../features/queries/index.ts'
import { runsForUser } from '../../features/workflows/operator/user-status.ts'
import { bodyOfWorkflow } from '../../features/workflows/workflow.ts'
import { decodePayload, encodeReply, readCodec } from './value-codec.ts'
import { requestInvalid } from './fault-status.ts'
import { tenantRolesOf } from '../../commands/framework/access.ts'
import type { QueryAccess } from '../../features/queries/index.ts'
import type { Caller } from '../../commands/framework/access.ts'
import type { JsonObject } from './json.ts'
import type { Node } from '../../node.ts'
import type { Query, QueryResult } from '../../../runtime/contracts/query.ts'

/** How long a client's query may wait for an index. */
export const clientQueryMsMax = 60_000

/** @throws {Fault} `request-invalid` `auth-required` `access-denied`, and those of `node.query` */
export async function queryFor(node: Node, caller: Caller, request: JsonObject): Promise<unknown> {
  const { type, query, redact, tenantRoles: _, ...access } = await acceptQuery(node, caller, request)
  return encodeReply(redact(await queryAsClient(node, type, query, access)), readCodec(request['codec']))
}

/**
 * A query with `keys` is incomplete only if the index lacks one of those entities, which shows that the entity exists. So
 * a caller who may not see all rows learns only whether the whole index is complete.
 */
export async function queryAsClient(
  { queries }: Node,
  type: string,
  query: Query,
  access: QueryAccess,
): Promise<QueryResult> {
  if (query?.keys === undefined || (seesAllRows(access) && query.tenant === undefined))
    return await queries.query(type, query, access)
  const { allowIncomplete, timeoutMs, staleMs, tenant } = planQuery(type, query)
  const probe = { limit: 0, allowIncomplete, timeoutMs, staleMs, tenant }
  const { isComplete } = await queries.query(type, probe, { skipped: access.skipped })
  const result = await queries.query(type, query, access)
  return { ...result, isComplete: isComplete && result.isComplete }
}

/** @throws {Fault} `request-invalid` `auth-required` `access-denied` */
export async function acceptQuery(
  node: Node,
  asker: Caller,
  request: JsonObject,
): Promise<
  {
    type: string
    query: Query
    tenantRoles: readonly string[]
    redact: (result: QueryResult) => QueryResult
  } & QueryAccess
> {
  const { type, query: given = {}, codec: named, ...others } = request
  const [other] = Object.keys(others)
  if (other !== undefined) throw requestInvalid(`there is no field "${other.slice(0, 60)}"`)
  if (typeof type !== 'string') throw requestInvalid('"type" must name an entity type')
  const codec = readCodec(named)
  const entry =
    node.apps.tenants && (await enterForQuery(node, asker, { type, tenant: (given as Query | null)?.tenant }))
  const caller = entry?.caller ?? asker
  const access = await decideQuery(node, caller, type, entry)
  const decoded = decodePayload(given, codec) as Query | null
  const query = entry === undefined ? decoded : { ...decoded, tenant: entry.tenant }
  if ((query?.timeoutMs ?? 0) > clientQueryMsMax)
    throw requestInvalid(`"timeoutMs" must be at most ${clientQueryMsMax}`)
  const { definition } = node.entityManager.register.get(type) ?? {}
  const accepted = { type, query: query as Query, tenantRoles: tenantRolesOf(caller), ...access }
  if (
    definition === undefined ||
    bodyOfWorkflow(definition) === undefined ||
    node.apps.access.hasRole(caller, 'view')
  ) {
    const hidden = definition?.spec.hiddenFields?.(node.apps.access.rolesOf(caller))
    return { ...accepted, hidden, redact: (result) => result }
  }
  // Groups and cursors contain the values of their fields, and comparisons reveal them. The list also keeps users from
  // sharing an operator's watch.
  const exposesProblem =
    query?.groupBy === 'problem' || query?.orderBy === 'problem' || !asksOnlyIfSet(query?.where?.['problem'])
  return {
    ...accepted,
    hidden: exposesProblem ? ['problem'] : [],
    redact: (result) => runsForUser(result, type),
  }
}

function asksOnlyIfSet(comparison: unknown): boolean {
  const compared = typeof comparison === 'object' ? Object.values(comparison ?? {}) : [comparison]
  return compared.every((value) => value === null || value === undefined)
}
