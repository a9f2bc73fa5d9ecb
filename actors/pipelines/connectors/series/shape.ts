// A source of files keeps the shape of its accepted runs. An export that fails halfway often ends in an error message
// with all its separators, which no list of words can recognize, but which changes that shape.
// The messages name columns and places, and quote no data, because alerts include them.
import { familyOf, quoteName, scan } from '../../data/columns.ts'
import { isBlank } from '../../data/notations.ts'
import { hasUnknownColumns } from '../../data/records.ts'
import { fileList } from '../../definition/file-names.ts'
import { placeOf } from './odd-values.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { FileTable } from '../combine-files.ts'
import type { FindLine } from './odd-values.ts'

/** Names of columns, in lower case. */
export interface Shape {
  readonly numbers: readonly string[]
  readonly dates: readonly string[]
  /** Every row has had a value in these. */
  readonly filled: readonly string[]
  /** Some row has had none in these. */
  readonly sparse: readonly string[]
}

interface Reading {
  /** Has the rows of `parts` in their order. */
  readonly all: Table
  readonly parts: readonly FileTable[]
  /** By column, where the value is that has turned it into text. */
  readonly oddPlaces: ReadonlyMap<string, string>
  readonly findLine: FindLine
  /** The reading has every row that counts, so the rows of corrected files are no longer part of the shape. */
  readonly isWhole: boolean
}

const keyOf = ({ name }: Column): string => name.toLowerCase()
const lacks = ({ name, type }: Column): string =>
  type === 'VARCHAR' ? isBlank(quoteName(name), ['']) : `${quoteName(name)} IS NULL`

export class ShapeCheck {
  /** That of the earlier runs, and after `check` that of this one. */
  shape: Shape | undefined
  readonly #workspace: Workspace
  readonly #stop: (message: string) => void

  /** @param stop throws, unless the run has been accepted */
  constructor(workspace: Workspace, shape: Shape | undefined, stop: (message: string) => void) {
    this.#workspace = workspace
    this.shape = shape
    this.#stop = stop
  }

  wasTyped(column: Column): boolean {
    const { numbers = [], dates = [] } = this.shape ?? {}
    return [...numbers, ...dates].includes(keyOf(column))
  }

  async check(reading: Reading): Promise<void> {
    const { all } = reading
    if (all.rows === 0 || hasUnknownColumns(all)) return
    const counts = all.columns.map((column) => `count(*) FILTER (${lacks(column)})`)
    const [row = []] = await this.#workspace.query(`SELECT ${counts.join(', ')} FROM ${scan(all)}`)
    const gaps = new Map(all.columns.map((column, index) => [column, Number(row[index])]))
    const used = all.columns.filter((column) => gaps.get(column) !== all.rows)
    if (this.shape !== undefined) {
      this.#checkTypes(used, reading)
      await this.#checkRows(this.shape, reading)
    }
    // A column without any value in this run keeps its kind.
    const ofFamily = (family: string, earlier: readonly string[] = []): string[] => [
      ...earlier.filter((name) => !used.some((column) => keyOf(column) === name)),
      ...used.filter(({ type }) => familyOf(type) === family).map(keyOf),
    ]
    const sparse = new Set([
      ...(reading.isWhole ? [] : (this.shape?.sparse ?? [])),
      ...all.columns.filter((column) => gaps.get(column) !== 0).map(keyOf),
    ])
    this.shape = {
      numbers: ofFamily('number', this.shape?.numbers),
      dates: ofFamily('time', this.shape?.dates),
      filled: all.columns.map(keyOf).filter((name) => !sparse.has(name)),
      sparse: [...sparse],
    }
  }

  #checkTypes(used: readonly Column[], { parts, oddPlaces }: Reading): void {
    for (const column of used.filter((each) => each.type === 'VARCHAR' && this.wasTyped(each))) {
      const kind = this.shape?.numbers.includes(keyOf(column)) === true ? 'numbers' : 'dates'
      const place = oddPlaces.get(column.name) ?? fileList(parts.map(({ name }) => name))
      this.#stop(`The column ${quoteName(column.name)} had ${kind}, and would become text (${place})`)
    }
  }

  /** One empty cell is ordinary, so a row must lack all the numbers, and at least two values that were always there. */
  async #checkRows(shape: Shape, { all, parts, findLine }: Reading): Promise<void> {
    const numbers = all.columns.filter((column) => shape.numbers.includes(keyOf(column)))
    const filled = all.columns.filter((column) => shape.filled.includes(keyOf(column)))
    if (filled.length === 0) return
    // Numbers that were optional count as one value together.
    const needed = numbers.length > 0 && !numbers.some((column) => filled.includes(column)) ? 1 : 2
    const missing = filled.map((column) => `(${lacks(column)})::INTEGER`).join(' + ')
    const isOdd = [...numbers.map(lacks), `${missing} >= ${needed}`].join(' AND ')
    const numbered = `(SELECT *, row_number() OVER () AS "$place" FROM ${scan(all)})`
    const odd = await this.#workspace.table(`FROM ${numbered} WHERE ${isOdd} ORDER BY "$place" LIMIT 1`)
    const [row] = await this.#workspace.rows(odd, 1)
    if (row === undefined) return
    const empty = all.columns.filter(({ name }) => (row[name] ?? '') === '')
    const texts = all.columns.filter(({ type }) => type === 'VARCHAR')
    const cells = Object.fromEntries([...texts, ...empty].map(({ name }) => [name, row[name]]))
    const [part, record] = partOf(parts, Number(row['$place']))
    const files = part?.files ?? []
    const own = Object.entries(cells).filter(([name]) =>
      part?.table.columns.some((each) => each.name === name),
    )
    const place =
      (await placeOf(files, Object.fromEntries(own), findLine)) ??
      `${fileList(files.map(({ name }) => name))}, record ${record}`
    const names = empty.filter((column) => numbers.includes(column) || filled.includes(column))
    this.#stop(
      `A row lacks ${names.map(({ name }) => quoteName(name)).join(', ')}, unlike every earlier row (${place})`,
    )
  }
}

/** The part that has the row with this number, and the row's number within it. Both count from 1. */
function partOf(parts: readonly FileTable[], row: number): [FileTable | undefined, number] {
  let left = row
  for (const part of parts) {
    if (left <= part.table.rows) return [part, left]
    left -= part.table.rows
  }
  return [undefined, left]
}
