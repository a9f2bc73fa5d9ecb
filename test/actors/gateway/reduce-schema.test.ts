// Schemas are reduced as Anthropic's SDK reduces them.
import { transformJSONSchema } from '@anthropic-ai/sdk/lib/transform-json-schema'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { reduceSchema } from '../../../actors/gateway/protocol/reduce-schema.ts'

const words = { description: fc.constantFrom('A thing.', ''), title: fc.constant('Thing') }
const typed = (type, keywords, required = []) =>
  fc.record(
    { type: fc.constantFrom(type, [type, 'null']), ...words, ...keywords },
    { requiredKeys: ['type', ...required], noNullPrototype: true },
  )
const { schema } = fc.letrec((tie) => {
  const named = fc.dictionary(fc.constantFrom('a', 'type', 'items'), tie('schema'), { noNullPrototype: true })
  const some = fc.array(tie('schema'), { minLength: 1, maxLength: 2 })
  return {
    schema: fc.oneof(
      { maxDepth: 3 },
      typed('integer', { minimum: fc.nat(9), default: fc.nat(9), enum: fc.constant([1, 2]) }),
      typed('string', {
        maxLength: fc.nat(9),
        format: fc.constantFrom('email', 'regex'),
        const: fc.constant('x'),
      }),
      typed('array', { items: tie('schema'), maxItems: fc.nat(9), minItems: fc.nat(3) }),
      typed(
        'object',
        {
          properties: named,
          required: fc.constant(['a']),
          additionalProperties: fc.boolean(),
          $defs: named,
          $schema: fc.constant('https://json-schema.org/draft/2020-12/schema'),
        },
        ['properties'],
      ),
      fc.record({ $ref: fc.constant('#/$defs/a'), ...words }, { requiredKeys: ['$ref'] }),
      fc.tuple(fc.constantFrom('anyOf', 'oneOf', 'allOf'), some).map(([name, list]) => ({ [name]: list })),
    ),
  }
})

test("gives the result of Anthropic's SDK", () => {
  const property = fc.property(schema, (given) => {
    const before = JSON.stringify(given)
    expect(reduceSchema(given)).toEqual(transformJSONSchema(given))
    expect(JSON.stringify(given)).toBe(before)
  })
  fc.assert(property, { seed: 1, numRuns: 1_000 })
})

test.each([
  [{ type: 'object' }],
  [{ type: 'object', additionalProperties: { type: 'number' } }],
  [{ type: 'object', properties: { value: {} } }],
  [{ type: 'array', items: true }],
])('does not narrow %j, which the subset cannot express', (given) => {
  expect(reduceSchema(given)).toBeUndefined()
})

test('keeps the targets of references in older drafts', () => {
  const given = { $ref: '#/definitions/a', definitions: { a: { type: 'integer', minimum: 1 } } }
  const a = { type: 'integer', description: '{minimum: 1}' }
  expect(reduceSchema(given)).toEqual({ ...given, definitions: { a } })
})
