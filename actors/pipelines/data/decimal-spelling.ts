// A DECIMAL column has one scale, but a file may write each number with its own. This decides how to keep that.
import type { Column } from './columns.ts'

/** Such as 1.10, which as a version or a section is not 1.1. */
const version = /^\d+(\.(0|[1-9]\d{0,2}))?$/
const versionName =
  /version|release|revision|section|chapter|clause|code|(?<![a-z])(v|ver|rev|id|no)(?![a-z])/i

export class DecimalSpelling {
  readonly #scales = new Set<number>()
  /** A value such as 1.10. The single zero of 1.0 does not count. */
  #padded: string | undefined
  #mayBeVersions = true
  /** The length of the fraction for each whole part. The key is its last digits, which bounds the size. */
  readonly #scaleByWhole = new Map<string, number>()
  /** Values such as 1.9 and 1.10, which may compare differently as versions and as numbers. */
  #hasRivals = false

  add(text: string, separator: '.' | ','): void {
    const fraction = text.split(separator)[1]?.replaceAll(/\D/g, '') ?? ''
    this.#scales.add(fraction.length)
    if (fraction.length > 1 && fraction.endsWith('0')) this.#padded ??= text
    this.#mayBeVersions &&= version.test(text)
    if (!this.#mayBeVersions || fraction === '') return
    const whole = text.slice(0, -fraction.length - 1).slice(-4)
    this.#hasRivals ||= (this.#scaleByWhole.get(whole) ?? fraction.length) !== fraction.length
    this.#scaleByWhole.set(whole, fraction.length)
  }

  get #hasMixedFractions(): boolean {
    return this.#scales.size - Number(this.#scales.has(0)) > 1
  }

  /** A value whose trailing zero would matter if the column had versions. */
  get ambiguous(): string | undefined {
    return this.#mayBeVersions && this.#hasMixedFractions ? this.#padded : undefined
  }

  /** Whether an ambiguous column stays text: its name suggests codes, or numbers might merge or reorder its values. */
  needsText(name: string): boolean {
    return this.#hasRivals || versionName.test(name)
  }

  /** How the column is written as text. */
  get style(): Pick<Column, 'trimsZeros' | 'keepsPoint'> {
    if (this.#padded !== undefined || this.#scales.size < 2) return {}
    return this.#scales.has(0) ? { trimsZeros: true } : { trimsZeros: true, keepsPoint: true }
  }

  /** Matches the values that would change the decision. It is also valid in RE2. */
  misspelt(separator: '.' | ','): string | undefined {
    if (this.style.trimsZeros === true) return `[${separator}]\\d+0\\D*$`
    const scale = Math.max(...this.#scales)
    const isSettled = this.#hasMixedFractions && !this.#mayBeVersions
    return scale < 2 || isSettled ? undefined : `[${separator}]\\d{1,${scale - 1}}\\D*$`
  }
}
