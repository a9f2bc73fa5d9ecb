// The result of a checker.

/** `holds` is `unknown` if the history is inconclusive. `reason` names the first deciding event. */
export interface Verdict {
  readonly holds: true | false | 'unknown'
  readonly reason: string
}

/** Passes, unless no case was checked. */
export function kept(count: number, what: string): Verdict {
  if (count === 0) return unknown(`there were no ${what}`)
  return { holds: true, reason: `kept over ${count} ${what}` }
}

export function broken(reason: string): Verdict {
  return { holds: false, reason }
}

export function unknown(reason: string): Verdict {
  return { holds: 'unknown', reason }
}

/** A missing event is a violation only in a complete history. */
export function missing(isWhole: boolean, reason: string): Verdict {
  return isWhole ? broken(reason) : unknown(reason)
}
