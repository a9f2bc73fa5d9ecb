// Declares the ledger app, which records the audit events of every trusted node.
import { hash } from 'node:crypto'
import { defineApp, param } from 'troupe'
import { metric } from '../shared/metric.ts'
import { commands } from './commands.ts'
import { serializeEntry } from './entry.ts'
import { Ledger } from './ledger.ts'
import { log, logPath } from './log.ts'
import { tile } from './tile.ts'
import type { App, AuditEvent } from 'troupe'

export const app: App = defineApp({
  name: 'ledger',
  summary: 'Keep a verifiable audit log.',
  requires: ['identity'],
  singletons: { [logPath]: log },
  entities: [{ definition: tile, idleMs: 5_000, residentMax: 64 }],
  config: {
    checkpointMs: param.optionOr(
      param.duration('how often new entries are witnessed', { min: 100, max: 86_400_000 }),
      10_000,
    ),
  },
  start(context): Ledger {
    const ledger = new Ledger(context)
    if (!ledger.isWritable) return ledger
    context.upkeep(context.config.checkpointMs, 'sign the ledger', () => ledger.checkpoints.createIfBehind())
    context.upkeep(1_000, 'append the entries of earlier commands', () => ledger.outbox.recover())
    context.upkeep(1_000, 'close the file of audit events', () =>
      ledger.outbox.closeEvents(context.clock.wall()),
    )
    return ledger
  },
  async stop(context) {
    await context.state.outbox.saved()
    await context.state.writer.flushed()
    context.state.outbox.closeEvents()
    if (context.cluster.isStandalone) await context.state.checkpoints.createIfBehind()
  },
  async auditIntent(event, { state }) {
    if (state.isWritable) await state.outbox.record(serializeEvent({ ...event, outcome: 'attempted' }))
  },
  async audit(event, { state }) {
    if (!state.isWritable) return
    const json = serializeEvent(event)
    await state.outbox.recordEvent(json, event.at)
  },
  commands,
  metrics: ({ state: { writer, checkpoints } }) => [
    metric('ledger_pending_entries', 'Entries queued on this node.', writer.pending),
    metric(
      'ledger_witnessed_entries',
      'The largest ledger size that this node has signed.',
      checkpoints.witness.size,
    ),
    metric(
      'ledger_inconsistent',
      '1 if this node found a truncation or a fork.',
      Number(checkpoints.witness.problem !== undefined),
    ),
  ],
  pages: [
    { id: 'ledger', title: 'Ledger', role: 'view', icon: 'M12 3l8 3v6q0 6-8 9-8-3-8-9V6zM9 12l2 2 4-4' },
  ],
})

/** An oversized event is shortened, so that a caller cannot avoid the audit with long arguments. */
function serializeEvent({
  at,
  node,
  caller,
  action,
  resource,
  outcome,
  details,
}: Omit<AuditEvent, 'outcome'> & { outcome: string }): string {
  const entry = {
    kind: action.slice(0, 256),
    actor: caller.slice(0, 256),
    subject: (resource ?? namedSubject(details))?.slice(0, 1_024),
    outcome,
  }
  try {
    return serializeEntry({ ...entry, data: details }, node, at)
  } catch {
    const json = JSON.stringify(details)
    return serializeEntry(
      {
        ...entry,
        data: {
          attempt: details?.['attempt'],
          truncated: json.slice(0, 1_000),
          sha256: hash('sha256', json),
        },
      },
      node,
      at,
    )
  }
}

/** A command without an actor path usually acts on its `name` or `id` argument. */
function namedSubject(details: AuditEvent['details']): string | undefined {
  const { name, id } = Object(details?.['input']) as Record<string, unknown>
  return [name, id].find((value) => typeof value === 'string')
}
