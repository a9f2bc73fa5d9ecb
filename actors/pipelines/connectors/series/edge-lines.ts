// Reads the first and last rows of a text file, in a form that stays the same when the file is saved again.
import { open } from 'node:fs/promises'
import { getBOMEncoding, TextDecoder } from '@exodus/bytes/encoding.js'
import { encodingOfFile } from '../../../shared/text/encoding.ts'

export const headRows = 32
const edgeBytes = 16_384

/** The rows have a character for each byte. */
export interface EdgeLines {
  readonly head: readonly string[]
  readonly tail: readonly string[]
  /** The head in the file's own encoding, which earlier releases have used. */
  readonly unconvertedHead?: readonly string[]
}

/** For any file, and without the tail. */
export async function firstLines(path: string): Promise<EdgeLines> {
  return { head: headOf(await readEdge(path, 'head', edgeBytes)), tail: [] }
}

/** The rows as they would be in UTF-8. An edge may cut a character, so only the reader refuses invalid bytes. */
export async function edgeLines(path: string, given: string | undefined): Promise<EdgeLines> {
  const [first, last] = [await readEdge(path, 'head', edgeBytes), await readEdge(path, 'tail', edgeBytes)]
  const encoding = await encodingOfFile(path, given)
  if (encoding === 'utf-8' && getBOMEncoding(first) === null)
    return { head: headOf(first), tail: tailOf(last) }
  // UTF-16 has up to twice the bytes, and a byte order mark.
  const inUtf8 = async (edge: 'head' | 'tail'): Promise<Buffer> =>
    Buffer.from(new TextDecoder(encoding).decode(await readEdge(path, edge, 2 * edgeBytes + 2)))
  return {
    head: headOf((await inUtf8('head')).subarray(0, edgeBytes)),
    tail: tailOf((await inUtf8('tail')).subarray(-edgeBytes)),
    unconvertedHead: headOf(first),
  }
}

async function readEdge(path: string, edge: 'head' | 'tail', count: number): Promise<Buffer> {
  await using handle = await open(path)
  const position = edge === 'head' ? 0 : Math.max(0, (await handle.stat()).size - count)
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(count), { position })
  return buffer.subarray(0, bytesRead)
}

/** Without the header, unless the file is JSON. */
function headOf(bytes: Buffer): string[] {
  const lines = bytes
    .toString('latin1')
    .split(/[\r\n]+/, headRows)
    .filter(Boolean)
  return lines[0]?.includes('{') ? lines : lines.slice(1).map(withoutDialect)
}

function tailOf(bytes: Buffer): string[] {
  const lines = bytes
    .toString('latin1')
    .split(/[\r\n]+/)
    .filter(Boolean)
  // The first rows of a shorter file are all its rows.
  return lines.length > headRows ? lines.slice(-headRows).map(withoutDialect) : []
}

/** A file that is saved again may have other separators, quotes and trailing zeros. */
function withoutDialect(line: string): string {
  const withPoints = /[;\t]/.test(line) ? line.replaceAll(/(?<=\d),(?=\d)/g, '.') : line
  return withPoints.replaceAll(/"|\.0+\b|(?<=\.\d{1,9})0+\b/g, '').replaceAll(/[;\t|]/g, ',')
}
