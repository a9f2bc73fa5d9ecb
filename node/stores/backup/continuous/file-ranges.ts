// Works out which objects make up a shipped file.
import type { ShippedFile } from './archive.ts'

export interface FileRange {
  readonly prefix: string
  readonly from: number
  readonly to: number
  readonly isMissing: boolean
}

export function nameOfRange({ prefix, from, to }: FileRange): string {
  return `${prefix}${from}-${to}`
}

/**
 * Consecutive ranges from the start of the file. The last may reach beyond its end.
 * @param names the objects below the file's prefix
 */
export function rangesOf(
  { prefix, bytes }: Pick<ShippedFile, 'prefix' | 'bytes'>,
  names: Iterable<string>,
): FileRange[] {
  // An upload that was repeated leaves a shorter object with the same start.
  const ends = new Map<number, number>()
  for (const name of names) {
    const [from = 0, to = 0] = name.slice(prefix.length).split('-').map(Number)
    if (to > (ends.get(from) ?? from)) ends.set(from, to)
  }
  const starts = [...ends.keys()].toSorted((a, b) => a - b)
  const nextStart = (after: number): number => starts.find((start) => start > after) ?? bytes
  const ranges: FileRange[] = []
  for (let from = 0; from < bytes;) {
    const to = ends.get(from) ?? nextStart(from)
    ranges.push({ prefix, from, to, isMissing: !ends.has(from) })
    from = to
  }
  return ranges
}
