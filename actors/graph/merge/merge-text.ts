// Three-way merge of text, by lines and then by the words of a line. Words are never split or joined.
import { formatConflict, segmentsOf, terminated, textConflicts } from './conflict-markers.ts'
import { editsBetween, isBlank, lineEditsBetween, similarity, trim, wordsOf } from './edits.ts'
import type { Edit } from './edits.ts'

/** A checkbox, white space, or a run without either. In scripts without spaces, punctuation ends the run. */
const word = /\[[ xX]\](?=\s)|\s+|[、。，！？；]|[^\s、。，！？；]+/g

const comparedLines = 100
const comparedGroups = 4
const replacedWords = 4

interface SideEdit extends Edit {
  readonly side: number
}

/** A part of the base, and what each side made of it. */
export interface Region {
  readonly base: readonly string[]
  readonly ours: string
  readonly theirs: string
}

/** Equal edits apply once. Edits that overlap become a conflict with both versions, unless `settle` merges them. */
export function mergeText(
  base: string,
  ours: string,
  theirs: string,
  settle?: (region: Region) => string | undefined,
): string {
  if (ours === base || ours === theirs) return theirs
  if (theirs === base) return ours
  const lines = linesOf(base)
  const edits = [ours, theirs].map((side) => lineEditsBetween(lines, linesOf(side)))
  let merged = regionsOf(lines, edits, (a, b) => overlaps(a, b) || losesParent(lines, a, b))
    .map(
      (region) =>
        mergeUncontested(region) ??
        mergeInsertions(region, base === '') ??
        settle?.(region) ??
        mergeWords(region) ??
        formatConflict([region.ours, region.theirs]),
    )
    .join('')
  const isReplaced = [ours, theirs].some((side) => replaces(side, base))
  if ((isReplaced && textConflicts(merged).length === 0) || repeatsMovedLine(lines, [ours, theirs], merged))
    merged = conflictBetween(linesOf(ours), linesOf(theirs))
  return isTerminated(isTerminated(ours) === isTerminated(base) ? theirs : ours)
    ? merged
    : merged.replace(/\n$/, '')
}

const isTerminated = (text: string): boolean => terminated(text) === text

function linesOf(text: string): string[] {
  return segmentsOf(text).map(({ raw }) => raw)
}

/** Whether it is another text altogether, as when a file name is used again. An edit of the base may not fit it. */
function replaces(side: string, base: string): boolean {
  const words = wordsOf(base)
  return words.size >= replacedWords && words.intersection(wordsOf(side)).size < words.size / 5
}

/** Whether `b` adds to a section or an outline item that `a` has removed or moved. */
function losesParent(base: readonly string[], a: Edit, b: Edit): boolean {
  const added = b.tokens.find((line) => !isBlank(line))
  if (added === undefined || b.start !== b.end || a.end !== b.start) return false
  const isParent = (line: string): boolean => !isBlank(line) && depthOf(line) < depthOf(added)
  return base.slice(a.start, a.end).some(isParent) && !a.tokens.some(isParent)
}

/** Headings rank above all other lines, which rank by their indentation. */
function depthOf(line: string): number {
  const level = /^#{1,6}(?= )/.exec(line)?.[0].length
  return level === undefined ? line.search(/\S/) : level - 7
}

const countsOf = (lines: readonly string[]): Map<string, string[]> => Map.groupBy(lines, (line) => line)

/** Both sides have moved a line, to different places. */
function repeatsMovedLine(base: readonly string[], sides: readonly string[], merged: string): boolean {
  const [before, others] = [countsOf(base), sides.map((side) => countsOf(linesOf(side)))]
  return countsOf(linesOf(merged))
    .entries()
    .some(([line, { length }]) => {
      const count = before.get(line)?.length ?? Infinity
      return (
        length > count && !isBlank(line) && others.every((side) => (side.get(line)?.length ?? 0) <= count)
      )
    })
}

/** One conflict from the first difference to the last. */
function conflictBetween(ours: readonly string[], theirs: readonly string[]): string {
  const { start, end, tokens } = trim(ours, { start: 0, end: ours.length, tokens: theirs })
  if (start === end && tokens.length === 0) return ours.join('')
  const conflict = formatConflict([ours.slice(start, end).join(''), tokens.join('')])
  return ours.toSpliced(start, end - start, conflict).join('')
}

function mergeUncontested({ base, ours, theirs }: Region): string | undefined {
  const original = base.join('')
  if (ours === original || ours === theirs) return theirs
  return theirs === original ? ours : undefined
}

/** Lines that both sides add at one place all remain, unless they are two versions of one passage or note. */
function mergeInsertions({ base, ours, theirs }: Region, isWholeText: boolean): string | undefined {
  if (base.length > 0) return undefined
  if (`\n${ours}`.includes(`\n${theirs}`)) return ours
  if (`\n${theirs}`.includes(`\n${ours}`)) return theirs
  return isWholeText || resemble(linesOf(ours), linesOf(theirs)) ? undefined : ours + theirs
}

/** Both sides have filled in a template's empty list item, so each has added an item. */
export function mergeFilledItem({ base, ours, theirs }: Region): string | undefined {
  const [, bullet] = /^([ \t]*[-*+])(?: \[ \])? *\n$/.exec(base.join('')) ?? []
  const isFilled = (side: string): boolean =>
    side.startsWith(`${bullet} `) && !/^[ \t]*[-*+](?: \[.\])? *\n/.test(side)
  if (bullet === undefined || ![ours, theirs].every(isFilled)) return undefined
  return mergeInsertions({ base: [], ours, theirs }, false)
}

/** Only within one line: across lines, a word diff could move an edit to another line. */
function mergeWords({ base, ours, theirs }: Region): string | undefined {
  const [line] = base
  if (line === undefined || base.length > 1) return undefined
  if ([line, ours, theirs].some((text) => textConflicts(text).length > 0)) return undefined
  const words = line.match(word) ?? []
  const edits = [ours, theirs].map((side) => editsBetween(words, side.match(word) ?? []))
  const parts = regionsOf(words, edits, (a, b) => b.start <= a.end).map(mergeUncontested)
  return parts.includes(undefined) ? undefined : parts.join('')
}

function overlaps(a: Edit, b: Edit): boolean {
  return b.start < a.end || (a.start === b.start && a.end === b.end)
}

/** Cuts the base into regions, so that edits that collide are in the same one. */
function regionsOf(base: readonly string[], sides: Edit[][], collide: typeof overlaps): Region[] {
  const edits = sides
    .flatMap((found, side) => found.map((edit): SideEdit => ({ ...edit, side })))
    .toSorted((a, b) => a.start - b.start || a.end - b.end)
  const groups: { start: number; end: number; edits: SideEdit[] }[] = []
  for (const edit of edits) {
    const recent = groups.slice(-comparedGroups)
    const first = recent.findIndex((group) =>
      group.edits
        .filter(({ side }) => side !== edit.side)
        .slice(-comparedGroups)
        .some((other) => collide(other, edit) || mayRepeat(base, other, edit)),
    )
    const joined = first < 0 ? [] : groups.splice(first - recent.length)
    groups.push({
      start: joined[0]?.start ?? edit.start,
      end: Math.max(edit.end, joined.at(-1)?.end ?? 0),
      edits: [...joined.flatMap((group) => group.edits), edit],
    })
  }
  const region = (start: number, end: number, inside: SideEdit[]): Region => {
    const textOf = (side: number): string => {
      let [text, position] = ['', start]
      for (const edit of inside.filter((each) => each.side === side)) {
        text += base.slice(position, edit.start).join('') + edit.tokens.join('')
        position = edit.end
      }
      return text + base.slice(position, end).join('')
    }
    return { base: base.slice(start, end), ours: textOf(0), theirs: textOf(1) }
  }
  return [
    ...groups.flatMap((group, index) => [
      region(groups[index - 1]?.end ?? 0, group.start, []),
      region(group.start, group.end, group.edits),
    ]),
    region(groups.at(-1)?.end ?? 0, base.length, []),
  ]
}

/** Next to blank or repeated tokens, two diffs can place the same edit differently. It must not apply twice. */
function mayRepeat(base: readonly string[], a: Edit, b: Edit): boolean {
  const removed = ({ start, end }: Edit): string[] => base.slice(start, end)
  const hasInsertion = [a, b].some(({ start, end, tokens }) => tokens.length > end - start)
  const addSame = (hasInsertion ? resemble : shareToken)(a.tokens, b.tokens)
  if (!addSame && !shareToken(removed(a), removed(b))) return false
  const changed = new Set([a.tokens, b.tokens, removed(a), removed(b)].flat())
  return base.slice(a.end, b.start).every((token) => isBlank(token) || changed.has(token))
}

const wordSets = (tokens: readonly string[]): Set<string>[] =>
  tokens
    .slice(0, comparedLines)
    .map(wordsOf)
    .filter(({ size }) => size > 0)

function shareToken(a: readonly string[], b: readonly string[]): boolean {
  const known = new Set(a)
  return b.some((token) => !isBlank(token) && known.has(token))
}

/** Whether both have the same line, or lines of which one looks like a rewording of the other. */
function resemble(a: readonly string[], b: readonly string[]): boolean {
  if (shareToken(a, b)) return true
  const others = wordSets(b)
  return wordSets(a).some((one) =>
    others.some((other) => one.isSubsetOf(other) || other.isSubsetOf(one) || similarity(one, other) >= 0.5),
  )
}
