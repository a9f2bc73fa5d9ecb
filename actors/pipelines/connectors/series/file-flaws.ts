// Measures in each file what a broken export leaves behind: empty cells, repeated rows, and a last line that is cut off.
import { open } from 'node:fs/promises'
import { quoteName } from '../../data/columns.ts'
import { isBlank } from '../../data/notations.ts'
import { getOrInsert } from '../../../shared/get-or-insert.ts'
import { has } from './file-columns.ts'
import { numbered, valueAt } from './file-spans.ts'
import type { Column } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { CombinedFiles, Span } from './file-spans.ts'

/** The rows of one file that have a flaw. */
export interface Flawed {
  readonly span: Span
  readonly count: number
}

/** SQL that is true for an empty cell. In a typed column, a word such as `#N/A` has become null. */
export const lacks = ({ name, type }: Column): string =>
  type === 'VARCHAR' ? isBlank(quoteName(name), ['']) : `${quoteName(name)} IS NULL`

const firstRowAt = (row: string, spans: readonly Span[]): string =>
  valueAt(row, spans, ({ firstRow }) => String(firstRow))

/** The empty cells of each column, in the files that have the column. */
export async function countGaps(
  workspace: Workspace,
  { all, spans }: CombinedFiles,
  columns: readonly Column[],
): Promise<Map<Column, Flawed[]>> {
  if (columns.length === 0) return new Map()
  const counts = columns.map((column) => `count(*) FILTER (${lacks(column)})`)
  const rows = await workspace.query(
    `SELECT ${firstRowAt('"$row"', spans)}, ${counts.join(', ')} FROM ${numbered(all)}
     WHERE ${columns.map(lacks).join(' OR ')} GROUP BY ALL`,
  )
  const byFirstRow = new Map(rows.map(([firstRow, ...gaps]) => [Number(firstRow), gaps]))
  const inColumn = (column: Column, index: number): Flawed[] =>
    spans
      .filter((span) => has(span.columns, column))
      .map((span) => ({ span, count: Number(byFirstRow.get(span.firstRow)?.[index] ?? 0) }))
  return new Map(columns.map((column, index) => [column, inColumn(column, index)]))
}

/** Finds the rows that equal an earlier row of a file of the same period. */
export class RepeatedRows {
  readonly #workspace: Workspace
  readonly #spans: readonly Span[]
  /** SQL for a hash and the index of each row. Unlike whole rows, the hashes of large files fit into memory. */
  readonly #hashes: string

  constructor(workspace: Workspace, { all, spans }: CombinedFiles, periodOf: (name: string) => string) {
    this.#workspace = workspace
    this.#spans = spans
    const periods = new Map<string, string>()
    const period = valueAt('"$row"', spans, ({ file }) =>
      getOrInsert(periods, periodOf(file.name), String(periods.size)),
    )
    const values = [...(periods.size > 1 ? [period] : []), ...all.columns.map(({ name }) => quoteName(name))]
    this.#hashes = `(SELECT hash(${values.join(', ')}) AS id, "$row" AS place FROM ${numbered(all)})`
  }

  async count(): Promise<Flawed[]> {
    const rows = await this.#workspace.query(
      `SELECT ${firstRowAt('original', this.#spans)}, count(*)
       FROM (SELECT min(place) AS original FROM ${this.#hashes} GROUP BY id) GROUP BY ALL`,
    )
    const originals = new Map(rows.map(([firstRow, count]) => [Number(firstRow), Number(count)]))
    return this.#spans.map((span) => ({ span, count: span.rows - (originals.get(span.firstRow) ?? 0) }))
  }

  /** The indexes of the file's first repeated row and of the row that it repeats. */
  async firstIn({ firstRow }: Span): Promise<{ row: number; original: number }> {
    const [[row, original] = []] = await this.#workspace.query(
      `SELECT place, min(place) OVER (PARTITION BY id) AS original FROM ${this.#hashes}
       QUALIFY place >= ${firstRow} AND place > original ORDER BY place LIMIT 1`,
    )
    return { row: Number(row), original: Number(original) }
  }
}

const tailBytes = 64

/** For a text file in any encoding. UTF-16 adds null bytes, and DOS programs add Ctrl+Z. */
export async function endsInLineBreak(path: string): Promise<boolean> {
  await using handle = await open(path)
  const position = Math.max(0, (await handle.stat()).size - tailBytes)
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(tailBytes), { position })
  const last = buffer
    .subarray(0, bytesRead)
    .findLast((byte) => !'\0\t\x1A '.includes(String.fromCharCode(byte)))
  return last === 0x0a || last === 0x0d
}
