// Offers each app's commands as an MCP server, over the Streamable HTTP transport without sessions.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isRecord } from '../../../runtime/base/predicates.ts'
import { tryParseJson } from '../../platform/json/parse-json.ts'
import { requestInvalid } from '../http/fault-status.ts'
import { publicRoute } from '../http/http-context.ts'
import { checkDepth, checkNumbers } from '../http/json.ts'
import { isTool, toolFailure, toolName, toolOf, toolResult } from './tools.ts'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { AppSpec } from '../../apps/app.ts'
import type { Caller } from '../../commands/framework/access.ts'
import type { HttpContext } from '../http/http-context.ts'

/** Newest first. */
const protocolVersions: readonly unknown[] = ['2025-11-25', '2025-06-18', '2025-03-26']
const codes = { parse: -32_700, request: -32_600, method: -32_601, params: -32_602 }

type Fields = Readonly<Record<string, unknown>>
type Outcome = { readonly result: object } | { readonly error: { code: number; message: string } }

interface Exchange {
  readonly context: HttpContext
  readonly app: AppSpec
  readonly caller: Caller
  readonly signal: AbortSignal
}

/** Adds `/mcp/APP` to a scope whose bodies are text. */
export function addMcpRoutes(http: FastifyInstance, context: HttpContext): void {
  http.post<{ Params: { app: string } }>('/mcp/:app', publicRoute, async (request, reply) => {
    const app = admit(context, request, request.params.app)
    const controller = new AbortController()
    reply.raw.on('close', () => {
      if (!reply.raw.writableEnded) controller.abort()
    })
    const exchange = {
      context,
      app,
      caller: context.guard.withAddress(request.caller, request.raw),
      signal: controller.signal,
    }
    const body = tryParseJson(String(request.body))
    if (body === undefined)
      return await reply.code(400).send(responseOf(null, failure(codes.parse, 'The body is not JSON')))
    checkDepth(body)
    checkNumbers(String(request.body))
    // Only the oldest supported version has batches. All of one is admitted before any of it runs.
    const isBatch = Array.isArray(body) && body.length > 0
    const messages: readonly unknown[] = isBatch ? body : [body]
    for (let count = 1; count < messages.length; count++) context.guard.checkRate(request.caller, request.raw)
    const responses = []
    for (const message of messages) responses.push(...(await respond(exchange, message)))
    reply.header('cache-control', 'no-store')
    return await (responses.length === 0
      ? reply.code(202).send()
      : reply.send(isBatch ? responses : responses[0]))
  })
}

/** @throws {Fault} `app-unknown` `auth-required` `request-invalid` */
function admit({ node }: HttpContext, { caller, headers }: FastifyRequest, name: string): AppSpec {
  const app = node.apps.specs.find((spec) => spec.name === name)
  if (app === undefined)
    throw new Fault('app-unknown', `There is no app "${escapeText(name, 64)}" on this node`, {
      hint: 'Use the name given to defineApp; GET /api/v1/session lists the apps.',
    })
  const version = headers['mcp-protocol-version']
  if (version !== undefined && !protocolVersions.includes(version))
    throw requestInvalid(`the supported MCP versions are ${protocolVersions.join(', ')}`)
  // With a wrong token, a shorter list of tools would hide the mistake.
  const isOpen =
    headers.authorization === undefined &&
    app.commands?.some((one) => isTool(one) && one.role === 'public') === true
  if (caller.kind === 'anonymous' && !isOpen)
    throw new Fault(
      'auth-required',
      `Cannot use the tools of "${name}": the token is missing, invalid or expired`,
      {
        hint: 'Send "Authorization: Bearer TOKEN".',
      },
    )
  return app
}

/** A notification, or a client's response, gets no response. */
async function respond(exchange: Exchange, message: unknown): Promise<object[]> {
  const { jsonrpc, id, method, params = {}, result, error } = isRecord(message) ? message : ({} as Fields)
  const hasId = typeof id === 'string' || Number.isSafeInteger(id)
  if (jsonrpc === '2.0' && (typeof method === 'string' ? id === undefined : (result ?? error) !== undefined))
    return []
  if (jsonrpc !== '2.0' || !hasId || typeof method !== 'string' || !isRecord(params))
    return [
      responseOf(hasId ? id : null, failure(codes.request, 'The message is not a JSON-RPC 2.0 request')),
    ]
  return [responseOf(id, await run(exchange, method, params))]
}

async function run(exchange: Exchange, method: string, params: Fields): Promise<Outcome> {
  const { context, app, caller } = exchange
  switch (method) {
    case 'initialize':
      return {
        result: {
          protocolVersion:
            protocolVersions.find((one) => one === params['protocolVersion']) ?? protocolVersions[0],
          capabilities: { tools: {} },
          serverInfo: { name: app.name, version: context.version },
          instructions: app.summary,
        },
      }
    case 'ping':
      return { result: {} }
    case 'tools/list': {
      const { access, commands, roles } = context.node.apps
      // A tenant's role is checked when a call names the tenant.
      const mayHave = (role: string): boolean =>
        access.tenantRoleNames.has(role) ? caller.kind !== 'anonymous' : roles.has(caller, role)
      const own = new Set(app.commands?.map(({ name }) => name))
      const allowed = commands.filter((one) => own.has(one.name) && isTool(one) && mayHave(one.role))
      return { result: { tools: allowed.map(toolOf) } }
    }
    case 'tools/call':
      return await callTool(exchange, params)
    default:
      return failure(codes.method, `There is no method "${escapeText(method, 100)}"`)
  }
}

async function callTool({ context, app, caller, signal }: Exchange, params: Fields): Promise<Outcome> {
  const { name, arguments: input = {} } = params
  const command = app.commands?.find((one) => isTool(one) && toolName(one) === name)
  if (command === undefined)
    return failure(codes.params, `There is no tool ${escapeText(JSON.stringify(name ?? null), 100)}`)
  if (!isRecord(input)) return failure(codes.params, 'The arguments are not an object')
  try {
    return {
      result: toolResult(command, await context.node.apps.call(command.name, input, { caller, signal })),
    }
  } catch (error) {
    return { result: toolFailure(context.report(error, caller)) }
  }
}

function failure(code: number, message: string): Outcome {
  return { error: { code, message } }
}

function responseOf(id: unknown, outcome: Outcome): object {
  return { jsonrpc: '2.0', id, ...outcome }
}
