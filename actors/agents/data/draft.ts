// Builds a pipeline from a draft. A model supplies only SQL and a row function, never a source or a target.
import { quoteQualified } from '../../pipelines/connectors/table-name.ts'
import { quoteName } from './schema.ts'
import type { Pipeline, SourceTable, TaskSpec } from 'troupe/pipelines'

export const namePattern = /^[A-Za-z][\w-]{0,47}$/
const ownTasks = new Set(['query', 'transform', 'check_rows', 'redact', 'load'])

export interface Draft {
  readonly sql: string
  readonly script?: { readonly language: 'javascript' | 'python'; readonly code: string } | undefined
  readonly redact?: boolean
}

/** The tables whose names occur in the SQL, by the name of the task that reads each. */
export function tablesOf(sql: string, tables: readonly SourceTable[]): Map<string, SourceTable> {
  const query = quoteQualified(sql, tables)
  const used = tables.filter(({ name }) => {
    const escaped = RegExp.escape(name.replaceAll('"', '""'))
    return new RegExp(`(?<![\\p{L}\\d_]|\\bAS "?)${escaped}(?![\\p{L}\\d_])`, 'iu').test(query)
  })
  return new Map(
    used.map((table, index) => {
      const isUsable = namePattern.test(table.name) && !ownTasks.has(table.name.toLowerCase())
      return [isUsable ? table.name : `source_table_${index + 1}`, table]
    }),
  )
}

export function lastTask({ tasks }: Pick<Pipeline, 'tasks'>): string {
  return Object.keys(tasks).at(-1) ?? ''
}

/** The result has no write task. */
export function assemble({ sql, script, redact }: Draft, tables: readonly SourceTable[]): Pipeline {
  const tasks: Record<string, TaskSpec> = {}
  const aliases: string[] = []
  for (const [task, { name, read }] of tablesOf(sql, tables)) {
    tasks[task] = { read }
    if (task !== name) aliases.push(`${quoteName(name)} AS (FROM ${task})`)
  }
  const query = quoteQualified(sql, tables).trim().replace(/;$/, '')
  tasks['query'] = {
    inputs: Object.keys(tasks),
    sql: aliases.length === 0 ? query : `WITH ${aliases.join(', ')}\nFROM (\n${query}\n)`,
  }
  if (script) tasks['transform'] = { inputs: ['query'], [script.language]: script.code }
  if (redact) tasks['redact'] = { inputs: [lastTask({ tasks })], redact: { action: 'mask' } }
  return { name: 'draft', tasks }
}
