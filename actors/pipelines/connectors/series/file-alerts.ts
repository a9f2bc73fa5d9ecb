// Reports the files that a series has lost, those that overlap and those without a footer, in one line for each kind.
import { hash } from 'node:crypto'
import { fileList } from '../../definition/file-names.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { ReadContext } from '../connector.ts'
import type { SeriesFile } from './bad-files.ts'

/** The `headId` of each file that a run has counted. */
export type SeriesPosition = Readonly<Record<string, string>>

export interface Edges {
  readonly name: string
  /** The first rows. */
  readonly head: readonly string[]
  /** The last rows of a text file. */
  readonly tail: readonly string[]
}

type PeriodOf = (name: string) => string

export const headId = ({ head }: Pick<Edges, 'head'>): string =>
  hash('sha256', head.join('\n'), 'base64url').slice(0, 12)

/** @param files includes the copies */
export function alertOfLostFiles(
  known: SeriesPosition,
  files: readonly Edges[],
  periodOf: PeriodOf,
  { workspace, isAccumulated }: ReadContext,
): void {
  const filled = new Set(files.filter(({ head }) => head.length > 0).map(({ name }) => name))
  // Many files may begin alike, so only a new file can be a renamed one, and it accounts for one former file.
  const arrivals = Map.groupBy(
    files.filter((file) => known[file.name] !== headId(file)),
    (file) => `${headId(file)} ${periodOf(file.name)}`,
  )
  const lost = []
  for (const [name, id] of Object.entries(known)) {
    if (filled.has(name) || id === headId({ head: [] })) continue
    if (arrivals.get(`${id} ${periodOf(name)}`)?.pop() === undefined) lost.push(name)
  }
  const effect =
    isAccumulated === true
      ? 'their rows stay only in a target that is appended to or upserted'
      : 'their rows have left the result'
  if (lost.length > 0)
    workspace.alertOfLoss(`Files of the last run are gone or empty, and ${effect}: ${fileList(lost)}`)
}

/** An export that begins or ends with the rows of another file is cumulative, or corrects it. Two `known` files only warn. */
export function alertOfOverlaps(
  files: readonly Edges[],
  known: SeriesPosition,
  periodOf: PeriodOf,
  workspace: Workspace,
): void {
  const periods = Map.groupBy(files, ({ name }) => periodOf(name))
  const overlaps = periods.values().flatMap(overlapsOf)
  const byReport = Map.groupBy(overlaps, ({ file, owner }) =>
    [file, owner].every((each) => known[each.name] === headId(each)) ? 'warn' : 'alert',
  )
  for (const [report, [first, ...rest]] of byReport) {
    if (first === undefined) continue
    const { file, verb, owner } = first
    const others = [...new Set(rest.map((overlap) => overlap.file.name))].filter((name) => name !== file.name)
    const more = others.length === 0 ? '' : `. Other files overlap too: ${fileList(others.toReversed())}`
    workspace[report](
      `${file.name} ${verb} with rows of ${owner.name}, and both files are counted; delete one if it is outdated${more}`,
    )
  }
}

function* overlapsOf(
  files: readonly Edges[],
): Generator<{ file: Edges; verb: string; owner: Edges }, undefined> {
  const owners = new Map<string, Edges>()
  for (const file of files) {
    const { head, tail } = file
    for (const [verb, edge] of Object.entries({ begins: head, ends: tail }))
      for (const [owner, rows] of Map.groupBy(edge, (row) => owners.get(row)))
        if (owner !== undefined && rows.length > 1 && rows.length >= edge.length / 2)
          yield { file, verb, owner }
    for (const row of [...head, ...tail]) owners.set(row, file)
  }
}

/** Names the new files that lack the footer, unless most of the known ones lack it too. */
export function warnOfMissingFooters(
  files: readonly SeriesFile[],
  withoutFooter: ReadonlySet<string>,
  workspace: Workspace,
): void {
  const lacking = (some: readonly SeriesFile[]): string[] =>
    some.map(({ name }) => name).filter((name) => withoutFooter.has(name))
  const { known = [], arrived = [] } = Object.groupBy(files, ({ isKnown }) => (isKnown ? 'known' : 'arrived'))
  const names = lacking(arrived)
  if (names.length > 0 && lacking(known).length <= known.length / 2)
    workspace.warn(
      `A file does not end in a total or a note, so its last row is read as data: ${fileList(names)}`,
    )
}
