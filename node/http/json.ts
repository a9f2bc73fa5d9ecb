// Reads and writes the JSON of requests and responses.
import { Fault } from '../../runtime/fault.ts'
import { requestInvalid } from './fault-status.ts'

/** Nesting depth of a request's JSON. */
export const requestDepthMax = 64

export type JsonObject = Readonly<Record<string, unknown>>

const hugeNumber = /[:,[]\s*-?(\d{16}|[\d.]+e\+?\d{3})/i

/** An empty text is an empty object. @throws {Fault} `request-invalid` */
export function parseObject(text: string): JsonObject {
  let value: unknown
  try {
    // Trimming also removes a byte order mark.
    value = JSON.parse(text.trim() || '{}', hugeNumber.test(text) ? refuseRounded : undefined)
  } catch (error) {
    if (Fault.is(error)) throw error
    throw requestInvalid(`it is not JSON (${String(error)})`)
  }
  return asObject(value)
}

/** An integer may be written exactly, or as JavaScript prints it. */
function refuseRounded(_: string, value: unknown, { source = '' }: { source?: string } = {}): unknown {
  if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value
  const isKept =
    Number.isFinite(value) &&
    (/[.e]/i.test(source) || source === String(value) || BigInt(source) === BigInt(value))
  if (isKept) return value
  throw requestInvalid(`the number ${source.slice(0, 40)} would be rounded; send it as a string`)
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
