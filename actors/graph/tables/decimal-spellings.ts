// Finds the columns in which a final zero matters: 3.10 is the price 3.1, but it is not the version 3.1.
import { columnsOption } from './declarations.ts'

const versionName = /(^|[^a-z])(version|ver|release|revision|section|chapter|clause)s?($|[^a-z])/i
/** Unlike `cross_section` or `release_price`, such a name leaves no doubt. */
const plainVersionName = /(^|[^a-z])(version|ver)s?$|^(release|revision|section|chapter|clause)s?$/i
/** Limits the memory of a column. Versions and section numbers have few distinct values. */
const spellingsMax = 10_000

export class DecimalSpellings {
  readonly #name: string
  /** The cells with one decimal, and those with more that end in 0. */
  readonly #short = new Set<string>()
  readonly #padded = new Set<string>()
  /** Whether a cell has three parts, as 3.10.2 has. */
  #hasThreeParts = false
  /** Whether a cell is a number that no version is, such as -2 or 3.05. */
  #hasQuantity = false
  /** Whether a cell is padded as only an amount is, such as 16.00. */
  #hasPaddedInteger = false
  #version: { cell: string | undefined } | undefined

  constructor(name: string) {
    this.#name = name
  }

  /** Receives all cells before the first is read. */
  observe(cell: string): void {
    this.#hasPaddedInteger ||= /^\d+\.00+$/.test(cell)
    if (/^\d+\.\d$/.test(cell)) remember(this.#short, cell)
    else if (/^\d+\.[1-9]\d*0$/.test(cell)) remember(this.#padded, cell)
    else if (/^\d+\.\d{1,2}\.\d{1,2}$/.test(cell)) this.#hasThreeParts = true
    else if (/^(-\d|\d+\.0\d+$)/.test(cell)) this.#hasQuantity = true
  }

  /** A cell that shows the column to hold versions, which then stays text. */
  get version(): string | undefined {
    return (this.#version ??= { cell: this.#findVersion() }).cell
  }

  note(): string | undefined {
    if (this.version !== undefined)
      return `the column "${this.#name}" stays text, because ${this.version} may be a version and not ${Number(this.version)}; if it holds numbers, pass ${columnsOption(this.#name, 'number')}`
    const asText = columnsOption(this.#name, 'text')
    const twin = this.#padded.values().find((cell) => this.#short.has(String(Number(cell))))
    return (
      twin &&
      `${twin} and ${Number(twin)} in the column "${this.#name}" are read as the same number; to keep them as text, pass ${asText}`
    )
  }

  /** A spreadsheet gives all numbers of a column as many decimals, or drops every final zero. So 3.10 beside 3.9 is a version. */
  #findVersion(): string | undefined {
    const words = this.#name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
    const isNamed = plainVersionName.test(words) || versionName.test(words)
    if (this.#hasThreeParts || (isNamed && !this.#hasPaddedInteger)) return this.#padded.values().next().value
    if (this.#hasQuantity) return undefined
    const majors = new Set(this.#short.values().map((cell) => cell.slice(0, -2)))
    return this.#padded.values().find((cell) => cell.endsWith('.10') && majors.has(cell.slice(0, -3)))
  }
}

function remember(cells: Set<string>, cell: string): void {
  if (cells.size < spellingsMax) cells.add(cell)
}
