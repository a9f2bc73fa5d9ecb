// Parses and validates the JSON of a location, NPC or item.
import JSON5 from 'json5'
import { academyTextMax, checkName, clean, decodeFile, fail, messageOf, nameKey } from '../text.ts'
import type { EntitySpec, EntityType } from './records.ts'

/** Bytes of an academy entity file. */
export const entityFileBytesMax: number = 16 * 1024
/** Copies of one academy item. */
const itemCountMax = 100
/** Exits of a location, or topics of an NPC. */
const entityChoicesMax = 32

type Reject = (problem: string, key?: string) => never
type Field = (value: unknown, reject: Reject) => unknown

function text(lengthMax: number): Field {
  return (value, reject) => {
    if (typeof value === 'string' && value.length <= lengthMax && clean(value) !== '')
      return clean(value).normalize('NFC')
    return reject(value === undefined ? 'is missing' : `must be text of 1 to ${lengthMax} characters`)
  }
}

function optional(field: Field): Field {
  return (value, reject) => (value === undefined ? undefined : field(value, reject))
}

const word: Field = (value, reject) => {
  const given = text(40)(value, reject) as string
  try {
    return checkName(given)
  } catch {
    return reject('must be one word of letters, digits, _ or -')
  }
}

function choices(field: Field): Field {
  return (value, reject) => {
    if (!isObject(value) || Object.keys(value).length > entityChoicesMax)
      return reject(`must be an object with up to ${entityChoicesMax} keys`)
    const entries = Object.entries(value).map(([key, inner]) => {
      const rejectKey = (problem: string) => reject(problem, key)
      return [word(key, rejectKey) as string, field(inner, rejectKey)] as const
    })
    return Object.fromEntries(entries)
  }
}

function whole(min: number, max: number): Field {
  return (value, reject) =>
    Number.isInteger(value) && Number(value) >= min && Number(value) <= max
      ? value
      : reject(`must be a whole number from ${min} to ${max}`)
}

/** JSON has no strings of several lines, so an array of lines is accepted too. */
const script: Field = (value, reject) => {
  const lines: unknown[] = Array.isArray(value) ? value : [value]
  return lines.every((line) => typeof line === 'string')
    ? lines.join('\n')
    : reject('must be text, or an array of lines')
}
const flag: Field = (value, reject) => (typeof value === 'boolean' ? value : reject('must be true or false'))
const format: Field = (value, reject) => (value === 1 ? value : reject('must be 1'))
const reference = text(110)
const paragraph = text(academyTextMax)
const common = { format: optional(format), name: word, description: paragraph }

const schemas: Record<EntityType, Record<string, Field>> = {
  location: {
    ...common,
    name: text(80),
    exits: optional(choices(reference)),
    node: optional(text(64)),
    open: optional(flag),
    script: optional(script),
  },
  npc: {
    ...common,
    location: reference,
    greeting: paragraph,
    topics: optional(choices(paragraph)),
    quests: optional(choices(whole(1, 100))),
    script: optional(script),
  },
  item: {
    ...common,
    location: reference,
    count: optional(whole(0, itemCountMax)),
    regrowSeconds: optional(whole(1, 86_400)),
    heldBy: optional(reference),
  },
}

export function invalidEntity(file: string, problem: string): never {
  return fail(
    'entity-invalid',
    clean(`${file}: ${problem}`),
    'Correct it. The last valid version stays in use.',
  )
}

/** Accepts comments and trailing commas. Throws a fault that names the file and field. */
export function parseEntity(type: EntityType, bytes: Uint8Array, file: string): EntitySpec {
  if (bytes.length > entityFileBytesMax) invalidEntity(file, `it has more than ${entityFileBytesMax} bytes`)
  const json = decodeFile(bytes, file)
  let value: unknown
  try {
    value = JSON5.parse(json)
  } catch (error) {
    invalidEntity(file, messageOf(error).replace('JSON5:', 'not valid JSON:'))
  }
  if (!isObject(value)) invalidEntity(file, 'it must contain one JSON object')
  const repeated = repeatedKey(json)
  if (repeated !== undefined) invalidEntity(file, `the key "${repeated}" appears twice in one object`)
  const schema = schemas[type]
  const unknown = Object.keys(value).find((key) => !Object.hasOwn(schema, key))
  if (unknown !== undefined)
    invalidEntity(file, `"${unknown}" is not one of the fields ${Object.keys(schema).join(', ')}`)
  const spec: Record<string, unknown> = {}
  for (const [name, field] of Object.entries(schema)) {
    const parsed = field(value[name], (problem, key) =>
      invalidEntity(file, `"${key === undefined ? name : `${name}.${key}`}" ${problem}`),
    )
    if (parsed !== undefined) spec[name] = parsed
  }
  return spec as unknown as EntitySpec
}

/** The parser would keep only the last value. The text must be valid JSON5. */
function repeatedKey(json: string): string | undefined {
  const tokens =
    json.match(/\/\/.*|\/\*[^]*?\*\/|"(?:\\[^]|[^"\\])*"|'(?:\\[^]|[^'\\])*'|[{}:]|[^\s{}[\]:,/]+/g) ?? []
  const objects: Set<string>[] = []
  let previous = ''
  for (const token of tokens.filter((one) => !one.startsWith('/'))) {
    if (token === '{') objects.push(new Set())
    if (token === '}') objects.pop()
    if (token === ':') {
      const [key = ''] = Object.keys(JSON5.parse<object>(`{${previous}:0}`))
      const folded = nameKey(key.trim())
      if (objects.at(-1)?.has(folded) === true) return key
      objects.at(-1)?.add(folded)
    }
    previous = token
  }
  return undefined
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
