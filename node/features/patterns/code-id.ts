// Identifies one load of an app's code, so that work which has met a bug runs again only when the code may have changed.
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

/** How often a run or a cron occurrence that has met a bug checks for a fix. */
export const brokenRetryMs = 60_000

const ids = new WeakMap<object, WeakMap<Host, string>>()

/** Random, and different in each thread. */
export function codeIdOf(code: object, host: Host): string {
  const byHost = ids.get(code) ?? new WeakMap<Host, string>()
  const id = byHost.get(host) ?? randomId(host.random)
  ids.set(code, byHost.set(host, id))
  return id
}
