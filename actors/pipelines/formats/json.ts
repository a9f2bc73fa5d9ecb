// Reads and writes JSON documents and JSON Lines.
import { stat, writeFile } from 'node:fs/promises'
import { Fault } from 'troupe'
import { nameList } from '../data/columns.ts'
import { exactDigits, isRecord, parseDataJson, rowDecoder, valueAt } from '../data/json.ts'
import { messageOf } from '../data/libraries.ts'
import { RecordWriter } from '../data/records.ts'
import { typeColumns } from '../data/typing.ts'
import { decodeFile, encodingOfFile, readText } from '../../shared/text/encoding.ts'
import { checkDocumentSize, documentBytesMax } from './format.ts'
import { regularLines } from './regular-json-lines.ts'
import type { Row, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Format, FormatOptions } from './format.ts'

const sampleLines = 200
/** Smaller files are not worth a second way of reading. */
const nativeBytesMin = 256 * 1024

export const json: Format = {
  read: (workspace, file, options) => readRecords(workspace, file, options, false),
  async write(workspace, table) {
    async function* pieces(): AsyncGenerator<string> {
      let separator = '\n'
      yield '['
      for await (const lines of jsonLines(workspace, table)) {
        yield separator + lines.join(',\n')
        separator = ',\n'
      }
      yield '\n]\n'
    }
    const file = workspace.file('json')
    await writeFile(file, pieces())
    return file
  },
}

export const jsonl: Format = {
  read: (workspace, file, options) => readRecords(workspace, file, options, true),
  async write(workspace, table) {
    async function* pieces(): AsyncGenerator<string> {
      for await (const lines of jsonLines(workspace, table)) yield `${lines.join('\n')}\n`
    }
    const file = workspace.file('jsonl')
    await writeFile(file, pieces())
    return file
  },
}

/** The rows as JSON texts with exact numbers, in chunks. */
export async function* jsonLines(workspace: Workspace, table: Table): AsyncGenerator<string[]> {
  const decode = rowDecoder(table.columns, exactDigits)
  for await (const chunk of workspace.textRows(table)) yield chunk.map((row) => JSON.stringify(decode(row)))
}

/** The list at `path`. Without a path: the document, its list under a usual name, or the document as one record. */
export function recordsIn(document: unknown, path: string | undefined): unknown[] {
  if (path !== undefined) {
    const list = valueAt(document, path)
    if (Array.isArray(list)) return list
    throw new Fault('file-invalid', `The JSON document has no list at "${path}"`, {
      hint: 'Set records to the path of the list, such as data.items.',
    })
  }
  const list = isRecord(document) ? document[listName(document) ?? ''] : document
  return Array.isArray(list) ? list : [document]
}

export function listName(document: Row): string | undefined {
  const keys = Object.keys(document)
  const names = keys.length === 1 ? keys : ['data', 'items', 'results', 'records', 'rows', 'value']
  return names.find((name) => Array.isArray(document[name]))
}

/** The paths of the lists of objects in the first three levels of a document. */
export function listPaths(value: unknown, path: readonly string[] = []): string[] {
  if (Array.isArray(value)) return isRecord(value[0]) ? [path.join('.')] : []
  if (!isRecord(value) || path.length === 3) return []
  return Object.entries(value).flatMap(([key, item]) => listPaths(item, [...path, key]))
}

/** Logs a choice of rows that leaves out part of the document, or that is probably not what the user wants. */
export function reportRecordsChoice(workspace: Workspace, document: unknown): void {
  if (!isRecord(document)) return
  const name = listName(document)
  if (name === undefined) {
    const [path] = listPaths(document)
    if (path !== undefined)
      workspace.warn(`The document is read as one row; set records to "${path}" to read that list instead`)
    return
  }
  const others = Object.keys(document).filter((key) => key !== name)
  if (others.length > 0)
    workspace.warn(
      `Reading the list "${name}" and ignoring ${nameList(others)}; set records to choose the list`,
    )
}

/** The content decides between a document and lines, because the two extensions are often confused. */
async function readRecords(
  workspace: Workspace,
  file: string,
  options: FormatOptions,
  expectsLines: boolean,
): Promise<Table> {
  const encoding = await encodingOfFile(file, options.encoding)
  // DuckDB checks the encoding of the rest of the file itself.
  const mayBeNative =
    options.limit === undefined && encoding === 'utf-8' && (await stat(file)).size > nativeBytesMin
  const head = await headOf(file, encoding)
  const [first = '', second] = head
  if (first === '' && expectsLines) workspace.warn('The file is empty, so it has no rows')
  const hasLines = expectsLines
    ? !/^\[|^\{$/.test(first) || (first.endsWith(']') && second?.startsWith('[') === true)
    : /^\{.*\}$/s.test(first) && second?.startsWith('{') === true
  if (hasLines && mayBeNative) {
    const { relation, plans = [] } =
      (await regularLines(file, head, workspace.signal, options.fieldNames)) ?? {}
    // The slower reader adds a declared column that the file lacks, and rejects a line that is not JSON.
    const isDeclared = Object.keys(options.types ?? {}).every(
      (name) => name === '*' || plans.some((plan) => plan.name === name),
    )
    try {
      if (relation !== undefined && isDeclared) return await typeColumns(workspace, relation, plans, options)
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'sql-failed') throw error
    }
  }
  const writer = new RecordWriter(workspace)
  if (hasLines) {
    let number = 0
    for await (const line of linesOf(file, encoding)) {
      workspace.signal.throwIfAborted()
      number++
      if (line.trim() !== '') writer.addJson(line, `Line ${number}`)
      if (writer.rows >= (options.limit ?? Infinity)) break
    }
  } else {
    await checkDocumentSize(file)
    const document = parseDocument(await readText(file, encoding))
    if (options.records === undefined) reportRecordsChoice(workspace, document)
    for (const record of recordsIn(document, options.records).slice(0, options.limit)) writer.add(record)
  }
  return writer.finish(options)
}

async function headOf(file: string, encoding: string): Promise<string[]> {
  const head: string[] = []
  for await (const line of linesOf(file, encoding)) {
    if (line.trim() !== '' && head.push(line.trim()) === sampleLines) break
  }
  return head
}

function parseDocument(text: string): unknown {
  try {
    return parseDataJson(text)
  } catch (error) {
    throw new Fault('file-invalid', `The file is not valid JSON: ${messageOf(error)}`, {
      hint: 'Correct the file. JSON allows no comments and no trailing commas.',
    })
  }
}

async function* linesOf(file: string, encoding: string): AsyncGenerator<string> {
  let rest = ''
  for await (const text of decodeFile(file, encoding)) {
    const lines = text.split(/\r\n?|\n/)
    lines[0] = rest + (lines[0] ?? '')
    rest = lines.pop() ?? ''
    if (rest.length > documentBytesMax) await checkDocumentSize(file)
    yield* lines
  }
  yield rest
}
