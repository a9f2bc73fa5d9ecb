// What a request lets a provider do beyond one pass of the model: calls of its own tools, compaction and fallbacks.
import { isObject } from '../protocol/json.ts'
import { measureRequest } from '../protocol/request.ts'
import type { Api, Json, RequestBody } from '../protocol/types.ts'

const toolTypes: Partial<Record<Api, RegExp>> = {
  messages: /^(web_search|web_fetch|advisor|code_execution|tool_search|mcp)/,
  responses: /^(web_search|file_search|code_interpreter|image_generation|mcp)/,
}
/** Anthropic's other tools refuse `max_uses`. */
const takesMaxUses = /^(web_search|web_fetch|advisor)_/

/** Tools that share one limit on their calls. */
export interface ToolGroup {
  readonly names: readonly string[]
  readonly callsMax: number | undefined
}

const objectsIn = (value: unknown): Json[] => (Array.isArray(value) ? value.filter(isObject) : [])
const countOf = (value: unknown): number | undefined =>
  typeof value === 'number' && value > 0 ? Math.min(Math.ceil(value), 10_000) : undefined

export function serverToolsOf(api: Api, body: RequestBody): ToolGroup[] {
  if (api === 'chat') return body['web_search_options'] ? [{ names: ['web_search'], callsMax: 1 }] : []
  const groups = objectsIn(body['tools']).flatMap(({ type, max_uses }) => {
    const name = typeof type === 'string' && toolTypes[api]?.exec(type)?.[1]
    return name ? [{ names: [name], callsMax: countOf(max_uses) }] : []
  })
  if (api !== 'responses' || groups.length === 0) return groups
  return [{ names: groups.flatMap(({ names }) => names), callsMax: countOf(body['max_tool_calls']) }]
}

/** Further passes that write their own output, and the tokens of the request that they read in all. */
export function extraPassesOf(body: RequestBody, inputBound: number): { passes: number; input: number } {
  const { context_management: context, fallbacks } = body
  const edits = objectsIn(isObject(context) ? context['edits'] : context)
  const compacts = edits.some(({ type }) => typeof type === 'string' && type.startsWith('compact'))
  const repeats = Array.isArray(fallbacks) ? fallbacks.length : Number(Boolean(fallbacks))
  // After a compaction, the summary stands for the conversation.
  const kept = compacts ? measureRequest({ ...body, messages: [], input: [] }).inputBound : 0
  return { passes: repeats + Number(compacts), input: repeats * inputBound + kept }
}

/** Limits the server tools that the request leaves without a limit. */
export function withToolLimit(api: Api, body: RequestBody, callsMax: number | undefined): RequestBody {
  if (callsMax === undefined) return body
  if (api === 'responses') return { ...body, max_tool_calls: body['max_tool_calls'] ?? callsMax }
  const limited = (tool: Json) =>
    takesMaxUses.test(String(tool['type'])) ? { ...tool, max_uses: tool['max_uses'] ?? callsMax } : tool
  return { ...body, tools: objectsIn(body['tools']).map(limited) }
}
