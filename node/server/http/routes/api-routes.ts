// The routes below /api/v1 that run commands and send messages.
import { isUtf8 } from 'node:buffer'
import { once, setMaxListeners } from 'node:events'
import { PassThrough } from 'node:stream'
import { cancelledFault } from '../../../../runtime/time/timeout.ts'
import { describeCommand } from '../../../commands/framework/description.ts'
import { addMcpRoutes } from '../../mcp/mcp-routes.ts'
import { callerHeader } from '../../../client/initial-value.ts'
import { commandInput } from '../command-input.ts'
import { restBindings } from '../command-paths.ts'
import { publicRoute } from '../http-context.ts'
import { parseObject } from '../json.ts'
import { toJson } from '../../../platform/json/to-json.ts'
import { mountedRequests } from '../mount/mounted-requests.ts'
import { openApiDocument } from '../openapi/document.ts'
import { idempotencyKeyOf, readName, withKey, withTrace } from '../client-message.ts'
import { requestInvalid } from '../fault-status.ts'
import { queryFor } from '../query-gateway.ts'
import { isForUsers } from '../../../cluster/shutdown/request-gate.ts'
import { pump } from '../sockets/pump.ts'
import { readFor, viewFor } from '../mount/user-requests.ts'
import type { Recheck } from '../login/authenticator.ts'
import type { Socket } from 'node:net'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { BoundCommand } from '../../../commands/runner.ts'
import type { AcceptedMessage } from '../client-message.ts'
import type { HttpContext } from '../http-context.ts'
import type { RemoteCommand } from '../other-releases.ts'
import type { JsonObject } from '../json.ts'

/** How long a stream's response waits for the first record, so that an early fault still sets the status. */
const firstRecordMs = 250

export async function addApiRoutes(http: FastifyInstance, context: HttpContext): Promise<void> {
  const { node, gateway, version } = context
  const { runner } = node.apps
  // Any content type is read as JSON, so that `curl -d` works. The Origin check stops cross-site forms.
  http.removeAllContentTypeParsers()
  http.addContentTypeParser(['application/json', '*'], { parseAs: 'buffer' }, (_, bytes: Buffer, done) =>
    isUtf8(bytes) ? done(null, bytes.toString()) : done(requestInvalid('its body is not UTF-8')),
  )

  http.get('/openapi.json', publicRoute, async ({ raw, query }) => {
    const { builtIn = 'true' } = query as JsonObject
    if (builtIn !== 'true' && builtIn !== 'false') throw requestInvalid('"builtIn" must be true or false')
    const document = await openApiDocument(node, version, builtIn === 'true')
    const url = mountedRequests.get(raw)?.path
    return url === undefined ? document : { ...document, servers: [{ url }] }
  })
  http.get('/commands', publicRoute, async () => {
    const { added } = runner
    return (await runner.all()).map((command) => describeCommand(command, !added.includes(command)))
  })
  http.post<{ Params: { '*': string } }>('/commands/*', publicRoute, async (request, reply) => {
    const name = request.params['*'].replaceAll('/', ' ')
    const elsewhere = await context.otherReleases?.findCommand(name)
    if (elsewhere !== undefined) return await forwardCommand(context, elsewhere, {}, reply)
    return await runCommand(context, await runner.find(name), {}, reply)
  })
  for (const command of await runner.all()) {
    for (const { method, path, status = 200 } of restBindings(command, !runner.added.includes(command))) {
      const handler = (request: FastifyRequest, reply: FastifyReply): Promise<unknown> =>
        runCommand(context, command, request.params, reply.code(status))
      http.route({ ...publicRoute, method, url: path, handler, exposeHeadRoute: command.answers === 'once' })
    }
  }

  addMcpRoutes(http, context)
  http.post('/entities/view', publicRoute, (request, reply) =>
    viewFor(context, nameCaller(reply), bodyOf(request)),
  )
  http.post('/entities/read', publicRoute, (request, reply) =>
    readFor(context, nameCaller(reply), bodyOf(request)),
  )
  http.post('/entities/query', publicRoute, (request, reply) =>
    queryFor(node, nameCaller(reply), bodyOf(request)),
  )
  const send = async (action: 'ask' | 'tell', request: FastifyRequest): Promise<object> => {
    const closed = connectionSignal(request.raw.socket)
    return await gateway.send(action, await accept(context, action, request, closed), closed)
  }
  const stream = (request: FastifyRequest, reply: FastifyReply): Promise<PassThrough> =>
    streamResponse(context, reply, async (signal) => {
      const accepted = await accept(context, 'ask', request, signal)
      return {
        records: gateway.stream(accepted, signal),
        recheck: (now) => gateway.authorize('ask', accepted, now),
      }
    })
  http.post('/actors/ask', publicRoute, (request) => send('ask', request))
  http.post('/actors/tell', publicRoute, (request) => send('tell', request))
  http.post('/actors/stream', publicRoute, stream)
  // OpenAPI has one schema for each route, so each message needs a route of its own to be typed.
  http.post('/actors/ask/:type/:message', publicRoute, (request) => send('ask', request))
  http.post('/actors/stream/:type/:message', publicRoute, stream)
}

/** Returns the caller, and names a user in the response, so that a page shows the value to nobody else. */
function nameCaller(reply: FastifyReply): FastifyRequest['caller'] {
  const { caller } = reply.request
  if (caller.kind !== 'anonymous') reply.header(callerHeader, encodeURIComponent(caller.id.toWellFormed()))
  return caller
}

/** @throws {Fault} `request-invalid` */
function messageOf(request: FastifyRequest): JsonObject {
  const body = bodyOf(request)
  const { type, message } = request.params as JsonObject
  if (type === undefined) return body
  const repeated = ['path', 'actor', 'message'].find((field) => field in body)
  if (repeated !== undefined)
    throw requestInvalid(`there is no field "${repeated}", since the route names it`)
  return { ...body, path: type, message, key: readName('key', body['key']) }
}

async function accept(
  { gateway }: HttpContext,
  action: 'ask' | 'tell',
  request: FastifyRequest,
  signal: AbortSignal,
): Promise<AcceptedMessage> {
  const { headers, caller } = request
  return withTrace(
    await gateway.accept(action, withKey(messageOf(request), headers), caller, signal),
    headers,
  )
}

/** @throws {Fault} `request-invalid` */
function bodyOf({ body }: FastifyRequest): JsonObject {
  return typeof body === 'string' ? parseObject(body) : {}
}

async function runCommand(
  context: HttpContext,
  command: BoundCommand,
  pathValues: unknown,
  reply: FastifyReply,
): Promise<unknown> {
  const { request } = reply
  const input = await commandInput(command, { path: pathValues, query: request.query, body: bodyOf(request) })
  const { runner } = context.node.apps
  const caller = context.guard.withAddress(request.caller, request.raw)
  reply.header('cache-control', 'no-store')
  if (command.answers === 'stream')
    return await streamResponse(
      context,
      reply,
      async (signal) => ({
        records: await runner.open(command, input, { caller, signal }),
        recheck: (now) => runner.authorize(command, input, context.guard.withAddress(now, request.raw)),
      }),
      isForUsers(command) ? context.listener.streamsEnding : context.listener.stopping,
    )
  const controller = new AbortController()
  reply.raw.on('close', () => {
    if (!reply.raw.writableEnded) controller.abort()
  })
  const options = { caller, signal: controller.signal, idempotencyKey: idempotencyKeyOf(request.headers) }
  try {
    const result = await runner.call(command, input, options)
    reply.type('application/json')
    return toJson(result)
  } catch (error) {
    if (context.otherReleases === undefined) throw error
    const reader = await context.otherReleases.findReader(command, error)
    return await forwardCommand(context, reader, pathValues, reply)
  }
}

function forwardCommand(
  { guard }: HttpContext,
  remote: RemoteCommand,
  pathValues: unknown,
  reply: FastifyReply,
): Promise<string> {
  const { query, headers, raw, caller } = reply.request
  const call = {
    body: bodyOf(reply.request),
    path: { ...(pathValues as JsonObject) },
    query: { ...(query as JsonObject) },
    caller: guard.withAddress(caller, raw),
    idempotencyKey: idempotencyKeyOf(headers),
  }
  reply.header('cache-control', 'no-store').type('application/json')
  return remote(call, connectionSignal(raw.socket))
}

/** Responds with one JSON line per record. The client's reading speed limits the source. */
async function streamResponse(
  context: HttpContext,
  reply: FastifyReply,
  open: (signal: AbortSignal) => Promise<{ records: AsyncIterable<unknown>; recheck: Recheck }>,
  ending: AbortSignal = context.listener.streamsEnding,
): Promise<PassThrough> {
  const { caller, raw } = reply.request
  const controller = new AbortController()
  const signal = AbortSignal.any([controller.signal, ending])
  reply.raw.on('close', () => controller.abort(cancelledFault()))
  const { records, recheck } = await open(signal)
  const unwatch = context.authenticator.watch(
    { token: context.tokenOf(raw), request: raw },
    caller,
    (fault) => controller.abort(fault),
    recheck,
  )
  const body = new PassThrough()
  const started = Promise.withResolvers<void>()
  const timer = setTimeout(started.resolve, firstRecordMs)
  const finished = pump(records, signal, async (data) => {
    started.resolve()
    if (!body.write(`${toJson({ data: data ?? null })}\n`)) await once(body, 'drain')
  }).finally(() => {
    unwatch()
    clearTimeout(timer)
  })
  await Promise.race([started.promise, finished])
  void finished.then(
    () => body.end(),
    (error: unknown) =>
      body.end(
        `${toJson({ error: context.report(error, caller, context.traces?.ofRequest(reply.request)) })}\n`,
      ),
  )
  // A quiet stream's client should not have to wait for its headers.
  reply.raw.once('pipe', () => reply.raw.flushHeaders())
  reply.type('application/x-ndjson')
  return body
}

const connectionSignals = new WeakMap<Socket, AbortSignal>()

/** An HTTP/1.1 client cancels by closing its connection, so one signal serves all of its requests. */
function connectionSignal(socket: Socket): AbortSignal {
  const known = connectionSignals.get(socket)
  if (known !== undefined) return known
  const controller = new AbortController()
  setMaxListeners(0, controller.signal)
  socket.once('close', () => controller.abort())
  connectionSignals.set(socket, controller.signal)
  return controller.signal
}
