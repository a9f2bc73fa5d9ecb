// Describes the difference between the JSON copies of two states, one line for each changed value.

/** Whether a part of the state was too large to copy. Changes in that part cannot be listed. */
export function isTruncated(value: unknown): boolean {
  if (typeof value === 'string') return value.endsWith(' more characters)')
  return isCut(value) || (isContainer(value) && Object.values(value).some(isTruncated))
}

export function stateChanges(before: unknown, after: unknown, path: string = ''): string[] {
  if (isPlaceholder(before) || isPlaceholder(after)) return []
  const [old, now] = [fieldsOf(before), fieldsOf(after)]
  if (old === undefined || now === undefined || old.kind !== now.kind)
    return before === after
      ? []
      : [`${path || 'state'}: ${textOf(before)} → ${textOf(after)}${amountOf(before, after)}`]
  return [...new Set([...old.values.keys(), ...now.values.keys()])]
    .filter((key) => [old, now].every(({ values, isComplete }) => isComplete || values.has(key)))
    .flatMap((key) =>
      stateChanges(old.values.get(key), now.values.get(key), path === '' ? key : `${path}.${key}`),
    )
}

/** Only for integers: subtracting fractions would show rounding errors. */
function amountOf(before: unknown, after: unknown): string {
  if (typeof before !== 'number' || typeof after !== 'number') return ''
  const amount = after - before
  if (![before, after, amount].every(Number.isSafeInteger)) return ''
  return ` (${amount > 0 ? '+' : ''}${amount})`
}

interface Fields {
  readonly kind: 'array' | 'map' | 'object'
  readonly values: ReadonlyMap<string, unknown>
  /** If not, a missing key may only have been cut off. */
  readonly isComplete: boolean
}

function fieldsOf(value: unknown): Fields | undefined {
  if (!isContainer(value)) return undefined
  const pairs = value['$map']
  if (Array.isArray(pairs)) {
    const known = pairs.filter((pair): pair is unknown[] => Array.isArray(pair) && !isTruncated(pair[0]))
    const values = new Map(known.map(([key, item]) => [textOf(key), item]))
    return { kind: 'map', values, isComplete: known.length === pairs.length && !isCut(value) }
  }
  const values = new Map(Object.entries(value).filter(([key]) => key !== '$cut'))
  return Array.isArray(value)
    ? { kind: 'array', values, isComplete: !isPlaceholder(value.at(-1)) }
    : { kind: 'object', values, isComplete: !isCut(value) }
}

function isCut(value: unknown): boolean {
  return isContainer(value) && '$cut' in value
}

function isPlaceholder(value: unknown): boolean {
  return isContainer(value) && isCut(value) && Object.keys(value).length === 1
}

function isContainer(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

function textOf(value: unknown): string {
  return value === undefined ? 'none' : JSON.stringify(value)
}
