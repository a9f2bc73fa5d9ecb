// A DECIMAL column has one scale, but a file may write each number with its own. This decides how to keep that.
import type { Column } from './columns.ts'

/** Such as 1.10, which as a version or a section is not 1.1. */
const version = /^\d+(\.(0|[1-9]\d{0,2}))?$/

export class DecimalSpelling {
  readonly #scales = new Set<number>()
  /** A value such as 1.10. The single zero of 1.0 does not count. */
  #padded: string | undefined
  #mayBeVersions = true

  add(text: string, separator: '.' | ','): void {
    const fraction = text.split(separator)[1]?.replaceAll(/\D/g, '') ?? ''
    this.#scales.add(fraction.length)
    if (fraction.length > 1 && fraction.endsWith('0')) this.#padded ??= text
    this.#mayBeVersions &&= version.test(text)
  }

  get #hasMixedFractions(): boolean {
    return this.#scales.size - Number(this.#scales.has(0)) > 1
  }

  /** A value whose trailing zero may tell it from another one, so that only text keeps the column. */
  get ambiguous(): string | undefined {
    return this.#mayBeVersions && this.#hasMixedFractions ? this.#padded : undefined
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
    return scale < 2 || this.#hasMixedFractions ? undefined : `[${separator}]\\d{1,${scale - 1}}\\D*$`
  }
}
