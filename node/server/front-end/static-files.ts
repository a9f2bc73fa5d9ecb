// Sends the files of a built front end and of the inspector.
import { hash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { pipeline } from 'node:stream'
import { promisify } from 'node:util'
import { createGzip, gzip } from 'node:zlib'
import { isUtf8MimeType, mime } from '@fastify/send'
import type { Readable } from 'node:stream'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { PrivateFiles } from './private-files.ts'

const compressible = /^text\/|[/+](json|xml|javascript|wasm)$/

export interface StaticFile {
  readonly path: string
  readonly size: number
  readonly etag: string
  read(range?: ByteRange): Readable | Buffer
  compress(): Readable | Promise<Buffer>
}

/** Includes `end`. */
interface ByteRange {
  readonly start: number
  readonly end: number
}

/** A folder of static files. */
export interface Site {
  readonly root: string
  readonly privateFiles: PrivateFiles
}

const isHidden = (segment: string): boolean => segment.startsWith('.') && segment !== '.well-known'

/**
 * The file at a decoded URL path, or a folder's index. Hidden and private files are not found, nor are links to them or
 * links that leave the root.
 */
export async function findFile(site: Site, urlPath: string): Promise<StaticFile | undefined> {
  const segments = urlPath.split(/[/\\]/)
  if (segments.some(isHidden)) return undefined
  try {
    const [root, path] = await Promise.all([realpath(site.root), realpath(join(site.root, ...segments))])
    const found = await stat(path)
    if (found.isDirectory()) return await findFile(site, `${urlPath}/index.html`)
    if (!found.isFile() || !path.startsWith(`${root}${sep}`)) return undefined
    // A Kubernetes volume links each file to a folder whose name begins with two dots.
    const isLinkToHidden = relative(root, path)
      .split(sep)
      .some((name) => isHidden(name) && !name.startsWith('..'))
    if (isLinkToHidden || site.privateFiles.has(path, root)) return undefined
    return {
      path,
      size: found.size,
      etag: `W/"${found.size}-${found.mtimeMs}-${found.ctimeMs}"`,
      read: (range) => createReadStream(path, range),
      // Fastify reports an error of the last stream.
      compress: () => pipeline(createReadStream(path), createGzip(), () => {}),
    }
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (['ENOENT', 'ENOTDIR', 'ENAMETOOLONG', 'ERR_INVALID_ARG_VALUE'].includes(code)) return undefined
    throw error
  }
}

/** A file that is held in memory and compressed once. */
export function memoryFile(path: string, bytes: Buffer): StaticFile {
  let compressed: Promise<Buffer> | undefined
  return {
    path,
    size: bytes.length,
    etag: `W/"${hash('sha256', bytes, 'base64url')}"`,
    read: (range) => (range === undefined ? bytes : bytes.subarray(range.start, range.end + 1)),
    compress: () => (compressed ??= promisify(gzip)(bytes)),
  }
}

/** By default browsers revalidate a file, because its name does not tell reliably whether it contains a hash. */
export async function sendFile(
  reply: FastifyReply,
  file: StaticFile,
  cacheControl: string = 'no-cache',
): Promise<void> {
  const { path, size, etag } = file
  const { headers } = reply.request
  const range = rangeOf(reply.request, size)
  reply.headers({
    etag,
    'accept-ranges': 'bytes',
    'cache-control': cacheControl,
    vary: 'accept-encoding, origin',
  })
  if (headers['if-none-match'] === etag) return await reply.code(304).send()
  if (range !== undefined && range.start > range.end)
    return await reply.code(416).header('content-range', `bytes */${size}`).send()
  const type = mime.getType(path) ?? 'application/octet-stream'
  reply.type(isUtf8MimeType(type) ? `${type}; charset=utf-8` : type)
  if (range !== undefined) {
    const { start, end } = range
    reply.headers({ 'content-range': `bytes ${start}-${end}/${size}`, 'content-length': end - start + 1 })
    return await reply.code(206).send(file.read(range))
  }
  if (compressible.test(type) && /\bgzip\b(?!;\s*q=0(?![.\d]*[1-9]))/.test(headers['accept-encoding'] ?? ''))
    return await reply.header('content-encoding', 'gzip').send(await file.compress())
  return await reply.header('content-length', size).send(file.read())
}

/** Several ranges get the whole file. So does `If-Range`, which a weak tag never satisfies. */
function rangeOf({ method, headers }: FastifyRequest, size: number): ByteRange | undefined {
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(headers.range ?? '') ?? []
  if (method !== 'GET' || first + last === '' || 'if-range' in headers) return undefined
  if (first === '') return { start: Math.max(0, size - Number(last)), end: size - 1 }
  return { start: Number(first), end: Math.min(size - 1, last === '' ? size : Number(last)) }
}
