// The text of an index field that is in tagged JSON.

export function fieldText(value: unknown): string {
  if (value === undefined || value === null) return ''
  const { $date, $bigint } = Object(value) as Record<string, unknown>
  const shown = $date ?? $bigint ?? value
  return typeof shown === 'string' ? shown : JSON.stringify(shown)
}
