// Gives the text of a note's stored bytes. A note does not record its encoding, so every device and every release must
// derive the same one from the bytes: never change these rules. A file is decoded by its declared encoding, and only
// then stored in a form that gives that text here.
import { isAscii, isUtf8 } from 'node:buffer'
import { TextDecoder } from '@exodus/bytes/encoding.js'
import { isBinaryFormat, unicodeEncoding } from './unicode.ts'
import { isAccentedLetters, Utf8Evidence } from './western.ts'

/** Throws if the bytes cannot have been stored as a note. */
export function storedEncoding(bytes: Buffer): string {
  const marked = unicodeEncoding(bytes)
  if (isBinaryFormat(bytes) || (marked === undefined && bytes.includes(0))) throw new Error('it is not text')
  return marked ?? (isUtf8(bytes) ? encodingOfValid(bytes) : encodingOfInvalid(bytes))
}

export function storedText(bytes: Buffer): string {
  return new TextDecoder(storedEncoding(bytes), { fatal: true }).decode(bytes)
}

function givesText(bytes: Buffer, text: string): boolean {
  try {
    return storedText(bytes) === text
  } catch {
    return false
  }
}

/** The bytes of a file, or its text as UTF-8 if they would give another text. */
export function storableBytes(bytes: Buffer, text: string): Buffer {
  return [bytes, Buffer.from(text)].find((each) => givesText(each, text)) ?? Buffer.from(`\ufeff${text}`)
}

/** Encodes a text in the code page of stored bytes. Undefined if they have none, or the result would give another text. */
export function encodeLike(file: Buffer, text: string): Buffer | undefined {
  const encoding = storedEncoding(file)
  if (!encoding.startsWith('windows')) return undefined
  const page = new TextDecoder(encoding).decode(Uint8Array.from({ length: 256 }, (_, byte) => byte))
  const bytes = Buffer.from(Array.from(text, (character) => page.indexOf(character)))
  return givesText(bytes, text) ? bytes : undefined
}

function encodingOfValid(bytes: Buffer): string {
  return isAscii(bytes) ? 'utf-8' : new Utf8Evidence().add(bytes.toString()).encoding
}

/** Reading a partly valid UTF-8 file in a code page would garble its valid letters. */
function encodingOfInvalid(bytes: Buffer): string {
  const text = bytes.toString()
  const invalid = text.match(/\uFFFD/g)?.length ?? 0
  if (new Utf8Evidence().add(text, invalid / 4).genuine * 4 < invalid) return checkedCodePage(bytes)
  throw new Error('it is only partly UTF-8')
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
  throw new Error('its encoding is unknown')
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
