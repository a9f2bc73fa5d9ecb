// Exports audit events by following the ledger from a stored position, so that a crash neither loses nor repeats one.
import { randomUUID } from 'node:crypto'
import { ledger } from 'troupe/ledger'
import { exportActor, exportKey } from '../orchestration/export-actor.ts'
import type { AppContext, AuditEvent } from 'troupe'
import type { PipelinesConfig } from '../execution/environment.ts'

type Context = Pick<AppContext, 'node' | 'every' | 'signal' | 'cluster' | 'clock'> & {
  readonly config: Pick<PipelinesConfig, 'exports'>
}

const pageEntries = 1000

const queuesOf = ({ node, config: { exports = [] } }: Context) =>
  exports
    .filter(({ events }) => events === 'audit')
    .map((target) => node.entity(exportActor, exportKey(target)))

export async function queueAuditEvent(event: AuditEvent, app: Context): Promise<void> {
  // An untrusted node has no ledger to follow.
  if (app.cluster.isTrusted) return
  const row = { ...event, details: undefined, at: new Date(event.at) }
  for (const queue of queuesOf(app))
    await queue.ask('add', [row], { idempotencyKey: randomUUID(), retry: { signal: app.signal } })
}

export function followLedger(app: Context): void {
  if (app.config.exports?.some(({ events }) => events === 'audit') !== true) return
  let sinceMs = app.clock.wall()
  app.every(1000, 'export audit events', async () => {
    if (!app.cluster.isTrusted) return void (sinceMs = app.clock.wall())
    for (const queue of queuesOf(app)) {
      const from = await queue.ask('position')
      const [last] = await ledger(app.node).entries({ limit: 1 })
      if (from === (last?.index ?? -1) + 1) continue
      const page = await ledger(app.node).entries({
        before: (from ?? Infinity) + pageEntries,
        limit: pageEntries,
      })
      // A queue without a position has received the earlier events directly.
      const entries = page.filter(({ index, at }) =>
        from === null ? Date.parse(at) >= sinceMs : index >= from,
      )
      const to = (page[0]?.index ?? -1) + 1
      const rows = entries.toReversed().map(({ at, node, actor, kind, outcome, subject }) => ({
        at: new Date(at),
        node,
        caller: actor,
        action: kind,
        outcome,
        resource: subject,
      }))
      if (to > (from ?? -1)) await queue.ask('follow', { from, to, rows })
    }
  })
}
