// Describes the difference between two states, one line for each changed value.

export function stateChanges(before: unknown, after: unknown, path: string = ''): string[] {
  if (isContainer(before) && isContainer(after) && Array.isArray(before) === Array.isArray(after)) {
    const [old, now] = [new Map(Object.entries(before)), new Map(Object.entries(after))]
    return [...new Set([...old.keys(), ...now.keys()])].flatMap((key) =>
      stateChanges(old.get(key), now.get(key), path === '' ? key : `${path}.${key}`),
    )
  }
  return before === after ? [] : [`${path || 'state'}: ${textOf(before)} → ${textOf(after)}`]
}

function isContainer(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

function textOf(value: unknown): string {
  return value === undefined ? 'none' : JSON.stringify(value)
}
