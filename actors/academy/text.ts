// Validates and cleans users' text, which ends up in other people's terminals.
import { Fault } from 'troupe'
import { decodeText } from '../shared/text/encoding.ts'
import { messageOf } from '../shared/values.ts'

/** Characters in an academy chat message, log line or description. */
export const academyTextMax = 1_000

/** Control characters, line separators and bidirectional overrides. Joiners stay, because scripts and emoji need them. */
const unsafe = /[\p{Cc}\p{Cs}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu

export function fail(code: string, message: string, hint: string): never {
  throw new Fault(code, message, { hint })
}

/** One printable line of bounded length. */
export function clean(text: string): string {
  return text.slice(0, academyTextMax).replaceAll(unsafe, ' ').trim()
}

/** Leaves room for several such texts in one line. */
export function shorten(text: string): string {
  return text.length > 400 ? `${text.slice(0, 400)}…` : text
}

export function quote(text: string): string {
  return `"${clean(text.slice(0, 100))}"`
}

export function checkText(text: string): string {
  if (text.length > academyTextMax)
    fail('text-too-large', `The text has ${text.length} characters`, `Use at most ${academyTextMax}.`)
  return clean(text) || fail('text-invalid', 'The text is empty', 'Type a message.')
}

/** A name is one word in any script. */
export function checkName(given: string): string {
  const name = given.trim().normalize('NFC')
  if (isName(name)) return name
  return fail(
    'name-invalid',
    `Cannot use ${quote(given)} as a name`,
    'Use up to 40 letters, digits, _ or -, without spaces.',
  )
}

export function isName(name: string): boolean {
  return /^[\p{L}\p{N}](?:[\p{L}\p{M}\p{N}_-]|\p{Join_Control}){0,39}$/u.test(name) && nameKey(name) !== ''
}

/** Names are equal if they differ only in case, width or invisible characters. */
export function nameKey(name: string): string {
  return name
    .normalize('NFKC')
    .replaceAll(/\p{Default_Ignorable_Code_Point}/gu, '')
    .toLowerCase()
}

/** Takes UTF-8, or UTF-16 with a byte order mark. Throws `file-unreadable`. */
export function decodeFile(bytes: Uint8Array, file: string): string {
  try {
    return decodeText(bytes)
  } catch (error) {
    return fail('file-unreadable', `${clean(file)}: ${clean(messageOf(error))}`, 'Save it as UTF-8.')
  }
}
