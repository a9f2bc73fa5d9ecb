// Validates a request, and estimates its size and complexity.
import { invalidRequest } from './errors.ts'
import { isObject } from './json.ts'
import type { Api, Json, RequestBody } from './types.ts'

/** The size of a gateway request, and of a provider's response or stream event. */
export const modelBodyBytesMax: number = 32 * 1024 * 1024
/** The nesting depth of a gateway request. */
const modelRequestDepthMax = 64
const tokensPerImage = 8_000
const tokensPerPage = 8_000
/** Assumed for a PDF whose page objects are compressed. */
const bytesPerPage = 300_000
const audioBytesPerToken = 60
/** Providers add their own instructions to a request that has tools. */
const toolPromptTokens = 600

const isObjectList = (value: unknown): value is Json[] => Array.isArray(value) && value.every(isObject)

/** Checks the fields that the gateway relies on. The provider validates the rest. */
export function parseRequest(api: Api, body: unknown): RequestBody {
  if (!isObject(body)) throw invalidRequest('the body must be a JSON object')
  if (typeof body['model'] !== 'string') throw invalidRequest('model must be a string')
  if (typeof (body['stream'] ?? false) !== 'boolean') throw invalidRequest('stream must be true or false')
  for (const field of ['max_tokens', 'max_completion_tokens', 'max_output_tokens', 'n']) {
    const value = body[field] ?? 1
    if (
      typeof value !== 'number' ||
      !Number.isInteger(value) ||
      value < 1 ||
      value > (field === 'n' ? 128 : 1e7)
    )
      throw invalidRequest(`${field} must be a positive integer within the model's limit`)
  }
  const { input, messages, tools } = body
  if (api === 'embeddings') {
    if (typeof input !== 'string' && !Array.isArray(input))
      throw invalidRequest('input must be a string or an array')
    if (body['stream'] || messages !== undefined)
      throw invalidRequest('embeddings take neither stream nor messages')
    return body as RequestBody
  }
  if (!isObjectList(tools ?? [])) throw invalidRequest('tools must be an array of objects')
  if (api === 'responses') {
    if (typeof input !== 'string' && !isObjectList(input ?? []))
      throw invalidRequest('input must be a string or an array of items')
    if (typeof (body['previous_response_id'] ?? '') !== 'string')
      throw invalidRequest('previous_response_id must be a string')
    if (body['background']) throw invalidRequest('the gateway cannot account for a background response')
    return body as RequestBody
  }
  if (!isObjectList(messages) || messages.length === 0)
    throw invalidRequest('messages must be a non-empty array of objects')
  for (const [index, { role, content }] of messages.entries()) {
    if (typeof role !== 'string' || !(typeof content === 'string' || isObjectList(content ?? [])))
      throw invalidRequest(`messages[${index}] needs a role, and text or an array of parts as content`)
  }
  return body as RequestBody
}

/** Compatible servers have their own options that override `max_tokens` and `n`, and so would exceed a reservation. */
export function checkBounded(body: RequestBody): void {
  const field = ['n_predict', 'max_new_tokens', 'n_cmpl', 'best_of'].find((name) => (body[name] ?? 1) !== 1)
  if (field) throw invalidRequest(`a key with a budget cannot use ${field}; use max_tokens and n`)
}

/** Anthropic refuses an output limit that is not above the thinking budget. */
export function thinkingTokensOf({ thinking }: RequestBody): number {
  const tokens = isObject(thinking) ? thinking['budget_tokens'] : 0
  return typeof tokens === 'number' && tokens > 0 && tokens < 100_000 ? Math.ceil(tokens) : 0
}

export function asksForReasoning({ thinking, reasoning, reasoning_effort }: RequestBody): boolean {
  const effort = isObject(reasoning) ? reasoning['effort'] : reasoning_effort
  return (isObject(thinking) && thinking['type'] !== 'disabled') || (effort ?? 'none') !== 'none'
}

/** The end user, as each API names one. */
export function userOf({ safety_identifier, user, metadata }: RequestBody): string | undefined {
  const id = safety_identifier ?? user ?? (isObject(metadata) ? metadata['user_id'] : undefined)
  return typeof id === 'string' && id !== '' ? id.slice(0, 256).toWellFormed() : undefined
}

export interface RequestSize {
  readonly inputBound: number
  readonly writesCache: boolean
  /** The gateway itself asks for the five-minute cache. */
  readonly cachesPrefix?: boolean
}

/** The bound holds for text, because a token has at least one byte. Images, pages and audio get an allowance. */
export function measureRequest(body: RequestBody): RequestSize {
  let writesCache = false
  const measure = (value: unknown, depth: number, isData: boolean): number => {
    if (depth > modelRequestDepthMax)
      throw invalidRequest(`it is nested deeper than ${modelRequestDepthMax} levels`)
    if (typeof value === 'string') return Buffer.byteLength(value)
    if (typeof value !== 'object' || value === null) return 8
    let size = 0
    for (const key of Object.keys(value)) {
      const item = (value as Json)[key]
      writesCache ||= key === 'cache_control'
      const holdsData = isData || key === 'tools' || (key === 'input' && depth > 0)
      size += Buffer.byteLength(key) + 2 + measure(item, depth + 1, holdsData)
    }
    return (!isData && (depth === 4 || depth === 6) ? mediaTokens(value as Json) : undefined) ?? size
  }
  const inputBound = measure(body, 0, false) + (body['tools'] ? toolPromptTokens : 0)
  return { inputBound, writesCache }
}

function mediaTokens(part: Json): number | undefined {
  const { type } = part
  if (type === 'image_url' || type === 'image' || type === 'input_image') return tokensPerImage
  if (type !== 'file' && type !== 'input_file' && type !== 'document' && type !== 'input_audio')
    return undefined
  const holder = part['file'] ?? part['source'] ?? part['input_audio'] ?? part
  const data = isObject(holder) && holder['type'] !== 'text' && (holder['file_data'] ?? holder['data'])
  if (typeof data !== 'string') return undefined
  const bytes = Buffer.from(data.slice(data.slice(0, 200).indexOf(',') + 1), 'base64')
  if (type === 'input_audio') return Math.ceil(bytes.length / audioBytesPerToken)
  if (!bytes.subarray(0, 1_024).includes('%PDF-')) return bytes.length
  const pages = bytes.toString('latin1').match(/\/Type\s*\/Page\b/g)?.length
  return (pages ?? Math.ceil(bytes.length / bytesPerPage)) * tokensPerPage
}

/** A structural heuristic: tools, reasoning options, code, images and long prompts count as complex. */
export function complexityOf(body: RequestBody, inputBound: number): 'simple' | 'complex' {
  const hasCode = body.messages?.some(({ content }) => typeof content === 'string' && content.includes('```'))
  const hasOptions = ['tools', 'thinking', 'reasoning_effort', 'reasoning'].some((field) => body[field])
  return hasOptions || hasCode === true || inputBound > 4_000 ? 'complex' : 'simple'
}
