// A value that the server has read for a page, which a hook shows until its watch is live.
import { toExactJson } from '../../transports/codec/exact-json.ts'

/** Pass it to `useEntity`, `useQuery` or `useRead` as `initial`. */
export interface InitialValue<T> {
  /** Names the entity or the query, so that a hook never shows the value for another one. */
  readonly subject: string
  readonly value: T
  /** The user for whom it was read. A hook does not show it to another user. */
  readonly caller?: string | undefined
}

/** The response header that names the user of a read, percent-encoded. */
export const callerHeader = 'troupe-caller'

/** The order of a query's keys does not matter. */
export function subjectOf(type: string, keyOrQuery: string | object): string {
  return JSON.stringify([type, toExactJson(keyOrQuery)], (_, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  )
}
