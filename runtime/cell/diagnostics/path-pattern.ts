// Patterns of actor paths: `*` matches any text within a segment, and a segment `**` any number of segments.

export class PathPattern {
  readonly text: string
  readonly #segments: readonly string[]

  constructor(text: string) {
    this.text = text
    this.#segments = text.split('/')
  }

  get isLiteral(): boolean {
    return !this.text.includes('*')
  }

  matches(path: string): boolean {
    if (this.isLiteral) return path === this.text
    return matchesAll(this.#segments, path.split('/'), '**', matchesSegment)
  }

  /** Whether the path or one below it can match. */
  mayMatchWithin(path: string): boolean {
    for (const [index, segment] of path.split('/').entries()) {
      const wanted = this.#segments[index]
      if (wanted === '**') return true
      if (wanted === undefined || !matchesSegment(wanted, segment)) return false
    }
    return true
  }
}

function matchesSegment(wanted: string, segment: string): boolean {
  return matchesAll(wanted, segment, '*', (one, other) => one === other)
}

/** Returns only to the last wildcard, so no pattern takes more than quadratic time, as a regular expression could. */
function matchesAll(
  wanted: ArrayLike<string>,
  given: ArrayLike<string>,
  wildcard: string,
  isEqual: (wanted: string, given: string) => boolean,
): boolean {
  let next = 0
  let resume: { readonly next: number; at: number } | undefined
  for (let at = 0; at < given.length;) {
    const item = wanted[next]
    if (item === wildcard) resume = { next: ++next, at }
    else if (item !== undefined && isEqual(item, given[at] ?? '')) [next, at] = [next + 1, at + 1]
    else if (resume === undefined) return false
    else [next, at] = [resume.next, ++resume.at]
  }
  while (wanted[next] === wildcard) next++
  return next === wanted.length
}
