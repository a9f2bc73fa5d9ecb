// A source of files keeps the shape of its accepted runs. An export that fails often ends in an error message with all
// its separators, is cut off, starts again or loses a column's values. No list of words can recognize that, but each
// changes the shape. The messages name columns and places, and quote no data, because alerts include them.
import { familyOf, nameList, quoteName, scan } from '../../data/columns.ts'
import { hasUnknownColumns } from '../../data/records.ts'
import { fileList } from '../../definition/file-names.ts'
import { countGaps, lacks, RepeatedRows } from './file-flaws.ts'
import { numbered, placeOfRow } from './file-spans.ts'
import type { Column } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { LocalFile } from '../combine-files.ts'
import type { Flawed } from './file-flaws.ts'
import type { CombinedFiles } from './file-spans.ts'

/** Names of columns are in lower case. What a stored shape lacks is not compared. */
export interface Shape {
  readonly numbers: readonly string[]
  readonly dates: readonly string[]
  /** Every row has had a value in these. */
  readonly filled: readonly string[]
  /** Some row has had none in these. */
  readonly sparse: readonly string[]
  /** For each column of numbers or dates, the highest share of empty cells in one file. */
  readonly gaps?: readonly (readonly [name: string, share: number])[]
  /** The highest share of repeated rows in one file. */
  readonly repeats?: number
  /** Every file has ended in a line break. */
  readonly endsLines?: boolean
}

interface Reading extends CombinedFiles {
  /** By column, where the value is that has turned it into text. */
  readonly oddPlaces: ReadonlyMap<string, string>
  readonly isDeclared: (column: Column) => boolean
  /** Equal rows repeat each other only in files of the same period. */
  readonly periodOf: (name: string) => string
  /** Undefined for a format without lines. */
  readonly endsLine: ((file: LocalFile) => Promise<boolean>) | undefined
  /** The reading has every row that counts, so the rows of corrected files are no longer part of the shape. */
  readonly isWhole: boolean
}

const keyOf = ({ name }: Column): string => name.toLowerCase()

const highestShare = (files: readonly Flawed[]): number =>
  files.reduce((highest, { span, count }) => Math.max(highest, count / span.rows), 0)

/** Twice the accepted share is within the variation of ordinary days, and so are a tenth of the rows, up to ten. */
const isUnusual = ({ span: { rows }, count }: Flawed, acceptedShare: number): boolean =>
  count > 2 * acceptedShare * rows + Math.min(rows / 10, 10)

/** One empty cell is ordinary, unless it is the only one that the file has in the column. */
const hasManyGaps = ({ span, count }: Flawed): boolean => count > 1 || count === span.rows

export class ShapeCheck {
  /** That of the earlier runs, and after `check` that of this one. */
  shape: Shape | undefined
  readonly #workspace: Workspace
  readonly #stop: (message: string) => void
  readonly #comparesValues: boolean
  #problems: string[] = []

  /**
   * @param stop throws, unless the run has been accepted
   * @param comparesValues otherwise a column may change its type or lack values, and the shape only records that
   */
  constructor(
    workspace: Workspace,
    shape: Shape | undefined,
    stop: (message: string) => void,
    comparesValues: boolean,
  ) {
    this.#comparesValues = comparesValues
    this.#workspace = workspace
    this.shape = shape
    this.#stop = stop
  }

  wasTyped(column: Column): boolean {
    const { numbers = [], dates = [] } = this.shape ?? {}
    return [...numbers, ...dates].includes(keyOf(column))
  }

  async check(given: Reading): Promise<void> {
    const reading = { ...given, spans: given.spans.filter(({ rows }) => rows > 0) }
    const { all } = reading
    if (all.rows === 0 || hasUnknownColumns(all)) return
    const counts = all.columns.map((column) => `count(*) FILTER (${lacks(column)})`)
    const [row = []] = await this.#workspace.query(`SELECT ${counts.join(', ')} FROM ${scan(all)}`)
    const gaps = new Map(all.columns.map((column, index) => [column, Number(row[index])]))
    const used = all.columns.filter((column) => gaps.get(column) !== all.rows)
    this.#problems = []
    if (this.shape !== undefined && this.#comparesValues) {
      this.#checkTypes(used, reading)
      await this.#checkRows(this.shape, reading)
    }
    // A column without any value in this run keeps its kind.
    const ofFamily = (family: string, earlier: readonly string[] = []): string[] => [
      ...earlier.filter((name) => !used.some((column) => keyOf(column) === name)),
      ...used.filter(({ type }) => familyOf(type) === family).map(keyOf),
    ]
    const [numbers, dates] = [ofFamily('number', this.shape?.numbers), ofFamily('time', this.shape?.dates)]
    const sparse = new Set([
      ...(reading.isWhole ? [] : (this.shape?.sparse ?? [])),
      ...all.columns.filter((column) => gaps.get(column) !== 0).map(keyOf),
    ])
    const shape = {
      numbers,
      dates,
      filled: all.columns.map(keyOf).filter((name) => !sparse.has(name)),
      sparse: [...sparse],
      gaps: await this.#checkGaps([...numbers, ...dates], reading),
      repeats: await this.#checkRepeats(reading),
      endsLines: await this.#checkEnds(reading),
    }
    // Accepting the run accepts all of them, so the message has them all.
    if (this.#problems.length > 0) this.#stop(this.#problems.join('. '))
    this.shape = shape
  }

  #checkTypes(used: readonly Column[], { spans, oddPlaces, isDeclared }: Reading): void {
    for (const column of used) {
      if (column.type !== 'VARCHAR' || !this.wasTyped(column) || isDeclared(column)) continue
      const kind = this.shape?.numbers.includes(keyOf(column)) === true ? 'numbers' : 'dates'
      const place = oddPlaces.get(column.name) ?? fileList(spans.map(({ file }) => file.name))
      this.#problems.push(
        `The column ${quoteName(column.name)} had ${kind}, and would become text (${place})`,
      )
    }
  }

  /** One empty cell is ordinary, so a row must lack all the numbers, and at least two values that were always there. */
  async #checkRows(shape: Shape, reading: Reading): Promise<void> {
    const { all } = reading
    const numbers = all.columns.filter((column) => shape.numbers.includes(keyOf(column)))
    const filled = all.columns.filter((column) => shape.filled.includes(keyOf(column)))
    if (filled.length === 0) return
    // Numbers that were optional count as one value together.
    const needed = numbers.length > 0 && !numbers.some((column) => filled.includes(column)) ? 1 : 2
    const missing = filled.map((column) => `(${lacks(column)})::INTEGER`).join(' + ')
    const isOdd = [...numbers.map(lacks), `${missing} >= ${needed}`].join(' AND ')
    const expected = all.columns.filter((column) => numbers.includes(column) || filled.includes(column))
    const [found] = await this.#workspace.query(
      `SELECT "$row", ${expected.map(lacks).join(', ')} FROM ${numbered(all)} WHERE ${isOdd} ORDER BY 1 LIMIT 1`,
    )
    if (found === undefined) return
    const [row, ...isEmpty] = found
    const names = nameList(expected.filter((_, index) => isEmpty[index] === 'true'))
    const place = await placeOfRow(this.#workspace, reading, Number(row))
    this.#problems.push(`A row lacks ${names}, unlike every earlier row (${place})`)
  }

  async #checkGaps(typed: readonly string[], reading: Reading): Promise<NonNullable<Shape['gaps']>> {
    const { all, isWhole } = reading
    const accepted = new Map(this.shape?.gaps)
    const shares = new Map(isWhole ? [] : accepted)
    const columns = all.columns.filter((column) => typed.includes(keyOf(column)))
    for (const [column, counts] of await countGaps(this.#workspace, reading, columns)) {
      const name = keyOf(column)
      const files = counts.filter(hasManyGaps)
      shares.set(name, Math.max(shares.get(name) ?? 0, highestShare(files)))
      // A new column has no accepted share, and passes.
      const share = accepted.get(name)
      const odd = files.find((file) => share !== undefined && isUnusual(file, share))
      if (odd === undefined || !this.#comparesValues) continue
      const row = await this.#workspace.value(
        `SELECT min("$row") FROM ${numbered(all)} WHERE "$row" >= ${odd.span.firstRow} AND ${lacks(column)}`,
      )
      const place = await placeOfRow(this.#workspace, reading, Number(row))
      this.#problems.push(
        `The column ${quoteName(column.name)} lacks more values in a file than in the earlier ones: ${odd.count} of ${odd.span.rows} (${place})`,
      )
    }
    return [...shares]
  }

  /** Where rows have been unique, one repeated row is enough. */
  async #checkRepeats(reading: Reading): Promise<number> {
    const accepted = this.shape?.repeats
    const repeated = new RepeatedRows(this.#workspace, reading, reading.periodOf)
    const files = await repeated.count()
    const odd = files.find(
      (file) => accepted !== undefined && (accepted === 0 ? file.count > 0 : isUnusual(file, accepted)),
    )
    if (odd !== undefined) {
      const { row, original } = await repeated.firstIn(odd.span)
      const place = await placeOfRow(this.#workspace, reading, row)
      const originalPlace = await placeOfRow(this.#workspace, reading, original)
      this.#problems.push(
        `A file has more repeated rows than the earlier ones: ${odd.count} of ${odd.span.rows} (${place} equals ${originalPlace})`,
      )
    }
    return Math.max(reading.isWhole ? 0 : (accepted ?? 0), highestShare(files))
  }

  async #checkEnds(reading: Reading): Promise<boolean> {
    const { spans, endsLine, isWhole } = reading
    const accepted = this.shape?.endsLines
    if (endsLine === undefined || (accepted === false && !isWhole)) return false
    for (const { file, firstRow, rows } of spans) {
      if (await endsLine(file)) continue
      if (accepted === true) {
        const place = await placeOfRow(this.#workspace, reading, firstRow + rows - 1)
        this.#problems.push(
          `A file ends without a line break, unlike every earlier file, so it may be cut off (${place})`,
        )
      }
      return false
    }
    return true
  }
}
