// Files on disk and objects in S3, in every format, optionally compressed with gzip.
import { createReadStream, createWriteStream, existsSync, statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { basename, dirname, join, matchesGlob } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import { Fault } from 'troupe'
import { scan } from '../data/columns.ts'
import { formatOfPath, formats } from '../formats/formats.ts'
import { publishFile } from '../storage/files.ts'
import { S3Client } from '../storage/s3-client.ts'
import type { Transform } from 'node:stream'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { FormatOptions } from '../formats/format.ts'
import type { FormatName } from '../formats/formats.ts'
import type { S3Options } from '../storage/s3-client.ts'
import type { Driver, ReadContext, ReadResult } from './connector.ts'

interface FileOptions extends FormatOptions {
  readonly path: string
  readonly format?: FormatName
}

export function fileDriver(format: FormatName): Driver<FileOptions> {
  return {
    async read(options, context) {
      const folder = dirname(options.path)
      const pattern = basename(options.path)
      const names =
        pattern.includes('*') && existsSync(folder)
          ? (await readdir(folder)).filter((name) => matchesGlob(name, pattern))
          : [pattern]
      const paths = names.map((name) => join(folder, name))
      const files = paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true)
      return readFiles(files, (file) => Promise.resolve(file), { ...options, format }, context)
    },
    async write(options, table, { workspace }) {
      await publishFile(await encode(workspace, table, { ...options, format }), options.path)
    },
  }
}

export const s3: Driver<FileOptions & S3Options> = {
  async read(options, context) {
    const client = new S3Client(options, context.workspace.signal)
    const { path } = options
    const keys = path.includes('*')
      ? (await client.list(path.slice(0, path.indexOf('*')))).filter((key) => matchesGlob(key, path))
      : [path]
    async function download(key: string): Promise<string> {
      const file = context.workspace.file('object')
      await client.download(key, file)
      return file
    }
    return readFiles(keys, download, options, context)
  },
  async write(options, table, { workspace }) {
    await new S3Client(options, workspace.signal).upload(
      options.path,
      await encode(workspace, table, options),
    )
  },
}

async function readFiles(
  names: readonly string[],
  open: (name: string) => Promise<string>,
  options: FileOptions,
  { workspace, limit, typing }: ReadContext,
): Promise<ReadResult> {
  const format = await formats[formatOf(options)]()
  const tables: Table[] = []
  for (const name of names.toSorted()) {
    const file = await transformGzip(workspace, name, await open(name), createGunzip)
    const previous = tables.at(-1)?.columns ?? typing.previous
    try {
      tables.push(await format.read(workspace, file, { ...options, ...typing, previous, limit }))
    } catch (error) {
      throw Fault.is(error)
        ? Fault.from({ ...error.toJSON(), message: `${basename(name)}: ${error.message}` })
        : error
    }
  }
  const [first] = tables
  if (first === undefined) {
    throw new Fault('file-missing', `There is no file ${options.path}`, { hint: 'Check the path.' })
  }
  if (tables.length === 1) return { table: first }
  return {
    table: await workspace.table(tables.map((table) => `FROM ${scan(table)}`).join(' UNION ALL BY NAME ')),
  }
}

async function encode(workspace: Workspace, table: Table, options: FileOptions): Promise<string> {
  const format = await formats[formatOf(options)]()
  const defaults = /\.tsv(\.gz)?$/i.test(options.path) ? { delimiter: '\t' } : {}
  const file = await format.write(workspace, table, { ...defaults, ...options })
  return transformGzip(workspace, options.path, file, createGzip)
}

async function transformGzip(
  workspace: Workspace,
  name: string,
  file: string,
  create: () => Transform,
): Promise<string> {
  if (!/\.gz$/i.test(name)) return file
  const result = workspace.file('data')
  await pipeline(createReadStream(file), create(), createWriteStream(result), { signal: workspace.signal })
  return result
}

function formatOf({ format, path }: FileOptions): FormatName {
  const name = format ?? formatOfPath(path)
  if (name !== undefined) return name
  throw new Fault('option-invalid', `The format of "${path}" is not known`, { hint: 'Set format.' })
}
