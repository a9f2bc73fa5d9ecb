// Validates actor paths: location-independent names with `/`-separated segments.
import { escapeCharacter, escapeText } from '../faults/escape.ts'
import { Fault } from '../faults/fault.ts'

/** Maximum path length in ASCII bytes. Paths appear in frames and log lines. */
export const pathBytesMax = 512
/** Characters of a refused name that its fault shows. */
const shownMax = 60

// A restricted ASCII set excludes controls, HTML, bidi marks and homoglyphs. An alphanumeric first character excludes
// `.`, `..` and option-like names. `$` marks generated names, and `%XX` escapes other bytes of entity keys.
const escape = '%[0-9A-F]{2}'
const given = String.raw`(?:[A-Za-z0-9]|${escape})(?:[\w.:@+=,~-]|${escape})*`
const generated = String.raw`(?:[A-Za-z0-9]|${escape})(?:[\w.:@+=,~$-]|${escape})*`
const segment = new RegExp(`^${given}$`)
const segments = new RegExp(`^${given}(?:/${given})*$`)
const anySegments = new RegExp(`^${generated}(?:/${generated})*$`)

/**
 * Validates a child name: one segment.
 * @throws {Fault} `name-invalid`
 */
export function checkName(name: unknown): asserts name is string {
  if (typeof name !== 'string' || name.length > pathBytesMax || !segment.test(name)) refuse(name, 1)
}

/**
 * Validates a root name: one or more segments.
 * @throws {Fault} `name-invalid`
 */
export function checkPath(path: unknown): asserts path is string {
  if (typeof path !== 'string' || path.length > pathBytesMax || !segments.test(path)) refuse(path, Infinity)
}

/** Whether the path is valid, allowing generated names such as `amsterdam/counter$7`. */
export function isPath(text: string): boolean {
  return text.length <= pathBytesMax && anySegments.test(text)
}

function refuse(name: unknown, segmentsMax: number): never {
  const shown = typeof name === 'string' ? `"${escapeText(name, shownMax)}"` : `with a ${typeof name}`
  const problem = typeof name === 'string' ? nameProblem(name, segmentsMax) : 'a name is a string'
  throw new Fault('name-invalid', `Cannot name an actor ${shown}: ${problem}`, {
    hint: 'Use letters, digits and ._:@+=,~- and start each segment with a letter or digit.',
  })
}

/** Describes the first problem, with 1-based positions. */
function nameProblem(name: string, segmentsMax: number): string {
  if (name === '') return 'it is empty'
  if (name.length > pathBytesMax) return `it has ${name.length} characters, ${pathBytesMax} are allowed`
  let position = 1
  for (const part of name.split('/')) {
    if (part === '') return `the segment at character ${position} is empty`
    if (!/^[A-Za-z0-9]/.test(part))
      return `character ${position} is ${shownCharacter(part)}, a segment starts with a letter or digit`
    const at = part.search(/[^\w.:@+=,~-]/)
    if (at >= 0) return `character ${position + at} is ${shownCharacter(part.slice(at))}`
    position += part.length + 1
    if (position <= name.length && segmentsMax === 1)
      return `character ${position - 1} is "/", a child's name is one segment`
  }
  return 'it is not a valid path'
}

/** Formats the first character, escaping non-ASCII to expose homoglyphs. */
function shownCharacter(text: string): string {
  const character = String.fromCodePoint(text.codePointAt(0) ?? 0)
  if (character === '$') return '"$", which marks names given by the runtime'
  return /^[ -~]$/.test(character) ? `"${character}"` : escapeCharacter(character)
}

/** Returns the first match for a path or its ancestors: `a/b/c`, `a/b`, `a`. */
export function findInAncestors<T>(path: string, find: (path: string) => T | undefined): T | undefined {
  for (let at = path; at !== ''; at = at.slice(0, Math.max(0, at.lastIndexOf('/')))) {
    const found = find(at)
    if (found !== undefined) return found
  }
  return undefined
}

/** The proper prefixes of a path: `a` and `a/b` for `a/b/c`. */
export function prefixesOf(path: string): string[] {
  const found: string[] = []
  for (let cut = path.indexOf('/'); cut > 0; cut = path.indexOf('/', cut + 1)) found.push(path.slice(0, cut))
  return found
}

/** Whether a path is the root's or a descendant's. */
export function isWithin(path: string, rootPath: string): boolean {
  return path.startsWith(rootPath) && (path.length === rootPath.length || path[rootPath.length] === '/')
}
