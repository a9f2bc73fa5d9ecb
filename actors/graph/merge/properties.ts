// Merges front matter one property at a time, so that a conflict in one property does not affect the others.
import { parse } from 'yaml'

export type Sides = readonly [base: string, ours: string, theirs: string]
/** The merged text, or the two versions. */
export type Merged = [text: string, rival?: string]

/** Properties that record the time of a save. Two values of a stamp are no conflict: the later one wins. */
export interface Stamps {
  readonly names: ReadonlySet<string>
  /** Decides between times in a notation that cannot be compared, such as 03/04/2026. */
  readonly isOursSavedLater: boolean
}

const keyPattern = /^(?![\s#]|- )("[^"\n]*"|'[^'\n]*'|[^\n]+?)[ \t]*:(?=\s)/
/** Keys for the lines before the first property and for the closing line. No property has a line break in its name. */
const [opening, closing] = ['\nopening', '\nclosing']

/** Undefined if a side repeats a key. Two versions differ only in the contested properties, and in their order. */
export function mergeProperties(
  sides: Sides,
  stamps: Stamps,
  mergeLines: (sides: Sides) => Merged,
): Merged | undefined {
  const [base, ours, theirs] = sides.map(linesByProperty)
  if (base === undefined || ours === undefined || theirs === undefined) return undefined
  const merged = new Map<string, Merged>()
  for (const key of new Set([...ours.keys(), ...theirs.keys()])) {
    const lines = withoutReformatting([base.get(key) ?? '', ours.get(key) ?? '', theirs.get(key) ?? ''])
    merged.set(key, mergeLines(withSharedKey(stamps.names.has(key) ? withLaterStamp(lines, stamps) : lines)))
  }
  const [ourOrder, theirOrder] = [orderOf(ours, theirs), orderOf(theirs, ours)]
  const textOf = (order: string[], version: 0 | -1): string =>
    order.map((key) => merged.get(key)?.at(version)).join('')
  if (merged.values().some(({ length }) => length > 1)) return [textOf(ourOrder, 0), textOf(theirOrder, -1)]
  return [textOf(sharedKeys(base, ours) === sharedKeys(ours, base) ? theirOrder : ourOrder, 0)]
}

/** Takes two values as YAML or JSON. Undefined if one of them cannot be a time. */
export function laterStamp(ours: string, theirs: string, { isOursSavedLater }: Stamps): string | undefined {
  if (![ours, theirs].every((value) => /^[^[{]*\d/.test(value))) return undefined
  const [mine, other] = [timeOf(ours), timeOf(theirs)]
  return (mine === undefined || other === undefined ? isOursSavedLater : mine >= other) ? ours : theirs
}

/** A time without a zone is read as UTC, so that all devices get the same result. */
function timeOf(written: string): number | undefined {
  const value = written.trim().replace(/^["']|["']$/g, '')
  if (/^\d+$/.test(value)) return Number(value)
  const [, date, time = '00:00', zone = 'Z'] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d[\d:.]*) ?(Z|[+-]\d\d:?\d\d)?)?$/.exec(value) ?? []
  return date === undefined ? undefined : Date.parse(`${date}T${time}${zone}`) || undefined
}

const firstLine = (lines: string): string => lines.slice(0, lines.indexOf('\n') + 1)

/** Gives all sides the later stamp. Comments below it are still merged. */
function withLaterStamp(sides: Sides, stamps: Stamps): Sides {
  const [base, ours = '', theirs = ''] = sides.map((lines) => firstLine(lines).replace(keyPattern, ''))
  const later = ours === base || theirs === base ? undefined : laterStamp(ours, theirs, stamps)
  if (later === undefined) return sides
  const line = firstLine(sides[later === ours ? 1 : 2])
  const stamped = (lines: string): string => line + lines.slice(firstLine(lines).length)
  return [stamped(sides[0]), stamped(sides[1]), stamped(sides[2])]
}

/** Obsidian rewrites the lists and quotes of all properties when one changes. That does not contest a new value. */
function withoutReformatting(sides: Sides): Sides {
  const [base, ours, theirs] = sides
  if (new Set(sides).size < sides.length) return sides
  if (isReformatted(base, ours)) return [base, base, theirs]
  return isReformatted(base, theirs) ? [base, ours, base] : sides
}

// The core schema tells 1 from "1", and the failsafe schema tells 1.1 from 1.10.
const valueOf = (lines: string): string =>
  JSON.stringify(['core', 'failsafe'].map((schema): unknown => parse(lines, { schema, logLevel: 'error' })))

function isReformatted(before: string, after: string): boolean {
  // Comments and anchors are not part of the value.
  if (/(^|\s)[#&]/.test(before + after)) return false
  try {
    return valueOf(before) === valueOf(after)
  } catch {
    // Invalid YAML is merged by its lines.
    return false
  }
}

/** If both sides have started the same list, its items are additions to an empty list. */
function withSharedKey([base, ours, theirs]: Sides): Sides {
  return [base === '' && firstLine(ours) === firstLine(theirs) ? firstLine(ours) : base, ours, theirs]
}

function linesByProperty(matter: string): Map<string, string> | undefined {
  const lines = matter.match(/[^\n]*\n|[^\n]+/g) ?? ['---\n', '---\n']
  const properties = new Map<string, string>()
  let current = opening
  for (const line of lines.slice(0, -1)) {
    const key = keyPattern.exec(line)?.[1]?.replace(/^["']|["']$/g, '')
    if (key !== undefined && properties.has(key)) return undefined
    current = key ?? current
    properties.set(current, (properties.get(current) ?? '') + line)
  }
  return properties.set(closing, lines.at(-1) ?? '')
}

const sharedKeys = (side: Map<string, string>, other: Map<string, string>): string =>
  [...side.keys()].filter((key) => other.has(key)).join('\n')

/** The keys of `first`. Each key that only `second` has follows its predecessor there. */
function orderOf(first: Map<string, string>, second: Map<string, string>): string[] {
  const followers = new Map(first.keys().map((key) => [key, [key]]))
  let predecessor = opening
  for (const key of second.keys()) {
    if (first.has(key)) predecessor = key
    else followers.get(predecessor)?.push(key)
  }
  return [...followers.values()].flat()
}
