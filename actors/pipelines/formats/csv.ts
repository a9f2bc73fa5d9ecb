// Reads and writes delimited text. DuckDB reads large, regular files; a tolerant parser reads all others.
import { open, stat, writeFile } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { CsvError, parse } from 'csv-parse'
import { parse as parseText } from 'csv-parse/sync'
import { Fault } from 'troupe'
import { familyOf, nameList, quoteName, quoteText, scan, toText } from '../data/columns.ts'
import { rowBytesMax } from '../data/spool.ts'
import { typeColumns } from '../data/typing.ts'
import { decodeFile, encodingOfFile } from '../../shared/text/encoding.ts'
import { bodyRows, dropEmptyColumns, findLayout, totalRowsFromEndMax } from './layout.ts'
import { isFilled, isNoteRow, repeatsHeader, tolerantOptions, totalLabel } from 'troupe/tables'
import { sniffCsv } from './csv-dialect.ts'
import { isStandard, Standardizer } from './csv-standardizer.ts'
import { withoutTotal } from './total-row.ts'
import { Workspace } from '../data/workspace.ts'
import type { Sniffed } from './csv-dialect.ts'
import type { Marks } from './csv-standardizer.ts'
import type { Options } from 'csv-parse'
import type { Table, TextRow } from '../data/columns.ts'
import type { Format, FormatOptions } from './format.ts'
import type { Layout } from './layout.ts'

interface Dialect extends Sniffed {
  readonly layout: Layout
  /** The file is a copy without the comments of the original. */
  readonly lacksComments?: boolean
}

/** Characters in a field of a CSV file with comments, escapes or another quote. */
const escapedFieldLengthMax = 1_000_000
const headBytes = 256 * 1024
/** DuckDB fills a whole buffer even for the sample, and its default is 32 MB. */
const nativeBufferBytes = 8 * 1024 * 1024
/** Files with tabs or bars come from every locale, so their delimiter says nothing about their numbers. */
const usualDecimals: Readonly<Record<string, string>> = { ',': '.', ';': ',' }
export const formulaStart = /^(\s*[=+\-@]|[\t\r])/

export const csv: Format = {
  async read(workspace, file, options) {
    const encoding = await encodingOfFile(file, options.encoding)
    const dialect = await detectDialect(workspace, file, { ...options, encoding })
    return withoutTotal(workspace, options, (settings) =>
      readDialect(workspace, file, encoding, dialect, settings),
    )
  },

  async findLine({ signal, folder }, file, options, wanted, skipped = 0) {
    // The first reading has already reported its assumptions.
    await using scratch = new Workspace({ signal, parent: folder })
    try {
      const encoding = await encodingOfFile(file, options.encoding)
      const { layout, ...sniffed } = await detectDialect(scratch, file, { ...options, encoding })
      const expected = Object.entries(wanted).map(([column, value]) => ({
        index: layout.names.findIndex((name) => name === column || options.rename?.[name] === column),
        value: value ?? '',
      }))
      let left = skipped
      for await (const { cells, line } of parseRows(file, { ...sniffed, layout }, encoding)) {
        signal.throwIfAborted()
        const isBlank = layout.names.length > 1 && !cells.some(isFilled)
        if (isBlank || repeatsHeader(cells, layout.header ?? [])) continue
        if (expected.every(({ index, value }) => (cells[index] ?? '') === value) && left-- === 0) return line
      }
    } catch (error) {
      // A file with other quotes or escapes may not parse as it is.
      signal.throwIfAborted()
      if (!Fault.is(error)) throw error
    }
    return undefined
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

async function readDialect(
  workspace: Workspace,
  file: string,
  encoding: string,
  dialect: Dialect,
  options: FormatOptions,
): Promise<Table> {
  if (!isStandard(dialect)) {
    if (dialect.escape !== '' && options.escape === undefined)
      workspace.warn('A backslash is read as an escape; set escape to none if it is text')
    const standard = workspace.file('csv')
    const text = decodeFile(file, encoding)
    await writeFile(standard, standardized(text, new Standardizer(dialect)), { signal: workspace.signal })
    const marks = { quote: '"', escape: '', comment: '' }
    return readDialect(
      workspace,
      standard,
      'utf-8',
      { ...dialect, ...marks, lacksComments: dialect.comment !== '' },
      { ...options, encoding: 'utf-8', ...((dialect.escape || dialect.quote !== '"') && marks) },
    )
  }
  async function convert(text: string): Promise<Table> {
    const { relation, kept } = await dropEmptyColumns(workspace, text, dialect.layout)
    return typeColumns(workspace, relation, kept, {
      ...options,
      usualDecimal: usualDecimals[dialect.delimiter] ?? false,
    })
  }

  const isLarge = !dialect.isPadded && (options.footerRows ?? 0) === 0 && (await stat(file)).size > headBytes
  // DuckDB would expand wildcards in the path.
  async function readNatively(path: string): Promise<Table | undefined> {
    if (!isLarge || /[*?[]/.test(path) || (await mayHaveFooter(path))) return undefined
    return convert(nativeRelation(path, dialect, options.limit)).catch((error: unknown) => {
      if (!Fault.is(error) || error.code !== 'sql-failed') throw error
      return undefined
    })
  }
  async function readTolerantly(path: string, name: string): Promise<Table> {
    // The first escaped quote can come after the sample.
    const escaped = { ...dialect, escape: '\\' }
    if (
      options.escape === undefined &&
      (options.limit ?? Infinity) > 2 ** 32 &&
      (await hasEscapes(path, name, escaped))
    )
      return readDialect(workspace, path, name, escaped, { ...options, encoding: name })
    if (isLarge && options.limit === undefined)
      workspace.log('The file has irregular lines, so it is read with the slower, tolerant parser')
    return convert(await parsedRelation(workspace, path, dialect, { ...options, encoding: name }))
  }

  if (encoding === 'utf-8') return (await readNatively(file)) ?? readTolerantly(file, encoding)
  if (!isLarge || options.limit !== undefined) return readTolerantly(file, encoding)
  const copy = workspace.file('csv')
  await writeFile(copy, decodeFile(file, encoding), { signal: workspace.signal })
  return (await readNatively(copy)) ?? readTolerantly(copy, 'utf-8')
}

async function* standardized(
  pieces: AsyncIterable<string>,
  standardizer: Standardizer,
): AsyncGenerator<string> {
  for await (const piece of pieces) {
    yield standardizer.convert(piece, false)
    if (standardizer.heldLength > escapedFieldLengthMax) {
      throw new Fault(
        'file-invalid',
        `A field has more than ${escapedFieldLengthMax} characters, or a quote is not closed`,
        {
          hint: 'Close the quote, or set quote and escape.',
        },
      )
    }
  }
  yield standardizer.convert('', true)
}

/** Whether the whole file has fewer stray quotes with this escape than without. */
async function hasEscapes(file: string, encoding: string, marks: Marks): Promise<boolean> {
  let isPossible = false
  for await (const piece of decodeFile(file, encoding)) isPossible ||= /\\("|$)/.test(piece)
  if (!isPossible) return false
  const [escaped, plain] = [new Standardizer(marks), new Standardizer({ ...marks, escape: '' })]
  for (const each of [escaped, plain]) {
    for await (const piece of decodeFile(file, encoding))
      if (each.heldLength <= escapedFieldLengthMax) each.convert(piece, false)
    each.convert('', true)
  }
  return escaped.stray < plain.stray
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
  const sniffed = await sniffCsv(workspace, head, options)
  const { delimiter, sample } = sniffed
  const layout = findLayout(workspace, sample, options, delimiter !== ',' || head.startsWith('"'))
  return { ...sniffed, layout: { ...layout, isDoubleSpaced: head.includes('\r\r\n') } }
}

async function mayHaveFooter(file: string): Promise<boolean> {
  await using handle = await open(file)
  const { buffer } = await handle.read(Buffer.alloc(1024), 0, 1024, (await handle.stat()).size - 1024)
  return mayEndInFooter(buffer.toString())
}

/** Whether one of the last rows begins like a total or a note. */
export function mayEndInFooter(tail: string): boolean {
  return tail
    .split(/[\r\n]/)
    .map((line) => line.split(/[,;\t|"]/))
    .filter((cells) => cells.some(isFilled))
    .slice(-totalRowsFromEndMax)
    .map((cells) => [cells.find(isFilled) ?? null])
    .some((label) => totalLabel(label) !== undefined || isNoteRow(label, Infinity))
}

function parserOptions(delimiter: string): Options {
  return { ...tolerantOptions(delimiter), max_record_size: rowBytesMax }
}

function nativeRelation(file: string, { delimiter, layout }: Dialect, limit: number | undefined): string {
  const names = layout.names.map((_, index) => `c${index}`)
  // A repeated header, or an empty row of a single column, is left to the tolerant parser. The comparisons decide almost every row, and are much cheaper than the trim.
  const labels =
    layout.header?.flatMap((cell, index) => (cell ? [`c${index} = ${quoteText(cell)}`] : [])) ?? []
  const isFilledRow = `trim(concat(${names.join(', ')}), ' \t') <> ''`
  const hasValue = `CASE ${labels.length > 1 ? `WHEN ${labels.slice(0, 2).join(' AND ')} THEN error('repeated header')` : ''}
    WHEN c0 >= '!' THEN true WHEN ${isFilledRow} THEN true ELSE ${names.length === 1 ? `error('empty row')` : 'false'} END`
  return `(FROM read_csv(${quoteText(file)}, auto_detect = false, header = false, skip = ${layout.start},
    delim = ${quoteText(delimiter)}, quote = '"', escape = '"', allow_quoted_nulls = false, hive_partitioning = false,
    buffer_size = ${nativeBufferBytes},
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
  const mayHaveComments =
    options.comment === undefined &&
    !dialect.sample
      .slice(dialect.layout.start)
      .some((row) => row.length >= fieldsMin && row[0]?.startsWith('#'))
  const place = (line: number, number: number): string =>
    options.namesLines === true
      ? `Line ${line}${dialect.lacksComments === true ? ', not counting comments,' : ''}`
      : `Row ${number}`
  let comments = 0
  let firstStray: string | undefined
  for await (const { cells, line, number, raw } of bodyRows(workspace, rows, dialect.layout, options)) {
    const isStray = hasStrayQuote(cells, raw, dialect)
    if (
      mayHaveComments &&
      cells.length < fieldsMin &&
      raw.trimStart().startsWith('#') &&
      !/[\r\n]/.test(raw.trim())
    )
      comments++
    else if (isStray && cells.some((cell) => /^".*[\r\n]/.test(cell ?? '')))
      workspace.reject(
        `${place(line, number)} has a quote that is not closed, and so includes the following lines`,
        raw,
      )
    else if (cells.length >= fieldsMin && !cells.slice(names.length).some(isFilled)) {
      spool.add(cells)
      if (isStray) firstStray ??= place(line, number)
    } else
      workspace.reject(
        `${place(line, number)} has ${cells.length} fields instead of ${names.length}${raw.trimStart().startsWith('#') ? '; set comment to skip such lines' : ''}`,
        JSON.stringify(cells),
      )
  }
  if (comments > 0)
    workspace.warn(
      `${comments} short rows that start with # are skipped; set comment to none if they are data`,
    )
  if (firstStray !== undefined)
    workspace.warn(
      `${firstStray} has text after a closing quote, so its quotes are kept; set quote or escape if that is wrong`,
    )
  return spool.relation(names.length)
}

/** The tolerant parser ends such a field at the next stray quote, and keeps the opening one. */
function hasStrayQuote(cells: TextRow, raw: string, { delimiter, isPadded }: Dialect): boolean {
  if (!cells.some((cell) => cell?.startsWith('"') === true)) return false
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
): AsyncGenerator<{ cells: TextRow; line: number; number: number; raw: string }> {
  const options = { ...parserOptions(dialect.delimiter), ltrim: dialect.isPadded }
  const parser = parse({ ...options, raw: true })
  const text = Readable.from(decodeFile(file, encoding)).on('error', (error) => parser.destroy(error))
  let number = 0
  let nextLine = 1
  try {
    for await (const { record, raw } of text.pipe(parser) as AsyncIterable<{
      record: string[]
      raw: string
    }>) {
      const line = nextLine
      nextLine += raw.includes('"') ? record.join().split(/\r\n?|\n/).length : 1
      if (++number <= dialect.layout.start) continue
      // `cast` is slow, so only rows that may have a quoted empty field are parsed with it.
      const [exact] =
        record.includes('') && raw.includes('""')
          ? parseText(raw, {
              ...options,
              cast: (cell, { quoting }) => (cell === '' && !quoting ? null : cell),
            })
          : []
      yield { cells: exact ?? record.map((cell) => (cell === '' ? null : cell)), line, number, raw }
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
