// Tells a total from a record at the end of a file in a series, where only some files may have the footer.
import { Fault } from 'troupe'
import { hasOnlyFirstCell, isFilled, isNoteRow, totalLabel } from 'troupe/tables'
import type { TextRow } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

const ambiguousHint = 'Remove the row if it is a total. If it is data, add a row "Total" below it.'

export class SeriesFooter {
  /** Of each column, over the records before the last. */
  readonly #sums: number[] = []
  #last: TextRow = []
  #count = 0

  addRecord(cells: TextRow): void {
    for (const [column, cell] of this.#last.entries())
      this.#sums[column] = (this.#sums[column] ?? 0) + (amountOf(cell) ?? 0)
    this.#last = cells
    this.#count++
  }

  /** The rows that `footerRows` would skip although they are records. Throws `value-ambiguous`. */
  *recordsIn<T extends { cells: TextRow }>(
    workspace: Workspace,
    footer: readonly T[],
    width: number,
  ): Generator<T> {
    for (const row of footer) {
      const { cells } = row
      const above = this.#last
      this.addRecord(cells)
      if (/^\s*[{<]/.test(cells[0] ?? ''))
        throw new Fault('file-invalid', 'The last row is JSON or markup, and no footer', {
          hint: 'The export has probably ended in an error. Export the file again.',
        })
      if (isNoteRow(cells, width)) return
      const label = totalLabel(cells)
      if (label !== undefined) return this.#checkLabel(label)
      if (this.#isAllSums && isLike(cells, above))
        throw new Fault(
          'value-ambiguous',
          'The last row looks like a record, but has the sums of the rows above it',
          {
            hint: ambiguousHint,
          },
        )
      if (!isFilled(cells[0]) || hasOnlyFirstCell(cells) || this.#isAllSums)
        return workspace.warn('A last row without the label of a total is skipped as the footer')
      yield row
    }
  }

  /** "Total sales" is a total, but "Total Energies" is a customer. */
  #checkLabel(label: string): void {
    const matches = this.#matches()
    if (!label.includes(' ') || matches.length === 0 || matches.includes(true)) return
    throw new Fault(
      'value-ambiguous',
      `The last row starts with "${label}", but has no sum of the rows above it`,
      {
        hint: ambiguousHint,
      },
    )
  }

  get #isAllSums(): boolean {
    const matches = this.#matches()
    return this.#count > 2 && matches.length > 0 && !matches.includes(false)
  }

  /** For each number of the last row, whether it is the sum of its column. */
  #matches(): boolean[] {
    return this.#last.flatMap((cell, column) => {
      const amount = amountOf(cell)
      return amount === undefined ? [] : isSameAmount(amount, this.#sums[column] ?? 0)
    })
  }
}

/** Whether a row fills the same cells as a record, and has an id or a date of the same form, which no label has. */
function isLike(row: TextRow, record: TextRow): boolean {
  const isKey = (cell: string | null, column: number): boolean =>
    /\d/.test(cell ?? '') && amountOf(cell) === undefined && formOf(cell) === formOf(record[column])
  return record.every((cell, column) => !isFilled(cell) || isFilled(row[column])) && row.some(isKey)
}

function formOf(cell: string | null = null): string {
  return (cell ?? '').replaceAll(/\d+/g, '0').replaceAll(/\p{L}+/gu, 'a')
}

/** An export may round each row to cents, and its total separately. */
export const isSameAmount = (a: number, b: number): boolean =>
  Math.abs(a - b) <= Math.min(0.011, Math.abs(a) / 1000) + Math.abs(a) * 1e-13

const groupingMarks = { '.': /,(?=\d{3})/g, ',': /\.(?=\d{3})/g, unknown: /[.,](?=\d{3}(?!\d))/g }

/** If the `decimal` mark is unknown, a mark before exactly three digits counts as grouping. */
export function amountOf(
  cell: string | null,
  decimal: keyof typeof groupingMarks = 'unknown',
): number | undefined {
  if (cell === null || /^\d+$/.test(cell)) return cell === null ? undefined : Number(cell)
  const bare = cell
    .replaceAll(/[\s\p{Sc}'’]/gu, '')
    .replaceAll(groupingMarks[decimal], '')
    .replace(',', '.')
    .replace(/^\((.+)\)$|^(.+)-$|^−(.+)/, '-$1$2$3')
  return /^[-+]?\d+(\.\d+)?$/.test(bare) ? Number(bare) : undefined
}
