// What a source of records remembers about its fields, so that a run gives each field the type that one load of all
// records so far would give it. When that type changes, sinks convert their earlier values: see inferred-columns.ts.
import { nullWords } from '../../shared/text/notations.ts'
import { quoteText } from './columns.ts'
import type { ColumnPlan } from './column-profile.ts'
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

/** The groups are the date with the time of day, and the zone. */
export const timeSpelling: RegExp =
  /^(0000-00-00(?:[T ]00:00(?::00(?:\.0{1,9})?)?)?)( ?(?:Z|UTC|[-+][\d:]+))?$/

export class FieldHistory {
  /** By name in lower case. */
  readonly #stored: ReadonlyMap<string, InferredField>
  readonly #current: Map<string, InferredField>

  constructor(known: readonly Column[]) {
    this.#current = new Map()
    for (const { name, inferred } of known)
      if (inferred)
        this.#current.set(name.toLowerCase(), { kind: inferred.kind, spelling: inferred.spelling })
    this.#stored = new Map(this.#current)
  }

  /** Extends the plan for some values by what the earlier values of its field imply. */
  planOf(plan: ColumnPlan): ColumnPlan {
    const { name, type, families } = plan
    const kind = this.#current.get(name.toLowerCase())?.kind
    if (!hasValues(plan)) return plan
    const text = { name, type: 'VARCHAR' }
    if (families === undefined) return kind === undefined || kind === kindOfType(type ?? '') ? plan : text
    // Otherwise a later number would turn the stored text "1.50" into 1.5.
    if (kind === undefined || kind === 'blank')
      return plan.startsWithText ? { ...plan, families: ['time'] } : plan
    const [family, example] = examples[kind] ?? []
    return family === undefined ? text : { ...plan, families: [...families, family], example }
  }

  /** Records a column that was typed from the text `source` of `relation`. */
  async add(
    workspace: Workspace,
    plan: ColumnPlan,
    type: string,
    { relation, source, isBlank }: { relation: string; source: string; isBlank: boolean },
  ): Promise<void> {
    if (!hasValues(plan)) return
    const before = this.#current.get(plan.name.toLowerCase())
    const aggregate = (sql: string): Promise<string | null> =>
      workspace.value(`SELECT ${sql} FROM ${relation}`)
    const holds = async (condition: string): Promise<boolean> =>
      (await aggregate(`bool_and(${condition})`)) !== 'false'
    let kind = kindOfType(type)
    let spelling: string | undefined = 'plain'
    if (kind === 'text') {
      if (isBlank && (await holds(`${source} IN (${nullWords.map(quoteText).join(', ')})`))) kind = 'blank'
    } else if (examples[kind]?.[0] === 'time') {
      const zone = `regexp_extract(${source}, ':[\\d.]+( ?[-+][\\d:]+)$', 1)`
      const pattern = `translate(left(${source}, length(${source}) - length(${zone})), '123456789', '000000000') || ${zone}`
      const only = await aggregate(`if(min(${pattern}) = max(${pattern}), min(${pattern}), NULL)`)
      spelling = timeSpelling.exec(only ?? '')?.[0]
    } else if (type === 'DOUBLE' || plan.families?.includes('time')) {
      // A double may have had an exponent, and strings among the values may have any form.
      const isPlain = await holds(`regexp_full_match(${source}, 'true|false|-?\\d+(\\.\\d*[1-9])?')`)
      if (!isPlain) spelling = undefined
    }
    const isUniform = before === undefined || (before.kind === kind && before.spelling === spelling)
    this.#current.set(plan.name.toLowerCase(), { kind, spelling: isUniform ? spelling : undefined })
  }

  /** The column with what sinks and the next run need to know about its field. */
  describe(column: Column): Column {
    const [stored, current] = [this.#stored, this.#current].map((all) => all.get(column.name.toLowerCase()))
    if (current === undefined) return column
    // Combining several files can change the type once more.
    const kind = current.kind === 'blank' ? 'blank' : kindOfType(column.type)
    return { ...column, inferred: { ...current, kind, former: stored?.kind === kind ? undefined : stored } }
  }
}

function hasValues({ type, families }: ColumnPlan): boolean {
  return type !== 'BLOB' && (type ?? families) !== undefined
}
