// Finds the files that stand in a series in place of its data, such as an error message or only a header.
import { Fault } from 'troupe'
import { filledColumns } from '../../data/filled-columns.ts'
import { hasUnknownColumns } from '../../data/records.ts'
import { fileList } from '../../definition/file-names.ts'
import { has } from './file-columns.ts'
import type { Column } from '../../data/columns.ts'
import type { FileTable } from '../combine-files.ts'
import type { ReadContext } from '../connector.ts'

export interface SeriesFile {
  readonly name: string
  /** An earlier successful run has read it with this content. */
  readonly isKnown: boolean
  /** Its own name, unless it is a copy of another file. */
  readonly original: string
}

/**
 * Returns the tables to combine, and the names of the bad files. Throws `rows-missing` for a bad file that no
 * successful run has read, unless this run accepts it.
 * @param isPadded the reader adds the declared columns that a file lacks
 */
export async function withoutBadFiles(
  tables: readonly FileTable[],
  files: readonly SeriesFile[],
  isPadded: boolean,
  { workspace, onMissing, allowsEmpty, drift }: ReadContext,
): Promise<{ tables: FileTable[]; bad: string[] }> {
  const columns = new Map<FileTable, readonly Column[]>()
  for (const each of tables) {
    const { table } = each
    if (hasUnknownColumns(table) || (isPadded && table.rows === 0)) columns.set(each, [])
    else columns.set(each, isPadded ? await filledColumns(workspace, table) : table.columns)
  }
  const knownNames = new Set(files.flatMap(({ name, isKnown }) => (isKnown ? name : [])))
  const filled = tables.filter(({ table }) => table.rows > 0)
  const known = filled.filter((each) => each.files.some(({ name }) => knownNames.has(name)))
  const usual = [
    ...commonestColumns(known.length > 0 ? known : filled, columns),
    // With this policy, an accepted file with other columns is part of the series.
    ...(drift === 'warn' ? known.flatMap((each) => columns.get(each) ?? []) : []),
  ]
  const isForeign = (each: FileTable): boolean => {
    const own = columns.get(each) ?? []
    const hasContent = own.length > 0 || each.table.rows > 0
    return usual.length > 0 && hasContent && !own.some((column) => has(usual, column))
  }
  const filesOf = (some: readonly FileTable[]): SeriesFile[] => {
    const names = new Set(some.flatMap((each) => each.files.map(({ name }) => name)))
    return files.filter(({ original }) => names.has(original))
  }
  const foreign = tables.filter(isForeign)
  const empty = tables.filter((each) => each.table.rows === 0 && !foreign.includes(each))

  function report(bad: readonly SeriesFile[], problem: string, remedy: string): void {
    const names = bad.flatMap(({ name, isKnown }) => (isKnown ? [] : name))
    if (names.length === 0) return
    const message = `${fileList(names)} ${names.length === 1 ? 'has' : 'have'} ${problem}`
    if (onMissing !== 'fail') return workspace.warn(message)
    throw new Fault('rows-missing', message, {
      hint: `The last result is kept. Upload the right file under the same name. If the file is right, use "pipeline rerun --accept", or ${remedy}.`,
    })
  }
  report(filesOf(foreign), 'none of the columns of the series', 'set rename on the source')
  if (allowsEmpty !== true) report(filesOf(empty), 'no rows', 'set allowEmpty on the source')

  const good = filled.filter((each) => drift === 'warn' || !foreign.includes(each))
  const skipped = filesOf(filled.filter((each) => !good.includes(each))).map(({ name }) => name)
  if (skipped.length > 0)
    workspace.warn(`The rows of files with other columns are left out: ${fileList(skipped)}`)
  return {
    tables: good.length > 0 ? good : [...tables],
    bad: filesOf([...foreign, ...empty]).map(({ name }) => name),
  }
}

const rowsOf = (group: readonly FileTable[]): number => group.reduce((sum, { table }) => sum + table.rows, 0)

/** The columns that most rows have. */
function commonestColumns(
  tables: readonly FileTable[],
  columns: ReadonlyMap<FileTable, readonly Column[]>,
): readonly Column[] {
  const groups = Map.groupBy(tables, (each) => JSON.stringify(columns.get(each)?.map(({ name }) => name)))
  const [first] = [...groups.values()].toSorted((a, b) => rowsOf(b) - rowsOf(a))[0] ?? []
  return (first && columns.get(first)) ?? []
}
