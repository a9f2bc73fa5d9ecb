// Tells a row of totals from a record with a name such as "Total".
import { totalLabel } from 'troupe/tables'

/** Totals may be computed from more digits than the cells show. */
const roundingShare = 0.001
const roundedPercentMost = 3

const subtotalLabel = /^(sub-?\s?totals?|grand\s+total|zwischensumme|sous-total)\b/i
/** An amount in any locale, or the formula that computes it. */
const amount = /^(=.*|[^\p{L}]*(\p{Lu}{3})?[^\p{L}]*)$/u

/** The first filled cell, if nothing but amounts follows it. */
function labelOf(cells: readonly string[]): string | undefined {
  const [first = '', ...rest] = cells.filter(Boolean)
  const isLabel = subtotalLabel.test(first) || isTotalWord(first)
  return isLabel && rest.every((cell) => amount.test(cell)) ? first : undefined
}

/** A longer label, such as "Total Recall", is a name. */
const isTotalWord = (cell: string): boolean =>
  /^\S+?\s*(:|\(.*\))?$/.test(cell) && totalLabel([cell]) !== undefined

export const isSubtotal = (cells: readonly string[]): boolean => subtotalLabel.test(labelOf(cells) ?? '')
export const mayBeTotal = (cells: readonly string[]): boolean => labelOf(cells) !== undefined

/** The values of a cell with a decimal point and with a decimal comma. */
function readingsOf(cell: string): [point: number, comma: number] {
  const sign = /^[^\d]*[-−(]/.test(cell) ? -1 : 1
  const read = (digits: string): number => sign * Number(digits) || 0
  return [read(cell.replaceAll(/[^\d.]/g, '')), read(cell.replaceAll(/[^\d,]/g, '').replace(',', '.'))]
}

interface Amounts {
  count: number
  sum: number
}

const noAmounts = (): Amounts => ({ count: 0, sum: 0 })

export class ColumnSums {
  readonly #columns: [point: Amounts, comma: Amounts][] = []

  add(cells: readonly string[]): void {
    for (const [index, cell] of cells.entries()) {
      if (!/^\D{0,5}\d/.test(cell)) continue
      const values = readingsOf(cell)
      for (const [reading, amounts] of (this.#columns[index] ??= [noAmounts(), noAmounts()]).entries()) {
        const value = values[reading] ?? 0
        amounts.count++
        amounts.sum += value
      }
    }
  }

  /** A label that could be a name also needs a formula, or an amount that is the sum of its column. */
  confirmTotal(cells: readonly string[]): boolean {
    if (/[:(]/.test(labelOf(cells) ?? '') || cells.some((cell) => cell.startsWith('='))) return true
    return cells.some((cell, index) =>
      readingsOf(cell).some(
        (value, reading) => value !== 0 && isSum(value, this.#columns[index]?.[reading] ?? noAmounts()),
      ),
    )
  }
}

/** Each of the percentages that make up 100 may be rounded by a half. */
function isSum(value: number, { sum, count }: Amounts): boolean {
  return (
    Math.abs(value - sum) <=
    (value === 100 ? Math.min(count / 2, roundedPercentMost) : Math.abs(sum) * roundingShare)
  )
}
