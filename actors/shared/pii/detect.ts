// Finds personal data in text. Every pattern has bounded repetition, so the time is linear in the text.
import { createRequire } from 'node:module'
import { isIPv4, isIPv6 } from 'node:net'
import { isCard, isIban, isInn, isSnils } from './checksums.ts'
import { findNames, isNameField } from './names.ts'
import type * as PhoneLibrary from 'libphonenumber-js'
import type { ModelSpan, Span } from './names.ts'

/** Where matches overlap, the earlier type wins. */
export const piiTypes = [
  'email',
  'iban',
  'card',
  'snils',
  'inn',
  'passport',
  'ssn',
  'ip',
  'phone',
  'name',
] as const
export type PiiType = (typeof piiTypes)[number]

export interface PiiMatch {
  readonly type: PiiType
  readonly start: number
  readonly end: number
  readonly text: string
}

export interface DetectOptions {
  /** Default: all types. */
  readonly types?: readonly PiiType[] | undefined
  /** The name of the column or field, which is context for values such as bare numbers. */
  readonly label?: string | undefined
  /** The names that a `NameModel` has found, by text. */
  readonly modelNames?: ReadonlyMap<string, readonly ModelSpan[]> | undefined
}

const email = /(?<![\p{L}\d_%+])[\p{L}\d_][\p{L}\p{M}\d._%+'-]{0,63}@(?:[\p{L}\d-]{1,63}\.){1,8}\p{L}{2,24}/gu
const iban =
  /(?<![\p{L}\d])[A-Z]{2}\d\d(?:[A-Z\d]{11,30}|(?:[ -][A-Z\d]{4}){2,7}(?:[ -][A-Z\d]{1,3})?)(?![\p{L}\d])/giu
const card = /(?<![\p{L}\d+]|\d\.)(?:\d{13,19}|\d{4}(?:[ .-]\d{3,6}){2,4})(?![\p{L}\d])/gu
const snils = /(?<![\w+]|\d[.-])\d{3}[ -]?\d{3}[ -]?\d{3}[ -]?\d\d(?!\w|[.-]\d)/g
const inn = /(?<![\w+]|\w[.-])\d{10}(?:\d\d)?(?!\w|[.-]\d)/g
const ssn = /(?<![\w+]|\w[.-])(?!000|666|9)\d{3}([ -]?)(?!00)\d\d\1(?!0000)\d{4}(?!\w|[.-]\d)/g
const passport =
  /(?<![\p{L}\d])(?:\d\d ?\d\d ?(?:№ ?|номер |No\.? ?)?\d{6}|\d\d (?:№ ?)?\d{7}|(?=[A-Z]{0,8}\d)[A-Z\d]{6,9})(?![\p{L}\d])/gu
const ipv4 = /(?<![\p{L}\d]|\d\.)\d{1,3}(?:\.\d{1,3}){3}(?![\p{L}\d]|\.\d)/gu
const ipv6 =
  /(?<![\p{L}\d])(?:[\da-f]{1,4}|(?=::))(?:::?[\da-f]{1,4}){1,7}(?:(?:\.\d{1,3}){3}|::)?(?![\p{L}\d])/giu
const phone =
  /(?<![\p{L}\d+]|\d[./:-]|\p{L}-)\+?\(?\d(?:[ .-]?[()]?[ -]?\d){6,16}(?:x\d{1,5})?(?![\p{L}\d])/gu
const nationalPhones = [
  // North America
  /^(1[ .-]?)?(\([2-9]\d\d\) ?|[2-9]\d\d[ .-])\d{3}[ .-]\d{4}$/,
  // Russia and Kazakhstan
  /^[78][ -]?\(?[2-9]\d\d\)?[ -]\d{3}(-?\d\d-?\d\d| ?\d\d ?\d\d)$/,
  /^([78] ?)?\([3489]\d{2,4}\) ?\d{1,3}[ -]?\d\d[ -]?\d\d$/,
  /^([78]9\d{9}|[78][ -]9\d\d[ -]?\d{7}|9\d\d[ -]\d{3}[ -]\d\d[ -]\d\d)$/,
  // United Kingdom
  /^((0[1237]\d{1,3} |\(0[1237]\d{1,3}\) ?)\d{3,4} ?\d{3,4}|07\d{9})$/,
]
const phoneCue =
  /(phone|(?<!\p{L})(tel|fax|mobile|cell|call|whatsapp|reach me|text me|my number|тел|телефон\p{L}*|моб|мобильный|сотовый|факс|для связи)(?!\p{L})|звони)\D*$/iu

let phoneLibrary: typeof PhoneLibrary | undefined

function isPhone(written: string, before: string): boolean {
  const value = written.replace(/x\d+$/, '')
  // Without separators, a number that starts with 00 is more likely a padded code.
  const international = /\d $/.test(before) ? value : value.replace(/^00(?=\d{1,3}[ .-]\d)/, '+')
  if (international.startsWith('+')) {
    phoneLibrary ??= createRequire(import.meta.url)('libphonenumber-js') as typeof PhoneLibrary
    if (phoneLibrary.isPossiblePhoneNumber(international)) return true
  }
  if (/^(\d{4}-\d\d-\d\d|\d\d\.\d\d\.\d{4})\b/.test(value)) return false
  return (
    nationalPhones.some((layout) => layout.test(value)) ||
    (phoneCue.test(before) && /^\d{7,15}$/.test(compact(value)))
  )
}

const finders: Readonly<Record<PiiType, (text: string, isOther: (span: Span) => boolean) => Span[]>> = {
  email: (text) => (text.includes('@') ? find(text, email, (value) => !/@\dx\.\w+$/.test(value)) : []),
  iban: (text) => find(text, iban, (value) => isIban(compact(value))),
  card: (text) => find(text, card, (value) => isCard(compact(value))),
  // One in ten or a hundred arbitrary numbers has valid check digits, so the weakest forms need a label.
  snils: (text) =>
    find(
      text,
      snils,
      (value, before) =>
        isSnils(compact(value)) && (value.length > 12 || /снилс|snils|страхов|пенсионн/i.test(before)),
    ),
  inn: (text) =>
    find(
      text,
      inn,
      (value, before) => isInn(value) && (value.length === 12 || /инн|inn|tin\b|tax/i.test(before)),
    ),
  // Passport numbers have no common form or check digit.
  passport: (text) =>
    find(text, passport, (_, before) => /(passport|паспорт|reisepass|passeport|pasaporte)\D*$/i.test(before)),
  ssn: (text) =>
    find(
      text,
      ssn,
      (value, before) => value.includes('-') || /((?<![a-z])ssn?(?![a-z])|social[ _]?sec)\D*$/i.test(before),
    ),
  ip: (text) => [
    ...find(text, ipv6, (value) => isIPv6(value) && /\d/.test(value) && value.length > 6),
    ...find(
      text,
      ipv4,
      (value, before) => isIPv4(value) && !/\b(version|ver\.?|build|release)\W{0,4}$/i.test(before),
    ),
  ],
  phone: (text) => find(text, phone, isPhone),
  name: findNames,
}

/** The personal data in a text, in order and without overlaps. */
export function detectPii(
  text: string,
  { types = piiTypes, label, modelNames }: DetectOptions = {},
): PiiMatch[] {
  const prefix = label === undefined ? '' : `${label}: `
  const searched = prefix + normalize(text)
  const isName = label !== undefined && isNameField(label) && text.length <= 100 && /\p{L}/u.test(text)
  const matches: PiiMatch[] = []
  const taken = new Uint8Array(text.length)
  const modelled = modelNames?.get(text) ?? []
  const others = new Uint8Array(modelled.length === 0 ? 0 : searched.length)
  for (const [start, end, isMarked] of modelled)
    if (isMarked) others.fill(1, prefix.length + start, prefix.length + end)
  const isOther = ([start, end]: Span): boolean =>
    others.length > 0 && !others.subarray(start, end).includes(0)
  for (const type of piiTypes) {
    if (!types.includes(type)) continue
    const isWhole = type === 'name' && isName && matches.length === 0
    let spans: Span[] = isWhole ? [[prefix.length, searched.length]] : finders[type](searched, isOther)
    const more = type === 'name' ? modelled.filter((span) => span[2] !== true) : []
    if (more.length > 0) spans = union(spans, more, prefix.length, taken)
    for (const span of spans) {
      const start = span[0] - prefix.length
      const end = span[1] - prefix.length
      if (start < 0 || taken.subarray(start, end).includes(1)) continue
      taken.fill(1, start, end)
      matches.push({ type, start, end, text: text.slice(start, end) })
    }
  }
  return matches.toSorted((a, b) => a.start - b.start)
}

/** The runs of characters that are in either list and not yet taken. `labelled` and the result count the label too. */
function union(
  labelled: readonly Span[],
  plain: readonly ModelSpan[],
  offset: number,
  taken: Uint8Array,
): Span[] {
  const isName = new Uint8Array(taken.length)
  for (const [start, end] of labelled) if (start >= offset) isName.fill(1, start - offset, end - offset)
  for (const [start, end] of plain) isName.fill(1, start, end)
  const marks = isName.map((mark, index) => mark & ~(taken[index] ?? 0)).join('')
  return Array.from(marks.matchAll(/1+/g), ({ index, 0: run }) => [
    offset + index,
    offset + index + run.length,
  ])
}

/** Replaces full-width forms, typographic spaces and dashes, and escaped line breaks. Offsets do not change. */
function normalize(text: string): string {
  return text
    .replaceAll(/[！-～]/g, (character) => character.normalize('NFKC'))
    .replaceAll(/[\u00A0\u2007\u2009\u202F\u3000]/g, ' ')
    .replaceAll(/[\u2010-\u2013\u2212]/g, '-')
    .replaceAll(/\\[nrt]/g, '\n\n')
}

function compact(value: string): string {
  return value.replaceAll(/[^A-Za-z\d]/g, '')
}

/** A match may include a neighbouring number, so it is shortened word by word, and then tried from a later start. */
function find(text: string, pattern: RegExp, isValid: (value: string, before: string) => boolean): Span[] {
  const spans: Span[] = []
  pattern.lastIndex = 0
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    const before = text.slice(Math.max(0, match.index - 30), match.index)
    let [value] = match
    while (value !== '' && !isValid(value, before))
      value = value.slice(0, Math.max(0, value.lastIndexOf(' ')))
    if (value !== '') spans.push([match.index, match.index + value.length])
    const firstLength = (text.codePointAt(match.index) ?? 0) > 0xffff ? 2 : 1
    pattern.lastIndex = match.index + Math.max(firstLength, value.length)
  }
  return spans
}
