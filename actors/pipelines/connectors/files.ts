// Files on disk and objects in S3, in every format, optionally compressed with gzip.
import { createReadStream, createWriteStream, existsSync, statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { basename, dirname, join, matchesGlob } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import { Fault, S3Client } from 'troupe'
import { forOneFile } from '../data/question.ts'
import { messageOf } from '../data/libraries.ts'
import { hasUnknownColumns, RecordWriter } from '../data/records.ts'
import { formatOfPath, formats } from '../formats/formats.ts'
import { publishFile } from '../storage/files.ts'
import { combineFiles } from './combine-files.ts'
import { newFiles, withoutCopies } from './new-files.ts'
import { withoutBadFiles } from './series/bad-files.ts'
import { compareFiles } from './series/copies.ts'
import { hasPlainLayout, readJoined } from './series/joined-csv.ts'
import { checkUsedColumns, hideRenamed, newName, withNames } from './series/file-columns.ts'
import { warnOfMissingFooters } from './series/file-alerts.ts'
import { endsInLineBreak } from './series/file-flaws.ts'
import { spansOf } from './series/file-spans.ts'
import { refuseMixedTimes } from '../formats/local-times.ts'
import { usesFileNames, withFileNames } from './series/name-column.ts'
import { ownEncoding } from './series/own-encoding.ts'
import { placeFirstRejected, reportOddValues } from './series/odd-values.ts'
import type { Transform } from 'node:stream'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { FormatOptions } from '../formats/format.ts'
import type { FormatName } from '../formats/formats.ts'
import type { S3Options } from 'troupe'
import type { FileTable, LocalFile } from './combine-files.ts'
import type { Driver, ReadContext, ReadResult } from './connector.ts'
import type { Listed } from './new-files.ts'
import type { FindLine } from './series/odd-values.ts'

interface FileOptions extends FormatOptions {
  readonly path: string
  readonly format?: FormatName
  readonly hide?: readonly string[]
  readonly onlyNew?: boolean
  /** By the name of a file. */
  readonly encodings?: Readonly<Record<string, string>>
  readonly fileColumn?: string
  readonly cursor?: string
}

export function fileDriver(format: FormatName): Driver<FileOptions> {
  return {
    async read(options, context) {
      const folder = dirname(options.path)
      const listed = await listFiles(options.path)
      return readListed(
        listed,
        (name) => Promise.resolve(join(folder, name)),
        { ...options, format },
        context,
      )
    },
    async write(options, table, { workspace }) {
      await publishFile(await encode(workspace, table, { ...options, format }), options.path)
    },
  }
}

export async function listFiles(path: string): Promise<Listed[]> {
  const folder = dirname(path)
  const pattern = basename(path)
  const names =
    pattern.includes('*') && existsSync(folder)
      ? (await readdir(folder)).filter((name) => matchesGlob(name, pattern))
      : [pattern]
  return names.flatMap((name) => {
    const stats = statSync(join(folder, name), { throwIfNoEntry: false })
    return stats?.isFile() === true ? [{ name, version: `${stats.size} ${stats.mtimeMs}`, stats }] : []
  })
}

/** The sheets of a workbook, or of the last one that a pattern matches. */
export async function sheetsAt(path: string, workspace: Workspace): Promise<string[]> {
  const last = (await listFiles(path)).at(-1)
  if (last === undefined) throw fileMissing(path)
  return (await import('../formats/xlsx.ts')).sheetNames(workspace, join(dirname(path), last.name))
}

function fileMissing(path: string): Fault {
  return new Fault('file-missing', `There is no file ${path}`, {
    hint: 'Check the path. On disk, * matches only in the name of the file, not of a folder.',
  })
}

export const s3: Driver<FileOptions & S3Options> = {
  async read(options, context) {
    const client = new S3Client(options, context.workspace.signal)
    const { path } = options
    const [prefix = ''] = path.split('*')
    const isPattern = prefix !== path
    const listed =
      isPattern || options.onlyNew === true
        ? (await client.objects(prefix)).filter(({ name }) =>
            isPattern ? matchesGlob(name, path) : name === path,
          )
        : [{ name: path, version: '' }]
    async function download(key: string): Promise<string> {
      const file = context.workspace.file('object')
      await client.download(key, file)
      return file
    }
    return readListed(listed, download, options, context)
  },
  async write(options, table, { workspace }) {
    await new S3Client(options, workspace.signal).upload(
      options.path,
      await encode(workspace, table, options),
    )
  },
}

export async function readListed(
  listed: readonly Listed[],
  open: (name: string) => Promise<string>,
  options: FileOptions,
  context: ReadContext,
): Promise<ReadResult> {
  const times = listed.flatMap(({ stats }) => stats?.mtimeMs ?? [])
  if (times.length > 0) context.onModified?.(times.reduce((newest, time) => Math.max(newest, time)))
  if (options.onlyNew !== true)
    return readFiles(
      listed.map(({ name }) => name),
      open,
      options,
      context,
    )
  const { names: unread, position } = newFiles(listed, context)
  const names = await withoutCopies(unread, listed, open, context)
  if (names.length > 0 || (listed.length === 0 && context.position === undefined))
    return { ...(await readFiles(names, open, options, context)), position }
  // An empty listing may be a folder that is not mounted, so it does not make the files new again.
  const table = await new RecordWriter(context.workspace).finish(context.typing)
  return { table, position: listed.length === 0 ? context.position : position }
}

async function readFiles(
  names: readonly string[],
  open: (name: string) => Promise<string>,
  options: FileOptions,
  context: ReadContext,
): Promise<ReadResult> {
  const { workspace, limit, typing } = context
  const formatName = formatOf(options)
  const format = await formats[formatName]()
  if (names.length === 0) throw fileMissing(options.path)
  let { previous } = typing
  const { fileColumn } = options
  // Any other source may date from 0.6.0, and keeps that release's types and reasons.
  const isNewSource = fileColumn !== undefined || context.isStrict === true
  const isPattern = options.path.includes('*') || options.series === true
  const currencies = new Map<string, string>()
  const nearlyTyped = new Set<string>()
  const onNearlyTyped = (column: string): void => void nearlyTyped.add(newName(column, options.rename))
  const encodings = new Map<string, string>()
  const withoutFooter = new Set<string>()
  const optionsOf = (name: string): FileOptions => {
    const encoding = encodings.get(name)
    return encoding === undefined ? options : { ...options, encoding }
  }
  const unpacked = new Map<string, string>()
  const findLine: FindLine = async ({ name, path }, cells, skipped) =>
    format.findLine?.(workspace, unpacked.get(path) ?? path, optionsOf(name), cells, skipped)
  // An encoding for the whole source would only turn the question to the files that are readable now.
  const asksForOneFile = isPattern && (options.encoding ?? typing.previous) !== undefined

  async function read({ name, path }: LocalFile, target: Workspace): Promise<FileTable> {
    const settings = { ...optionsOf(name), ...typing, previous, limit, currencies, namesLines: isNewSource }
    try {
      const file = await gunzip(target, path)
      if (target === workspace) unpacked.set(path, file)
      const namesPlaces = isPattern && target === workspace
      const table = await format
        .read(target, file, {
          ...settings,
          ...(namesPlaces && { onNearlyTyped, onNoFooter: () => withoutFooter.add(name) }),
        })
        .catch((error: unknown) => {
          // A series judges all its files without rows alike.
          if (options.series !== true || !Fault.is(error) || error.code !== 'file-empty') throw error
          return new RecordWriter(target).finish({})
        })
      if (namesPlaces) await placeFirstRejected(workspace, { name, path }, findLine)
      if (!hasUnknownColumns(table)) previous = table.columns
      return {
        name,
        files: [{ name, path }],
        table: await withNames(target, table, options.rename),
        async readAsText(scratch, columns) {
          const types = { ...settings.types }
          for (const column of table.columns)
            if (columns.includes(newName(column.name, options.rename))) types[column.name] = 'VARCHAR'
          return withNames(scratch, await format.read(scratch, file, { ...settings, types }), options.rename)
        },
      }
    } catch (error) {
      if (!Fault.is(error)) throw error
      // Alerts name the file, but no part of an address.
      const details = { ...error.details, ...(!('url' in options) && { file: basename(name) }) }
      const asked = asksForOneFile ? forOneFile(error, basename(name)) : undefined
      throw Fault.from({
        ...error.toJSON(),
        message: `${basename(name)}: ${error.message}`,
        hint: asked?.hint ?? error.hint,
        details: { ...details, ...(asked && { answers: asked.answers }) },
      })
    }
  }

  const files: LocalFile[] = []
  for (const name of names.toSorted()) files.push({ name, path: await open(name) })
  for (const { name, path } of files) {
    const named = options.encodings?.[basename(name)]
    if (named !== undefined) encodings.set(name, await ownEncoding(path, named))
  }
  const isSeries = options.series === true
  const hasLines = formatName === 'csv' || formatName === 'jsonl'
  const isText = hasLines && !/\.gz$/i.test(options.path)
  const isCursor = fileColumn !== undefined && fileColumn.toLowerCase() === options.cursor?.toLowerCase()
  const usesNames = isCursor || usesFileNames(fileColumn, context)
  const keepsNames = fileColumn !== undefined && options.cursor !== undefined
  const { counted, periodOf, position, series, formerNames } = await compareFiles(
    files,
    {
      isSeries,
      readsOnlyNew: options.onlyNew === true,
      isText,
      encodingOf: (name) => optionsOf(name).encoding,
      usesNames,
      keepsNames,
      read,
    },
    context,
  )
  let tables: FileTable[] = []
  if (isSeries && isText && formatName === 'csv' && hasPlainLayout(options))
    tables.push(
      ...(await readJoined(counted, read, workspace, {
        countsRows: fileColumn !== undefined || context.shape !== undefined,
        joinsEmptyColumns: isNewSource,
        limit,
      })),
    )
  else for (const file of counted) tables.push(await read(file, workspace))
  // A copy of a bad file is not counted, but is remembered so that it fails only one run.
  const badIds: Record<string, string> = {}
  if (series !== undefined) {
    const isPadded = formatName.startsWith('json') && typing.types !== undefined
    const checked = await withoutBadFiles(tables, series, isPadded, context)
    tables = checked.tables
    warnOfMissingFooters(series, withoutFooter, workspace)
    for (const { name, id } of series) if (checked.bad.includes(name)) badIds[name] = id
  }
  checkUsedColumns(tables, isSeries, context)
  context.onFiles?.(counted.map(({ name }) => name))
  const [first, second] = tables
  // A query from before `fileColumn` may rely on the text. Strictness cannot decide, because previews do not know it.
  const hasNullWords = fileColumn !== undefined && (formatName === 'csv' || formatName === 'xlsx')
  const all = first && !second ? first.table : await combineFiles(workspace, tables, { hasNullWords })
  await refuseMixedTimes(workspace, all, typing)
  // A single file has already warned. Its odd value is located only if it has changed the type of a column.
  if (!isPattern)
    for (const { name, type } of typing.previous ?? []) if (type !== 'VARCHAR') nearlyTyped.add(name)
  for (const column of all.columns) if (context.shape?.wasTyped(column) === true) nearlyTyped.add(column.name)
  const oddPlaces = await reportOddValues(workspace, all, tables, { nearlyTyped, findLine, warns: isPattern })
  const declared = new Set(Object.keys(typing.types ?? {}).map((name) => newName(name, options.rename)))
  await context.shape?.check({
    all,
    spans: spansOf(tables),
    findLine,
    oddPlaces,
    isDeclared: ({ name }) => declared.has(name) || declared.has('*'),
    periodOf,
    endsLine: hasLines ? ({ path }) => endsInLineBreak(unpacked.get(path) ?? path) : undefined,
    isWhole: isSeries,
  })
  const hidden = (options.hide ?? [])
    .filter((name) => name !== fileColumn)
    .map((name) => newName(name, options.rename))
  return {
    table: await withFileNames(workspace, hideRenamed(all, tables, hidden), tables, {
      column: fileColumn,
      formerNames,
    }),
    position: position && { ...position, ...badIds },
  }
}

/** The first bytes decide and not the name, because a download may already have undone a `Content-Encoding`. */
async function gunzip(workspace: Workspace, file: string): Promise<string> {
  const start = await buffer(createReadStream(file, { end: 1 }))
  if (start[0] !== 0x1f || start[1] !== 0x8b) return file
  try {
    return await transformGzip(workspace, file, createGunzip)
  } catch (error) {
    if (!String((error as NodeJS.ErrnoException).code).startsWith('Z_')) throw error
    throw new Fault('file-invalid', `The file cannot be unpacked as gzip: ${messageOf(error)}`, {
      hint: 'Check that the file is complete.',
    })
  }
}

async function encode(workspace: Workspace, table: Table, options: FileOptions): Promise<string> {
  const format = await formats[formatOf(options)]()
  const defaults = /\.tsv(\.gz)?$/i.test(options.path) ? { delimiter: '\t' } : {}
  const file = await format.write(workspace, table, { ...defaults, ...options })
  return /\.gz$/i.test(options.path) ? transformGzip(workspace, file, createGzip) : file
}

async function transformGzip(workspace: Workspace, file: string, create: () => Transform): Promise<string> {
  const result = workspace.file('data')
  await pipeline(createReadStream(file), create(), createWriteStream(result), { signal: workspace.signal })
  return result
}

function formatOf({ format, path }: FileOptions): FormatName {
  const name = format ?? formatOfPath(path)
  if (name !== undefined) return name
  throw new Fault('option-invalid', `The format of "${path}" is not known`, { hint: 'Set format.' })
}
