// Describes the entity and workflow messages that access rules expose, each as an operation with its payload's schema.
import { bodyOfWorkflow } from '../../../features/workflows/workflow.ts'
import {
  convertSchema,
  hoist,
  idempotencyKeyHeader,
  jsonContent,
  responsesOf,
  text,
  timeoutSchema,
} from './parts.ts'
import type { ActorDefinition, Handler } from '../../../../runtime/definitions/definition.ts'
import type { Node } from '../../../node.ts'

interface ExposedMessage {
  readonly definition: ActorDefinition
  readonly message: string
  readonly handler: Handler
  readonly roles: readonly string[]
}

export interface MessageDescriptions {
  readonly paths: Record<string, object>
  /** For `components.schemas`. */
  readonly schemas: Record<string, object>
}

export function describeMessages(node: Node): MessageDescriptions {
  const { paths, schemas }: MessageDescriptions = { paths: {}, schemas: {} }
  const takenIds = new Set<string>()
  for (const exposed of exposedMessages(node)) {
    const { definition, message, handler, roles } = exposed
    const action = handler.isGenerator ? 'stream' : 'ask'
    const operationId = distinctId(`${action}_${definition.name}_${message}`, takenIds)
    const payload = hoist(payloadSchema(exposed), `${operationId}_payload`, schemas)
    const body = {
      type: 'object',
      required: needsPayload(handler) ? ['key', 'payload'] : ['key'],
      additionalProperties: false,
      properties: {
        key: { ...text, minLength: 1, description: 'the key of the entity or run' },
        payload,
        timeout: timeoutSchema,
      },
    }
    const result = {
      type: 'object',
      required: ['path', 'message'],
      properties: { path: text, message: text, reply: {} },
    }
    paths[`/api/v1/actors/${action}/${encodeURIComponent(definition.name)}/${encodeURIComponent(message)}`] =
      {
        post: {
          operationId,
          summary: `Send "${message}" to one ${definition.name}.`,
          description: `Role: ${roles.join(' or ')}.`,
          tags: [definition.name],
          parameters: handler.isGenerator ? [] : [idempotencyKeyHeader],
          ...(roles.includes('public') && { security: [{}, { bearer: [] }] }),
          requestBody: { required: true, ...jsonContent(body) },
          responses: responsesOf(200, handler.isGenerator, handler.isGenerator ? {} : result),
        },
      }
  }
  return { paths, schemas }
}

/** Generators make one function name of `add-item`, `add_item` and `addItem`, so each later ID gets a number. */
function distinctId(wanted: string, taken: Set<string>): string {
  for (let count = 1; ; count++) {
    const id = count === 1 ? wanted : `${wanted}_${count}`
    const letters = id.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '')
    if (taken.has(letters)) continue
    taken.add(letters)
    return id
  }
}

function* exposedMessages({ definitions, entityManager, apps }: Node): Generator<ExposedMessage> {
  for (const { definition } of definitions.list()) {
    const { name, behaviours } = definition
    if (!entityManager.register.has(name)) continue
    // A glob such as `room/team-*` exposes some entities of the type, and `room/*/*` only their children.
    const rules = apps.rules.filter(({ glob, pattern }) =>
      pattern.test(`${name}/${glob.split('/')[1] ?? '*'}`),
    )
    for (const message of definition.messages()) {
      const roles = new Set(
        rules.filter(({ messages }) => messages?.includes(message)).map(({ role }) => role),
      )
      const [handler] = [...behaviours.values()].flatMap(({ handlers }) => handlers.get(message) ?? [])
      if (roles.size > 0 && handler !== undefined) yield { definition, message, handler, roles: [...roles] }
    }
  }
}

function payloadSchema({ definition, message, handler }: ExposedMessage): object {
  const declared: { properties?: object } = convertSchema(handler.schema, 'input')
  if (message !== 'signal' || bodyOfWorkflow(definition) === undefined) return declared
  const signal =
    handler.schema === undefined
      ? { type: 'object', required: ['name'], properties: { name: text, payload: {} } }
      : declared
  return signal.properties === undefined
    ? signal
    : { ...signal, properties: { id: text, ...signal.properties } }
}

/** JSON Schema cannot say that a whole value is optional, so the schema itself is tried without one. */
function needsPayload({ schema }: Handler): boolean {
  try {
    const result = schema?.['~standard'].validate(undefined)
    if (!(result instanceof Promise)) return result?.issues !== undefined
    result.catch(() => undefined)
    return false
  } catch {
    return true
  }
}
