// Derives the OpenAPI document from the command declarations and the access rules.
import { requestNameLengthMax } from '../client-message.ts'
import { commandBinding, restBindings } from '../command-paths.ts'
import { describeMessages } from './exposed-messages.ts'
import {
  convertSchema,
  faultSchema,
  hoist,
  idempotencyKeyHeader,
  jsonContent,
  responsesOf,
  text,
  timeoutSchema,
} from './parts.ts'
import type { Node } from '../../../node.ts'
import type { HttpBinding } from '../../../commands/framework/signature.ts'
import type { AnyParameter } from '../../../commands/framework/parameters.ts'
import type { BoundCommand } from '../../../commands/runner.ts'

const name = { type: 'string', minLength: 1, maxLength: requestNameLengthMax }

const querySchema = {
  type: 'object',
  required: ['type'],
  additionalProperties: false,
  properties: {
    type: name,
    query: {
      type: 'object',
      description: 'where, orderBy, descending, limit, after, count and other options',
    },
    codec: { enum: ['exact'], description: 'tagged JSON for the query and the result' },
  },
}

const messageSchema = {
  type: 'object',
  required: ['path', 'message'],
  additionalProperties: false,
  properties: {
    path: name,
    key: { ...text, description: 'the key of an entity, whose type is the path' },
    message: name,
    payload: {},
    timeout: timeoutSchema,
    idempotencyKey: name,
    codec: { enum: ['exact'], description: 'tagged JSON for the payload and the reply' },
  },
}

/** The apps that every service runs. */
const serviceApps = new Set(['identity', 'inspector', 'service', 'telemetry'])

/** @param hasBuiltIns false leaves only what the given apps declare */
export async function openApiDocument(node: Node, version: string, hasBuiltIns: boolean): Promise<object> {
  const { runner, specs, rules } = node.apps
  const { added } = runner
  const declared = new Set(
    specs
      .filter((app) => !serviceApps.has(app.name))
      .flatMap((app) => (app.commands ?? []).map((command) => command.name)),
  )
  const commands = hasBuiltIns ? await runner.all() : added.filter((command) => declared.has(command.name))
  const messages = describeMessages(node)
  const paths: Record<string, object> = {
    ...(hasBuiltIns && fixedPaths()),
    ...((hasBuiltIns || rules.some(({ query = false }) => query !== false)) && queryPaths()),
    ...((hasBuiltIns || rules.some(({ watch }) => watch === true)) && viewPaths()),
    ...messages.paths,
  }
  for (const command of commands.filter(({ isHidden }) => isHidden !== true)) {
    const rest = restBindings(command, !added.includes(command))
    // Each command is listed once, under its most specific route.
    const binding = rest[0] ?? commandBinding(command.name)
    const path = `/api/v1${binding.path.replaceAll(/:(\w+)/g, '{$1}')}`
    paths[path] = {
      ...paths[path],
      [binding.method.toLowerCase()]: operationOf(
        command,
        binding,
        declared.has(command.name),
        messages.schemas,
      ),
    }
  }
  const description =
    'Every command also accepts its input as the JSON body of POST /api/v1/commands/GROUP/COMMAND.'
  const error = { type: 'object', required: ['error'], properties: { error: faultSchema } }
  return {
    openapi: '3.1.0',
    info: { title: 'Troupe', version, description },
    security: [{ bearer: [] }],
    paths,
    components: {
      schemas: messages.schemas,
      securitySchemes: { bearer: { type: 'http', scheme: 'bearer' } },
      responses: { Fault: { description: 'The request failed.', ...jsonContent(error) } },
    },
  }
}

function fixedPaths(): Record<string, object> {
  const session = { type: 'object', required: ['token'], properties: { token: name } }
  return {
    '/health': { get: publicOperation('getHealth', 'Report whether the node can run actors.') },
    '/livez': { get: publicOperation('getLiveness', 'Report that the process responds.') },
    '/readyz': { get: publicOperation('getReadiness', 'Report whether the node should receive requests.') },
    '/api/v1/commands': { get: publicOperation('listCommands', 'List the command declarations.') },
    '/api/v1/session': {
      get: publicOperation('getSession', "Show the caller's identity and roles."),
      post: {
        ...publicOperation('startSession', 'Store a token in the session cookie.'),
        requestBody: jsonContent(session),
      },
      delete: publicOperation('endSession', 'Clear the session cookie.'),
    },
    '/api/v1/actors/ask': {
      post: {
        ...messageOperation('askActor', 'Send a message and wait for the reply.'),
        parameters: [idempotencyKeyHeader],
      },
    },
    '/api/v1/actors/stream': { post: messageOperation('streamActor', 'Read a streaming handler.', true) },
    '/api/v1/actors/tell': {
      post: messageOperation('tellActor', 'Send a message without waiting for a reply.'),
    },
  }
}

function queryPaths(): Record<string, object> {
  return {
    '/api/v1/entities/query': {
      post: {
        ...messageOperation('queryEntities', 'Find entities by their index.'),
        description: 'Requires the role "view", unless an app exposes queries on the type.',
        requestBody: { required: true, ...jsonContent(querySchema) },
      },
    },
  }
}

function viewPaths(): Record<string, object> {
  const body = {
    type: 'object',
    required: ['type', 'key'],
    properties: { type: name, key: name, codec: { enum: ['exact'] } },
  }
  return {
    '/api/v1/entities/view': {
      post: {
        ...messageOperation('viewEntity', "Read the caller's view of an entity or a run."),
        description: 'Requires a rule with "watch".',
        requestBody: { required: true, ...jsonContent(body) },
        responses: responsesOf(200, false, { type: 'object', properties: { value: {} } }),
      },
    },
  }
}

function publicOperation(operationId: string, summary: string): object {
  return { operationId, summary, tags: ['service'], security: [], responses: responsesOf(200, false) }
}

function messageOperation(operationId: string, summary: string, isStream: boolean = false): object {
  return {
    operationId,
    summary,
    description: 'Requires the role "operate", unless an app exposes the message.',
    tags: ['actors'],
    requestBody: { required: true, ...jsonContent(messageSchema) },
    responses: responsesOf(200, isStream),
  }
}

function operationOf(
  command: BoundCommand,
  { method, path, status = 200 }: HttpBinding,
  isDeclared: boolean,
  schemas: Record<string, object>,
): object {
  const hasBody = method !== 'GET' && method !== 'DELETE'
  const inPath = new Set([...path.matchAll(/:(\w+)/g)].map(([, key]) => key))
  const parameters: object[] = []
  const properties: Record<string, object> = {}
  const required: string[] = []
  const operationId = command.name.replaceAll(' ', '_')
  const describe = (
    schema: AnyParameter['schema'],
    part: string,
    side: 'input' | 'output' = 'input',
  ): object => hoist(convertSchema(schema, side), `${operationId}_${part}`, schemas)
  let input: { $ref?: string; properties?: Record<string, object>; required?: string[] } = describe(
    command.inputSchema,
    'input',
  )
  while (input.$ref !== undefined) input = schemas[input.$ref.replace(/.*\//, '')] ?? {}
  for (const [key, parameter] of Object.entries(command.parameters)) {
    const schema =
      input.properties?.[key] ?? schemaOf(parameter, (declared) => describe(declared, `input_${key}`))
    const isRequired = parameter.isRequired || input.required?.includes(key) === true
    if (inPath.has(key)) parameters.push({ name: key, in: 'path', required: true, schema })
    else if (hasBody) {
      properties[key] = schema
      if (isRequired) required.push(key)
    } else {
      const value = parameter.kind === 'json' ? jsonContent(schema) : { schema }
      parameters.push({ name: key, in: 'query', required: isRequired, ...value })
    }
  }
  if (isDeclared && method !== 'GET' && command.answers === 'once') parameters.push(idempotencyKeyHeader)
  // A union or a named schema has no fields that could be parameters.
  const isWhole = Object.keys(input).length > 0 && Object.keys(command.parameters).length === 0
  const body = jsonContent(
    isWhole ? input : { type: 'object', properties, required, additionalProperties: false },
  )
  return {
    operationId,
    summary: command.summary,
    description: `${command.details ?? ''} Role: ${command.role}.`.trim(),
    tags: [path.replace(/^\/commands/, '').split('/')[1]],
    parameters,
    ...(command.role === 'public' && { security: [] }),
    ...(hasBody && { requestBody: { required: required.length > 0, ...body } }),
    responses: responsesOf(
      status,
      command.answers === 'stream',
      describe(command.result, 'result', 'output'),
    ),
  }
}

export function schemaOf(parameter: AnyParameter, describe: DescribeSchema): object {
  const { kind, summary, fallback, isRepeated = false } = parameter
  const value = valueSchema(parameter, describe)
  const description = kind === 'duration' ? `${summary} (in milliseconds)` : summary
  return { ...(isRepeated ? { type: 'array', items: value } : value), description, default: fallback }
}

type DescribeSchema = (schema: AnyParameter['schema']) => object

function valueSchema({ kind, min, max, choices, schema }: AnyParameter, describe: DescribeSchema): object {
  switch (kind) {
    case 'flag':
      return { type: 'boolean' }
    case 'count':
    case 'number':
    case 'duration':
      return { type: kind === 'count' ? 'integer' : 'number', minimum: finite(min), maximum: finite(max) }
    case 'choice':
      return { type: 'string', enum: choices }
    case 'content':
      return { type: ['string', 'object'], properties: { name: text, text, base64: text } }
    case 'json':
    case 'payload':
      return describe(schema)
    default:
      return { type: 'string', minLength: 1 }
  }
}

function finite(bound: number | undefined): number | undefined {
  return Number.isFinite(bound) ? bound : undefined
}
