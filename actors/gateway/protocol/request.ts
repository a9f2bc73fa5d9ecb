// Validates a request, and estimates its size and complexity.
import { invalidRequest } from './errors.ts'
import type { Api, Json, RequestBody } from './types.ts'

/** The size of a gateway request, and of a provider's response or stream event. */
export const modelBodyBytesMax: number = 32 * 1024 * 1024
/** The nesting depth of a gateway request. */
const modelRequestDepthMax = 64
const tokensPerImage = 8_000
/** Providers add their own instructions to a request that has tools. */
const toolPromptTokens = 600

export function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function isImage(part: Json): boolean {
  return (
    (part['type'] === 'image_url' && 'image_url' in part) || (part['type'] === 'image' && 'source' in part)
  )
}

const isObjectList = (value: unknown): value is Json[] => Array.isArray(value) && value.every(isObject)

/** Checks the fields that the gateway relies on. The provider validates the rest. */
export function parseRequest(api: Api, body: unknown): RequestBody {
  if (!isObject(body)) throw invalidRequest('the body must be a JSON object')
  if (typeof body['model'] !== 'string') throw invalidRequest('model must be a string')
  if (typeof (body['stream'] ?? false) !== 'boolean') throw invalidRequest('stream must be true or false')
  for (const field of ['max_tokens', 'max_completion_tokens', 'n']) {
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
  if (!isObjectList(messages) || messages.length === 0)
    throw invalidRequest('messages must be a non-empty array of objects')
  for (const [index, { role, content }] of messages.entries()) {
    if (typeof role !== 'string' || !(typeof content === 'string' || isObjectList(content ?? [])))
      throw invalidRequest(`messages[${index}] needs a role, and text or an array of parts as content`)
  }
  return body as RequestBody
}

/** An upper bound for text, because a token has at least one byte. Images get a fixed allowance. */
export function inputTokenBound(body: RequestBody): number {
  return measure(body, 0) + (body['tools'] ? toolPromptTokens : 0)
}

function measure(value: unknown, depth: number): number {
  if (depth > modelRequestDepthMax)
    throw invalidRequest(`it is nested deeper than ${modelRequestDepthMax} levels`)
  if (typeof value === 'string') return Buffer.byteLength(value)
  if (typeof value !== 'object' || value === null) return 8
  let size = 0
  for (const [key, item] of Object.entries(value))
    size += Buffer.byteLength(key) + 2 + measure(item, depth + 1)
  const isContentPart = depth === 4 || depth === 6
  return isContentPart && isImage(value as Json) ? tokensPerImage : size
}

/** A structural heuristic: tools, reasoning options, code, images and long prompts count as complex. */
export function complexityOf(body: RequestBody, inputBound: number): 'simple' | 'complex' {
  const hasCode = body.messages?.some(({ content }) => typeof content === 'string' && content.includes('```'))
  const hasOptions = ['tools', 'thinking', 'reasoning_effort'].some((field) => body[field])
  return hasOptions || hasCode === true || inputBound > 4_000 ? 'complex' : 'simple'
}
