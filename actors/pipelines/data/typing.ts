// Turns text columns into a typed table. Types come from a sample, every value is checked during the conversion,
// and a value that does not fit causes a second attempt with types from all rows.
import { Fault } from 'troupe'
import { ColumnProfile } from './column-profile.ts'
import {
  familyOf,
  fromText,
  instantType,
  isInteger,
  quoteName,
  quoteText,
  requireColumn,
  scaleOf,
} from './columns.ts'
import { declaredAmounts, isBlank, trimmed } from './notations.ts'
import { nullWords } from 'troupe/tables'
import type { ColumnPlan, Conventions } from './column-profile.ts'
import type { Column, Table } from './columns.ts'
import type { DecimalSpelling } from './decimal-spelling.ts'
import type { FieldHistory } from './field-history.ts'
import type { FieldNames } from './field-names.ts'
import type { Notation } from './notations.ts'
import type { Workspace } from './workspace.ts'

export interface TypingOptions extends Conventions {
  /** Types by column name, or `*` for all other columns. Rows that do not fit are rejected. */
  readonly types?: Readonly<Record<string, string>> | undefined
  /** Columns that get another name after they are read. `types` may use either name. */
  readonly rename?: Readonly<Record<string, string>>
  /** Decides columns with only values such as `1.234`, or false to refuse them. Default: the point. */
  readonly usualDecimal?: string | false | undefined
  /** The zone of a time without an offset in a column that is declared as `TIMESTAMPTZ`. */
  readonly timeZone?: string | undefined
  /** The columns of the previous run, which give types to columns without values. */
  readonly previous?: readonly Column[] | undefined
  /** Fields of records whose strings stay text, even if all of them look like dates. */
  readonly textColumns?: readonly string[] | undefined
  /** Set if the rows join those of earlier runs. It receives the inferred types. */
  readonly history?: Pick<FieldHistory, 'add' | 'planOf'> | undefined
  /** The file is one of many. Only some may have the footer, or values in a column. */
  readonly series?: boolean
  /** Replaces the warning about a column that is text because of a few values. */
  readonly onNearlyTyped?: (column: string) => void
  /** The currency sign of each column in the other files of the source. It receives those of this file. */
  readonly currencies?: Map<string, string> | undefined
  /** Set if fields must keep their columns from run to run. */
  readonly fieldNames?: Pick<FieldNames, 'assign'> | undefined
}

/** The types that a definition may name. */
export const declarableType =
  /^(VARCHAR|TEXT|BOOLEAN|INTEGER|BIGINT|DOUBLE|DECIMAL\(\d\d?, ?\d\d?\)|DATE|TIME|TIMESTAMP|TIMESTAMPTZ|UUID|JSON)$/i

interface Conversion {
  readonly profile: ColumnProfile
  readonly source: string
  readonly type: string
  /** SQL for the typed value, which is null if the text does not fit. */
  readonly value: string
  readonly canFail: boolean
  /** A plain cast understands the notation. */
  readonly isStandard?: boolean
  readonly style?: DecimalSpelling['style'] | undefined
  /** Matches numbers that fit the type, but are longer than the examined ones or written differently. */
  readonly misspelt?: string | undefined
}

/** The end of a time that names its offset or zone. */
export const zoneSuffix: string = String.raw`(?i):\d\d(\.\d+)? ?([ap]m )?(z|[+-]\d[\d:]*|[a-z]{3}\S*)\s*$`

const sampleRows = 2048
const longNumber = String.raw`[\d.,]{16}|[eE]-\d{3}`
const misfitMarker = 'value does not fit the sampled type'

/** `relation` has the text columns `c0`, `c1`, and so on, one for each plan. */
export async function typeColumns(
  workspace: Workspace,
  relation: string,
  plans: readonly ColumnPlan[],
  options: TypingOptions = {},
): Promise<Table> {
  const types = new Map(Object.entries(options.types ?? {}))
  const columns = plans.map(({ name }) => ({ name, type: 'VARCHAR' }))
  for (const [name, renamed] of Object.entries(options.rename ?? {})) {
    const type = types.get(renamed)
    if (type === undefined || !plans.some((plan) => plan.name === name)) continue
    types.set(name, types.get(name) ?? type).delete(renamed)
  }
  for (const name of types.keys()) if (name !== '*') requireColumn(columns, name)
  const asKnown = (plan: ColumnPlan): ColumnPlan =>
    plan.families?.includes('time') && !types.has(plan.name) && options.textColumns?.includes(plan.name)
      ? { name: plan.name, type: 'VARCHAR' }
      : plan
  const profiles = plans.map((plan) => {
    const declared = (types.get(plan.name) ?? types.get('*'))?.toUpperCase()
    const extended = declared === undefined ? options.history?.planOf(asKnown(plan)) : undefined
    return new ColumnProfile(extended ?? asKnown(plan), declared, options)
  })

  const table = await convert(workspace, relation, profiles, options)
  await refuseMixedCurrencies(workspace, relation, profiles, options)
  await options.history?.add(workspace, relation, profiles, table.columns)
  for (const profile of profiles) {
    if (options.onNearlyTyped !== undefined && profile.isNearlyTyped())
      options.onNearlyTyped(profile.plan.name)
    else for (const warning of profile.warnings) workspace.warn(`${quoteName(profile.plan.name)} ${warning}`)
  }
  return table
}

/** The sum of two currencies means nothing. Throws `value-invalid`. */
async function refuseMixedCurrencies(
  workspace: Workspace,
  relation: string,
  profiles: readonly ColumnProfile[],
  { currencies = new Map(), rename }: TypingOptions,
): Promise<void> {
  for (const [index, { plan, declared, hasCurrency }] of profiles.entries()) {
    if (declared === undefined || !hasCurrency) continue
    const name = rename?.[plan.name] ?? plan.name
    const signs = await workspace.query(
      `SELECT DISTINCT regexp_extract(c${index}, '\\p{Sc}') AS sign FROM ${relation} WHERE sign <> '' ORDER BY 1`,
    )
    const [first, second] = new Set([currencies.get(name) ?? [], ...signs].flat())
    if (first) currencies.set(name, first)
    if (second)
      throw new Fault('value-invalid', `Column ${quoteName(name)} has amounts in ${first} and in ${second}`, {
        hint: 'Declare it as VARCHAR, and separate the amount from its currency in SQL.',
      })
  }
}

async function convert(
  workspace: Workspace,
  relation: string,
  profiles: readonly ColumnProfile[],
  options: TypingOptions,
): Promise<Table> {
  await examine(workspace, `${relation} LIMIT ${sampleRows}`, profiles)
  const rest = `${relation} OFFSET ${sampleRows}`
  await examine(workspace, rest, profiles, needsAllValues)
  if (options.series === true) await examineLateColumns(workspace, relation, profiles)
  try {
    return await convertOrFail(workspace, relation, conversionsOf(profiles, options))
  } catch (error) {
    if (!Fault.is(error) || !(error.code === 'value-ambiguous' || error.message.includes(misfitMarker)))
      throw error
  }
  await examine(workspace, rest, profiles, (profile) => !needsAllValues(profile))
  return convertOrReject(workspace, relation, conversionsOf(profiles, options))
}

/** Samples the columns that start empty from their first values, which would otherwise cause the slow second attempt. */
async function examineLateColumns(
  workspace: Workspace,
  relation: string,
  profiles: readonly ColumnProfile[],
): Promise<void> {
  const empty = profiles.filter(
    ({ isOpen, hasText, plan }) => isOpen && !hasText && plan.families === undefined,
  )
  if (empty.length === 0) return
  const hasValue = empty.map((profile) => `c${profiles.indexOf(profile)} IS NOT NULL`).join(' OR ')
  await examine(workspace, `${relation} WHERE ${hasValue} LIMIT ${sampleRows}`, profiles, (profile) =>
    empty.includes(profile),
  )
  if (empty.some(({ hasText }) => hasText)) await examineLateColumns(workspace, relation, profiles)
}

/** The conversion would not notice a long number in a field of doubles, nor a value after many words for null. */
function needsAllValues({ plan, isEmpty }: ColumnProfile): boolean {
  const { hasExactNumber = false, families = [] } = plan
  return hasExactNumber || (families.includes('time') && (isEmpty || families.includes('number')))
}

async function examine(
  workspace: Workspace,
  from: string,
  profiles: readonly ColumnProfile[],
  isWanted: (profile: ColumnProfile) => boolean = () => true,
): Promise<void> {
  const open = profiles.filter((profile) => profile.isOpen && isWanted(profile))
  if (open.length === 0) return
  const list = open.map((profile) => `c${profiles.indexOf(profile)}`)
  for await (const chunk of workspace.stream(`SELECT ${list.join(', ')} FROM ${from}`)) {
    for (const [index, profile] of open.entries()) {
      for (const value of new Set(chunk.map((row) => row[index] ?? null))) profile.add(value)
    }
  }
}

async function convertOrFail(
  workspace: Workspace,
  relation: string,
  all: readonly Conversion[],
): Promise<Table> {
  const casts = ['*']
  const list = all.map(({ profile, source, type, value, canFail, isStandard, style, misspelt }) => {
    const name = quoteName(profile.plan.name)
    if (!canFail) return `${value} AS ${name}`
    const blank = profile.isEmpty
      ? `${source} IS NULL`
      : isBlank(source, profile.acceptsNullWords ? nullWords : [''])
    const spelt =
      misspelt === undefined ? value : `if(regexp_matches(${source}, ${quoteText(misspelt)}), NULL, ${value})`
    const checked = `coalesce(${spelt}, if(${blank}, NULL, error('${misfitMarker}')))`
    if (isStandard !== true) return `${checked} AS ${name}`
    // Most values are written as DuckDB would write them, and need no regular expression.
    casts.push(`TRY_CAST(${source} AS ${type}) AS ${source}_cast`)
    const tests = shortcuts(
      source,
      `${source}_cast::VARCHAR`,
      type,
      misspelt === undefined ? undefined : style,
    )
    return `CASE ${tests.map((test) => `WHEN ${test} THEN ${source}_cast`).join(' ')} ELSE ${checked} END AS ${name}`
  })
  const table = await workspace.table(
    `SELECT ${list.join(', ')} FROM (SELECT ${casts.join(', ')} FROM ${relation})`,
  )
  return withStyles(table, all)
}

function withStyles(table: Table, all: readonly Conversion[]): Table {
  return { ...table, columns: table.columns.map((column, index) => ({ ...column, ...all[index]?.style })) }
}

/**
 * Conditions, each of which proves that a cast has kept the value. `printed` is the result of the cast as text.
 * @param style how a decimal must be written
 */
function shortcuts(source: string, printed: string, type: string, style: Conversion['style']): string[] {
  const isSame = `${printed} = ${source}`
  // Many programs leave out trailing zeros.
  const isShortened = `starts_with(${printed}, ${source}) AND NOT ends_with(${source}, '.')`
  if (style?.trimsZeros === true)
    return [
      `${isShortened} AND (NOT ends_with(${source}, '0') OR ends_with(${source}, '.0') OR NOT contains(${source}, '.'))`,
    ]
  if (style === undefined && scaleOf(type) > 0) return [isSame, isShortened]
  if (type === 'TIMESTAMP') return [isSame, `${printed} = replace(${source}, 'T', ' ')`]
  if (type === instantType) return [`${printed} = replace(replace(${source}, 'T', ' '), 'Z', '+00')`]
  return [isSame]
}

async function convertOrReject(
  workspace: Workspace,
  relation: string,
  all: readonly Conversion[],
): Promise<Table> {
  const reasons = all
    .filter(({ canFail }) => canFail)
    .map(({ profile, source, value, type }) => {
      const reason = quoteText(`${quoteName(profile.plan.name)} is not a valid ${type}`)
      return `if((${value}) IS NULL AND NOT ${isBlank(source)}, ${reason}, NULL)`
    })
  const reason = `concat_ws('; ', ${[...reasons, 'NULL'].join(', ')})`
  const fields = all.map(({ profile, source }) => `${quoteText(profile.plan.name)}, ${source}`)
  const list = all.map(({ profile, value }) => `${value} AS ${quoteName(profile.plan.name)}`)
  const table = await workspace.table(`SELECT ${list.join(', ')} FROM ${relation} WHERE ${reason} = ''`)
  await workspace.rejectAll(
    `SELECT ${reason} AS reason, json_object(${fields.join(', ')})::VARCHAR FROM ${relation} WHERE reason <> ''`,
  )
  return withStyles(table, all)
}

function conversionsOf(profiles: readonly ColumnProfile[], options: TypingOptions): Conversion[] {
  const evidence = { decimal: agreed(profiles, 'decimal'), dateOrder: agreed(profiles, 'dateOrder') }
  return profiles.map((profile, index) => {
    const { plan, declared } = profile
    const source = `c${index}`
    const choice = profile.choose(evidence, options.usualDecimal ?? '.')
    if (choice !== undefined || declared !== undefined) {
      const type = choice?.type ?? declared ?? 'VARCHAR'
      const as = (target: string): string => parse(source, target, choice?.notation, declared !== undefined)
      const value =
        declared === 'TIMESTAMPTZ' && options.timeZone !== undefined
          ? `if(regexp_matches(${source}, ${quoteText(zoneSuffix)}), ${as(type)}, timezone(${quoteText(options.timeZone)}, ${as('TIMESTAMP')}))`
          : as(type)
      const { notation, spelling } = choice ?? {}
      // A source that has numbers, as opposed to text, has no trailing zeros.
      const isText = plan.families === undefined
      const style = isText ? spelling?.style : spelling && { trimsZeros: true }
      let misspelt = isText ? spelling?.misspelt(notation?.decimal ?? '.') : undefined
      if (type === 'DOUBLE' && declared === undefined && isText && !profile.hasLongNumber)
        misspelt = longNumber
      return {
        profile,
        source,
        type,
        value,
        canFail: true,
        isStandard: notation?.isLocal !== true,
        style,
        misspelt,
      }
    }
    if (profile.isOpen && !profile.hasText) {
      const type =
        plan.fallback ?? options.previous?.find(({ name }) => name === plan.name)?.type ?? 'VARCHAR'
      return { profile, source, type, value: `NULL::${type}`, canFail: true }
    }
    const type = plan.type ?? 'VARCHAR'
    return { profile, source, type, value: fromText(source, type), canFail: false }
  })
}

/** The convention of the unambiguous columns, if they all follow the same one. */
function agreed(profiles: readonly ColumnProfile[], kind: keyof Conventions): string | undefined {
  const found = profiles
    .filter(({ plan }) => plan.families === undefined)
    .map((profile) => profile.conventions(kind))
    .filter((conventions) => conventions.length === 1)
    .flat()
  return new Set(found).size === 1 ? found[0] : undefined
}

function parse(source: string, type: string, notation: Notation | undefined, isDeclared: boolean): string {
  if (notation === undefined) return exactCast(source, type)
  const text = trimmed(source)
  const matches = `regexp_matches(${text}, ${quoteText(notation.pattern.source)}, 'i')`
  const takesCasts =
    notation.isLocal !== true || (declaredAmounts.includes(notation) && notation.decimal === '.')
  const otherwise = isDeclared && takesCasts ? exactCast(text, type) : 'NULL'
  return `if(${matches}, ${exactCast(notation.normalize(text), type)}, ${otherwise})`
}

/** DuckDB's cast would round surplus decimal places. */
function exactCast(text: string, type: string): string {
  const cast = `TRY_CAST(${text} AS ${type})`
  if (familyOf(type) !== 'number' || !(isInteger(type) || type.startsWith('DECIMAL'))) return cast
  return `if(regexp_matches(${text}, '\\.\\d{${scaleOf(type)}}0*[1-9]|[eE]-'), NULL, ${cast})`
}
