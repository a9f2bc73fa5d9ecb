// Gives a tool whose name a provider would refuse, such as MCP's `calendar.list`, an alias for that provider.
import { hash } from 'node:crypto'
import { passThrough } from './events.ts'
import { isObject } from './json.ts'
import type { Json, RequestBody, StreamEvent, Translation } from './types.ts'

/** What OpenAI and Anthropic both accept. */
const validName = /^[\w-]{1,64}$/
/** Other fields hold a tool's schema, its arguments or its result, in which a name is the user's data. */
const nestingFields =
  /^(tools|tool_choice|messages|message|choices|delta|content(_block)?|tool_calls|function|output|item|response)$/
const namingTypes = /^(function|function_call|tool|tool_use)$/

/** The same name always gets the same alias, so that a provider's prompt cache and stored history stay valid. */
function aliasOf(name: string): string {
  return `${name.replaceAll(/[^\w-]/g, '_').slice(0, 55)}_${hash('sha256', name).slice(0, 8)}`
}

/** A copy of a request, a response or an event of any API, with other names for its tools. */
function renamed(value: unknown, rename: (name: string) => string, field = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => renamed(item, rename, field))
  if (!isObject(value)) return value
  const copy = { ...value }
  const { name, type } = value
  const namesTool = field === 'function' || 'input_schema' in value || namingTypes.test(String(type))
  if (namesTool && typeof name === 'string') copy['name'] = rename(name)
  for (const key of Object.keys(value))
    if (nestingFields.test(key) || (key === 'input' && field === ''))
      copy[key] = renamed(value[key], rename, key)
  return copy
}

/**
 * Undefined if the provider accepts every name in its request.
 * @param isOnly no other translation writes the client's stream
 */
export function toolAliases(body: RequestBody, isOnly: boolean): Translation | undefined {
  if (body['tools'] === undefined) return undefined
  const names = new Map<string, string>()
  const aliased = renamed(body, (name) => {
    if (validName.test(name)) return name
    names.set(aliasOf(name), name)
    return aliasOf(name)
  }) as Json
  if (names.size === 0) return undefined
  const restored = (value: unknown): unknown => renamed(value, (name) => names.get(name) ?? name)
  return {
    request: () => aliased,
    response: (response) => restored(response) as Json,
    stream({ stream_options }) {
      const last = isOnly ? passThrough(stream_options?.include_usage === true) : undefined
      return {
        event: (event) => last?.event(restored(event) as StreamEvent) ?? [restored(event) as StreamEvent],
        end: (tokens) => last?.end(tokens) ?? [],
      }
    },
  }
}
