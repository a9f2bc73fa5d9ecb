// Rules out that a CSV file ends in a total without a label, so that a file with an empty first column can skip the
// slow parser. Only that parser's `SeriesFooter` decides that a row is a total.
import { amountOf, isSameAmount } from './series-footer.ts'

/** A longer row, or a quote that is not closed, is left to the slow parser. */
const rowLengthMost = 65_536

export function endsWithoutLabel(tail: string): boolean {
  return /\n[,;\t|].*\s*$/.test(tail)
}

/**
 * False if the last row has a label, has no number, or its largest number is not the sum of that column.
 *
 * @param pieces the whole text, which is read only if the `tail` does not decide
 * @param headerRows the rows before the first record
 */
export async function mayEndInUnlabelledTotal(
  tail: string,
  pieces: () => AsyncIterable<string> | Iterable<string>,
  headerRows: number,
): Promise<boolean> {
  if (!endsWithoutLabel(tail)) return false
  const last = /\n([,;\t|].*)\s*$/.exec(tail)?.[1] ?? ''
  if (!/[^,;|"\s]/.test(last)) return true
  const delimiter = `[${last.charAt(0)}]`
  const field = `(?:"[^"]*(?:""[^"]*)*"|[^${last.charAt(0)}"\\r\\n]*)`
  const cells = [...last.matchAll(new RegExp(`${delimiter}(${field})`, 'gy'))]
  if (cells.map(([text]) => text).join('') !== last) return true
  const amounts = [undefined, ...cells.map(([, cell]) => amountIn(cell))]
  const largest = amounts.filter((one) => one !== undefined).toSorted((a, b) => Math.abs(b) - Math.abs(a))[0]
  if (largest === undefined) return false

  const before = `(?:${field}${delimiter}){${amounts.indexOf(largest)}}`
  const row = new RegExp(`(?:${before}(${field})(?:${delimiter}${field})*)?\\r?\\n`, 'y')
  const sum = await sumOf(row, pieces(), headerRows)
  return sum === undefined || isSameAmount(sum - largest, largest)
}

/** Adds up what `row` captures. Undefined if a row is irregular. */
async function sumOf(
  row: RegExp,
  pieces: AsyncIterable<string> | Iterable<string>,
  headerRows: number,
): Promise<number | undefined> {
  let [sum, rows, rest] = [0, 0, '']
  const add = (piece: string): void => {
    const text = rest + piece
    let end = 0
    for (let match = row.exec(text); match !== null; match = row.exec(text)) {
      if (++rows > headerRows) sum += amountIn(match[1]) ?? 0
      end = row.lastIndex
    }
    rest = text.slice(end)
  }
  for await (const piece of pieces) {
    add(piece)
    if (rest.length > rowLengthMost) return undefined
  }
  add('\n')
  return rest === '' ? sum : undefined
}

function amountIn(cell = ''): number | undefined {
  return /^\d+$/.test(cell) ? Number(cell) : amountOf(cell.replaceAll('"', ''))
}
