// Decides which releases can share the table of an index.
import { parse, tokenizer } from 'acorn'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { comparedFields, indexFieldsOf } from '../../../../runtime/durable/state/index-fields.ts'
import type { ActorDefinition } from '../../../../runtime/definition.ts'

/** Changes when the layout of the tables or of sort keys does, which rebuilds every index. */
const format = 3
const syntax = { ecmaVersion: 'latest', sourceType: 'module' } as const

/** The fields that are known before any entity exists, because the initial state has them. */
export function initialFields(definition: ActorDefinition): string[] {
  try {
    return comparedFields(definition, indexFieldsOf(definition, definition.spec.state?.('key')))
  } catch {
    return []
  }
}

export function indexSignature(definition: ActorDefinition): string {
  const { version, spec, events } = definition
  const fields = initialFields(definition).toSorted()
  const code = [spec.index, spec.search, spec.state, spec.upcast, spec.upgrade, ...events.values()]
  const source = spec.indexVersion ?? [version, ...code.map((one) => withoutFormatting(String(one)))]
  return digestOf(
    JSON.stringify([
      format,
      fields,
      spec.carries?.toSorted(),
      spec.orders,
      spec.search !== undefined,
      source,
    ]),
  )
}

/** A digest of the property names in the code of `index`. It changes with an added field, and survives a minifier. */
export function propertyDigest({ spec }: ActorDefinition): string {
  const property = /"(?:key|property)":\{"type":"\w+","(?:name|value)":("[^"]*")/g
  const names = Array.from(withoutFormatting(String(spec.index)).matchAll(property), ([, name = '']) => name)
  return digestOf([...new Set(names)].toSorted().join())
}

/** Lets a node tell whether another node lacks a field because of its code, or only because of its entities. */
export interface IndexRelease {
  readonly code: string
  readonly initialFields: readonly string[]
}

export function indexRelease(definition: ActorDefinition): IndexRelease {
  const code = digestOf(indexSignature(definition) + withoutFormatting(String(definition.spec.index)))
  return { code, initialFields: initialFields(definition) }
}

/** A function's syntax tree, which has no comments, spaces, optional punctuation or style of quotes. */
export function withoutFormatting(text: string): string {
  const readings = [
    () => parse(`(${text})`, syntax),
    () => parse(`({${text}})`, syntax),
    () => Array.from(tokenizer(text, syntax), ({ start, end }) => text.slice(start, end)),
  ]
  for (const read of readings) {
    try {
      return JSON.stringify(read(), (key, value: unknown) =>
        key === 'start' || key === 'end' || key === 'raw' || typeof value === 'bigint' ? undefined : value,
      )
    } catch {
      // A method is no expression, and a bound function has no source.
    }
  }
  return text
}
