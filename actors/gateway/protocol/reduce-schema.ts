// Reduces a JSON Schema to the subset that Anthropic can enforce. The other keywords become part of the description.
import { isObject } from './json.ts'
import type { Json } from './types.ts'

const formats = /^(date-time|time|date|duration|email|hostname|uri|ipv4|ipv6|uuid)$/

const isPrimitive = (value: unknown): boolean => value === null || typeof value !== 'object'

/** Returns nothing if the subset would exclude valid answers: it has neither values of any type nor free keys. */
export function reduceSchema(schema: unknown): Json | undefined {
  let isExpressible = true
  const reduceEach = (schemas: unknown): Json =>
    Object.fromEntries(Object.entries(schemas ?? {}).map(([name, one]) => [name, reduce(one)]))

  function reduce(given: unknown): Json {
    const { $schema: _, ...rest } = isObject(given) ? given : ({} as Json)
    const kept: Json = {}
    const keep = (keyword: string, value: unknown = rest[keyword], as = keyword): void => {
      if (value !== undefined) kept[as] = value
      delete rest[keyword]
    }
    for (const keyword of ['$defs', 'definitions'])
      if (rest[keyword]) keep(keyword, reduceEach(rest[keyword]))
    keep('description')
    if (rest['$ref'] !== undefined) return { ...kept, $ref: rest['$ref'] }
    keep('title')

    const { type, enum: values, const: value } = rest
    delete rest['type']
    if (Array.isArray(values) && values.length > 0 && values.every(isPrimitive)) keep('enum')
    if (value !== undefined && isPrimitive(value)) keep('const')
    const hasLiterals = 'enum' in kept || 'const' in kept
    const union = ['anyOf', 'oneOf', 'allOf'].find((keyword) => Array.isArray(rest[keyword]))
    if (union) keep(union, (rest[union] as unknown[]).map(reduce), union === 'oneOf' ? 'anyOf' : union)
    else if (!hasLiterals) kept['type'] = type
    isExpressible &&= union !== undefined || hasLiterals || type !== undefined

    const types = hasLiterals || (union && Array.isArray(type)) ? [] : [type].flat()
    if (types.includes('object')) {
      const { properties, additionalProperties: others, patternProperties } = rest
      const hasFreeKeys = isObject(others) ? Object.keys(others).length > 0 : patternProperties !== undefined
      isExpressible &&= !hasFreeKeys && (others === false || properties !== undefined || union !== undefined)
      keep('properties', reduceEach(properties))
      keep('additionalProperties', false)
      keep('required')
    }
    if (types.includes('string') && formats.test(String(rest['format']))) keep('format')
    if (types.includes('array')) {
      if (type === 'array' && rest['items'] !== undefined) keep('items', reduce(rest['items']))
      if (rest['minItems'] === 0 || rest['minItems'] === 1) keep('minItems')
    }

    const notes = Object.entries(rest).map(([keyword, note]) => `${keyword}: ${JSON.stringify(note)}`)
    if (notes.length > 0)
      kept['description'] = [kept['description'], `{${notes.join(', ')}}`].filter(Boolean).join('\n\n')
    return kept
  }

  const reduced = reduce(schema)
  return isExpressible ? reduced : undefined
}
