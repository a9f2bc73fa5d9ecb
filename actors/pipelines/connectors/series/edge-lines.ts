// Reads the first and last rows of a text file, in a form that stays the same when the file is saved again.
import { isAscii } from 'node:buffer'
import { open } from 'node:fs/promises'
import { decodeBytes } from '../../../shared/text/decode-bytes.ts'
import { detectEncoding } from '../../../shared/text/encoding.ts'
import { headIdOf } from './file-alerts.ts'
import type { Edges } from './file-alerts.ts'

export const headRows = 32
const edgeBytes = 16_384

/** The rows of any file, with a character for each byte, and without its tail. */
export async function firstLines(path: string): Promise<Omit<Edges, 'name'>> {
  const head = headOf((await readEdge(path, 'head')).toString('latin1'))
  return { head, headId: headIdOf(head), tail: [] }
}

/** @param encoding detected by default */
export async function edgeLines(path: string, encoding: string | undefined): Promise<Omit<Edges, 'name'>> {
  const [first, last] = [await readEdge(path, 'head'), await readEdge(path, 'tail')]
  const isPlain = [first, last].every((bytes) => isAscii(bytes) && !bytes.includes(0))
  const decode = isPlain ? asLatin1 : await decoderOf(path, encoding, [first, last])
  const lines = decode(last)
    .split(/[\r\n]+/)
    .filter(Boolean)
  return {
    head: headOf(decode(first)),
    // Earlier runs have stored this, so it stays that of the bytes.
    headId: headIdOf(headOf(asLatin1(first))),
    // The first rows of a shorter file are all its rows.
    tail: lines.length > headRows ? lines.slice(-headRows).map(withoutDialect) : [],
  }
}

const asLatin1 = (bytes: Buffer): string => bytes.toString('latin1')

async function decoderOf(
  path: string,
  encoding: string | undefined,
  edges: readonly Buffer[],
): Promise<(bytes: Buffer) => string> {
  // Detection reads all of a file in UTF-8. An edge may cut a character.
  const seemsUtf8 = edges.every(
    (bytes) => !bytes.includes(0) && !/\uFFFD/.test(bytes.toString().replaceAll(/^\uFFFD{1,3}|\uFFFD$/g, '')),
  )
  try {
    const { encoding: name } = new TextDecoder(encoding ?? (seemsUtf8 ? 'utf-8' : await detectEncoding(path)))
    return (bytes) => decodeBytes(new TextDecoder(name), bytes)
  } catch {
    // The reader of the file names the problem.
    return asLatin1
  }
}

async function readEdge(path: string, edge: 'head' | 'tail'): Promise<Buffer> {
  await using handle = await open(path)
  const position = edge === 'head' ? 0 : Math.max(0, (await handle.stat()).size - edgeBytes)
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(edgeBytes), { position })
  return buffer.subarray(0, bytesRead)
}

/** Without the header, unless the file is JSON. */
function headOf(text: string): string[] {
  const lines = text.split(/[\r\n]+/, headRows).filter(Boolean)
  return lines[0]?.includes('{') ? lines : lines.slice(1).map(withoutDialect)
}

/** A file that is saved again may have other separators, quotes and trailing zeros. */
function withoutDialect(line: string): string {
  const withPoints = /[;\t]/.test(line) ? line.replaceAll(/(?<=\d),(?=\d)/g, '.') : line
  return withPoints.replaceAll(/"|\.0+\b|(?<=\.\d{1,9})0+\b/g, '').replaceAll(/[;\t|]/g, ',')
}
