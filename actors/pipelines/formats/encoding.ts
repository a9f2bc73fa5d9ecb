// Detects the encoding of a text file and decodes it.
import { isAscii } from 'node:buffer'
import { createReadStream } from 'node:fs'
import { Fault } from 'troupe'
import type { Workspace } from '../data/workspace.ts'

/** Distinguishes UTF-8, UTF-16, Windows-1251 and Windows-1252 by the first `byteCount` bytes. Throws `file-invalid`. */
export async function detectEncoding(file: string, byteCount = Infinity): Promise<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  let isFirst = true
  let last: Buffer = Buffer.alloc(0)
  let hasUtf8 = false
  for await (const chunk of createReadStream(file, { end: byteCount }) as AsyncIterable<Buffer>) {
    const marked = isFirst ? unicodeEncoding(chunk) : undefined
    if (marked !== undefined) return marked
    isFirst = false
    last = chunk
    if (!succeeds(() => decoder.decode(chunk, { stream: true }))) return encodingOfInvalid(chunk, hasUtf8)
    hasUtf8 ||= !isAscii(chunk.subarray(0, -1))
  }
  return byteCount < Infinity || succeeds(() => decoder.decode()) ? 'utf-8' : encodingOfInvalid(last, hasUtf8)
}

/** The given encoding, or the detected one. A code page is only a guess, so it is logged. */
export async function chooseEncoding(
  workspace: Workspace,
  file: string,
  given: string | undefined,
): Promise<string> {
  if (given !== undefined) return given
  const encoding = await detectEncoding(file)
  if (encoding.startsWith('windows'))
    workspace.log(`The file is not UTF-8 and is read as ${encoding}; set encoding if its letters look wrong`)
  return encoding
}

/** Reading a partly valid UTF-8 file in a code page would garble its valid letters. */
function encodingOfInvalid(bytes: Buffer, followsUtf8: boolean): string {
  const text = bytes.toString()
  const invalid = text.match(/\uFFFD/g)?.length ?? 0
  const valid = text.match(/[\u0080-\uFFFC]/g)?.length ?? 0
  if (!followsUtf8 && valid * 4 < invalid) return legacyEncoding(bytes)
  const place = /[^\r\n]{0,30}\uFFFD[^\r\n]{0,10}/.exec(text)?.[0] ?? ''
  throw new Fault('file-invalid', `The file is only partly UTF-8: it has invalid bytes in "${place}"`, {
    hint: 'Save all of it as UTF-8, or set encoding, such as windows-1250 or shift_jis.',
  })
}

/** The text of a file in pieces, without its byte order mark. */
export async function* decodeFile(file: string, encoding?: string): AsyncGenerator<string> {
  const name = encoding ?? (await detectEncoding(file))
  try {
    const decoder = new TextDecoder(name, { fatal: true })
    for await (const chunk of createReadStream(file) as AsyncIterable<Buffer>) {
      yield decoder.decode(chunk, { stream: true })
    }
    yield decoder.decode()
  } catch (error) {
    if (!String((error as NodeJS.ErrnoException).code).startsWith('ERR_ENCODING')) throw error
    throw new Fault('file-invalid', `The file cannot be decoded as ${name}`, {
      hint: 'Set encoding to the encoding of the file, such as windows-1251, or save it as UTF-8.',
    })
  }
}

export async function readText(file: string, encoding?: string): Promise<string> {
  return (await Array.fromAsync(decodeFile(file, encoding))).join('')
}

/** The encoding of a stream, judged by one piece of it. */
export function encodingOf(bytes: Buffer): string {
  const isUtf8 = succeeds(() => new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: true }))
  return unicodeEncoding(bytes) ?? (isUtf8 ? 'utf-8' : legacyEncoding(bytes))
}

function unicodeEncoding(head: Buffer): string | undefined {
  const mark = head.toString('hex', 0, 4)
  if (mark.startsWith('efbbbf')) return 'utf-8'
  if (mark.startsWith('fffe')) return 'utf-16le'
  if (mark.startsWith('feff')) return 'utf-16be'
  if (/^(504b0304|d0cf11e0|1f8b|25504446|89504e47|ffd8ff)/.test(mark)) {
    throw new Fault('file-invalid', 'The file is not text: it is a workbook, an archive, a PDF or an image', {
      hint: 'Give the file its real extension, or export it as CSV or XLSX.',
    })
  }
  // In Latin, Greek and Cyrillic UTF-16, every second byte is below 5.
  const sample = head.subarray(0, 512)
  const lowBytes = (parity: number): number =>
    sample.filter((byte, index) => byte < 5 && index % 2 === parity).length
  if (lowBytes(1) > sample.length / 3) return 'utf-16le'
  return lowBytes(0) > sample.length / 3 ? 'utf-16be' : undefined
}

/** Cyrillic words consist of high bytes only, whereas accented letters stand next to ASCII letters. */
function legacyEncoding(bytes: Buffer): string {
  const text = bytes.toString('latin1')
  const cyrillic = text.match(/(?<![a-zA-ZÀ-ÿ])[À-ÿ]{2,}(?![a-zA-ZÀ-ÿ])/g)?.length ?? 0
  const western = text.match(/[a-zA-Z][À-ÿ]|[À-ÿ][a-zA-Z]/g)?.length ?? 0
  return cyrillic > western ? 'windows-1251' : 'windows-1252'
}

function succeeds(action: () => unknown): boolean {
  try {
    action()
    return true
  } catch {
    return false
  }
}
