// Decides which releases can share the table of an index.
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import {
  comparedFields,
  indexFieldsOf,
  tenantField,
  withTenantField,
} from '../../../../runtime/durable/state/index-fields.ts'
import { withoutFormatting } from '../../changes/code-text.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'

/** Changes when the layout of the tables or of sort keys does, which rebuilds every index. */
const format = 3

/** The fields that are known before any entity exists, because the initial state has them. */
export function initialFields(definition: ActorDefinition): string[] {
  try {
    const fields = indexFieldsOf(definition, definition.spec.state?.('key'))
    return comparedFields(definition, withTenantField(definition, `${definition.name}/key`, fields))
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
      ...(definition.belongsToTenants ? [tenantField] : []),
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
