// Orders a profile for a person who looks for a leak.
import type { ThreadProfile } from 'troupe'

const isOwn = (location: string): boolean =>
  location !== '' && !/^node:|[/\\]node_modules[/\\]/.test(location)

/** In a heap profile, the app's own functions come before those of Node.js and of packages, Troupe among them. */
export function shownFunctions({ kind, functions }: ThreadProfile): ThreadProfile['functions'] {
  if (kind !== 'heap') return functions
  return functions.toSorted((a, b) => Number(isOwn(b.location)) - Number(isOwn(a.location)))
}
