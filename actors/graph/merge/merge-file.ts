// Merges the text of a file. Only the prose of a note can hold conflict markers; anything else keeps both versions.
import { replaceConflicts, terminated } from './conflict-markers.ts'
import { mergeFilledItem, mergeText } from './merge-text.ts'
import { mergeProperties } from './properties.ts'
import { breaksBlock, hasMarkers, isJson, isPluginNote, isYaml } from './structured.ts'
import type { Region } from './merge-text.ts'
import type { Merged, Sides, Stamps } from './properties.ts'

export function splitMatter(text: string): { matter: string; body: string } {
  const [matter = ''] = /^\n*---[ \t]*\n(?:[^\n]*\n)*?(?:---|\.\.\.)[ \t]*(?:\n|$)/.exec(text) ?? []
  return { matter, body: text.slice(matter.length) }
}

/** Without `stamps`, the result is that of release 0.3.0, which the authors of such edits have seen. */
export function mergeNote(sides: Sides, stamps: Stamps | undefined): Merged {
  const [base, ours, theirs] = [splitMatter(sides[0]), splitMatter(sides[1]), splitMatter(sides[2])]
  const bodySides = [base.body, ours.body, theirs.body] as const
  const bodies: Merged =
    stamps === undefined
      ? [mergeText(...bodySides)]
      : mergeBody(bodySides, isPluginNote(ours.matter + theirs.matter))
  const original = base.matter || (ours.matter && theirs.matter && '---\n---\n')
  const matters = mergeMatter([original, ours.matter, theirs.matter], stamps)
  const [text, rival] = [joinNote(matters[0], bodies[0]), joinNote(matters.at(-1), bodies.at(-1))]
  return text === rival ? [text] : [text, rival]
}

const joinNote = (matter = '', body = ''): string => (body === '' ? matter : terminated(matter) + body)
const isMatter = (text = ''): boolean => splitMatter(text).body === '' && isYaml(text)

function mergeMatter(sides: Sides, stamps: Stamps | undefined): Merged {
  if (stamps !== undefined && new Set(sides).size === sides.length) {
    const merged = mergeProperties(sides, stamps, (lines) => mergeChecked(lines, isYaml, mergeAppendedItems))
    if (merged?.every(isMatter) === true) return merged
  }
  return mergeChecked(sides, isMatter, mergeAppendedItems)
}

/** `isData` means that a program reads the whole body. */
function mergeBody([base, ours, theirs]: Sides, isData: boolean): Merged {
  const merged = mergeText(base, ours, theirs, mergeFilledItem)
  if (merged === ours || merged === theirs) return [merged]
  const isBroken = (text = ''): boolean => breaksBlock(text, [ours, theirs])
  if (isData) return hasMarkers(merged) || isBroken(merged) ? [ours, theirs] : [merged]
  if (!isBroken(merged)) return [merged]
  // Both versions get the edits that do not conflict, unless that would decide an earlier conflict.
  const versions: Merged = [
    replaceConflicts(merged, (found) => found[0]),
    replaceConflicts(merged, (found) => found.at(-1)),
  ]
  return versions.some(isBroken) || [ours, theirs].some(hasMarkers) ? [ours, theirs] : versions
}

export function mergeOtherText(file: string, sides: Sides): Merged {
  return /\.(ya?ml|base)$/i.test(file)
    ? mergeChecked(sides, isYaml, mergeAppendedItems)
    : mergeChecked(sides, isJson)
}

function mergeChecked(
  [base, ours, theirs]: Sides,
  isValid: (text: string) => boolean,
  settle?: typeof mergeAppendedItems,
): Merged {
  const merged = mergeText(base, ours, theirs, settle)
  if (merged === ours || merged === theirs) return [merged]
  const isBroken = hasMarkers(merged) || ([ours, theirs].some(isValid) && !isValid(merged))
  return isBroken ? [ours, theirs] : [merged]
}

/** Both sides have appended to a list on one line, such as `aliases: [a]`. */
function mergeAppendedItems({ base, ours, theirs }: Region): string | undefined {
  const [, start, end = ''] = /^([^\n#]*: \[.+)(\]\r?\n)$/.exec(base.join('')) ?? []
  if (start === undefined) return undefined
  const [mine, other] = [ours, theirs].map((side) =>
    side.startsWith(start) && side.endsWith(end) ? side.slice(start.length, -end.length) : '',
  )
  if (![mine, other].every((added = '') => /^,[^\n"'[{]+$/.test(added))) return undefined
  return [start, ...new Set(`${mine}${other}`.split(',').slice(1))].join() + end
}
