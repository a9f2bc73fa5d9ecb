// The loop stage that writes incidents to the ledger and sends their alerts, retrying until they are delivered.
import { ledger } from 'troupe/ledger'
import { defineStage } from '../stage.ts'
import { IncidentAlerts } from './incident-alerts.ts'
import { ProposalAlerts } from './proposal-alerts.ts'
import type { StoredIncident } from '../knowledge/store.ts'
import type { Service } from '../service.ts'
import type { Stage } from '../stage.ts'

/** How long after an incident has closed its alerts are retried. */
const alertRetryMsMax = 3_600_000

class Notifier implements Stage {
  readonly #service: Service
  readonly #alerts: IncidentAlerts
  readonly #proposals: ProposalAlerts

  constructor(service: Service) {
    this.#service = service
    this.#alerts = new IncidentAlerts(service)
    this.#proposals = new ProposalAlerts(service)
  }

  async run(nowMs: number): Promise<void> {
    const { store, config, isLeader } = this.#service
    if (!isLeader) return
    this.#proposals.start(nowMs)
    // The planner is about to decide on a new incident, and one notice can report both.
    const pending = (await store.ref.ask('unpublished')).filter(
      ({ incident }) => incident.revision > 1 || nowMs - incident.openedMs >= config.intervalMs,
    )
    // Alerts go first, because they matter most when the ledger is unavailable.
    const undelivered = await this.#alerts.send(pending, nowMs)
    for (const stored of pending) {
      await this.#record(stored)
      const { id, closedMs } = stored.incident
      if (closedMs === undefined || (undelivered.has(id) && nowMs - closedMs < alertRetryMsMax)) continue
      if (undelivered.has(id)) this.#service.warn('Dropping undelivered alerts', `incident ${id}`)
      await store.commit({ type: 'published', id })
    }
  }

  async #record({ incident, receipts }: StoredIncident): Promise<void> {
    const { node, store } = this.#service
    const done = receipts.ledger.length
    const appends = incident.timeline
      .slice(done)
      .map(({ event, by = 'healing', atMs, text, attempt: id }, offset) => {
        const { option, approval } = incident.attempts.find((attempt) => attempt.id === id) ?? {}
        return ledger(node).append({
          id: `healing-${incident.id}-${incident.uid}-${done + offset}`,
          kind: `healing.${event}`,
          actor: by,
          subject: incident.cause.subject.slice(0, 1_000),
          data: {
            incident: incident.id,
            atMs,
            text,
            attempt: id,
            action: option?.action,
            args: option?.args,
            approval,
          },
        })
      })
    if (appends.length === 0) return
    const indexes = (await Promise.all(appends)).map(({ index }) => index)
    await store.commit({
      type: 'receipts',
      id: incident.id,
      value: { ledger: [...receipts.ledger, ...indexes] },
    })
  }
}

export const notifier = defineStage('notifier', (service) => new Notifier(service))
