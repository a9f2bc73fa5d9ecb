// Reads CSV files with the same header as one file, because finding the layout and the types of each costs more
// than its rows. At any irregularity the files are read one by one, which also names the one at fault.
import { isUtf8 } from 'node:buffer'
import { appendFile, readFile, rename, stat } from 'node:fs/promises'
import { Fault } from 'troupe'
import { familyOf, quoteName, scan } from '../../data/columns.ts'
import { Workspace } from '../../data/workspace.ts'
import { mayEndInFooter } from '../../formats/csv.ts'
import { mayEndInTotal } from '../../formats/total-row.ts'
import type { FormatOptions } from '../../formats/format.ts'
import type { FileTable, LocalFile, ReadFile } from '../combine-files.ts'
import type { Table } from '../../data/columns.ts'

/** A larger file gains nothing. */
const joinedFileBytes = 16 * 2 ** 20

interface JoinOptions {
  readonly countsRows: boolean
  /** Otherwise such files are read one by one, because joining them can change a precision or settle a day order. */
  readonly joinsEmptyColumns: boolean
  readonly limit?: number | undefined
}

interface Group {
  readonly header: string | undefined
  readonly path: string
  readonly files: [LocalFile, ...LocalFile[]]
}

export function hasPlainLayout({
  header = true,
  skipRows = 0,
  footerRows = 0,
  comment,
}: FormatOptions): boolean {
  return header && skipRows === 0 && footerRows === 0 && comment === undefined
}

export async function readJoined(
  files: readonly LocalFile[],
  read: ReadFile,
  workspace: Workspace,
  { countsRows, joinsEmptyColumns, limit = Infinity }: JoinOptions,
): Promise<FileTable[]> {
  const tables: FileTable[] = []
  for (const group of await joinFiles(files, workspace, joinsEmptyColumns)) {
    const joined =
      group.files.length > 1 ? await readGroup(group, read, workspace, joinsEmptyColumns) : undefined
    const table = joined !== undefined && countsRows ? await withRowCounts(joined, limit) : joined
    if (table !== undefined) tables.push(table)
    else for (const file of group.files) tables.push(await read(file, workspace))
  }
  return tables
}

async function joinFiles(
  files: readonly LocalFile[],
  workspace: Workspace,
  joinsEmptyColumns: boolean,
): Promise<Group[]> {
  const groups: Group[] = []
  for (const file of files) {
    workspace.signal.throwIfAborted()
    const bytes = (await stat(file.path)).size > joinedFileBytes ? Buffer.alloc(0) : await readFile(file.path)
    const header = headerOf(bytes, joinsEmptyColumns)
    let group = groups.at(-1)
    if (header !== undefined && group?.header === header) group.files.push(file)
    else {
      group = { header, path: workspace.file('csv'), files: [file] }
      groups.push(group)
    }
    if (header === undefined) continue
    await appendFile(group.path, bytes.subarray(group.files.length === 1 ? 0 : header.length))
    if (bytes.at(-1) !== 0x0a) await appendFile(group.path, header.endsWith('\r\n') ? '\r\n' : '\n')
  }
  return groups
}

/** The bytes of the first line. Undefined unless the rest of the file can follow the rows of another. */
function headerOf(bytes: Buffer, joinsEmptyColumns: boolean): string | undefined {
  const tail = bytes.subarray(-1024).toString()
  if (!joinsEmptyColumns && /\n[,;\t|].*\s*$/.test(tail)) return undefined
  const line = bytes.toString('latin1', 0, bytes.indexOf('\n') + 1)
  const isWhole = /[,;\t|]/.test(line) && !/\0|^\W*sep=|#/.test(line) && line.split('"').length % 2 === 1
  if (!isWhole || !isUtf8(bytes) || mayEndInFooter(tail)) return undefined
  // A file without rows is judged on its own.
  const hasRows = /[^\s,;|"]/.test(bytes.toString('latin1', line.length, line.length + 1024))
  return hasRows && !mayEndInTotal(bytes.toString()) ? line : undefined
}

/** Undefined unless the files read together as the first one reads alone: without remarks, and with the same types. */
async function readGroup(
  { files, path }: Group,
  read: ReadFile,
  workspace: Workspace,
  joinsEmptyColumns: boolean,
): Promise<FileTable | undefined> {
  await using scratch = new Workspace({ signal: workspace.signal, parent: workspace.folder })
  const [first] = files
  try {
    const alone = await read(first, scratch)
    const joined = await read({ name: first.name, path }, scratch)
    const isRegular = scratch.warnings.length === 0 && (await scratch.rejectedRows()) === undefined
    if (!isRegular || !(await keepsTypes(alone.table, joined.table, scratch, joinsEmptyColumns)))
      return undefined
    const file = workspace.file('parquet')
    await rename(joined.table.file, file)
    return { ...joined, files, table: { ...joined.table, file } }
  } catch (error) {
    workspace.signal.throwIfAborted()
    if (Fault.is(error)) return undefined
    throw error
  }
}

/** A column that is empty in the first file has no type to keep. */
async function keepsTypes(
  alone: Table,
  joined: Table,
  scratch: Workspace,
  joinsEmptyColumns: boolean,
): Promise<boolean> {
  if (alone.columns.length !== joined.columns.length) return false
  for (const [index, { name, type }] of alone.columns.entries()) {
    const other = joined.columns[index]
    if (other?.name !== name) return false
    if (familyOf(other.type) === familyOf(type)) continue
    if (!joinsEmptyColumns) return false
    if ((await scratch.value(`SELECT count(${quoteName(name)}) FROM ${scan(alone)}`)) !== '0') return false
  }
  return true
}

/** Undefined unless the counts add up to the rows that the reader has found. */
async function withRowCounts(joined: FileTable, limit: number): Promise<FileTable | undefined> {
  const files = []
  for (const file of joined.files)
    files.push({ ...file, rows: countRecords(await readFile(file.path, 'latin1')) - 1 })
  const total = files.reduce((sum, { rows }) => sum + rows, 0)
  return Math.min(total, limit) === joined.table.rows ? { ...joined, files } : undefined
}

/** Line breaks in quoted fields and blank rows do not count. */
function countRecords(text: string): number {
  const lines = text.includes('"') ? text.replaceAll(/(?<![^,;\t|\n"])"[^"]*"/g, 'x') : text
  const filledLine = /[^ \t\r\n,;|][^\r\n]*/g
  let count = 0
  while (filledLine.test(lines)) count++
  return count
}
