// Tells a row of totals from a record with a name such as "Total".
import { totalLabel } from '../../shared/text/layout.ts'

/** Totals may be computed from more digits than the cells show. */
const roundingShare = 0.001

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

export class ColumnSums {
  readonly #sums: [point: number, comma: number][] = []

  add(cells: readonly string[]): void {
    for (const [index, cell] of cells.entries()) {
      if (!/^\D{0,5}\d/.test(cell)) continue
      const [sums, [point, comma]] = [(this.#sums[index] ??= [0, 0]), readingsOf(cell)]
      sums[0] += point
      sums[1] += comma
    }
  }

  /** A label that could be a name also needs a formula, or an amount that is the sum of its column. */
  confirmTotal(cells: readonly string[]): boolean {
    if (/[:(]/.test(labelOf(cells) ?? '')) return true
    return cells.some(
      (cell, index) =>
        cell.startsWith('=') ||
        readingsOf(cell).some((value, reading) => {
          const sum = this.#sums[index]?.[reading] ?? 0
          return value !== 0 && Math.abs(value - sum) <= Math.abs(sum) * roundingShare
        }),
    )
  }
}
