// Turns external values into a command's input: text conversion, file contents and schemas.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { tryParseJson } from '../../platform/json/parse-json.ts'
import { argumentInvalid, inputOf } from './input.ts'
import { json, LocalFile } from './parameters.ts'
import { parseDuration } from './usage.ts'
import { roundingIn } from '../../platform/json/exact-numbers.ts'
import { decodeText } from '../../platform/text-encoding.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { AnySignature } from './signature.ts'
import type { ArgumentPlace } from './input.ts'
import type { AnyParameter, FileContent } from './parameters.ts'

/** `null` counts as absent, except as a JSON value. @throws {Fault} those of `inputOf` */
export async function validateInput(
  signature: Pick<AnySignature, 'name' | 'parameters' | 'inputSchema'>,
  given: object,
): Promise<Record<string, unknown>> {
  const { parameters, inputSchema } = signature
  if (inputSchema !== undefined)
    return (await convert(
      { command: signature.name, name: 'input' },
      json('', inputSchema),
      given,
    )) as Record<string, unknown>
  const input = inputOf(signature, withoutNulls(parameters, given))
  for (const name of Object.keys(parameters)) {
    const parameter = parameters[name] as AnyParameter
    const value = input[name]
    if (value === undefined || value === parameter.fallback) {
      input[name] = copyOf(value)
      continue
    }
    const place = { command: signature.name, name }
    if (parameter.isRepeated === true)
      input[name] = await Promise.all([value].flat().map((one) => convert(place, parameter, one)))
    else if (needsConversion(parameter, value)) input[name] = await convert(place, parameter, value)
  }
  return input
}

/** A copy, because inherited and hidden properties are not input. */
function withoutNulls(parameters: AnySignature['parameters'], given: object): Record<string, unknown> {
  const present: Record<string, unknown> = { ...given }
  for (const name in present)
    if (present[name] === null && !isJsonValue(parameters[name])) Reflect.deleteProperty(present, name)
  return present
}

function needsConversion({ kind, schema }: AnyParameter, value: unknown): boolean {
  return schema !== undefined || kind === 'content' || value instanceof LocalFile
}

/** A command may change its input, which must not change the default for the next caller. */
function copyOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(copyOf)
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype)
    return value
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, copyOf(member)]))
}

export function isJsonValue(parameter: AnyParameter | undefined): boolean {
  return parameter?.kind === 'json' || parameter?.kind === 'payload'
}

async function convert(
  place: ArgumentPlace,
  { kind, schema }: AnyParameter,
  value: unknown,
): Promise<unknown> {
  // A remote console must never read the node's files on behalf of its user.
  if (value instanceof LocalFile)
    throw argumentInvalid(
      place,
      value.path,
      'the contents of a file',
      'Use the troupe command to upload files.',
    )
  if (kind === 'content') return contentOf(place, value)
  if (schema === undefined) return value
  const result = await schema['~standard'].validate(value)
  if (result.issues === undefined) return result.value
  const issues = result.issues.map(
    (issue) => `${[place.name, ...issuePath(issue)].join('.')}: ${issue.message}`,
  )
  throw new Fault(
    'argument-invalid',
    `Cannot run "${place.command}": ${escapeText(issues.join('; '), 1_000)}`,
    {
      hint: `See "help ${place.command}".`,
      details: { parameter: place.name },
    },
  )
}

export function issuePath({ path = [] }: StandardSchemaV1.Issue): string[] {
  return path.map((step) => String(typeof step === 'object' ? step.key : step))
}

function contentOf(place: ArgumentPlace, value: unknown): FileContent {
  const fields = (typeof value === 'string' ? { text: value } : Object(value)) as Record<string, unknown>
  const name = typeof fields['name'] === 'string' ? fields['name'] : place.name
  const bytes = bytesOf(place, fields)
  if (bytes === undefined) throw argumentInvalid(place, value, 'a string, {text} or {base64}')
  return { name, bytes, text: () => decodeFile(bytes, name) }
}

function bytesOf(
  place: ArgumentPlace,
  { bytes, text, base64 }: Record<string, unknown>,
): Uint8Array | undefined {
  if (bytes instanceof Uint8Array) return bytes
  if (typeof text === 'string') return typeof base64 === 'string' ? undefined : Buffer.from(text)
  if (typeof base64 !== 'string') return undefined
  // The decoder would skip other characters, and stop at the first padding.
  if (/[^\w\s+/=-]|=\s*[^=\s]/.test(base64)) throw argumentInvalid(place, base64, 'valid base64')
  return Buffer.from(base64, 'base64')
}

/** Decodes UTF-8, or UTF-16 with a byte order mark. @throws {Fault} `file-unreadable` */
export function decodeFile(bytes: Uint8Array, name: string): string {
  const text = decodeText(bytes)
  if (text !== undefined) return text
  throw new Fault('file-unreadable', `Cannot read "${escapeText(name, 300)}": its encoding is not UTF-8`, {
    hint: 'Save the file as UTF-8.',
  })
}

/** Converts text from a URL or a setting to a parameter's type. What does not convert is left for validation. */
export function fromText(parameter: AnyParameter | undefined, value: unknown): unknown {
  if (parameter?.isRepeated === true && Array.isArray(value))
    return value.map((one) => fromText(parameter, one))
  if (parameter === undefined || typeof value !== 'string') return value
  switch (parameter.kind) {
    case 'duration':
      return parseDuration(value) ?? jsonOrText(value)
    case 'flag':
      return value === '' || jsonOrText(value)
    case 'count':
    case 'number':
    case 'json':
    case 'payload':
      return jsonOrText(value)
    default:
      return value
  }
}

/** A number that would be rounded stays text. @throws {Fault} `payload-invalid` if it is part of a larger value */
export function jsonOrText(text: string): unknown {
  const value = tryParseJson(text)
  if (value === undefined) return text
  const problem = roundingIn(text)
  if (problem === undefined) return value
  if (typeof value === 'number') return text
  throw new Fault('payload-invalid', `Cannot read a value as JSON: ${problem}`, {
    hint: 'Put the number in quotes.',
  })
}
