// Runs clients' queries, limited to the entities that an app exposes to the caller.
import { decideQuery } from '../apps/access-decision.ts'
import { decodePayload, encodeReply, readCodec } from './value-codec.ts'
import { requestInvalid } from './fault-status.ts'
import type { QueryAccess } from '../queries/queries.ts'
import type { Caller } from '../commands/access.ts'
import type { JsonObject } from './json.ts'
import type { Node } from '../node.ts'
import type { Query } from '../../runtime/contracts/query.ts'

/** How long a client's query may wait for an index. */
export const clientQueryMsMax = 60_000

/** @throws {Fault} `request-invalid` `auth-required` `access-denied`, and those of `node.query` */
export async function queryFor(node: Node, caller: Caller, request: JsonObject): Promise<unknown> {
  const { type, query, ...access } = await acceptQuery(node, caller, request)
  return encodeReply(await node.queries.query(type, query, access), readCodec(request['codec']))
}

/** @throws {Fault} `request-invalid` `auth-required` `access-denied` */
export async function acceptQuery(
  node: Node,
  caller: Caller,
  request: JsonObject,
): Promise<{ type: string; query: Query } & QueryAccess> {
  const { type, query: given = {}, codec: named, ...others } = request
  const [other] = Object.keys(others)
  if (other !== undefined) throw requestInvalid(`there is no field "${other.slice(0, 60)}"`)
  if (typeof type !== 'string') throw requestInvalid('"type" must name an entity type')
  const codec = readCodec(named)
  const access = await decideQuery(node, caller, type)
  const query = decodePayload(given, codec) as Query | null
  if ((query?.timeoutMs ?? 0) > clientQueryMsMax)
    throw requestInvalid(`"timeoutMs" must be at most ${clientQueryMsMax}`)
  const hidden = node.entityManager.register
    .get(type)
    ?.definition.spec.hiddenFields?.(node.apps.access.rolesOf(caller))
  return { type, query: query as Query, hidden, ...access }
}
