// What the user must decide or know about the sources of a new pipeline.
import { hasDateInName, seriesPattern } from '../../pipelines/authoring.ts'
import type { ScopeTable } from '../data/scope.ts'

type Given = Record<string, Record<string, unknown> | undefined> | undefined

/** Adds the answers that the model has found in the request. `open` is a question that has none. */
export function withAnswers(
  used: readonly ScopeTable[],
  given: unknown,
): { tables: ScopeTable[]; notes: string[]; open?: string } {
  const tables: ScopeTable[] = []
  const notes: string[] = []
  for (const table of used) {
    const read = { ...table.read }
    for (const { message, answers } of table.questions ?? []) {
      const answer = answers.find(({ options }) =>
        Object.entries(options).every(
          ([option, value]) => (given as Given)?.[table.name]?.[option] === value,
        ),
      )
      const choices = answers.map(({ label }) => `"${label}"`).join(' or ')
      if (answer === undefined) return { tables, notes, open: `${message}. Add to the request: ${choices}` }
      Object.assign(read, answer.options)
      notes.push(`${message}. The model takes from your request: ${answer.label}`)
    }
    tables.push({ ...table, read })
  }
  return { tables, notes }
}

export function singleFileNotes(tables: readonly ScopeTable[]): string[] {
  return [...new Set(tables.map(({ read }) => String(read['path'])))]
    .filter((path) => hasDateInName(path) && !path.includes('*'))
    .map(
      (path) =>
        `Every run reads only ${path}. To include later files like it, choose the source ${seriesPattern(path)}`,
    )
}
