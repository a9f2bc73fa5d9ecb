// Runs a draft on its source and on adversarial inputs. No model takes part, and nothing is written.
import { Fault } from 'troupe'
import { dryRunPipeline, redactPii, validatePipeline } from 'troupe/pipelines'
import { adversarialCases } from './adversarial.ts'
import { assemble, tablesOf } from './draft.ts'
import { maskOutcome, warnOfUnredacted } from './masking.ts'
import { quoteName } from './schema.ts'
import { rankTables } from './table-search.ts'
import { formatIssue, reviewPipeline, changedKeyIssues } from '../../pipelines/authoring.ts'
import type { MaskingOptions } from './masking.ts'
import type {
  Column,
  DryRun,
  DryRunOptions,
  DryRunTask,
  InspectOptions,
  Pipeline,
  Row,
  SourceTable,
} from 'troupe/pipelines'
import type { AdversarialCase, CaseColumn } from './adversarial.ts'
import type { Draft } from './draft.ts'
import type { ReviewOptions } from '../../pipelines/authoring.ts'

/** The sample output of a generated pipeline, in characters of JSON. */
const sampleLengthMax = 100_000
/** Rows of each table that a generated pipeline is checked on. A larger table fails the check. */
const checkedRowsMax = 100_000_000
/** Time for one run of a generated pipeline on its whole source. */
const sourceRunMsMax = 600_000

export interface CheckReport {
  /** The failure on the real source. A draft that has one is never put to the vote. */
  error?: string | undefined
  readonly warnings: string[]
  casesPassed: number
  /** The warnings that suggest a wrong query. */
  doubts?: string[]
  /** What the next run would do to the target, and when the pipeline runs. */
  effect?: string
  output?: {
    readonly columns: readonly Column[]
    readonly rows: Row[]
    readonly rowCount: number
    /** The first rows for a model, without the sources' personal data. */
    readonly maskedRows?: Row[]
  }
}

interface Sample {
  /** The task that reads the table. */
  readonly name: string
  readonly columns: readonly CaseColumn[]
  readonly sample: Row[]
}

function errorOf({ tasks }: DryRun, message?: string): string | undefined {
  const failed = tasks.find(({ fault }) => fault)
  // No draft can repair a missing package.
  if (failed?.fault?.code === 'library-missing') throw Fault.from(failed.fault)
  return (
    failed && redactPii(`Task "${failed.name}" failed: ${message ?? failed.fault?.message}`.slice(0, 2_000))
  )
}

const failure = (error: string): CheckReport => ({ error, warnings: [], casesPassed: 0 })

/** A timeout says nothing about the SQL, so it must not make a model rewrite a correct query. */
function reportTimeout(error: unknown, report: CheckReport): CheckReport {
  if (!Fault.is(error) || error.code !== 'inspection-expired') throw error
  return { ...report, warnings: [...report.warnings, `The checks did not finish. ${error.message}`] }
}

async function runOnSources(
  pipeline: Pipeline,
  options: DryRunOptions & MaskingOptions & Pick<ReviewOptions, 'ignoresCheckpoints' | 'deployed'>,
): Promise<{ report: CheckReport; tasks?: readonly DryRunTask[] }> {
  let real
  try {
    real = await reviewPipeline(pipeline, {
      timeoutMs: sourceRunMsMax,
      ...options,
      sourceRows: checkedRowsMax + 1,
      mask: async (workspace, evaluation) => {
        await warnOfUnredacted(workspace, pipeline, evaluation)
        return maskOutcome(workspace, pipeline, evaluation, options)
      },
    })
  } catch (error) {
    const effect = 'Unknown, because the checks timed out. A run may delete stored rows'
    return { report: reportTimeout(error, { warnings: [], casesPassed: 0, effect }) }
  }
  const { tasks, doubts, masked } = real
  const last = tasks.at(-1)
  if (!real.isSuccess || last === undefined)
    return {
      report: failure(
        errorOf(real, masked?.error ?? 'its error could not be masked') ?? 'The dry run failed',
      ),
    }
  const large = tasks.find(({ name, rowCount }) => pipeline.tasks[name]?.read && rowCount > checkedRowsMax)
  if (large) return { report: failure(`The table ${large.name} has more than ${checkedRowsMax} rows`) }
  if (last.rowCount === 0) doubts.push('The pipeline returns no rows')
  else if (last.rowCount === 1 && Object.values(last.rows[0] ?? {}).every((value) => value === null))
    doubts.push('The pipeline returns only empty values')
  let length = 0
  const rows = last.rows.filter((row) => (length += JSON.stringify(row).length) <= sampleLengthMax)
  const report = {
    warnings: [...doubts, ...real.warnings],
    casesPassed: 0,
    output: { columns: last.columns, rows, rowCount: last.rowCount, maskedRows: masked?.rows ?? [] },
    ...(doubts.length > 0 && { doubts }),
    ...(Object.values(pipeline.tasks).some(({ write }) => write) && { effect: real.effect }),
  }
  return { report, tasks }
}

export interface DefinitionCheck extends Pick<DryRunOptions, 'checkpoints'> {
  readonly text: string
  /** A revision has none, and gets no adversarial inputs. */
  readonly draft: Draft | undefined
  readonly tables: readonly SourceTable[]
  readonly caseCount: number
  /** The saved definition, whose rows the targets have. */
  readonly deployed?: Pipeline | undefined
}

/** The sample and the doubts cover the whole sources. The effect is that of the next run, which starts at the checkpoints. */
export async function checkDefinition(
  { text, draft, tables, caseCount, checkpoints = {}, deployed }: DefinitionCheck,
  options: MaskingOptions,
): Promise<CheckReport> {
  const { pipeline, issues, incremental } = await validatePipeline(text, {
    ...options,
    allowUnreadable: true,
  })
  const errors = issues.filter(({ severity }) => severity === 'error').map(formatIssue)
  if (pipeline === undefined || errors.length > 0)
    return failure(redactPii(errors.join('\n')).slice(0, 2_000))
  const { environment } = options
  const keyIssues =
    deployed && environment ? await changedKeyIssues(deployed, pipeline, { ...options, environment }) : []
  const unfit = keyIssues.find(({ severity }) => severity === 'error')
  if (unfit !== undefined) return failure(unfit.message)
  const ignoresCheckpoints = incremental.length > 0 && Object.keys(checkpoints).length > 0
  const fromStart = { ...options, ignoresCheckpoints, deployed }
  const whole = draft
    ? await checkDraft(draft, tables, caseCount, fromStart, pipeline)
    : (await runOnSources(pipeline, fromStart)).report
  whole.warnings.push(...keyIssues.map(({ message }) => message))
  if (whole.output === undefined || !ignoresCheckpoints) return whole
  const { report: next } = await runOnSources(pipeline, { ...options, checkpoints })
  // The cause may pass, as when a check needs rows and none are new yet.
  const failures = next.error === undefined ? [] : [`The next run would fail. ${next.error}`]
  const later = next.warnings.filter((warning) => !next.doubts?.includes(warning))
  return {
    ...whole,
    doubts: [...(whole.doubts ?? []), ...failures],
    effect: next.effect ?? 'Unknown, because the next run would fail',
    warnings: [...new Set([...whole.warnings, ...later, ...failures])],
  }
}

/** @param pipeline the draft with its checks and its target */
export async function checkDraft(
  draft: Draft,
  tables: readonly SourceTable[],
  caseCount: number,
  options: MaskingOptions,
  pipeline: Pipeline = assemble(draft, tables),
): Promise<CheckReport> {
  const used = tablesOf(draft.sql, tables, draft.transliterates)
  if (used.size === 0) {
    const names = rankTables(tables, draft.sql)
      .slice(0, 3)
      .map(({ name }) => quoteName(name))
    return failure(`The query reads none of the tables of the source, such as ${names.join(', ')}`)
  }
  const { report, tasks } = await runOnSources(pipeline, options)
  if (tasks === undefined) return report
  try {
    const samples = tasks.flatMap((task) => {
      const table = used.get(task.name)
      return table ? sampleOf(task, table, tables) : []
    })
    const cases = adversarialCases.slice(0, caseCount)
    const errors = await runCases(draft, tables, samples, cases, options)
    for (const test of cases.filter((one) => errors.has(one))) {
      const error = errors.get(test)
      if (error === undefined) report.casesPassed++
      // The source may rule out such rows, by a constraint or a format that its schema does not show.
      else report.warnings.push(`With ${test.name}: ${error}`)
    }
    return report
  } catch (error) {
    return reportTimeout(error, report)
  }
}

/** The errors by case. The search in a row function ends at its first error, and later cases are left out. */
async function runCases(
  draft: Draft,
  tables: readonly SourceTable[],
  samples: readonly Sample[],
  cases: readonly AdversarialCase[],
  options: InspectOptions,
): Promise<Map<AdversarialCase, string | undefined>> {
  const errors = new Map<AdversarialCase, string | undefined>()
  const outputs: { test: AdversarialCase; rows: Row[]; columns: readonly Column[] }[] = []
  const pipeline = assemble(draft.script ? { ...draft, script: undefined, redact: false } : draft, tables)
  for (const test of cases) {
    const given = Object.fromEntries(
      samples.map(({ name, columns, sample }, index) => [
        name,
        { columns, rows: test.rows(sample, columns, index) },
      ]),
    )
    const result = await dryRunPipeline(pipeline, { ...options, given })
    const error = errorOf(result)
    const { rows = [], columns = [] } = result.tasks.at(-1) ?? {}
    if (error === undefined) outputs.push({ test, rows, columns })
    if (error !== undefined || draft.script === undefined) errors.set(test, error)
  }
  if (draft.script === undefined) return errors

  // A Python sandbox needs seconds to start, so the row function gets the rows of all cases in one run.
  // A failing run is halved until it has one case.
  const full = assemble(draft, tables)
  const sources = Object.fromEntries(samples.map(({ name, columns }) => [name, { columns, rows: [] }]))
  const passes = async (group: typeof outputs): Promise<boolean> => {
    const [first] = group
    if (first === undefined) return true
    const query = { columns: first.columns, rows: group.flatMap(({ rows }) => rows) }
    const error = errorOf(await dryRunPipeline(full, { ...options, given: { ...sources, query }, limit: 1 }))
    if (error === undefined) {
      for (const { test } of group) errors.set(test, undefined)
      return true
    }
    const half = group.length >> 1
    if (half > 0) return (await passes(group.slice(0, half))) && passes(group.slice(half))
    errors.set(first.test, error)
    return false
  }
  await passes(outputs)
  return errors
}

/** Keys are renumbered alike in every table, so that the generated rows pass through joins. */
function sampleOf(task: DryRunTask, table: SourceTable, tables: readonly SourceTable[]): Sample {
  const referenced = tables
    .flatMap(({ foreignKeys }) => foreignKeys)
    .filter((key) => key.table === table.name)
  const keys = new Set([
    ...table.primaryKey,
    ...table.foreignKeys.flatMap((key) => key.columns),
    ...referenced.flatMap((key) => key.references),
  ])
  const columns = task.columns.map(({ name, type }): CaseColumn => ({
    name,
    type,
    isKey: keys.has(name),
    isUnique: table.primaryKey.includes(name) || referenced.some((key) => key.references.includes(name)),
    isNullable:
      !table.primaryKey.includes(name) &&
      table.columns.find((column) => column.name === name)?.isNullable !== false,
  }))
  const numbered = columns.filter(({ isKey, type }) => isKey && /INT$|^INTEGER$/.test(type))
  const sample = Array.from(task.rows.slice(0, 4), (row, index) => ({
    ...row,
    ...Object.fromEntries(numbered.map(({ name }) => [name, index + 1])),
  }))
  return { name: task.name, columns, sample }
}
