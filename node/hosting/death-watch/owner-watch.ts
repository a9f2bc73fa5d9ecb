// Stops a root when its remote owner ends.
import { refAt } from '../../../runtime/messaging/ref.ts'
import { shutdownMsDefault } from '../../../supervisors/supervision-spec.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { HomeEntry } from '../directory/home-table.ts'

/** Watches the root's owner, if any. After a move, the target node sets up its own watch. */
export function watchOwner(host: Host, entry: HomeEntry): void {
  const { owner, options } = entry.order
  if (owner === undefined) return
  const ref = refAt(host, entry.top)
  const unwatch = refAt(host, owner).watch(() => {
    ref.stop()
    const shutdownMs = options.shutdownMs ?? shutdownMsDefault
    if (shutdownMs === Infinity) return
    const late = host.clock.alarm(host.clock.now() + shutdownMs, () => ref.kill())
    entry.whenGone(() => late.cancel())
  })
  entry.whenGone(unwatch)
}
