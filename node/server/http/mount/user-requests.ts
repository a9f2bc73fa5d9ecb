// Serves the requests of a `UserClient`, over HTTP or within the process, exactly as a page's socket would get them.
import { fromExactJson } from '../../../../transports/codec/exact-json.ts'
import { askAccepted, readName } from '../client-message.ts'
import { encodeReply, readCodec } from '../value-codec.ts'
import { acceptRead } from '../live/watched-read.ts'
import { queryFor } from '../query-gateway.ts'
import { parseObject } from '../json.ts'
import { toJson } from '../../../platform/json/to-json.ts'
import type { UserRequest } from '../../../client/user-client.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { HttpContext } from '../http-context.ts'

type Body = Readonly<Record<string, unknown>>

export async function viewFor({ live }: HttpContext, caller: Caller, body: Body): Promise<object> {
  const json = await live.readView(caller, body)
  return {
    value: readCodec(body['codec'])
      ? json
      : encodeReply(
          fromExactJson(json, (path) => path),
          undefined,
        ),
  }
}

export async function readFor({ node }: HttpContext, caller: Caller, body: Body): Promise<object> {
  await acceptRead(node, caller, body)
  return {
    value: encodeReply(
      await node.apps.call(readName('name', body['name']), body['input'] ?? {}, { caller }),
      'exact',
    ),
  }
}

/** Returns what the route of this request would. */
export async function serveUser(
  context: HttpContext,
  caller: Caller,
  { route, json, idempotencyKey, signal, identified }: UserRequest,
): Promise<unknown> {
  const { node, gateway } = context
  const body = parseObject(json)
  if (caller.kind !== 'anonymous') identified?.(caller.id)
  if (route === 'entities/view') return await viewFor(context, caller, body)
  if (route === 'entities/read') return await readFor(context, caller, body)
  if (route === 'entities/query') return await queryFor(node, caller, body)
  if (route === 'actors/ask')
    return { reply: await askAccepted(await gateway.accept('ask', body, caller), signal) }
  const name = decodeURIComponent(route.replace('commands/', ''))
  return JSON.parse(
    toJson(await node.apps.call(name, body, { caller, idempotencyKey, ...(signal && { signal }) })),
  )
}
