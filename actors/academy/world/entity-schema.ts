// Parses and validates the JSON of a location, NPC or item.
import JSON5 from 'json5'
import * as v from 'valibot'
import { flag, object, parse, table, whole } from '../../shared/schemas.ts'
import { isRecord, messageOf } from '../../shared/values.ts'
import { academyTextMax, isName, clean, decodeFile, fail, nameKey } from '../text.ts'
import type { Schema } from '../../shared/schemas.ts'
import type { EntitySpec, EntityType } from './records.ts'

/** Bytes of an academy entity file. */
export const entityFileBytesMax: number = 16 * 1024
/** Copies of one academy item. */
const itemCountMax = 100
/** Exits of a location, or topics of an NPC. */
const entityChoicesMax = 32

function text(lengthMax: number): Schema<string> {
  const message = `must be text of 1 to ${lengthMax} characters`
  const cleaned = v.transform((given: string) => clean(given).normalize('NFC'))
  return v.pipe(v.string(message), v.maxLength(lengthMax, message), cleaned, v.nonEmpty(message))
}

const word = v.pipe(text(40), v.check(isName, 'must be one word of letters, digits, _ or -'))

function choices<T>(value: Schema<T>): Schema<Record<string, T>> {
  return v.pipe(
    table(word, value),
    v.maxEntries(entityChoicesMax, `must have at most ${entityChoicesMax} keys`),
  )
}

/** JSON has no strings of several lines, so an array of lines is accepted too. */
const script = v.pipe(
  v.union([v.string(), v.array(v.string('must be text'))], 'must be text, or an array of lines'),
  v.transform((lines) => [lines].flat().join('\n')),
)
const reference = text(110)
const paragraph = text(academyTextMax)
const common = { format: v.exactOptional(v.literal(1, 'must be 1')), name: word, description: paragraph }

const schemas: Record<EntityType, Schema<EntitySpec>> = {
  location: object({
    ...common,
    name: text(80),
    exits: v.exactOptional(choices(reference)),
    node: v.exactOptional(text(64)),
    open: v.exactOptional(flag),
    script: v.exactOptional(script),
  }),
  npc: object({
    ...common,
    location: reference,
    greeting: paragraph,
    topics: v.exactOptional(choices(paragraph)),
    quests: v.exactOptional(choices(whole(1, 100))),
    script: v.exactOptional(script),
  }),
  item: object({
    ...common,
    location: reference,
    count: v.exactOptional(whole(0, itemCountMax)),
    regrowSeconds: v.exactOptional(whole(1, 86_400)),
    heldBy: v.exactOptional(reference),
  }),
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
  if (!isRecord(value)) invalidEntity(file, 'it must contain one JSON object')
  const repeated = repeatedKey(json)
  if (repeated !== undefined) invalidEntity(file, `the key "${repeated}" appears twice in one object`)
  return parse(schemas[type], value, (path, problem) => invalidEntity(file, `"${path.join('.')}" ${problem}`))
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
