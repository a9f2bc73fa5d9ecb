// Builds a pipeline from a draft. A model supplies only SQL and a row function, never a source or a target.
import { quoteName } from './schema.ts'
import { quoteQualified } from '../../pipelines/authoring.ts'
import type { Pipeline, SourceTable, TaskSpec } from 'troupe/pipelines'

export const namePattern = /^[A-Za-z][\w-]{0,47}$/
const ownTasks = new Set(['query', 'transform', 'check_rows', 'redact', 'load'])
const russianLetters = 'абвгдеёжзийклмнопрстуфхцчшщыэюя'
const latinLetters = 'a b v g d e e zh z i y k l m n o p r s t u f kh ts ch sh shch y e yu ya'.split(' ')

export interface Draft {
  readonly sql: string
  readonly script?: { readonly language: 'javascript' | 'python'; readonly code: string } | undefined
  readonly redact?: boolean
  /** Names tasks after Russian tables. A request without newer options keeps the released `source_table_N`. */
  readonly transliterates?: boolean
}

/** The tables whose names occur in the SQL, by the name of the task that reads each. */
export function tablesOf(
  sql: string,
  tables: readonly SourceTable[],
  transliterates = false,
): Map<string, SourceTable> {
  const query = quoteQualified(sql, tables)
  const used = tables.filter(({ name }) => {
    const escaped = RegExp.escape(name.replaceAll('"', '""'))
    return new RegExp(`(?<![\\p{L}\\d_]|\\bAS "?)${escaped}(?![\\p{L}\\d_])`, 'iu').test(query)
  })
  const taken = new Set([...ownTasks, ...used.map(({ name }) => name.toLowerCase())])
  return new Map(
    used.map((table, index) => {
      if (namePattern.test(table.name) && !ownTasks.has(table.name.toLowerCase())) return [table.name, table]
      // The prefix keeps the name from being a keyword of SQL.
      const latin = `read_${transliterate(table.name)}`
      const isUsable =
        transliterates && /[а-яё]/i.test(table.name) && /^\w{1,48}$/.test(latin) && !taken.has(latin)
      taken.add(latin)
      return [isUsable ? latin : `source_table_${index + 1}`, table]
    }),
  )
}

/** A task's name must be ASCII, and should still tell a Russian reader which table it reads. */
function transliterate(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[ .-]/g, '_')
    .replaceAll(/[а-яё]/g, (letter) => latinLetters[russianLetters.indexOf(letter)] ?? '')
}

export function lastTask({ tasks }: Pick<Pipeline, 'tasks'>): string {
  return Object.keys(tasks).at(-1) ?? ''
}

/** The result has no write task. */
export function assemble(
  { sql, script, redact, transliterates }: Draft,
  tables: readonly SourceTable[],
): Pipeline {
  const tasks: Record<string, TaskSpec> = {}
  const aliases: string[] = []
  for (const [task, { name, read }] of tablesOf(sql, tables, transliterates)) {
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
