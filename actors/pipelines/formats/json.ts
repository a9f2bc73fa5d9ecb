// Reads and writes JSON documents and JSON Lines.
import { writeFile } from 'node:fs/promises'
import { Fault } from 'troupe'
import { exactNumber, isRecord, parseJson, rowDecoder, valueAt } from '../data/json.ts'
import { messageOf } from '../data/libraries.ts'
import { RecordWriter } from '../data/records.ts'
import { decodeFile, readText } from './encoding.ts'
import { checkDocumentSize, documentBytesMax } from './format.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Format, FormatOptions } from './format.ts'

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
  const decode = rowDecoder(table.columns, exactNumber)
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
  if (!isRecord(document)) return Array.isArray(document) ? document : [document]
  const keys = Object.keys(document)
  const names = keys.length === 1 ? keys : ['data', 'items', 'results', 'records', 'rows', 'value']
  return names.map((name) => document[name]).find((value) => Array.isArray(value)) ?? [document]
}

/** The content decides between a document and lines, because the two extensions are often confused. */
async function readRecords(
  workspace: Workspace,
  file: string,
  options: FormatOptions,
  expectsLines: boolean,
): Promise<Table> {
  const head = []
  for await (const line of linesOf(file, options.encoding)) {
    if (line.trim() !== '' && head.push(line.trim()) === 2) break
  }
  const [first = '', second] = head
  const hasLines = expectsLines
    ? !/^\[|^\{$/.test(first)
    : /^\{.*\}$/s.test(first) && second?.startsWith('{') === true
  const writer = new RecordWriter(workspace)
  if (hasLines) {
    let number = 0
    for await (const line of linesOf(file, options.encoding)) {
      workspace.signal.throwIfAborted()
      number++
      if (line.trim() !== '') writer.addJson(line, `Line ${number}`)
      if (writer.rows >= (options.limit ?? Infinity)) break
    }
  } else {
    await checkDocumentSize(file)
    const document = parseDocument(await readText(file, options.encoding))
    for (const record of recordsIn(document, options.records).slice(0, options.limit)) writer.add(record)
  }
  return writer.finish(options)
}

function parseDocument(text: string): unknown {
  try {
    return parseJson(text)
  } catch (error) {
    throw new Fault('file-invalid', `The file is not valid JSON: ${messageOf(error)}`, {
      hint: 'Correct the file. JSON allows no comments and no trailing commas.',
    })
  }
}

async function* linesOf(file: string, encoding: string | undefined): AsyncGenerator<string> {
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
