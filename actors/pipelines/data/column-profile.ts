// Chooses the notation and type of a text column from its values.
import { Fault } from 'troupe'
import { familyOf, fitsNumber, quoteName, scaleOf } from './columns.ts'
import { DecimalSpelling } from './decimal-spelling.ts'
import { declaredAmounts, notations } from './notations.ts'
import { nullWords } from 'troupe/tables'
import { conventionAnswers } from './question.ts'
import type { NumberRange, TypeFamily } from './columns.ts'
import type { Notation } from './notations.ts'

/** What a source knows about a column before its values are examined. */
export interface ColumnPlan {
  readonly name: string
  /** The exact type, if the source has one. */
  readonly type?: string | undefined
  /** Limits inference to the standard notations of these families. Default: every notation. */
  readonly families?: readonly TypeFamily[] | undefined
  /** The type of a column without values. */
  readonly fallback?: string | undefined
  /** The source declares a decimal of any scale, so the values decide only the scale. */
  readonly isDecimal?: boolean
  /** The first value of a field, other than a word for null, is a string. */
  readonly startsWithText?: boolean | undefined
  /** A value that the type must fit too. */
  readonly example?: string | undefined
  /** Numbers that the type must fit too. */
  readonly numbers?: NumberRange | undefined
  /** A field has a number that a double might round, so a sample cannot decide its type. */
  readonly hasExactNumber?: boolean | undefined
}

export interface Conventions {
  readonly decimal?: string | undefined
  readonly dateOrder?: string | undefined
}

/** IPv4 addresses, phone numbers and the numbers of footnotes can look like amounts, unless all values have their form. */
const codes = [/^\d{1,3}(\.[12]\d\d){3}$/, /^\d{3}( \d{3}){2,}$/, /^\(\d{1,3}\)$/]

export class ColumnProfile {
  readonly plan: ColumnPlan
  /** The type that the user asked for. */
  readonly declared: string | undefined
  readonly #matches = new Map<Notation, number>()
  #example: string | undefined
  readonly #firstValues: string[] = []
  /** The value that ruled out the last notation. */
  #misfit: string | undefined
  #assumptions: string[] = []
  #nullWord: string | undefined
  #fitsDouble = true
  #fitsBigint = true
  readonly #digits = { '.': { whole: 0, scale: 0 }, ',': { whole: 0, scale: 0 } }
  readonly #spellings = { '.': new DecimalSpelling(), ',': new DecimalSpelling() }

  constructor(plan: ColumnPlan, declared: string | undefined, conventions: Conventions) {
    this.plan = plan
    this.declared = declared
    for (const notation of declared === undefined ? notations : [...notations, ...declaredAmounts]) {
      if (this.#allows(notation, conventions)) this.#matches.set(notation, 0)
    }
    this.add(plan.example ?? null)
    if (plan.numbers !== undefined) this.#addNumbers(plan.numbers)
  }

  #addNumbers({ wholeDigits, scale, hasExponent, fitsDouble, fitsBigint }: NumberRange): void {
    if (hasExponent) this.add('1e+0')
    this.#digits['.'] = { whole: wholeDigits, scale }
    this.#fitsDouble = fitsDouble
    this.#fitsBigint = fitsBigint
  }

  get numbers(): NumberRange {
    const { whole: wholeDigits, scale } = this.#digits['.']
    const hasExponent = this.#best()[0]?.type === 'DOUBLE'
    return { wholeDigits, scale, hasExponent, fitsDouble: this.#fitsDouble, fitsBigint: this.#fitsBigint }
  }

  /** One of the values, as it was written. */
  get example(): string {
    return this.#firstValues.at(-1) ?? ''
  }

  /** Whether further values can change the result. */
  get isOpen(): boolean {
    return this.#matches.size > 0
  }

  get isEmpty(): boolean {
    return this.#example === undefined
  }

  /** Whether words for null need no further warning. */
  get acceptsNullWords(): boolean {
    return this.declared !== undefined || this.#nullWord !== undefined
  }

  /** Set once the column has any text, including a word for null. */
  hasText = false
  /** Set once a number had so many digits that a double might round it. */
  hasLongNumber = false
  /** Set once a number of a declared type had a currency sign. */
  hasCurrency = false

  add(text: string | null): void {
    if (text === null) return
    this.hasText = true
    if (this.#firstValues.length < 20) this.#firstValues.push(text.trim())
    if (!this.isOpen) return
    const value = text.trim()
    if (nullWords.includes(value)) {
      if (value !== '') this.#nullWord ??= value
      return
    }
    if (this.#example === undefined || /^\d+$/.test(this.#example)) this.#example = value
    let isNumber = false
    for (const [notation, count] of this.#matches) {
      if (notation.pattern.test(value)) {
        this.#matches.set(notation, count + 1)
        isNumber ||= notation.family === 'number'
      } else if (this.declared === undefined) this.#matches.delete(notation)
    }
    if (isNumber) this.#measure(value)
    if (isNumber && this.declared !== undefined) this.hasCurrency ||= /\p{Sc}/u.test(value)
    if (this.#matches.size === 0) this.#misfit = value
  }

  /** What the user should check about the latest choice. Each sentence continues the name of the column. */
  get warnings(): readonly string[] {
    if (!this.isNearlyTyped()) return this.#assumptions
    const misfit = this.#misfit?.slice(0, 40)
    return [`is read as text, because of values such as "${misfit}"; declare its type to reject such rows`]
  }

  /** Whether a column of a file is text although most values are amounts or dates. Codes with leading zeros do not count. */
  isNearlyTyped(): boolean {
    if (this.#misfit === undefined || this.plan.families !== undefined || /^[+0]\d+$/.test(this.#misfit))
      return false
    const bare = this.#firstValues.map((value) => value.normalize('NFKC').replace(/ ?[\p{Sc}%] ?/u, ''))
    return (
      bare.filter((value) => notations.some(({ pattern }) => pattern.test(value))).length >= bare.length / 2
    )
  }

  /** The conventions that the values could follow. Two mean that the column is ambiguous on its own. */
  conventions(kind: keyof Conventions): string[] {
    const best = this.#best()
    const hasSeparator = this.#digits['.'].scale + this.#digits[','].scale > 0
    if (best[0]?.[kind] === undefined || (kind === 'decimal' && !hasSeparator)) return []
    return [...new Set(best.flatMap((notation) => notation[kind] ?? []))]
  }

  /**
   * Returns undefined for text. Throws `value-ambiguous`.
   * @param evidence what the other columns follow
   * @param usualDecimal decides values such as `1.234` that contain this separator
   */
  choose(
    evidence: Conventions,
    usualDecimal: string | false,
  ): { notation: Notation; type: string; spelling?: DecimalSpelling } | undefined {
    this.#assumptions = []
    if (
      this.declared === undefined &&
      codes.some((code) => this.#firstValues.every((value) => code.test(value)))
    )
      return undefined
    let best = this.#best()
    for (const kind of ['decimal', 'dateOrder'] as const) {
      if (this.conventions(kind).length < 2) continue
      const isUsual =
        kind === 'decimal' && usualDecimal !== false && this.#example?.includes(usualDecimal) === true
      const chosen = evidence[kind] ?? (isUsual ? usualDecimal : undefined)
      if (chosen === undefined) throw this.#ambiguous(kind)
      if (evidence[kind] === undefined)
        this.#assumptions.push(
          `is read with a decimal separator in "${this.#example}"; set decimal if it separates thousands`,
        )
      best = best.filter((notation) => notation[kind] === chosen)
    }
    const [notation] = best
    if (notation === undefined) return undefined
    // Without any digit, words such as Nan and Inf are names.
    const { whole, scale } = this.#digits['.']
    const isUntyped = (this.declared ?? this.plan.families ?? this.plan.fallback) === undefined
    if (isUntyped && notation.family === 'number' && whole + scale === 0) return undefined
    if (notation.hasShortYear === true)
      this.#assumptions.push('has two-digit years, which are read as 1969 to 2068')
    const type = this.declared ?? (notation.family === 'number' ? this.#numberType(notation) : notation.type)
    if (type === undefined) return undefined
    if (this.declared === undefined && this.#nullWord !== undefined)
      this.#assumptions.push(
        `has words such as "${this.#nullWord}", which are read as null; declare its type as VARCHAR to keep them, or as ${type} to confirm`,
      )
    // A declared type or scale says how the numbers are meant.
    if (
      scaleOf(type) === 0 ||
      this.declared !== undefined ||
      scaleOf(this.plan.fallback ?? '') > 0 ||
      this.plan.isDecimal === true
    )
      return { notation, type }
    const spelling = this.#spellings[notation.decimal ?? '.']
    if (spelling.ambiguous === undefined || this.plan.families !== undefined)
      return { notation, type, spelling }
    if (!spelling.needsText(this.plan.name)) {
      this.#assumptions.push(
        `is read as ${type}, so all its values get ${scaleOf(type)} decimal places; declare its type as VARCHAR if "${spelling.ambiguous}" is a version or a code, or as ${type} to confirm`,
      )
      return { notation, type, spelling }
    }
    this.#assumptions = [
      `is read as text, because "${spelling.ambiguous}" may be a version or a code; if it has amounts, declare its type, such as ${type}, or else max, min and sorting compare them as text`,
    ]
    return undefined
  }

  #allows(notation: Notation, conventions: Conventions): boolean {
    const { type, families } = this.plan
    if (this.declared === undefined) {
      if (type !== undefined) return false
      if (families !== undefined) return families.includes(notation.family) && notation.isLocal !== true
    } else if (notation.family !== familyOf(this.declared)) return false
    if (type !== undefined || families?.[0] === 'number') return notation.isLocal !== true
    return (['decimal', 'dateOrder'] as const).every(
      (kind) => notation[kind] === undefined || (conventions[kind] ?? notation[kind]) === notation[kind],
    )
  }

  #best(): Notation[] {
    const most = Math.max(1, ...this.#matches.values())
    return [...this.#matches].filter(([, count]) => count === most).map(([notation]) => notation)
  }

  #measure(value: string): void {
    for (const separator of ['.', ','] as const) {
      const [whole = '', fraction = ''] = value.split(separator).map((part) => part.replaceAll(/\D/g, ''))
      this.#spellings[separator].add(value, separator)
      const digits = this.#digits[separator]
      digits.whole = Math.max(digits.whole, whole.length)
      digits.scale = Math.max(digits.scale, fraction.length)
      if (whole.length > 18 && BigInt(whole) >= 2n ** 63n) this.#fitsBigint = false
    }
    if (value.length <= 15 && !/e[-+]?\d{3}/i.test(value)) return
    this.hasLongNumber = true
    if (!fitsNumber(/e/i.test(value) ? value.replace(',', '.') : value)) this.#fitsDouble = false
  }

  /** The type that keeps every digit, if there is one. */
  #numberType(notation: Notation): string | undefined {
    const digits = this.#digits[notation.decimal ?? '.']
    const scale = Math.max(digits.scale, scaleOf(this.plan.fallback ?? ''))
    if (this.plan.isDecimal === true)
      return notation.type === 'DOUBLE' || digits.whole + scale > 38 ? undefined : `DECIMAL(38,${scale})`
    const isFloat = notation.type === 'DOUBLE' || this.plan.fallback === 'DOUBLE' || digits.scale > 12
    if (isFloat && this.#fitsDouble) return 'DOUBLE'
    if (notation.type === 'DOUBLE' || digits.whole + scale > 38) return undefined
    if (scale === 0 && this.#fitsBigint) return 'BIGINT'
    return `DECIMAL(${digits.whole + scale > 18 ? 38 : 18},${scale})`
  }

  #ambiguous(kind: keyof Conventions): Fault {
    const [problem, hint] =
      kind === 'decimal'
        ? ['a decimal or a thousands separator', 'Set decimal (--decimal) to "." or ",".']
        : ['the day or the month first', 'Set dateOrder (--date-order) to day-first or month-first.']
    const column = quoteName(this.plan.name)
    return new Fault(
      'value-ambiguous',
      `Column ${column} is ambiguous: "${this.#example}" could have ${problem}`,
      {
        hint,
        details: { answers: conventionAnswers[kind] },
      },
    )
  }
}
