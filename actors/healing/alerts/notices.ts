// The alerts that describe an incident, and their combination into one notice.
import { hash } from 'node:crypto'
import type { Alert } from '../../shared/alerts/send.ts'
import type { Incident } from '../incident.ts'

/**
 * A firing notice, an update whenever a person is needed, and a resolved notice. Routine scaling and requests send
 * them only if they need a vote.
 */
export function alertsOf(
  { id, uid, cause, effects, attempts, timeline, status, closedMs }: Incident,
  url: string | undefined,
): Alert[] {
  const { kind, subject, node, severity, summary } = cause
  if (severity === 'info' && !attempts.some(({ approval }) => approval === 'vote')) return []
  const firing: Alert = {
    id: `incident-${id}-${uid}`,
    status: 'firing',
    title: summary,
    text: [
      `Incident ${id} on ${node}`,
      ...effects,
      ...timeline.slice(1).map(({ event, text }) => `${event}: ${text}`),
    ].join('\n'),
    severity,
    source: 'healing',
    link: url === undefined ? undefined : `${url.replace(/\/$/, '')}/#/incidents?id=${id}`,
    details: { incident: id, kind, subject, node, status },
    labels: { alertname: kind, subject, severity },
  }
  if (closedMs !== undefined) return [firing, { ...firing, status: 'resolved' }]
  if (status !== 'escalated' && status !== 'voting') return [firing]
  const { id: proposal, candidates } = attempts.at(-1) ?? {}
  const vote = candidates === undefined ? `Vote on ${proposal}` : `Choose among ${proposal}-*`
  const need = status === 'voting' ? vote : 'An operator is needed'
  return [firing, { ...firing, update: lastRequestOf(timeline), title: `${need}: ${summary}` }]
}

/** The alerts for Alertmanager. A route matches one `alertname`, so each other name of the cause needs its own alerts. */
export function statesOf(incident: Incident, url: string | undefined): Alert[] {
  const alerts = ownStatesOf(incident, url)
  const aliases = aliasLabelsOf(incident.cause).flatMap((labels) =>
    alerts.map((alert) => ({
      ...alert,
      id: `${alert.id}-${labels.alertname}`,
      labels: { ...alert.labels, ...labels, alias_of: incident.cause.kind },
    })),
  )
  return [...alerts, ...aliases]
}

/** Release 0.2.0 named the failures of one actor `errors`, and those of a minority of requests `error-rate`. */
function aliasLabelsOf({
  kind,
  subject,
  value,
  failures,
}: Incident['cause']): { alertname: string; subject: string }[] {
  if (kind !== 'service-errors' || failures?.isError !== true) return []
  const [path, ...others] = failures.paths
  return [
    ...(path !== undefined && others.length === 0 ? [{ alertname: 'errors', subject: path }] : []),
    ...(value < 0.5 ? [{ alertname: 'error-rate', subject }] : []),
  ]
}

/** Alertmanager notifies only when labels change, so the need for a person is an alert of its own. */
function ownStatesOf(incident: Incident, url: string | undefined): Alert[] {
  const [firing, next] = alertsOf(incident, url)
  if (firing === undefined) return []
  const main = next?.status === 'resolved' ? next : firing
  const update = lastRequestOf(incident.timeline)
  if (update === -1) return [main]
  const need: Alert = next?.status === 'firing' ? next : { ...firing, status: 'resolved' }
  return [main, { ...need, update, id: `${firing.id}-person`, labels: { ...firing.labels, needs: 'person' } }]
}

export function combine(alerts: readonly Alert[]): Alert {
  const [first] = alerts as [Alert]
  if (alerts.length === 1) return first
  const firing = alerts.filter(({ status }) => status === 'firing')
  return {
    id: `group-${hash('sha256', JSON.stringify(alerts.map(({ id, status, update }) => [id, status, update]))).slice(0, 12)}`,
    status: firing.length > 0 ? 'firing' : 'resolved',
    title: `${(firing[0] ?? first).title}, and ${alerts.length - 1} more`,
    text: alerts.map(({ status, title, link = '' }) => `${status}: ${title} ${link}`.trim()).join('\n'),
    severity: alerts.some(({ severity }) => severity === 'critical') ? 'critical' : 'warning',
    source: 'healing',
    details: { alerts },
  }
}

function lastRequestOf(timeline: Incident['timeline']): number {
  return timeline.findLastIndex(({ event }) => event === 'escalated' || event === 'proposed')
}
