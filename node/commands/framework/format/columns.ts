// Text tables whose columns map to fields of the data.
import stringWidth from 'string-width'
import type { Style, Tint } from './style.ts'

/** One column of rows of type `R`. */
export interface Column<R> {
  readonly title: string
  /** The field of the row that it shows. */
  readonly field: keyof R & string
  readonly align?: 'right'
  readonly tint?: Tint
  /** How the field is written; default as text. */
  text?(row: R, style: Style): string
}

const gap = '  '
/** Characters of one cell. */
const cellMax = 120

/**
 * Lays rows out under their titles. On a terminal a line ends where the terminal does; elsewhere it is whole.
 * @param indent columns that the caller will put in front of each line
 * @returns lines without an end of line; none if there are no rows
 */
export function tableLines<R>(
  rows: readonly R[],
  columns: readonly Column<R>[],
  style: Style,
  indent: number = 0,
): string[] {
  if (rows.length === 0) return []
  const cells = rows.map((row) => columns.map((column) => cellText(row, column, style)))
  const widths = columns.map(({ title }, at) =>
    cells.reduce((widest, row) => Math.max(widest, stringWidth(row[at] ?? '')), stringWidth(title)),
  )
  const max = style.isTerminal ? style.columns - indent : Infinity
  const lay = (texts: readonly string[], tints: readonly (Tint | undefined)[]): string => {
    let line = ''
    let used = 0
    for (const [at, text] of texts.entries()) {
      const isLast = at === texts.length - 1
      const padding = ' '.repeat((widths[at] ?? 0) - stringWidth(text))
      const padded = columns[at]?.align === 'right' ? padding + text : isLast ? text : text + padding
      const whole = at === 0 ? padded : `${gap}${padded}`
      const room = max - used
      if (room <= 0) break
      const shown =
        stringWidth(whole) > room ? `${fitted(whole, room - 1)}${style.isUnicode ? '…' : '.'}` : whole
      used += stringWidth(shown)
      const tint = tints[at]
      line += tint === undefined ? shown : style.paint(tint, shown)
      if (shown !== whole) break
    }
    return line.trimEnd()
  }
  const titles = lay(
    columns.map(({ title }) => title),
    columns.map(() => 'faint' as const),
  )
  return [
    titles,
    ...cells.map((row) =>
      lay(
        row,
        columns.map(({ tint }) => tint),
      ),
    ),
  ]
}

/** The line that counts the rows a table leaves out; none if it shows them all. */
export function omittedLines(count: number, text: string, style: Style): string[] {
  return count > 0 ? [style.paint('faint', `${style.characters.more} ${count} ${text}`)] : []
}

function fitted(text: string, width: number): string {
  const characters = Array.from(text).slice(0, width)
  while (stringWidth(characters.join('')) > width) characters.pop()
  return characters.join('')
}

function cellText<R>(row: R, column: Column<R>, style: Style): string {
  if (column.text !== undefined) return style.safe(column.text(row, style), cellMax)
  const value: unknown = row[column.field]
  if (typeof value === 'string') return style.safe(value, cellMax)
  return value === null || value === undefined ? '' : style.safe(JSON.stringify(value), cellMax)
}
