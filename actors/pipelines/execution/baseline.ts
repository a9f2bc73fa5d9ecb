// Compares what a task produces with what it produced in earlier successful runs, so that a source's bad day does
// not destroy a result. The messages quote no data, because alerts include them.
import { hash } from 'node:crypto'
import { normalize } from 'node:path/posix'
import { Fault } from 'troupe'
import { ShapeCheck } from '../connectors/series/shape.ts'
import { quoteName } from '../data/columns.ts'
import { filledColumns } from '../data/filled-columns.ts'
import { checkJoins } from '../review/query-checks.ts'
import { parseQuery } from '../transforms/sql.ts'
import { scopeOf } from './checkpoint.ts'
import { resolveEndpoint } from './endpoint.ts'
import { hasOptionalFields } from './stored-schema.ts'
import { accumulates } from './targets.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Consumers } from '../definition/graph.ts'
import type { TaskSpec } from '../definition/pipeline.ts'
import type { Baseline, Checkpoint } from './checkpoint.ts'
import type { EndpointScope, Resolved } from './endpoint.ts'

/** Targets of one sink, such as one for each value of a parameter, that are known to have rows. */
const filledTargetsMax = 100

/** Column names that a message lists. */
const namedColumns = 5

export interface BaselineContext extends EndpointScope {
  readonly workspace: Workspace
  readonly checkpoint?: Pick<Checkpoint, 'baseline' | 'scope'> | undefined
  /** What a task does when its rows are missing. Without it, nothing is compared or remembered. */
  readonly onMissing?: 'fail' | 'warn' | undefined
  /** The input has only the rows that are new in this run, so it is often empty. */
  readonly isIncrement?: boolean | undefined
  /** Those of a sink's sources that `hasEmptied` finds. */
  readonly emptiedSources?: readonly string[] | undefined
}

const digestOf = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 12)

function report({ workspace, onMissing }: BaselineContext, message: string, remedy: string): void {
  if (onMissing !== 'fail') return workspace.warn(message)
  throw new Fault('rows-missing', message, {
    hint: `The last result is kept. Check the source, and run again. If the data is right, use "pipeline rerun --accept"${remedy}.`,
  })
}

/** Naming the encoding of one more file does not make it another source. */
const definitionOf = ({ read = {} }: TaskSpec, scope: string): string =>
  digestOf([{ ...read, encodings: undefined }, scope])

/**
 * For the reader of a source's files. Undefined outside a run. The shape belongs to the files, so it outlasts an edit
 * of how they are read, such as the answer to a question about a new file.
 */
export function shapeCheckOf(
  scope: string,
  context: BaselineContext,
  comparesValues = true,
): ShapeCheck | undefined {
  if (context.onMissing === undefined) return undefined
  const shape = context.checkpoint?.scope === scope ? context.checkpoint.baseline?.shape : undefined
  return new ShapeCheck(context.workspace, shape, (message) => report(context, message, ''), comparesValues)
}

/**
 * Whether the source's records only become further rows of tables. A missing field is then null, and a sink widens its
 * column or asks for `convert`, so neither gives a wrong figure. A total would leave such values out unnoticed.
 */
export async function onlyAddsRecords(
  source: Resolved,
  consumers: Consumers | undefined,
  workspace: Workspace,
): Promise<boolean> {
  const { sinks = [], transforms = [] } = consumers ?? {}
  if (!hasOptionalFields(source) || sinks.length === 0 || !sinks.every(accumulates)) return false
  for (const code of new Set(transforms.flat())) {
    if (typeof code !== 'string') continue
    // A script is no query, and sees one row at a time.
    const query = await parseQuery(workspace, code).catch((error: unknown) => {
      if (!Fault.is(error) || error.code !== 'sql-invalid') throw error
    })
    if (query?.total !== undefined) return false
  }
  return true
}

/** Throws `rows-missing` if the rows have none of the columns that the same definition has read before. */
export async function judgeSource(
  task: TaskSpec,
  source: Resolved,
  scope: string,
  table: Table,
  context: BaselineContext,
): Promise<Baseline | undefined> {
  // A message cannot be corrected in its broker, so an unusual one would block all later ones.
  const isStream = source.connector.isBroker === true || source.connector.name === 'entities'
  if (context.onMissing === undefined || isStream) return undefined
  const of = definitionOf(task, scope)
  const { baseline } = context.checkpoint ?? {}
  const before = baseline?.of === of ? (baseline.columns ?? []) : []
  const known = new Set(before.map((name) => name.toLowerCase()))
  const names = before.slice(0, namedColumns).map(quoteName).join(', ')
  if (table.rows === 0) {
    if (before.length === 0) return { of, columns: before }
    // A CSV reader takes an error of one line for the header.
    const isForeign =
      source.options['format'] === 'csv' &&
      table.columns.length > 0 &&
      !table.columns.some(({ name }) => known.has(name.toLowerCase()))
    if (isForeign)
      report(context, `The source returned none of the columns that it had before, such as ${names}`, '')
    return { of, columns: before, empty: baseline?.empty === undefined ? 'now' : 'still' }
  }
  const isPadded = hasOptionalFields(source) || task.drift === 'keep'
  const columns = (isPadded ? await filledColumns(context.workspace, table) : table.columns)
    .map(({ name }) => name)
    .filter((name) => name !== source.options['fileColumn'])
  const added = columns.filter((name) => !known.has(name.toLowerCase()))
  if (before.length === 0 || added.length < columns.length) return { of, columns: [...before, ...added] }
  const rows = table.rows === 1 ? '1 row' : `${table.rows} rows`
  report(
    context,
    `The source returned ${rows} with none of the columns that it had before, such as ${names}`,
    '',
  )
  return { of, columns }
}

/** Whether a source that is read whole had rows in the last run, and has none in this one. */
export function hasEmptied({ allowEmpty }: TaskSpec, checkpoint: BaselineContext['checkpoint']): boolean {
  return allowEmpty !== true && checkpoint?.baseline?.empty === 'now'
}

/**
 * Throws `rows-missing` if the sink would replace the rows that it has written with none, or with rows that lack a whole
 * source. Call it before writing.
 */
export async function judgeTarget(
  { write = {}, allowEmpty }: TaskSpec,
  input: Table,
  context: BaselineContext,
): Promise<Baseline | undefined> {
  if (context.onMissing === undefined) return undefined
  // The project's folder may differ between nodes.
  const environment = { ...context.environment, resolvePath: normalize }
  const sink = await resolveEndpoint(write, 'write', { ...context, environment })
  const { connector, options } = sink
  if (connector.options['mode'] === undefined || (options['mode'] ?? 'replace') !== 'replace')
    return undefined
  const target = digestOf([scopeOf(sink), options['scope']])
  const filled = context.checkpoint?.baseline?.filled ?? []
  const others = filled.filter((each) => each !== target)
  const [emptied] = context.emptiedSources ?? []
  if (filled.includes(target) && allowEmpty !== true) {
    const source = `source "${emptied}" had rows, and now has none`
    const remedy = ', or set allowEmpty on this task'
    if (input.rows === 0 && context.isIncrement !== true)
      report(
        context,
        `The target had rows, and this run has none for it${emptied ? `. The ${source}` : ''}`,
        remedy,
      )
    else if (emptied !== undefined) report(context, `The ${source}`, ', or set allowEmpty on that source')
  }
  return { filled: input.rows > 0 ? [...others, target].slice(-filledTargetsMax) : others }
}

/**
 * Throws `rows-missing` if a join begins to multiply rows, and alerts of one that finds fewer matches than in the last
 * run. The query's inputs must be views of the workspace.
 */
export async function judgeJoins(
  subject: unknown,
  sql: string,
  context: BaselineContext,
): Promise<Baseline | undefined> {
  const { workspace, checkpoint, onMissing } = context
  if (onMissing === undefined) return undefined
  const of = digestOf(subject)
  const before = checkpoint?.baseline?.of === of ? checkpoint.baseline.joins : undefined
  const joins: NonNullable<Baseline['joins']>[number][] = []
  for await (const check of checkJoins(workspace, sql)) {
    const last = before?.[joins.length]
    const multiplies = check?.multiplies !== undefined
    // A join that has multiplied rows in a successful run may do so again, also after a day on which it has not.
    const mayMultiply = last?.multiplies === true || last?.mayMultiply === true
    joins.push(check && { unmatched: check.sides.map((side) => side.unmatched), multiplies, mayMultiply })
    if (!check || !last) continue
    if (check.multiplies !== undefined && !mayMultiply) report(context, check.multiplies, '')
    else if (check.multiplies !== undefined && !last.multiplies) workspace.alert(check.multiplies)
    for (const [index, { name, rows, unmatched, needsMatch }] of check.sides.entries()) {
      const earlier = last.unmatched[index] ?? 0
      if (needsMatch && unmatched > earlier)
        workspace.alert(
          `${check.subject} finds no match for ${unmatched} of the ${rows} rows of ${name}; in the last run it was ${earlier}`,
        )
    }
  }
  return joins.length === 0 ? undefined : { of, joins }
}
