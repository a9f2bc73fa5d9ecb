// The difference between two JSON values. Shared by the server and the browser.

/** Sets the value at a path, or removes it if there is no value. The empty path carries a snapshot. */
export type Change = readonly [path: readonly string[], value?: unknown]

type Container = Record<string, unknown>

export function changesBetween(before: unknown, after: unknown, path: readonly string[] = []): Change[] {
  if (before === after) return []
  if (!haveSameShape(before, after)) return [[path, after]]
  const [old, next] = [before as Container, after as Container]
  const changes: Change[] = []
  for (const key of Object.keys(old)) if (!Object.hasOwn(next, key)) changes.push([[...path, key]])
  for (const key of Object.keys(next)) {
    if (!Object.hasOwn(old, key)) changes.push([[...path, key], next[key]])
    else if (old[key] !== next[key]) changes.push(...changesBetween(old[key], next[key], [...path, key]))
  }
  return changes
}

/** Returns a new value that shares its unchanged parts with the old one. */
export function applyChanges(value: unknown, changes: readonly Change[]): unknown {
  return changes.reduce((current, change) => applyChange(current, change, 0), value)
}

function applyChange(value: unknown, change: Change, depth: number): unknown {
  const key = change[0][depth]
  if (key === undefined) return change[1]
  const member = applyChange((value as Container)[key], change, depth + 1)
  if (Array.isArray(value)) return value.with(Number(key), member)
  const copy = { ...(value as Container), [key]: member }
  if (member === undefined) delete copy[key]
  return copy
}

function haveSameShape(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  return Array.isArray(a) ? Array.isArray(b) && a.length === b.length : !Array.isArray(b)
}
