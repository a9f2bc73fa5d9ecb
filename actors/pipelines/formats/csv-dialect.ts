// Chooses the dialect of a file. DuckDB's sniffer proposes the delimiter and the quote. It also skips and
// joins rows to make a file fit, so a proposal counts only if it makes the sampled rows more regular.
import { writeFile } from 'node:fs/promises'
import { parse } from 'csv-parse/sync'
import { Fault } from 'troupe'
import {
  announcedDelimiter,
  delimiters,
  isFilled,
  mostCommon,
  regularity,
  tolerantOptions,
} from 'troupe/tables'
import { quoteText } from '../data/columns.ts'
import { Standardizer } from './csv-standardizer.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Marks } from './csv-standardizer.ts'
import type { FormatOptions } from './format.ts'

export interface Sniffed extends Marks {
  /** Each delimiter is followed by a space. */
  readonly isPadded: boolean
  /** The first rows. */
  readonly sample: string[][]
}

const sampleRows = 100

async function proposalOf(workspace: Workspace, head: string): Promise<(string | null)[]> {
  // The sniffer is slow beside the reading of a small file, and has nothing to choose in most.
  if (delimiters.filter((each) => head.includes(each)).length < 2 && !head.includes("'")) return []
  const file = workspace.file('csv')
  await writeFile(file, head.replaceAll(/\r\n?/g, '\n').replace(/\n[^\n]*$/, '\n'))
  const [found = []] = await workspace
    .query(
      `SELECT Delimiter, Quote FROM sniff_csv(${quoteText(file)}, all_varchar = true, ignore_errors = true, buffer_size = ${2 ** 21})`,
    )
    .catch((error: unknown) => {
      if (!Fault.is(error) || error.code !== 'sql-failed') throw error
      return []
    })
  return found
}

function declaredMarks(options: FormatOptions): Partial<Marks> {
  const marks = (['quote', 'escape', 'comment'] as const).flatMap((name) => {
    const value = options[name] === 'none' ? '' : options[name]
    if (value === undefined) return []
    if (!/[\r\n]/.test(value) && value !== options.delimiter && (value.length <= 1 || name === 'comment'))
      return [[name, value]]
    throw new Fault('option-invalid', `"${value}" cannot be the ${name}`, {
      hint: 'Give one character other than the delimiter, or none.',
    })
  })
  return Object.fromEntries(marks) as Partial<Marks>
}

/** Judges by the start of the text. Throws `file-invalid`. */
export async function sniffCsv(
  workspace: Workspace,
  start: string,
  options: FormatOptions,
): Promise<Sniffed> {
  if (/^\s*<(!doctype|html|table|\?xml)\b/i.test(start)) {
    throw new Fault('file-invalid', 'The file is HTML or XML, not CSV', {
      hint: 'Export it again as CSV or XLSX. A failed download often leaves a web page.',
    })
  }
  const announced = announcedDelimiter(start)
  const head = start.slice(announced?.[0].length)
  const declared = declaredMarks(options)
  const [proposed, proposedQuote] = await proposalOf(workspace, head)
  function read(delimiter: string, change: Partial<Marks> = {}) {
    const marks = { delimiter, quote: '"', escape: '', comment: '', ...change, ...declared }
    const standardizer = new Standardizer(marks)
    const text = standardizer.convert(head, true)
    const rowsOf = (ltrim: boolean): string[][] =>
      parse(text, {
        ...tolerantOptions(delimiter),
        ltrim,
        to: sampleRows + (options.skipRows ?? 0),
        skip_records_with_error: true,
      })
    const rows = rowsOf(false)
    const { quoted, stray } = standardizer
    return { marks, rows, rowsOf, quoted, stray, score: regularity(rows) }
  }
  function readQuoted(delimiter: string): ReturnType<typeof read> {
    let best = read(delimiter)
    const single = proposedQuote === "'" && best.quoted === 0 && read(delimiter, { quote: "'" })
    // Apostrophes around a few values are part of the text.
    if (
      single &&
      single.score >= best.score &&
      single.quoted >= (single.score > best.score ? 1 : single.rows.length / 2) &&
      single.stray * 4 < single.quoted
    )
      best = single
    const escaped = head.includes(`\\${best.marks.quote}`) && read(delimiter, { ...best.marks, escape: '\\' })
    return escaped && escaped.stray < best.stray ? escaped : best
  }

  const given = options.delimiter?.replace('\\t', '\t') ?? announced?.[1]
  const rank = ({ score, marks, stray, rows }: ReturnType<typeof read>): number =>
    score -
    Math.min(stray / rows.length, 1) / 4 +
    Number(marks.delimiter === proposed && marks.delimiter !== ',') / 5000
  const [first, second] = delimiters
    .filter((each) => given === undefined && head.includes(each))
    .map(readQuoted)
    .filter(({ score }) => score > 0)
    .toSorted((a, b) => rank(b) - rank(a))
  // A file with one column is split by a character that it does not contain.
  const unused = [',', ';', '\t'].find((candidate) => !head.includes(candidate)) ?? '\u001F'
  const chosen = first ?? readQuoted(given ?? unused)
  const { delimiter, quote } = chosen.marks
  const rival = first
    ? second && rank(second) >= 1 && second.marks.delimiter
    : given === undefined && otherDelimiter(head)
  if (rival)
    workspace.warn(
      `The rows could also be split at ${JSON.stringify(rival)}; set delimiter if the columns are wrong`,
    )
  if (quote !== (declared.quote ?? '"'))
    workspace.warn(`Fields are read as quoted by ${quote}; set quote if that is wrong`)

  if (
    given === undefined &&
    chosen.quoted === 0 &&
    chosen.rows.some((row) => row.some((cell) => /""\w/.test(cell)))
  )
    workspace.warn('Unquoted fields contain doubled quotes; set delimiter if the columns are wrong')

  // A record can start with # too, so only short rows are taken for comments. Those above the header are skipped as titles.
  const width = mostCommon(chosen.rows.map(({ length }) => length))
  const marked = chosen.rows
    .slice(
      Math.max(
        0,
        chosen.rows.findIndex(([cell]) => !cell?.startsWith('#')),
      ),
    )
    .filter((row) => row[0]?.startsWith('#') && row.length >= width)
  if (declared.comment === undefined && marked.length > 0 && marked.length < chosen.rows.length / 2)
    workspace.warn('Rows that start with # are read as data; set comment if they are not')

  const later = chosen.rows.flatMap((row) => row.slice(1)).filter(isFilled)
  const padded = later.filter((cell) => cell.startsWith(' '))
  const isPadded = delimiter !== '\t' && later[0] === padded[0] && padded.length > later.length / 2
  return { ...chosen.marks, isPadded, sample: isPadded ? chosen.rowsOf(true) : chosen.rows }
}

/** A character that most lines of a one-column file have equally often. A run of it counts once. */
function otherDelimiter(head: string): string | undefined {
  const lines = head.split(/[\r\n]+/, sampleRows).filter(isFilled)
  return [...delimiters, '#', '^', '~', ':', ' '].find((mark) => {
    const counts = lines.map((line) => line.split(mark).filter(Boolean).length)
    const usual = mostCommon(counts)
    return (
      usual > (usual === counts[0] ? 1 : 2) &&
      counts.filter((count) => count === usual).length > Math.max(2, lines.length / 2)
    )
  })
}
