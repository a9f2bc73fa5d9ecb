// Detects the encoding of a text file and decodes it.
import { isAscii, isUtf8 } from 'node:buffer'
import { createReadStream } from 'node:fs'
import { Fault } from 'troupe'
import { CodePageCheck } from './code-page-check.ts'
import { isBinaryFormat, unicodeEncoding } from './unicode.ts'
import { isAccentedLetters, Utf8Evidence } from './western.ts'
import { decodeBytes } from './decode-bytes.ts'

/** Distinguishes UTF-8, UTF-16, Windows-1251 and Windows-1252 by the first `byteCount` bytes. Throws `file-invalid`. */
export async function detectEncoding(file: string, byteCount = Infinity): Promise<string> {
  const encoding = await guessEncoding(file, byteCount)
  if (encoding !== 'windows-1252') return encoding
  const check = new CodePageCheck()
  for await (const chunk of createReadStream(file, { end: byteCount }) as AsyncIterable<Buffer>)
    if (check.add(chunk).hasEnough) break
  check.verify()
  return encoding
}

async function guessEncoding(file: string, byteCount: number): Promise<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  let isFirst = true
  let last: Buffer = Buffer.alloc(0)
  const evidence = new Utf8Evidence()
  for await (const chunk of createReadStream(file, { end: byteCount }) as AsyncIterable<Buffer>) {
    const marked = isFirst ? markedEncoding(chunk) : undefined
    if (marked !== undefined) return marked
    isFirst = false
    // After ASCII, the decoder holds no part of a character.
    const isPlain = isAscii(last.subarray(-1)) && isAscii(chunk)
    last = chunk
    let text = chunk.subarray(-2).toString()
    if (!isPlain && !succeeds(() => (text = decoder.decode(chunk, { stream: true }))))
      return encodingOfInvalid(chunk, evidence.genuine > 0)
    if (evidence.genuine === 0) evidence.add(text)
  }
  if (byteCount < Infinity || succeeds(() => decoder.decode())) return evidence.encoding
  return encodingOfInvalid(last, evidence.genuine > 0)
}

/**
 * Decodes a whole file. Unless it is Unicode, it is read in `codePage`, or else in a guessed one, of which `note` is
 * told. Throws `file-invalid`.
 */
export function decodeText(file: Uint8Array, note?: (message: string) => void, codePage?: string): string {
  if (codePage === undefined) return decodeGuessed(file, note, new CodePageCheck())
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.byteLength)
  const isUnicode = isUtf8(bytes) && encodingOfValid(bytes) === 'utf-8'
  return strictDecoder(markedEncoding(bytes) ?? (isUnicode ? 'utf-8' : codePage))(bytes)
}

/** Also accepts an implausible guess, because bytes that are already stored must always give the same text. */
export function decodeUnchecked(file: Uint8Array, note?: (message: string) => void): string {
  return decodeGuessed(file, note)
}

function decodeGuessed(file: Uint8Array, note?: (message: string) => void, check?: CodePageCheck): string {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.byteLength)
  const marked = markedEncoding(bytes)
  if (marked === undefined && bytes.includes(0)) throw notText('it contains null bytes')
  const encoding = marked ?? (isUtf8(bytes) ? encodingOfValid(bytes) : encodingOfInvalid(bytes, false))
  if (encoding === 'windows-1252') check?.add(bytes).verify()
  if (encoding.startsWith('windows'))
    note?.(`the file is not UTF-8 and is read as ${encoding}; save it as UTF-8 if its letters look wrong`)
  return strictDecoder(encoding)(bytes)
}

/** The function throws `file-invalid` for invalid bytes or an unknown encoding. */
function strictDecoder(encoding: string): (bytes?: Uint8Array, hasMore?: boolean) => string {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  return (bytes, hasMore = false) => {
    try {
      decoder ??= new TextDecoder(encoding, { fatal: true })
      return hasMore ? decoder.decode(bytes, { stream: true }) : decodeBytes(decoder, bytes)
    } catch {
      throw undecodable(encoding)
    }
  }
}

/** Encodes a text in the code page of a file. Undefined if it has none, or `decodeUnchecked` would not return the text. */
export function encodeLike(file: Buffer, text: string): Buffer | undefined {
  const encoding = unicodeEncoding(file) ?? (isUtf8(file) ? encodingOfValid(file) : checkedCodePage(file))
  if (!encoding.startsWith('windows')) return undefined
  const page = decodeBytes(
    new TextDecoder(encoding),
    Uint8Array.from({ length: 256 }, (_, byte) => byte),
  )
  const bytes = Buffer.from(Array.from(text, (character) => page.indexOf(character)))
  try {
    return decodeUnchecked(bytes) === text ? bytes : undefined
  } catch {
    return undefined
  }
}

function encodingOfValid(bytes: Buffer): string {
  return isAscii(bytes) ? 'utf-8' : new Utf8Evidence().add(bytes.toString()).encoding
}

/** Reading a partly valid UTF-8 file in a code page would garble its valid letters. */
function encodingOfInvalid(bytes: Buffer, followsUtf8: boolean): string {
  const text = bytes.toString()
  const invalid = text.match(/\uFFFD/g)?.length ?? 0
  const valid = new Utf8Evidence().add(text, invalid / 4).genuine
  if (!followsUtf8 && valid * 4 < invalid) return checkedCodePage(bytes)
  const place = /[^\r\n]{0,30}\uFFFD[^\r\n]{0,10}/.exec(text)?.[0] ?? ''
  throw new Fault('file-invalid', `The file is only partly UTF-8: it has invalid bytes in "${place}"`, {
    hint: 'Save all of it as UTF-8, or set encoding (--encoding), such as windows-1250 or shift_jis.',
  })
}

/** The text of a file in pieces, without its byte order mark. */
export async function* decodeFile(file: string, encoding?: string): AsyncGenerator<string> {
  const name = encoding ?? (await detectEncoding(file))
  yield* decodeStream(createReadStream(file), name)
}

export async function readText(file: string, encoding?: string): Promise<string> {
  return (await Array.fromAsync(decodeFile(file, encoding))).join('')
}

/** Decodes pieces as they arrive. The encoding is by default judged by the first one beyond ASCII. Throws `file-invalid`. */
export async function* decodeStream(
  chunks: AsyncIterable<Buffer>,
  encoding?: string,
): AsyncGenerator<string> {
  let decode = encoding === undefined ? undefined : strictDecoder(encoding)
  let check: CodePageCheck | undefined
  let held: Buffer | undefined
  for await (const chunk of chunks) {
    const bytes = held === undefined ? chunk : Buffer.concat([held, chunk])
    held = undefined
    if (decode === undefined && (!isAscii(bytes) || bytes.includes(0))) {
      const guess = encodingOfPiece(bytes)
      if (guess === undefined) {
        held = bytes
        continue
      }
      decode = strictDecoder(guess)
      if (guess === 'windows-1252') check = new CodePageCheck()
    }
    check?.add(bytes).verify()
    yield decode?.(bytes, true) ?? bytes.toString()
  }
  yield held === undefined ? (decode?.() ?? '') : decodeText(held)
}

/** Undefined if the piece ends within its first character beyond ASCII. */
function encodingOfPiece(bytes: Buffer): string | undefined {
  const marked = markedEncoding(bytes)
  if (marked !== undefined) return marked
  let text = ''
  if (!succeeds(() => (text = strictDecoder('utf-8')(bytes, true)))) return encodingOfInvalid(bytes, false)
  return isAscii(bytes) || /\P{ASCII}/u.test(text) ? 'utf-8' : undefined
}

function markedEncoding(head: Buffer): string | undefined {
  if (isBinaryFormat(head)) throw notText('it is a workbook, an archive, a PDF or an image')
  return unicodeEncoding(head)
}

function notText(reason: string): Fault {
  return new Fault('file-invalid', `The file is not text: ${reason}`, {
    hint: 'Give the file its real extension, or export it as CSV or XLSX.',
  })
}

function undecodable(encoding: string): Fault {
  return new Fault('file-invalid', `The file cannot be decoded as ${encoding}`, {
    hint: 'Set encoding (--encoding) to the encoding of the file, such as windows-1251, or save it as UTF-8.',
  })
}

/** Words without ASCII letters mean another script. Unless they read as Cyrillic, neither code page is right. */
function checkedCodePage(bytes: Buffer): string {
  const encoding = legacyEncoding(bytes)
  // The end of a Western word and its punctuation, as in „süß“…, are no word of another script.
  const text = bytes
    .toString('latin1')
    .replaceAll(/(?<=[a-z][ß-ÿ]{1,2})[\x85\x93\x94\xa0\xbb]+(?![\x80-\xff])/g, ' ')
  const runs = text.match(/[\x80-\xff]+/g) ?? []
  const long = runs.filter(
    (run) => run.length >= 4 && (encoding === 'windows-1251' || !isAccentedLetters(run)),
  )
  if (long.join('').length * 2 <= runs.join('').length) return encoding
  if (readsAsCyrillic(new TextDecoder('windows-1251').decode(Buffer.from(long.join(' '), 'latin1'))))
    return 'windows-1251'
  // Runs of dashes, bullets or spaces are the same in both code pages.
  if (long.every((run) => /^(.)\1*$/.test(run))) return encoding
  throw new Fault('file-invalid', 'The file is not UTF-8, and its encoding is unknown: save it as UTF-8', {
    hint: 'Save it as UTF-8, or set encoding (--encoding), such as shift_jis, gbk or koi8-r.',
  })
}

/** Other encodings give mixed case within words, or too few of the letters that make up two thirds of Cyrillic text. */
function readsAsCyrillic(text: string): boolean {
  const words = text.split(/[\s«»„“”’–—№…]+/).filter(Boolean)
  const regular = words.filter((word) =>
    /^(?:[А-ЯЁЄІЇЎҐЂЈЉЊЋЏ]+|(?:[А-ЯЁЄІЇЎҐЂЈЉЊЋЏ]?[а-яёєіїўґђјљњћџ]+)(?:[А-Я][а-я]{2,})*)$/.test(word),
  )
  const letters = words.join('')
  const common = letters.match(/[оеаиінтсрвл]/gi)?.length ?? 0
  return regular.length >= words.length * 0.8 && (letters.length < 16 || common >= letters.length * 0.4)
}

/** Cyrillic words consist of high bytes only, whereas accented letters stand next to ASCII letters. */
function legacyEncoding(bytes: Buffer): string {
  const text = bytes.toString('latin1')
  const words = text.match(/(?<![a-zA-ZÀ-ÿ])[À-ÿ]{2,}(?![a-zA-ZÀ-ÿ])/g) ?? []
  const cyrillic = words.filter((word) => !isAccentedLetters(word)).length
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
