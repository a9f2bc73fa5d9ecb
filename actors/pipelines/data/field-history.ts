// What a source of records remembers about its fields, so that a run gives each field the type that one load of all
// records so far would give it. When that type changes, sinks convert their earlier values: see inferred-columns.ts.
import { isTime, plainSpelling, spellingOf, writtenText } from './field-spelling.ts'
import { isBlank } from './notations.ts'
import type { ColumnPlan, ColumnProfile } from './column-profile.ts'
import type { Column, FieldKind, InferredField, TypeFamily } from './columns.ts'
import type { Workspace } from './workspace.ts'

/** For each kind with a notation, a value that stands for the earlier values when the type is inferred. */
const examples: Partial<Record<FieldKind, readonly [TypeFamily, string]>> = {
  number: ['number', '0'],
  boolean: ['boolean', 'true'],
  date: ['time', '2001-01-01'],
  timestamp: ['time', '2001-01-01 00:00'],
  instant: ['time', '2001-01-01 00:00Z'],
}

const kindsOfTypes: readonly (readonly [RegExp, FieldKind])[] = [
  [/bool|^tinyint\(1\)/i, 'boolean'],
  [/int|numeric|decimal|double|float|real/i, 'number'],
  [/json/i, 'json'],
  [/timestamptz|with time zone/i, 'instant'],
  [/timestamp|datetime/i, 'timestamp'],
  [/date/i, 'date'],
]

/** Understands the types that DuckDB and the sinks give to fields. */
export function kindOfType(type: string): FieldKind {
  return kindsOfTypes.find(([pattern]) => pattern.test(type))?.[1] ?? 'text'
}

export class FieldHistory {
  /** The fields that have had a value, by the name of their column. */
  readonly #fields = new Map<string, { type: string; inferred: InferredField }>()

  constructor(known: readonly Column[]) {
    for (const { name, type, inferred } of known) if (inferred) this.#fields.set(name, { type, inferred })
  }

  /** Extends the plan for some values by what the earlier values of its field imply. */
  planOf(plan: ColumnPlan): ColumnPlan {
    const { name, type, families } = plan
    const known = this.#fields.get(name)
    if (!hasValues(plan)) return { ...plan, fallback: known?.type }
    const { kind, numbers } = known?.inferred ?? {}
    const text = { name, type: 'VARCHAR' }
    if (families === undefined) return kind === undefined || kind === kindOfType(type ?? '') ? plan : text
    // Otherwise a later number would turn the stored text "1.50" into 1.5.
    if (kind === undefined || kind === 'blank')
      return plan.startsWithText ? { ...plan, families: ['time'] } : plan
    const [family, example] = examples[kind] ?? []
    return family === undefined ? text : { ...plan, families: [...families, family], example, numbers }
  }

  /** Records the columns that were typed from the text columns `c0`, `c1`, and so on of `relation`. */
  async add(
    workspace: Workspace,
    relation: string,
    profiles: readonly ColumnProfile[],
    columns: readonly Column[],
  ): Promise<void> {
    const checks = []
    for (const [index, profile] of profiles.entries()) {
      const { plan } = profile
      if (!hasValues(plan)) continue
      const type = columns[index]?.type ?? 'VARCHAR'
      const inferred = fieldOf(profile, type, this.#fields.get(plan.name)?.inferred)
      const field = { type, inferred }
      this.#fields.set(plan.name, field)
      // Any other value has its text from JavaScript, which DuckDB prints alike.
      const hasOwnText =
        plan.families?.includes('time') === true ||
        plan.hasExactNumber === true ||
        inferred.numbers?.hasExponent === true
      if (inferred.kind === 'blank')
        checks.push({ field, condition: isBlank(`c${index}`), otherwise: textField })
      else if (hasOwnText && inferred.kind !== 'text' && inferred.spelling !== undefined) {
        const restored = writtenText(
          isTime(inferred.kind) ? `c${index}` : `TRY_CAST(c${index} AS ${type})::VARCHAR`,
          inferred,
        )
        const condition = `(${restored}) IS NOT DISTINCT FROM c${index}`
        checks.push({ field, condition, otherwise: { ...inferred, spelling: undefined } })
      }
    }
    if (checks.length === 0) return
    const list = checks.map(({ condition }) => `bool_and(${condition})`)
    const [results = []] = await workspace.query(`SELECT ${list.join(', ')} FROM ${relation}`)
    for (const [index, { field, otherwise }] of checks.entries())
      if (results[index] === 'false') field.inferred = otherwise
  }

  /** The column with what sinks and the next run need to know about its field. */
  describe(column: Column): Column {
    const inferred = this.#fields.get(column.name)?.inferred
    if (inferred === undefined || column.type === 'BLOB') return column
    const kind = kindOfType(column.type)
    if (kind === (inferred.kind === 'blank' ? 'text' : inferred.kind)) return { ...column, inferred }
    // A declaration, or combining several files, has changed the type once more.
    return { ...column, inferred: kind === 'text' ? textField : { kind } }
  }
}

const textField: InferredField = { kind: 'text', spelling: plainSpelling }

/** What a field is according to a sample of its values. */
function fieldOf(profile: ColumnProfile, type: string, before: InferredField | undefined): InferredField {
  const kind = kindOfType(type)
  if (kind === 'text') return profile.isOpen && profile.isEmpty ? { kind: 'blank' } : textField
  const numbers = kind === 'number' ? profile.numbers : undefined
  if (before === undefined) return { kind, spelling: spellingOf(kind, profile.example), numbers }
  return { kind, spelling: before.kind === kind ? before.spelling : undefined, numbers }
}

function hasValues({ type, families }: ColumnPlan): boolean {
  return type !== 'BLOB' && (type ?? families) !== undefined
}
