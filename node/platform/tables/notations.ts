// The ways in which files write numbers, dates and booleans. Each pattern is also valid in RE2, which SQL engines use.

export interface Notation {
  readonly family: 'number' | 'boolean' | 'time'
  /** An SQL type. `DECIMAL` gets its size from the values. */
  readonly type: string
  readonly pattern: RegExp
  /** Set for notations that an option can rule out. */
  readonly decimal?: '.' | ','
  readonly dateOrder?: 'day-first' | 'month-first'
  /** Only text files and spreadsheets use this notation. */
  readonly isLocal?: boolean
  readonly hasShortYear?: boolean
  /** The `strptime` formats of a local date, with a space for each separator. */
  readonly formats?: readonly string[]
}

/** Values that mean null in a column of numbers, dates or booleans. */
export const nullWords: readonly string[] = [
  '',
  '-',
  'NA',
  'N/A',
  'n/a',
  '#N/A',
  'NULL',
  'null',
  'None',
  '\\N',
]

const whole = (source: string): RegExp => new RegExp(`^(?:${source})$`, 'i')

// A leading zero or plus sign marks a code or a phone number, which stays text.
const integer = '(?:0|[1-9]\\d*)'
const day = '(?:0?[1-9]|[12]\\d|3[01])'
const month = '(?:0?[1-9]|1[0-2])'
export const monthNames: readonly string[] = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ')
const monthName = `(?:${monthNames.join('|')})[a-z]*`
const isoDate = '\\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\\d|3[01])'
const clock = '(?:[01]?\\d|2[0-3]):[0-5]\\d(?::[0-5]\\d(?:\\.\\d{1,6}0*)?)?'

/** The pattern of a number without a sign, whose thousands may be grouped, and which may begin with its fraction. */
export function localDigits(decimal: '.' | ','): string {
  const separator = `[${decimal === '.' ? ',' : '.'} \u00A0\u202F'’]`
  const fraction = `[${decimal}]\\d+`
  return `(?:(?:${integer}|[1-9]\\d{0,2}(?:${separator}\\d{3})+)(?:${fraction})?|${fraction})`
}

function localNumber(decimal: '.' | ','): Notation {
  const digits = localDigits(decimal)
  return {
    family: 'number',
    type: 'DECIMAL',
    decimal,
    isLocal: true,
    pattern: whole(`[-−]?${digits}|${digits}-|\\(${digits}\\)`),
  }
}

/** A date, and the same date with a time. */
function localDates(date: string, formats: readonly string[], dateOrder?: Notation['dateOrder']): Notation[] {
  const times = ['', ' %H:%M', ' %H:%M:%S', ' %H:%M:%S %f', ' %I:%M %p', ' %I:%M:%S %p']
  const common = {
    family: 'time',
    isLocal: true,
    formats: formats.flatMap((format) => times.map((time) => format + time)),
    hasShortYear: formats.some((format) => format.includes('%y')),
    ...(dateOrder && { dateOrder }),
  } as const
  return [
    { ...common, type: 'DATE', pattern: whole(date) },
    { ...common, type: 'TIMESTAMP', pattern: whole(`${date}(?:,? ${clock}(?: [ap]m)?)?`) },
  ]
}

/** In order of preference. */
export const notations: readonly Notation[] = [
  { family: 'number', type: 'DECIMAL', pattern: whole(`-?${integer}`) },
  {
    family: 'number',
    type: 'DECIMAL',
    decimal: '.',
    pattern: whole(`-?${integer}(?:\\.\\d+)?`),
  },
  localNumber('.'),
  localNumber(','),
  {
    family: 'number',
    type: 'DOUBLE',
    decimal: '.',
    // Without a point or a signed exponent, `12E3` is more likely a code.
    pattern: whole(`-?(?:${integer}(?:\\.\\d+(?:e[-+]?\\d+)?|e[-+]\\d+)?|inf|infinity|nan)`),
  },
  {
    family: 'number',
    type: 'DOUBLE',
    decimal: ',',
    isLocal: true,
    pattern: whole(`-?${integer}(?:,\\d+)?(?:e[-+]\\d+)?`),
  },
  { family: 'boolean', type: 'BOOLEAN', pattern: whole('true|false') },
  { family: 'time', type: 'DATE', pattern: whole(isoDate) },
  { family: 'time', type: 'TIMESTAMP', pattern: whole(`${isoDate}(?:[T ]${clock})?`) },
  {
    family: 'time',
    type: 'TIMESTAMP WITH TIME ZONE',
    pattern: whole(`${isoDate}[T ]${clock} ?(?:Z|UTC|[-+]\\d\\d(?::?\\d\\d)?)`),
  },
  ...localDates(`\\d{4}[./]${month}[./]${day}`, ['%Y %m %d']),
  ...localDates(`${day}[-./]${month}[-./]\\d{4}`, ['%d %m %Y'], 'day-first'),
  ...localDates(`${month}[-/]${day}[-/]\\d{4}`, ['%m %d %Y'], 'month-first'),
  ...localDates(`${day}/${month}/\\d\\d`, ['%d %m %y'], 'day-first'),
  // With fewer digits, it is more likely a version.
  ...localDates('(?:0[1-9]|[12]\\d|3[01])\\.(?:0[1-9]|1[0-2])\\.\\d\\d', ['%d %m %y'], 'day-first'),
  ...localDates(`${month}/${day}/\\d\\d`, ['%m %d %y'], 'month-first'),
  ...localDates(`${day}[- ]${monthName}[- ]\\d{4}`, ['%d %b %Y', '%d %B %Y']),
  ...localDates(`${monthName} ${day},? \\d{4}`, ['%b %d %Y', '%B %d %Y']),
]
