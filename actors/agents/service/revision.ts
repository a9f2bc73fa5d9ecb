// Loads the saved pipeline that a request revises or repairs.
import { invalidInput } from './input.ts'
import { placeOf } from '../data/scope.ts'
import { isDeepStrictEqual } from 'node:util'
import { resolveParams, substitute, substituteSql, variablesOf } from '../../pipelines/authoring.ts'
import type { AppCommandContext } from 'troupe'
import type { Endpoint, Pipeline, RunView } from 'troupe/pipelines'
import type { Base } from '../generation/record.ts'

/** The hints of these faults have fixed text and the names of columns, but no values. */
const codesWithOwnHints = new Set([
  'column-unknown',
  'paging-invalid',
  'rows-lost',
  'rows-rejected',
  'schema-drifted',
  'source-edited',
  'sql-failed',
  'value-ambiguous',
  'value-invalid',
  'connector-failed',
  'option-invalid',
])

export async function savedBase(
  { app, caller }: AppCommandContext,
  project: string,
  name: string,
  run: number | undefined,
): Promise<Base> {
  const { text, version } = await app.call<{ text: string; version: number }>(
    'pipeline show',
    { project, name },
    { caller },
  )
  if (run === undefined) return { text, version }
  const { status, fault } = await app.call<RunView>('pipeline status', { project, name, run }, { caller })
  if (status !== 'failed') throw invalidInput(`run ${run} has not failed`)
  if (fault !== undefined && codesWithOwnHints.has(fault.code))
    return { text, version, failure: fault.message, hint: fault.hint }
  return { text, version, failure: `${fault?.message}. ${fault?.hint}` }
}

/** The sources of a pipeline by task. They have no cursors, whose columns may be what needs repair. */
export function readsOf(pipeline: Pipeline): Record<string, Endpoint> {
  const variables = variablesOf(pipeline, resolveParams(pipeline), 0, Date.now())
  const reads: Record<string, Endpoint> = {}
  for (const [name, { read }] of Object.entries(pipeline.tasks)) {
    if (read === undefined) continue
    const options = Object.entries(read)
      .filter(([option]) => !/^(cursor|onEdit$)/.test(option))
      .map(([option, value]): [string, unknown] => [
        option,
        option === 'query' && typeof value === 'string'
          ? substituteSql(value, variables)
          : substitute(value, variables),
      ])
    reads[name] = Object.fromEntries(options)
  }
  return reads
}

/** Every line, after `+`, `-` or a space. */
export async function differenceOf(before: string, after: string): Promise<string> {
  const { diffLines } = await import('diff')
  return diffLines(before, after)
    .flatMap(({ value, added, removed }) =>
      value
        .replace(/\n$/, '')
        .split('\n')
        .map((line) => `${added ? '+' : removed ? '-' : ' '} ${line}`),
    )
    .join('\n')
}

/** Columns that the user hides in a revision stay hidden in later ones, so they go into the definition. */
export async function withHiddenColumns(base: Base, sources: readonly Endpoint[]): Promise<Base> {
  const document = (await import('../data/yaml-document.ts')).editableDocument(base.text)
  let { text } = base
  for (const [name, { read }] of Object.entries((document.toJS() as Pipeline).tasks)) {
    const hide = read && sources.findLast((source) => placeOf(source) === placeOf(read))?.['hide']
    if (hide === undefined || isDeepStrictEqual(hide, read?.['hide'])) continue
    document.setIn(['tasks', name, 'read', 'hide'], hide)
    text = document.toString({ lineWidth: 0 })
  }
  return { ...base, text }
}
