// Parses timestamps and numbers as exports and spreadsheets write them.
import { monthNames } from './notations.ts'

export type DateOrder = 'dmy' | 'mdy'
export type DecimalMark = 'point' | 'comma'

const numericDate = /^(\d{1,4})([-/.])(\d{1,2})\2(\d{1,4})(?:(?:T|,?\s+)(\d.*))?$/
const timeOfDay =
  /^(\d{1,2}):(\d\d)(?::(\d\d(?:[.,]\d+)?))?\s*([ap]m)?\s*(?:Z|UTC|GMT)?(?:([+-]\d\d):?(\d\d)?)?$/i
const anyMonth = `(${monthNames.join('|')})[a-z]*`
const monthName = new RegExp(`\\b${anyMonth}\\b`, 'i')
const namedDate = new RegExp(
  `^(?:[a-z]{3,9},? )?(?:(\\d\\d?)[- ]${anyMonth}|${anyMonth} (\\d\\d?),?)[- ](\\d{4}|\\d\\d)(?=$|,?\\s)`,
  'i',
)
const dayMs = 86_400_000

/** Milliseconds since 1970, or NaN. A time without a zone is UTC. */
export function parseTime(text: string, order: DateOrder): number {
  if (/^\d+([.,]\d+)?(e\+?\d+)?$/i.test(text)) return epochTime(text.replace(',', '.'))
  const [, first = '', separator, second = '', third = '', time = '0:00'] =
    numericDate.exec(withMonthNumber(text)) ?? []
  if (separator === undefined) {
    if (!monthName.test(text) || !/^(\d|([a-z]{3,9},? ){1,2}\d)[\w\s,.:+-]+$/i.test(text)) return Number.NaN
    return Date.parse(/(UTC|GMT|Z|\s[+-]\d{4})$/.test(text) ? text : `${text} UTC`)
  }
  if (first.length === 4) return dateMs(Number(first), Number(second), Number(third)) + timeMs(time)
  const year = third.length <= 2 ? fullYear(Number(third)) : Number(third)
  const [day, month] = order === 'dmy' || separator === '.' ? [first, second] : [second, first]
  return dateMs(year, Number(month), Number(day)) + timeMs(time)
}

/** `Date.parse` would accept 31 February, and has another rule for a year of two digits. */
function withMonthNumber(text: string): string {
  const [date, dayBefore, nameAfter, nameBefore = '', dayAfter, year] = namedDate.exec(text) ?? []
  if (date === undefined) return text
  const number = monthNames.indexOf((nameAfter ?? nameBefore).toLowerCase()) + 1
  return `${dayBefore ?? dayAfter}.${number}.${year}${text.slice(date.length)}`
}

/** As `%y` of `strptime`, with which pipelines read it. */
function fullYear(short: number): number {
  return short + (short < 69 ? 2_000 : 1_900)
}

/** Unix seconds, milliseconds, microseconds or nanoseconds. */
function epochTime(text: string): number {
  let value = Number(text)
  if (value < 1e11) return value * 1_000
  while (value >= 1e14 && value < Infinity) value /= 1_000
  return value
}

/** Converts times that were read as seconds, if all of them are spreadsheet day numbers from 1982 to 2064. */
export function fromDayNumbers(times: readonly number[]): readonly number[] {
  if (times.some((ms) => ms < 30_000_000 || ms > 60_000_000)) return times
  return times.map((ms) => Math.round(((ms / 1_000 - 25_569) * dayMs) / 1_000) * 1_000)
}

function dateMs(year: number, month: number, day: number): number {
  // `Date.UTC` would add 1900 to a year below 100.
  const date = new Date(new Date(0).setUTCFullYear(year, month - 1, day))
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day ? date.getTime() : Number.NaN
}

function timeMs(text: string): number {
  const [, hour, minute, second = '0', half, zoneHours = '+0', zoneMinutes = '0'] = timeOfDay.exec(text) ?? []
  if (Number(hour) > 24 || Number(minute) > 59) return Number.NaN
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0)
  const offset = Number(zoneHours) * 60 + (zoneHours.startsWith('-') ? -1 : 1) * Number(zoneMinutes)
  return (hours * 60 + Number(minute) - offset) * 60_000 + Number(second.replace(',', '.')) * 1_000
}

/** NaN if the text is not a number with that decimal mark. Currency and percent signs are dropped. */
export function parseNumber(text: string, mark: DecimalMark): number {
  const plain = text
    .replaceAll(/[\s'’%\p{Sc}]/gu, '')
    .replace('−', '-')
    .replace(/^\((.*)\)$|^(.+)-$/, '-$1$2')
  const english = mark === 'point' ? plain : plain.replaceAll(/[.,]/g, (sign) => (sign === '.' ? ',' : '.'))
  const isNumber = /^[+-]?(?=\.?\d)(\d*|[1-9]\d{0,2}(,\d{2,3})*,\d{3})(\.\d*)?(e[+-]?\d+)?$/i.test(english)
  return isNumber ? Number(english.replaceAll(',', '')) : Number.NaN
}
