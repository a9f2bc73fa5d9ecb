// Reads and writes delimited text. DuckDB reads large, regular files; a tolerant parser reads all others.
import { open, stat } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { CsvError, parse } from 'csv-parse'
import { parse as parseText } from 'csv-parse/sync'
import { Fault } from 'troupe'
import { familyOf, nameList, quoteName, quoteText, scan, toText } from '../data/columns.ts'
import { rowBytesMax } from '../data/spool.ts'
import { typeColumns } from '../data/typing.ts'
import { decodeFile, detectEncoding } from '../../shared/text/encoding.ts'
import { bodyRows, dropEmptyColumns, findLayout, totalRowsFromEndMax } from './layout.ts'
import { chooseEncoding, restoreWindows1252, toUtf8 } from './encoding.ts'
import { isFilled, isNoteRow, totalLabel } from '../../shared/text/layout.ts'
import { sniffCsv, tolerantOptions } from '../../shared/text/csv.ts'
import type { Options } from 'csv-parse'
import type { Table, TextRow } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Format, FormatOptions } from './format.ts'
import type { Layout } from './layout.ts'

interface Dialect {
  readonly delimiter: string
  /** Each delimiter is followed by a space. */
  readonly isPadded: boolean
  readonly layout: Layout
}

const headBytes = 256 * 1024
/** DuckDB fills a whole buffer even for the sample, and its default is 32 MB. */
const nativeBufferBytes = 8 * 1024 * 1024
/** Files with tabs or bars come from every locale, so their delimiter says nothing about their numbers. */
const usualDecimals: Readonly<Record<string, string>> = { ',': '.', ';': ',' }
const formulaStart = /^(\s*[=+\-@]|[\t\r])/

export const csv: Format = {
  async read(workspace, original, options) {
    const encoding = options.encoding ?? (await detectEncoding(original, 2 * headBytes))
    const file =
      options.encoding === undefined && encoding === 'utf-8'
        ? await restoreWindows1252(workspace, original, await readHead(original, encoding, headBytes))
        : original
    const dialect = await detectDialect(workspace, file, { ...options, encoding })
    async function convert(text: string): Promise<Table> {
      const { relation, kept } = await dropEmptyColumns(workspace, text, dialect.layout)
      return typeColumns(workspace, relation, kept, {
        ...options,
        usualDecimal: usualDecimals[dialect.delimiter] ?? false,
      })
    }

    const isLarge =
      !dialect.isPadded && (options.footerRows ?? 0) === 0 && (await stat(file)).size > headBytes
    // DuckDB would expand wildcards in the path.
    async function readNatively(path: string, name: 'utf-8' | 'latin-1'): Promise<Table | undefined> {
      if (!isLarge || /[*?[]/.test(path) || (await mayHaveFooter(path))) return undefined
      return convert(nativeRelation(path, name, dialect, options.limit)).catch((error: unknown) => {
        if (!Fault.is(error) || error.code !== 'sql-failed') throw error
        return undefined
      })
    }
    async function readTolerantly(path: string, name: string): Promise<Table> {
      if (isLarge && options.limit === undefined)
        workspace.log('The file has irregular lines, so it is read with the slower, tolerant parser')
      return convert(await parsedRelation(workspace, path, dialect, { ...options, encoding: name }))
    }

    const plain = encoding === 'utf-8' ? await readNatively(file, 'utf-8') : undefined
    if (plain !== undefined) return plain
    const actual = await chooseEncoding(workspace, file, options)
    if (!isLarge || actual === 'utf-8' || options.limit !== undefined) return readTolerantly(file, actual)
    // DuckDB refuses the bytes in which Latin-1 differs from Windows-1252.
    const latin = actual === 'windows-1252' ? await readNatively(file, 'latin-1') : undefined
    if (latin !== undefined) return latin
    const copy = await toUtf8(workspace, file, actual)
    return (await readNatively(copy, 'utf-8')) ?? readTolerantly(copy, 'utf-8')
  },

  async write(workspace, table, { delimiter = ',', header = true, escapeFormulas = true }) {
    const list = table.columns.map((column) => {
      const text = toText(column)
      const name = escapeFormulas && formulaStart.test(column.name) ? `'${column.name}` : column.name
      const escaped = `if(regexp_matches(${text}, ${quoteText(formulaStart.source)}), '''' || ${text}, ${text})`
      return `${escapeFormulas && familyOf(column.type) === 'text' ? escaped : text} AS ${quoteName(name)}`
    })
    const texts = escapeFormulas ? table.columns.filter(({ type }) => familyOf(type) === 'text') : []
    const tests = texts.map(
      (column) => `bool_or(regexp_matches(${toText(column)}, ${quoteText(formulaStart.source)}))`,
    )
    const [found = []] =
      texts.length === 0 ? [] : await workspace.query(`SELECT ${tests.join(', ')} FROM ${scan(table)}`)
    const changed = texts.filter((_, index) => found[index] === 'true')
    if (changed.length > 0)
      workspace.warn(
        `Values of ${nameList(changed)} that a spreadsheet would run as formulas get a leading '; set escapeFormulas to false to keep them unchanged`,
      )
    const file = workspace.file('csv')
    await workspace.query(`COPY (SELECT ${list.join(', ')} FROM ${scan(table)}) TO ${quoteText(file)}
      (FORMAT csv, HEADER ${header}, DELIMITER ${quoteText(delimiter)})`)
    return file
  },
}

async function readHead(file: string, encoding: string | undefined, length: number): Promise<string> {
  let head = ''
  for await (const text of decodeFile(file, encoding)) {
    head += text
    if (head.length >= length) break
  }
  return head
}

async function detectDialect(workspace: Workspace, file: string, options: FormatOptions): Promise<Dialect> {
  const head = await readHead(file, options.encoding, headBytes / 4)
  const { delimiter, isPadded, sample } = sniffCsv(head, options)
  const layout = findLayout(workspace, sample, options, delimiter !== ',' || head.startsWith('"'))
  return { delimiter, isPadded, layout: { ...layout, isDoubleSpaced: head.includes('\r\r\n') } }
}

async function mayHaveFooter(file: string): Promise<boolean> {
  await using handle = await open(file)
  const { buffer } = await handle.read(Buffer.alloc(1024), 0, 1024, (await handle.stat()).size - 1024)
  const lines = buffer.toString().split(/[\r\n]/)
  return lines
    .map((line) => line.split(/[,;\t|"]/))
    .filter((cells) => cells.some(isFilled))
    .slice(-totalRowsFromEndMax)
    .map((cells) => [cells.find(isFilled) ?? null])
    .some((label) => totalLabel(label) !== undefined || isNoteRow(label, Infinity))
}

function parserOptions(delimiter: string): Options {
  return { ...tolerantOptions(delimiter), max_record_size: rowBytesMax }
}

function nativeRelation(
  file: string,
  encoding: string,
  { delimiter, layout }: Dialect,
  limit: number | undefined,
): string {
  const names = layout.names.map((_, index) => `c${index}`)
  // A repeated header, or an empty row of a single column, is left to the tolerant parser. The comparisons decide almost every row, and are much cheaper than the trim.
  const labels =
    layout.header?.flatMap((cell, index) => (cell ? [`c${index} = ${quoteText(cell)}`] : [])) ?? []
  const isFilledRow = `trim(concat(${names.join(', ')}), ' \t') <> ''`
  const hasValue = `CASE ${labels.length > 1 ? `WHEN ${labels.slice(0, 2).join(' AND ')} THEN error('repeated header')` : ''}
    WHEN c0 >= '!' THEN true WHEN ${isFilledRow} THEN true ELSE ${names.length === 1 ? `error('empty row')` : 'false'} END`
  return `(FROM read_csv(${quoteText(file)}, auto_detect = false, header = false, skip = ${layout.start},
    delim = ${quoteText(delimiter)}, quote = '"', escape = '"', allow_quoted_nulls = false, hive_partitioning = false,
    buffer_size = ${nativeBufferBytes}, encoding = '${encoding}',
    columns = {${names.map((name) => `${name}: 'VARCHAR'`).join(', ')}})
    WHERE ${hasValue} ${limit === undefined ? '' : `LIMIT ${limit}`})`
}

async function parsedRelation(
  workspace: Workspace,
  file: string,
  dialect: Dialect,
  options: FormatOptions & { readonly encoding: string },
): Promise<string> {
  const { names, fieldsMin } = dialect.layout
  const spool = workspace.spool()
  const rows = parseRows(file, dialect, options.encoding)
  for await (const { cells, number, raw } of bodyRows(workspace, rows, dialect.layout, options)) {
    if (hasUnclosedQuote(cells, raw, dialect))
      workspace.reject(
        `Row ${number} has a quote that is not closed, and so includes the following lines`,
        raw,
      )
    else if (cells.length >= fieldsMin && !cells.slice(names.length).some(isFilled)) spool.add(cells)
    else
      workspace.reject(
        `Row ${number} has ${cells.length} fields instead of ${names.length}`,
        JSON.stringify(cells),
      )
  }
  return spool.relation(names.length)
}

/** The tolerant parser ends such a field at the next stray quote, and keeps the opening one. */
function hasUnclosedQuote(cells: TextRow, raw: string, { delimiter, isPadded }: Dialect): boolean {
  if (!cells.some((cell) => cell?.startsWith('"') === true && /[\r\n]/.test(cell))) return false
  try {
    parseText(raw, { ...parserOptions(delimiter), ltrim: isPadded, relax_quotes: false })
    return false
  } catch {
    return true
  }
}

/** An empty field is null, and a quoted empty field is empty text. */
async function* parseRows(
  file: string,
  dialect: Dialect,
  encoding: string,
): AsyncGenerator<{ cells: TextRow; number: number; raw: string }> {
  const options = { ...parserOptions(dialect.delimiter), ltrim: dialect.isPadded }
  const parser = parse({ ...options, raw: true })
  const text = Readable.from(decodeFile(file, encoding)).on('error', (error) => parser.destroy(error))
  let number = 0
  try {
    for await (const { record, raw } of text.pipe(parser) as AsyncIterable<{
      record: string[]
      raw: string
    }>) {
      if (++number <= dialect.layout.start) continue
      // `cast` is slow, so only rows that may have a quoted empty field are parsed with it.
      const [exact] =
        record.includes('') && raw.includes('""')
          ? parseText(raw, {
              ...options,
              cast: (cell, { quoting }) => (cell === '' && !quoting ? null : cell),
            })
          : []
      yield { cells: exact ?? record.map((cell) => (cell === '' ? null : cell)), number, raw }
    }
  } catch (error) {
    if (!(error instanceof CsvError)) throw error
    throw new Fault('file-invalid', `The file is not valid CSV: ${error.message}`, {
      hint: 'Close the quote, or export the file again if it is truncated.',
    })
  } finally {
    text.destroy()
  }
}
