// What the broker connectors share.
import { addAbortListener } from 'node:events'

/** Messages that one run reads from Kafka or Redis. */
export const brokerRowsDefault = 1_000_000

export interface BrokerLogin {
  readonly username?: string
  readonly password?: string
}

export function loginOf({ username, password }: BrokerLogin): BrokerLogin {
  return { ...(username !== undefined && { username }), ...(password !== undefined && { password }) }
}

/** Stops waiting when the signal aborts, for clients that take no signal. */
export async function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  const aborted = Promise.withResolvers<never>()
  using _ = addAbortListener(signal, () => aborted.reject(signal.reason))
  return await Promise.race([promise, aborted.promise])
}
