// Finds the ids of objects in a provider's account: those that a request uses, and those that an answer creates.
import { isObject } from '../protocol/json.ts'
import type { Json } from '../protocol/types.ts'
import type { ProviderRequest } from '../providers/provider-request.ts'

type Kind = 'item' | 'conversation' | 'container' | 'file' | 'store' | 'audio' | 'thread'
/** With the kind in the name, a tenant cannot claim a shared file by calling it a conversation. */
export type ObjectName = `${Kind} ${string}`

/** An answer's other fields can repeat the request or hold a tool's arguments, which the caller controls. */
const outputFields =
  /^(response|message|delta|choices|output|item|part|content(_block)?|annotations?|environment)$/
/** Other citations and search results name files that existed before. */
const createdFile = /^((bash_)?code_execution_output|container_file_citation|file_path)$/
const inContainer = /^(code_interpreter(_call)?|container_(reference|file_citation))$/

const hasType = ({ type }: Json, types: RegExp): boolean => typeof type === 'string' && types.test(type)

/** Each value is an id, an object with an id, or a list of those. */
function* names(kind: Kind, ...values: unknown[]): Generator<ObjectName> {
  for (const value of values.flat()) {
    const id = isObject(value) ? value['id'] : value
    if (typeof id === 'string' && id !== '') yield `${kind} ${id}`
  }
}

function* partsOf(root: Json, fields?: RegExp): Generator<Json> {
  const values: unknown[] = [root]
  for (const value of values) {
    if (Array.isArray(value)) for (const item of value) values.push(item)
    if (!isObject(value)) continue
    yield value
    for (const field of Object.keys(value))
      if (typeof value[field] === 'object' && (fields?.test(field) ?? true)) values.push(value[field])
  }
}

export function* objectsUsed({ api, body }: ProviderRequest): Generator<ObjectName> {
  if (api === 'embeddings') return
  if (api === 'messages') yield* names('container', body['container'])
  if (api === 'responses') yield* names('conversation', body['conversation'])
  if (Array.isArray(body['input'])) yield* names('item', body['input'])
  for (const part of partsOf(body)) {
    // A long conversation has thousands of parts without ids, and a generator for each would be most of its cost.
    if ('file_id' in part || 'file_ids' in part) yield* names('file', part['file_id'], part['file_ids'])
    if (part['vector_store_ids']) yield* names('store', part['vector_store_ids'])
    if (part['approval_request_id']) yield* names('item', part['approval_request_id'])
    if (part['previous_message_id']) yield* names('thread', part['previous_message_id'])
    if (part['role'] && part['audio']) yield* names('audio', part['audio'])
    if (hasType(part, inContainer)) yield* names('container', part['container'], part['container_id'])
  }
}

/** `answer` is a whole response, or one event of a stream. */
export function* objectsCreated({ api, body }: ProviderRequest, answer: Json): Generator<ObjectName> {
  const keepsItems = api === 'responses' && (body['store'] !== false || Boolean(body['conversation']))
  if (keepsItems) yield* names('item', answer['item'], ((answer['response'] ?? answer) as Json)['output'])
  if (api === 'messages' && body['thread']) yield* names('thread', answer['message'] ?? answer)
  // The provider can replace a tool's `container: { type: 'auto' }` with the id of the container that it has created.
  for (const part of partsOf((answer['response'] ?? answer) as Json, /^(tools|environment)$/))
    if (hasType(part, inContainer)) yield* names('container', part['container'], part['container_id'])
  for (const part of partsOf(answer, outputFields)) {
    yield* names('container', part['container'], part['container_id'])
    if (isObject(part['audio'])) yield* names('audio', part['audio'])
    if (hasType(part, createdFile)) yield* names('file', part['file_id'])
  }
}
