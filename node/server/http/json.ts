// Reads and writes the JSON of requests and responses.
import { roundingIn } from '../../platform/json/exact-numbers.ts'
import { requestInvalid } from './fault-status.ts'

/** Nesting depth of a request's JSON. */
export const requestDepthMax = 64

export type JsonObject = Readonly<Record<string, unknown>>

/** An empty text is an empty object. @throws {Fault} `request-invalid` */
export function parseObject(text: string): JsonObject {
  let value: unknown
  try {
    // Trimming also removes a byte order mark.
    value = JSON.parse(text.trim() || '{}')
  } catch (error) {
    throw requestInvalid(`it is not JSON (${String(error)})`)
  }
  checkNumbers(text)
  return asObject(value)
}

/** @throws {Fault} `request-invalid` */
export function checkNumbers(json: string): void {
  const problem = roundingIn(json)
  if (problem !== undefined) throw requestInvalid(problem)
}

/** @throws {Fault} `request-invalid` */
export function asObject(value: unknown): JsonObject {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as JsonObject
  throw requestInvalid('expected a JSON object')
}

/** @throws {Fault} `request-invalid` */
export function checkDepth(value: unknown, depth: number = 0): void {
  if (typeof value !== 'object' || value === null) return
  if (depth >= requestDepthMax) throw requestInvalid(`it is nested more than ${requestDepthMax} levels deep`)
  for (const member of Object.values(value)) checkDepth(member, depth + 1)
}

/** JSON can spell half a character, which no actor can receive. Check the depth first. @throws {Fault} `request-invalid` */
export function checkCharacters(value: unknown): void {
  if (typeof value === 'string' && !value.isWellFormed())
    throw requestInvalid('its text has half a character, as when an emoji is cut in two')
  if (typeof value === 'object' && value !== null)
    for (const member of Object.values(value)) checkCharacters(member)
}
