// Reads tables with the headers of Neo4j's import tool (`:ID`, `:START_ID`) and of Gremlin's bulk loader (`~id`,
// `~from`). A column such as `age:int` has its declared type, and any other is text.
import { declaredTypeOf } from './declarations.ts'
import type { TableDeclarations } from './declarations.ts'
import type { Row, RowKind } from '../files/record.ts'
import type { Columns } from './columns.ts'

type Role = 'id' | 'label' | 'from' | 'to' | 'ignore'

interface Column {
  /** The property that it gives. Empty for none. */
  readonly name: string
  readonly role: Role | undefined
  readonly type: string
  /** Starts the IDs of a Neo4j ID space, whose values need only be unique within it. */
  readonly prefix: string
  readonly isList: boolean
}

const roles = new Map<string, Role>([
  ['~id', 'id'],
  ['~label', 'label'],
  ['~from', 'from'],
  ['~to', 'to'],
  ['id', 'id'],
  ['label', 'label'],
  ['type', 'label'],
  ['start_id', 'from'],
  ['end_id', 'to'],
  ['ignore', 'ignore'],
])
const valueTypes =
  /^(byte|short|int|long|float|double|bool|boolean|char|string|date|(local)?(date)?time|duration|point)$/

const isInteger = (type: string): boolean => /^(byte|short|int|long)$/.test(type)

export const isDeclaredKey = (cell: string): boolean =>
  /:(ID|START_ID)($|[({])/.test(cell) || /^[~:](id|from|start_id)\b/i.test(cell)

export class DeclaredColumns implements Columns {
  readonly isExact: boolean = false
  readonly names: readonly string[]
  readonly #columns: Column[]
  readonly #isEdges: boolean
  readonly #hasType: boolean
  /** From an option such as `:ID{label:Person}`. */
  readonly #labels: string[]
  readonly #withLongIntegers = new Set<string>()

  constructor(header: readonly string[], declared: TableDeclarations) {
    const columns = header.map((cell, index) => {
      const column = parseColumn(cell || `column ${index + 1}`)
      return Object.assign(column, { type: declaredTypeOf(declared, column.name) ?? column.type })
    })
    const keys = columns.flatMap(({ name, role = '' }) => [
      name,
      /^(id|from|to)$/.test(role) ? `:${role}` : '',
    ])
    const repeated = keys.find((key, index) => key !== '' && keys.indexOf(key) < index)
    if (repeated !== undefined) throw new Error(`the column "${repeated}" appears twice`)
    this.#columns = columns
    this.names = columns.map(({ name }) => name)
    this.#labels = header.flatMap((cell) => /:ID\b.*[{, ]label: *['"]?([^,}'"]+)/i.exec(cell)?.[1] ?? [])
    this.#isEdges = columns.some(({ role }) => role === 'from' || role === 'to')
    this.#hasType =
      declared.type !== undefined || this.#labels.length > 0 || columns.some(({ role }) => role === 'label')
  }

  kindOf(): RowKind {
    return this.#isEdges ? ['from', 'to'] : 'node'
  }

  read(cells: readonly string[]): Row {
    const keys: Partial<Record<Role, string>> = {}
    const labels = [...this.#labels]
    const values: [string, unknown][] = []
    for (const [index, column] of this.#columns.entries()) {
      const [cell, { name, role, prefix, isList }] = [cells[index], column]
      if (!cell) continue
      if (isInteger(column.type) && Math.abs(Number(cell)) > Number.MAX_SAFE_INTEGER)
        this.#withLongIntegers.add(name)
      if (role === 'label') labels.push(...(this.#isEdges ? [cell] : itemsOf(cell)))
      else if (role !== undefined) keys[role] = prefix + cell
      if (name !== '')
        values.push([
          name,
          isList ? itemsOf(cell).map((item) => declaredValueOf(column, item)) : declaredValueOf(column, cell),
        ])
    }
    const [{ id, from, to }, [type, ...tags], properties] = [
      keys,
      new Set(labels),
      Object.fromEntries(values),
    ]
    if (this.#isEdges)
      return { from, to, type, properties: id === undefined ? properties : { id, ...properties } }
    if (id === undefined) throw new Error('its ID is empty')
    const title = [/^title$/i, /^name$/i]
      .map((wanted) => values.find(([name]) => wanted.test(name))?.[1])
      .find((value) => typeof value === 'string')
    return { id, type, title, tags, properties }
  }

  notes(): string[] {
    const notes = [...this.#withLongIntegers].map(
      (name) =>
        `some integers in the column "${name}" stay text, because they have more digits than a number can keep`,
    )
    if (this.#hasType) return notes
    const result = this.#isEdges ? 'edges have the type "related"' : 'nodes have the type "note"'
    return [
      ...notes,
      `no column gives a label or a type, so its ${result}; to keep tables apart, pass --type NAME or --type '{file}'`,
    ]
  }
}

function parseColumn(cell: string): Column {
  const plain = {
    name: cell.replaceAll('\\:', ':'),
    role: undefined,
    type: 'string',
    prefix: '',
    isList: false,
  }
  if (cell.startsWith('~') && roles.has(cell.toLowerCase()))
    return { ...plain, name: '', role: roles.get(cell.toLowerCase()) }
  const [, name = '', declared, group, list] =
    /^([^{]*)(?<!\\):(\w+)(?:\(([^)]*)\))?(\[\])?(?:\{.*\})?$/.exec(cell) ?? []
  const type = declared?.toLowerCase()
  if (type === undefined) return plain
  const role = roles.get(type)
  if (role !== undefined)
    return { ...plain, name: role === 'id' ? name : '', role, prefix: group ? `${group}/` : '' }
  if (!valueTypes.test(type) || name === '')
    throw new Error(`the column "${cell}" needs a name and a type such as string, int, double or boolean`)
  return { ...plain, name: name.replaceAll('\\:', ':'), type, isList: list !== undefined }
}

function itemsOf(cell: string): string[] {
  return cell.split(/(?<!\\);/).map((item) => item.replaceAll('\\;', ';'))
}

/** Throws if the cell does not have the type. */
export function declaredValueOf({ name, type }: Pick<Column, 'name' | 'type'>, cell: string): unknown {
  if (isInteger(type)) {
    // As in JSON, an integer that a number cannot hold stays text.
    if (/^[+-]?\d+(\.00?)?$/.test(cell)) return Number.isSafeInteger(Number(cell)) ? Number(cell) : cell
    // A spreadsheet may round a long integer to 1.23E+11, so that form counts only if it shows every digit.
    const [, decimals = '', power] = /^[+-]?\d(?:\.(\d+))?e\+?(\d+)$/i.exec(cell) ?? []
    if (decimals.length >= Number(power) && Number.isSafeInteger(Number(cell))) return Number(cell)
  } else if (type === 'float' || type === 'double') {
    if (/^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(cell) && Number.isFinite(Number(cell)))
      return Number(cell)
  } else if (!type.startsWith('bool')) return cell
  else if (/^(true|false)$/i.test(cell)) return cell.toLowerCase() === 'true'
  throw new Error(`the column "${name}" is declared as ${type}, but has the value "${cell.slice(0, 40)}"`)
}
