// A JSON parameter that its command validates itself, with better messages than a schema would give.
import { param } from 'troupe'

export function jsonCheckedLater<T = unknown>(summary: string): ReturnType<typeof param.json<T>> {
  const validate = (value: unknown): { value: T } => ({ value: value as T })
  return param.json<T>(summary, { '~standard': { version: 1, vendor: 'troupe', validate } })
}
