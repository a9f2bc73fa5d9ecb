// Recognizes the parts of a table as people lay it out: title rows, the header, units and totals.
import { notations, nullWords } from './notations.ts'

type Cells = readonly (string | null)[]

export function isFilled(cell: string | null | undefined): boolean {
  return (cell ?? '').trim() !== ''
}

export function isValue(cell: string | null): boolean {
  return cell !== null && notations.some(({ pattern }) => pattern.test(cell.trim()))
}

/** The most frequent number, and the first of them in a tie. */
export function mostCommon(numbers: readonly number[]): number {
  const groups = [...Map.groupBy(numbers, (value) => value)]
  return groups.toSorted((a, b) => b[1].length - a[1].length)[0]?.[0] ?? 0
}

const unit =
  /^([\p{Sc}%]|[[(](?!n\/a|none|null|blank|empty|unknown)[^\d\])]{1,12}[\])]|UTC|GMT|USD|EUR|GBP|CHF|RUB|°[CF]|[mµμun]s|sec|(milli)?seconds|minutes|hours|days|years|[kcm]m|[km]g|ml|m[²³]|[kKMGT]i?B|bytes|[kM]Wh?|[kMG]?Hz|[hkM]Pa|ppm|rpm|pcs|percent|\w{1,5}\/[sh])$/u
/** These are also values, so they count only next to another unit. */
const possibleUnit = /^([smhgltAVWKCF]|min|bar|count)$/

/** A row of nothing but dashes and units, each unit above a number or date. */
export function isUnitsRow(row: Cells, next: Cells): boolean {
  const cells = row.map((cell) => cell?.trim() ?? '')
  return (
    cells.some((cell) => unit.test(cell)) &&
    cells.every(
      (cell, position) =>
        /^[-–—]?$/.test(cell) ||
        ((unit.test(cell) || possibleUnit.test(cell)) && isValue(next[position] ?? null)),
    )
  )
}

const noteStart =
  /^(((data )?sources?|notes?|quelle|stand|hinweis|fuente|fonte|источник|примечание) ?:\s|(exported|generated|printed|downloaded|last updated)(:| (on|at|by|from|\d))|©|copyright (©|\(c\)|\d)|\*+ |page \d+ of \d|\(?\d+ (rows?|records?)( affected| selected)?\)?$|end of (report|file)$)/i

export function hasOnlyFirstCell(cells: Cells): boolean {
  return cells.findLastIndex(isFilled) === 0
}

/** Whether a row reads like a note, such as "Source: ACME", and does not fill the `width` columns of its table. */
export function isNoteRow(cells: Cells, width: number): boolean {
  return (
    width > 1 && (cells.length < width || hasOnlyFirstCell(cells)) && noteStart.test(cells[0]?.trim() ?? '')
  )
}

const extent = (row: Cells): number => row.findLastIndex(isFilled) + 1

/** Title rows are narrower than the header, and the header has no numbers or dates unless they name periods. */
export function headerIndex(sample: readonly Cells[]): number {
  const filled = sample.map((row) => row.filter(isFilled).length)
  const first = filled.findIndex((count) => count > 0)
  const usual = mostCommon(filled.filter((count) => count > 1).toReversed())
  const usualExtent = mostCommon(sample.filter((_, index) => filled[index] === usual).map(extent))
  const wide = sample.findIndex(
    (row, index) =>
      (filled[index] ?? 0) >= Math.max(1, usual - 1) &&
      extent(row) >= usualExtent &&
      !(row[0]?.startsWith('# ') === true && sample[index + 1]?.some(isValue) === false),
  )
  const [title = [], names = [], values = []] = sample.slice(wide)
  // Separators in a title can make it wider than the table.
  const isAboveHeader =
    wide >= 0 &&
    title.length > names.length &&
    names.length === usualExtent &&
    names.every((cell) => isFilled(cell) && !isValue(cell)) &&
    values.some(isValue)
  if (isAboveHeader && wide <= 30) return wide + 1
  if (wide <= first || wide > 30) return first
  // A narrower row of names directly above data is a header with unnamed columns.
  const isData = sample[wide]?.some(isValue) === true
  return isData && (filled[wide - 1] ?? 0) > 1 ? wide - 1 : wide
}

function kindOf(cell: string | null | undefined): 'empty' | 'text' | 'year' | 'time' | 'number' {
  const text = cell?.trim() ?? ''
  if (text === '' || text === 'NaN' || nullWords.includes(text)) return 'empty'
  if (/^(19|20)\d\d$/.test(text)) return 'year'
  const family = notations.find(({ pattern }) => pattern.test(text))?.family
  return family === 'time' || family === 'number' ? family : 'text'
}

/** Whether a first row is like those below it. Years or dates above amounts, and 0, 1, 2, are names of columns. */
export function isDataRow(row: Cells, below: readonly Cells[]): boolean {
  const counted = row.filter(isFilled).map(Number)
  if (counted.length >= 3 && counted.every((value, index) => value === index + Math.min(counted[0] ?? 0, 1)))
    return false
  let alike = 0
  for (const [position, cell] of row.entries()) {
    const kind = kindOf(cell)
    const kinds = below.map((each) => kindOf(each[position])).filter((each) => each !== 'empty')
    if (kind === 'empty' || kinds.length === 0) continue
    const texts = kinds.filter((each) => each === 'text').length
    if (kind === 'text' ? texts <= kinds.length / 5 : !kinds.includes(kind)) return false
    if (kind !== 'text' && texts < kinds.length / 2) alike++
  }
  return alike > 0
}

/** Whether a row names the columns below header cells that span several. */
export function isSubheader(header: Cells, row: Cells, next: Cells): boolean {
  const fillsGap = row.some((cell, position) => isFilled(cell) && !isFilled(header[position]))
  return (
    fillsGap &&
    !isFilled(row[0]) &&
    isFilled(header[0]) &&
    row.filter(isFilled).length > 1 &&
    !row.some(isValue) &&
    next.some(isValue)
  )
}

const totalWord =
  /^((grand |sub-?)?totals?|(gesamt|zwischen)?summe|gesamt|итого?|всего|общий итог)(:?$|[ :])/i
/** These can also be names or ordinary words. */
const possibleTotalWord =
  /^(sum|summa|suma|totale?s?|totaal|sous-total|sub total|razem|合計|合计|总计)(:?$|[ :(])/i

/** A longer label, such as "Total sales", counts only if all other cells are numbers or dates. */
export function totalLabel(cells: Cells): string | undefined {
  const label = cells.find(isFilled)?.trim() ?? ''
  const word = totalWord.exec(label)?.[0]
  if (word === undefined && !possibleTotalWord.test(label)) return undefined
  return word === label || cells.filter(isFilled).slice(1).every(isValue) ? label : undefined
}

/** Printed and concatenated tables repeat their header. */
export function repeatsHeader(cells: Cells, header: Cells): boolean {
  const matches = (cell: string | null, position: number): boolean =>
    (cell ?? '').trim() === (cells[position] ?? '').trim()
  return header.every(matches) && header.filter(isFilled).length > 1
}
