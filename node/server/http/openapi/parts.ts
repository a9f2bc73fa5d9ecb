// The schemas, responses and headers that several operations of the OpenAPI document share.
import { keyCharactersMax } from '../../../../runtime/protocol/system-messages.ts'
import { clientAskMsMax } from '../client-message.ts'
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec'

export const text: object = { type: 'string' }
const faultResponse = { $ref: '#/components/responses/Fault' }

export const faultSchema: object = {
  type: 'object',
  required: ['code', 'message', 'hint'],
  properties: {
    code: text,
    message: text,
    hint: text,
    details: { type: 'object' },
    outcome: { enum: ['unknown'] },
  },
}

export const timeoutSchema: object = {
  type: 'number',
  minimum: 1,
  maximum: clientAskMsMax,
  description: 'milliseconds; default 5000, and none for a stream',
}

export const idempotencyKeyHeader: object = {
  name: 'Idempotency-Key',
  in: 'header',
  description: 'Repeat a request with the same key to retry it safely. A command must pass the key on.',
  schema: { ...text, minLength: 1, maxLength: keyCharactersMax },
}

export function responsesOf(status: number, isStream: boolean, result: object = {}): object {
  const success = isStream
    ? {
        description: 'One {"data": …} line per record; a failure ends with {"error": …}.',
        content: {
          'application/x-ndjson':
            Object.keys(result).length === 0
              ? {}
              : { schema: { type: 'object', properties: { data: result, error: faultSchema } } },
        },
      }
    : { description: 'The result.', ...jsonContent(result) }
  return { [status]: success, default: faultResponse }
}

export function jsonContent(schema: object): object {
  return { content: { 'application/json': { schema } } }
}

/** Falls back to any value if the library cannot convert the schema. */
export function convertSchema(schema: StandardSchemaV1 | undefined, side: 'input' | 'output'): object {
  const standard: Partial<StandardJSONSchemaV1.Props> | undefined = schema?.['~standard']
  try {
    const { $schema: _dialect, ...converted } =
      standard?.jsonSchema?.[side]({
        target: 'draft-2020-12',
        libraryOptions: { unrepresentable: 'any', override: describeDate },
      }) ?? {}
    return converted
  } catch {
    return {}
  }
}

/**
 * References are relative to the whole document, so a schema that has any moves to `schemas`, with its definitions.
 * @param place where the document has `schemas`
 */
export function hoist(
  schema: object,
  name: string,
  schemas: Record<string, object>,
  place = '#/components/schemas',
): object {
  const json = JSON.stringify(schema)
  if (!json.includes('"$ref"')) return schema
  const keyOf = (part?: string): string =>
    (part === undefined ? name : `${name}_${part}`).replaceAll(/[^\w.-]/g, '_')
  const { $defs = {}, ...root } = JSON.parse(json, (key, value: unknown) =>
    key === '$ref' && typeof value === 'string'
      ? value.replace(
          /^#(?:\/\$defs\/([^/]+))?/,
          (_, part?: string) => `${place}/${keyOf(part?.replaceAll('~1', '/').replaceAll('~0', '~'))}`,
        )
      : value,
  ) as { $defs?: Record<string, object> }
  for (const [part, definition] of Object.entries($defs)) schemas[keyOf(part)] = definition
  schemas[keyOf()] = root
  return { $ref: `${place}/${keyOf()}` }
}

/** Zod leaves a date undescribed. In JSON it is text. */
function describeDate({
  zodSchema,
  jsonSchema,
}: {
  zodSchema?: { def?: { type?: string } }
  jsonSchema: object
}): void {
  if (zodSchema?.def?.type === 'date') Object.assign(jsonSchema, { type: 'string', format: 'date-time' })
}
