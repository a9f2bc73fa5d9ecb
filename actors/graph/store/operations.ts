// Validates update operations.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { list, matching, object, record, table, variantOf, whole } from '../../shared/schemas.ts'
import { name, names, text, Validator } from '../validation.ts'
import type { Operation } from '../model.ts'

/** The most operations in one graph update. */
const graphOperationsMax = 20_000
/** The longest text of a graph node, in characters. */
export const graphTextLengthMax = 2_000_000
/** The longest properties of a graph operation, in characters of JSON. */
const graphPropertiesLengthMax = 262_144
/** The deepest nesting of a graph property. */
const graphPropertyDepthMax = 32

const properties = v.pipe(
  record,
  v.check(
    (given) => v.is(names, Object.keys(given)),
    'must have at most 1000 names, none of them empty, too long or with control characters',
  ),
  v.check((given) => isShallow(given, 0), `must not be nested deeper than ${graphPropertyDepthMax} levels`),
  v.check(
    (given) => JSON.stringify(given).length <= graphPropertiesLengthMax,
    `must have at most ${graphPropertiesLengthMax} characters of JSON`,
  ),
)
const attachment = object({
  hash: matching(/^[\da-f]{64}$/, 'must be a SHA-256 in hexadecimal'),
  size: whole(0),
})
const put = variantOf({
  op: v.literal('put'),
  id: name,
  type: v.optional(name),
  title: v.optional(text()),
  text: v.optional(text(graphTextLengthMax)),
  tags: names,
  addTags: names,
  removeTags: names,
  properties: v.optional(properties),
  attachments: v.optional(table(name, v.nullable(attachment))),
  base: v.optional(whole(0)),
  ifVersion: v.optional(whole(0)),
})
const edge = variantOf({
  op: v.picklist(['link', 'unlink']),
  from: name,
  type: v.pipe(
    name,
    v.notValue('wikilink', 'cannot be wikilink: such edges follow the text, so edit the text'),
  ),
  to: name,
  properties: v.optional(properties),
})
const removal = variantOf({ op: v.literal('delete'), id: name })
const operations = list(
  v.pipe(record, v.variant('op', [put, edge, removal], 'must be put, delete, link or unlink')),
  graphOperationsMax,
)

const check = new Validator(
  (problem) =>
    new Fault('graph-update-invalid', `Cannot update the graph: ${problem}`, {
      hint: 'Give a list such as [{"op":"put","id":"ideas","text":"…"}]. Nothing was changed.',
    }),
)

export function parseOperations(input: unknown): Operation[] {
  check.parse(operations, input, 'operations')
  return input as Operation[]
}

function isShallow(value: unknown, depth: number): boolean {
  if (depth > graphPropertyDepthMax) return false
  return (
    typeof value !== 'object' ||
    value === null ||
    Object.values(value).every((item) => isShallow(item, depth + 1))
  )
}
