// Finds the files of a pattern that repeat another one.
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { Fault } from 'troupe'
import { quoteName, scaleOf, scan } from '../../data/columns.ts'
import { Workspace } from '../../data/workspace.ts'
import { isNamedAsCopy, periodsAmong, stemOf } from '../../definition/file-names.ts'
import { edgeLines, firstLines, headRows } from './edge-lines.ts'
import { alertOfLostFiles, alertOfOverlaps, headId } from './file-alerts.ts'
import { warnOfPossibleCopies } from './possible-copies.ts'
import { getOrInsert } from '../../../shared/get-or-insert.ts'
import type { Table } from '../../data/columns.ts'
import type { LocalFile, ReadFile } from '../combine-files.ts'
import type { ReadContext } from '../connector.ts'
import type { SeriesFile } from './bad-files.ts'
import type { EdgeLines } from './edge-lines.ts'
import type { Edges, SeriesPosition } from './file-alerts.ts'

/** Files in one series. */
const seriesFilesMax = 5_000

interface Content extends LocalFile, Edges, EdgeLines {
  /** A file that is equal for equal rows, apart from line ends. */
  readonly rowsPath: string
}

interface Comparison {
  readonly isSeries: boolean
  /** The source has `onlyNew`, which excludes `series`. */
  readonly readsOnlyNew: boolean
  readonly isText: boolean
  readonly encodingOf: (name: string) => string | undefined
  readonly usesNames: boolean
  /** A cursor remembers each row with the name of its file, and would deliver it again under another name. */
  readonly keepsNames: boolean
  readonly read: ReadFile
}

interface ComparedFiles {
  readonly counted: readonly LocalFile[]
  /** Only files of one period can repeat each other. */
  readonly periodOf: (name: string) => string
  readonly position?: SeriesPosition
  /** All files of a series, including the copies. */
  readonly series?: readonly (SeriesFile & { readonly id: string })[]
  /** By their current names, the names under which earlier runs have delivered files. */
  readonly formerNames?: ReadonlyMap<string, string> | undefined
}

/**
 * A series leaves out its copies, and any other pattern those that are named as copies. An equal file under another
 * name may be another shop's, so it is counted there, with a warning. Throws `value-ambiguous`.
 */
export async function compareFiles(
  files: readonly LocalFile[],
  { isSeries, readsOnlyNew, isText, encodingOf, usesNames, keepsNames, read }: Comparison,
  context: ReadContext,
): Promise<ComparedFiles> {
  const { workspace } = context
  const remembersFiles = isSeries || (keepsNames && !readsOnlyNew)
  if (!remembersFiles && files.length === 1) return { counted: files, periodOf: () => '' }
  if (isSeries && files.length > seriesFilesMax)
    throw new Fault(
      'option-invalid',
      `A series has at most ${seriesFilesMax} files, but ${files.length} match`,
      {
        hint: 'Merge the older files, or use a narrower pattern.',
      },
    )
  await using scratch = new Workspace({ signal: workspace.signal, parent: workspace.folder })
  const contents: Content[] = []
  for (const file of files) {
    // A workbook that is saved again has other bytes.
    const table = isSeries && !isText ? (await read(file, scratch)).table : undefined
    const edges = table
      ? { head: (await scratch.rows(table, headRows)).map((row) => JSON.stringify(row)), tail: [] }
      : await (isSeries ? edgeLines(file.path, encodingOf(file.name)) : firstLines(file.path))
    contents.push({ ...file, ...edges, rowsPath: table?.file ?? file.path })
  }
  const stored = (remembersFiles ? context.position : undefined) ?? {}
  const known = withCurrentIds(stored as SeriesPosition, contents)
  // Where the pipeline uses the names, only files of one period can repeat each other.
  const periodOf = usesNames
    ? periodsAmong([...files.map(({ name }) => name), ...Object.keys(known)])
    : (): string => ''
  const copies = await findCopies(contents, periodOf, async (file) =>
    digestOf(isSeries && isText ? await valuesOf((await read(file, scratch)).table, scratch) : file.rowsPath),
  )
  const { once = [], twice = [] } = Object.groupBy(copies, (pair) =>
    isSeries || pair.some(({ name }) => isNamedAsCopy(name)) ? 'once' : 'twice',
  )
  const advice = readsOnlyNew ? '' : '; set series to true to count it once'
  for (const [outcome, found] of [
    ['once', once],
    [`twice${advice}`, twice],
  ] as const) {
    const pairs = found.map(([copy, original]) => `${copy.name} of ${original.name}`)
    if (pairs.length > 0)
      workspace.warn(`A copy of a file is counted ${outcome}: ${pairs.toReversed().join(', ')}`)
  }
  const leftOut = new Set(once.map(([copy]) => copy.name))
  const kept = files.filter(({ name }) => !leftOut.has(name))
  // A source that reads only new files takes a second download with other rows for a further delivery.
  if (isSeries || (!readsOnlyNew && !keepsNames)) refuseRivals(contents, copies, periodOf, isSeries)
  if (!remembersFiles) return { counted: kept, periodOf }
  const counted = contents.filter((file) => !copies.has(file))
  const formerNames = keepsNames ? formerNamesOf(counted, known, periodOf) : undefined
  if (formerNames !== undefined) {
    // A series delivers a renamed file under its former name, so the cursor recognizes the rows.
    const arrived = counted
      .map(({ name }) => name)
      .filter((name) => known[name] === undefined && !(isSeries && formerNames.has(name)))
    const earlier = {
      arrived,
      wasRead: (name: string) => known[name] !== undefined,
      seemsRenamed: (name: string) => formerNames.has(name),
      mayHaveForgotten: context.position !== undefined,
    }
    warnOfPossibleCopies(arrived, earlier, workspace)
  }
  if (!isSeries) {
    const latest = contents.slice(-seriesFilesMax)
    const position = Object.fromEntries(latest.map((file) => [file.name, headId(file)]))
    return { counted: kept, periodOf, position }
  }
  const position = Object.fromEntries(
    counted.map((file) => [formerNames?.get(file.name) ?? file.name, headId(file)]),
  )
  alertOfLostFiles(known, contents, periodOf, context)
  // `x_16_old` and `x_16_final` may be two versions, or two subjects like `x_16_north` and `x_16_south`.
  const overlapGroupOf = (name: string): string => periodOf(name).replace(/(?<=\d)\D+$/, '')
  alertOfOverlaps(counted, known, overlapGroupOf, workspace)
  const series = contents.map((file) => ({
    name: file.name,
    id: headId(file),
    isKnown: known[file.name] === headId(file),
    original: (copies.get(file) ?? file).name,
  }))
  return { counted, periodOf, position, series, formerNames }
}

/** Finds the files that stand for an earlier one, such as a copy whose original is gone. */
function formerNamesOf(
  counted: readonly Content[],
  known: SeriesPosition,
  periodOf: (name: string) => string,
): Map<string, string> {
  const names = new Set(counted.map(({ name }) => name))
  const replaced = Map.groupBy(
    Object.keys(known).filter((name) => !names.has(name)),
    (name) => `${known[name]} ${periodOf(name)}`,
  )
  const formerNames = new Map<string, string>()
  for (const file of counted.filter(({ name }) => known[name] === undefined)) {
    const former = replaced.get(`${headId(file)} ${periodOf(file.name)}`)?.shift()
    if (former !== undefined) formerNames.set(file.name, former)
  }
  return formerNames
}

/** Earlier releases have stored the id of a file's unconverted bytes. */
function withCurrentIds(known: SeriesPosition, files: readonly Content[]): SeriesPosition {
  const ids = new Map(
    files.flatMap(({ head, unconvertedHead }) =>
      unconvertedHead === undefined ? [] : [[headId({ head: unconvertedHead }), headId({ head })] as const],
    ),
  )
  return Object.fromEntries(Object.entries(known).map(([name, id]) => [name, ids.get(id) ?? id]))
}

/** Maps each copy to its original, which has the shortest name. Only files that begin alike are read to their ends. */
async function findCopies(
  files: readonly Content[],
  periodOf: (name: string) => string,
  digest: (file: Content) => Promise<string>,
): Promise<Map<Content, Content>> {
  const copies = new Map<Content, Content>()
  for (const alike of Map.groupBy(
    files.filter(({ head }) => head.length > 0),
    (file) => `${headId(file)} ${periodOf(file.name)}`,
  ).values()) {
    if (alike.length === 1) continue
    const originals = new Map<string, Content>()
    for (const file of alike.toSorted((a, b) => a.name.length - b.name.length)) {
      const original = getOrInsert(originals, await digest(file), file)
      if (original !== file) copies.set(file, original)
    }
  }
  return copies
}

/** A file of the table's values, in which 10.50 and 10.5 are equal. */
async function valuesOf(table: Table, scratch: Workspace): Promise<string> {
  const list = table.columns.map(({ name, type }) => {
    const text = `${quoteName(name)}::VARCHAR`
    return `${scaleOf(type) > 0 ? `rtrim(rtrim(${text}, '0'), '.')` : text} AS ${quoteName(name)}`
  })
  return (await scratch.table(`SELECT ${list.join(', ')} FROM ${scan(table)}`)).file
}

/** Text is compared without its byte order mark and the spelling of its line ends. */
export async function digestOf(path: string): Promise<string> {
  const digest = createHash('sha256')
  let last = ''
  for await (const chunk of createReadStream(path, 'latin1') as AsyncIterable<string>) {
    digest.update(last, 'latin1')
    last =
      chunk.includes('\0') || path.endsWith('.parquet') ? chunk : chunk.replaceAll(/^\xEF\xBB\xBF|\r/g, '')
  }
  return digest.update(last.trimEnd(), 'latin1').digest('hex')
}

/** `sales_16 (1).csv` beside `sales_16.csv` may correct it or add to it, and only the user knows which. */
function refuseRivals(
  files: readonly Content[],
  copies: ReadonlyMap<Content, Content>,
  periodOf: (name: string) => string,
  isSeries: boolean,
): void {
  const byStem = new Map(files.map((file) => [stemOf(file.name), file]))
  const named = [...byStem]
  // Two downloads are rivals even if the first one is gone.
  for (const [stem, file] of named) getOrInsert(byStem, stem.replace(/ ?\(\d+\)$/, ''), file)
  const originalOf = (file: Content): Content => copies.get(file) ?? file
  for (const [stem, file] of named) {
    if (!isSeries && !isNamedAsCopy(file.name)) continue
    for (const { index } of stem.matchAll(/(?<=\d.*)\D/g)) {
      const rival = byStem.get(stem.slice(0, index))
      if (rival === undefined || originalOf(rival) === originalOf(file)) continue
      const wasCompared = periodOf(file.name) === periodOf(rival.name)
      throw new Fault(
        'value-ambiguous',
        `${file.name} may be another version of ${rival.name}${wasCompared ? ', and has other rows' : ''}`,
        {
          hint: 'Delete the outdated file. If both count, give both a suffix, such as _part1 and _part2.',
          details: { file: file.name },
        },
      )
    }
  }
}
