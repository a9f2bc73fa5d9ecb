// Orders a source's tables by their relevance to a request.
import type { SourceTable } from 'troupe/pipelines'

/** Splits snake and camel case, and ignores English plurals. */
function wordsOf(text: string): Set<string> {
  const words =
    text
      .replaceAll(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
      .toLowerCase()
      .match(/\p{L}+|\d+/gu) ?? []
  return new Set(words.map((word) => word.replace(/ies$/, 'y').replace(/e?s$|e$/, '')))
}

/** Rare words count most, and names more than columns. A table gets half the score of the best table that it joins. */
export function rankTables(tables: readonly SourceTable[], request: string): SourceTable[] {
  const entries = tables.map((table) => ({
    table,
    name: wordsOf(table.name),
    columns: wordsOf(table.columns.map(({ name }) => name).join(' ')),
  }))
  const own = new Map(tables.map(({ name }) => [name, 0]))
  for (const word of wordsOf(request)) {
    for (const field of ['name', 'columns'] as const) {
      const matches = entries.filter((entry) => entry[field].has(word))
      const rarity = Math.log(1 + tables.length / matches.length)
      for (const { table, name } of matches)
        own.set(table.name, (own.get(table.name) ?? 0) + rarity * (field === 'name' ? 2 + 2 / name.size : 1))
    }
  }
  const joined = new Map<string, number>()
  const link = (from: string, to: string) =>
    joined.set(to, Math.max(joined.get(to) ?? 0, (own.get(from) ?? 0) / 2))
  for (const { name, foreignKeys } of tables) {
    for (const { table } of foreignKeys) {
      link(name, table)
      link(table, name)
    }
  }
  const score = ({ name }: SourceTable) => Math.max(own.get(name) ?? 0, joined.get(name) ?? 0)
  return tables.toSorted((a, b) => score(b) - score(a))
}

const chosenSheetsMost = 8

/**
 * A user chooses a file for the request, but a table only comes with its database. Of a workbook, which may have hundreds
 * of sheets, this returns the most relevant ones.
 */
export function chosenTables(tables: readonly SourceTable[], request: string): Set<SourceTable> {
  const files = rankTables(tables, request).filter(({ read }) => read['table'] === undefined)
  const byFile = Map.groupBy(files, ({ read }) => JSON.stringify({ ...read, sheet: undefined }))
  return new Set(byFile.values().flatMap((sheets) => sheets.slice(0, chosenSheetsMost)))
}

/** The words of a request need not match the columns of a chosen file: they may be in another language. */
export function chosenFirst(tables: readonly SourceTable[], request: string): SourceTable[] {
  return [...new Set([...chosenTables(tables, request), ...rankTables(tables, request)])]
}
