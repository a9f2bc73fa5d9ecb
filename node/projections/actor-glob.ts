// Glob matching for actor paths: `*` matches within a segment and `**` matches any number of segments.

/** Compiles a glob. Matching is O(glob length × path length) in the worst case. */
export function actorGlob(glob: string): (path: string) => boolean {
  if (!glob.includes('*')) return (path) => path === glob
  const wanted = glob.split('/')
  return (path) => fits(wanted, path.split('/'), { any: '**', isSame: segmentFits })
}

function segmentFits(wanted: string, segment: string): boolean {
  if (!wanted.includes('*')) return wanted === segment
  return fits(wanted, segment, { any: '*', isSame: (a, b) => a === b })
}

interface Rule {
  /** The wildcard, which matches zero or more elements. */
  readonly any: string
  readonly isSame: (wanted: string, given: string) => boolean
}

/** Backtracks only to the last wildcard: the prefix already matches, and extending an earlier wildcard cannot help. */
function fits(wanted: ArrayLike<string>, given: ArrayLike<string>, { any, isSame }: Rule): boolean {
  let at = 0
  let afterAny = -1
  let retryFrom = 0
  for (let index = 0; index < given.length;) {
    const element = wanted[at]
    if (element === any) {
      afterAny = ++at
      retryFrom = index
    } else if (element !== undefined && isSame(element, given[index] ?? '')) {
      at++
      index++
    } else {
      if (afterAny < 0) return false
      at = afterAny
      index = ++retryFrom
    }
  }
  while (wanted[at] === any) at++
  return at === wanted.length
}
