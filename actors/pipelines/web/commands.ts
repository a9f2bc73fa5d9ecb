// Runs commands for the pages, with hints that name buttons.
import { call as callCommand, useCommand as useRawCommand } from 'troupe/inspector'
import { forPage } from './hints.ts'
import type { Query } from 'troupe/inspector'

function reworded<T>(error: T): T {
  if (!(error instanceof Error)) return error
  const { code, hint = '', details } = error as { code?: string; hint?: string; details?: unknown }
  return Object.assign(new Error(forPage(error.message)), { code, hint: forPage(hint), details }) as T
}

export function call<T = unknown>(name: string, input?: object): Promise<T> {
  return callCommand<T>(name, input).catch((error: unknown) => {
    throw reworded(error)
  })
}

export function useCommand<T>(...request: Parameters<typeof useRawCommand>): Query<T> {
  const query = useRawCommand<T>(...request)
  return { ...query, error: reworded(query.error) }
}
