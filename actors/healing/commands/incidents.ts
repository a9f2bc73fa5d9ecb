// Commands that list, show and dismiss incidents.
import { Fault, defineCommand, param } from 'troupe'
import { percent } from '../finding.ts'
import { activeAttempt, endAttempt, setStatus } from '../incident.ts'
import { monitor } from '../monitor/monitor.ts'
import { extendEvidence } from '../plan/evidence.ts'
import { withdrawVote } from '../plan/votes.ts'
import { stagePath } from '../service.ts'
import { incidentId } from './context.ts'
import { shownFunctions } from '../profile-order.ts'
import type { AppCommand, ThreadProfile } from 'troupe'
import type { Incident, Status } from '../incident.ts'
import type { Context } from './context.ts'

export interface IncidentRow {
  readonly id: number
  readonly opened: string
  readonly status: Status
  readonly kind: string
  readonly subject: string
  readonly action: string | null
  readonly summary: string
}

export interface IncidentDetail extends Incident {
  /** The ledger index of each timeline entry that has been recorded. */
  readonly ledger: readonly number[]
  readonly profile?: ThreadProfile | undefined
}

export const incidentCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'healing incidents',
    summary: 'List incidents, newest first.',
    role: 'view',
    http: { method: 'GET', path: '/healing/incidents' },
    parameters: {
      open: param.flag('only those that have not closed'),
      limit: param.optionOr(param.count('rows; default 50', { min: 1, max: 1_000 }), 50),
    },
    async run({ open, limit }, { app }: Context): Promise<IncidentRow[]> {
      const all = await app.state.store.ref.ask('incidents')
      return all
        .filter(({ closedMs }) => !open || closedMs === undefined)
        .slice(0, limit)
        .map(rowOf)
    },
  }),
  defineCommand({
    name: 'healing incident',
    summary: "Show an incident's diagnosis, options, timeline and ledger entries.",
    role: 'view',
    http: { method: 'GET', path: '/healing/incidents/:id' },
    parameters: { id: incidentId },
    async run({ id }, { app }: Context): Promise<IncidentDetail> {
      const { incident, receipts } = await app.state.store.incident(id)
      const { cause, closedMs } = incident
      const evidence =
        closedMs === undefined ? await extendEvidence(app.state, cause, incident.evidence) : incident.evidence
      return { ...incident, evidence, ledger: receipts.ledger, profile: receipts.profile }
    },
    render: detailText,
  }),
  defineCommand({
    name: 'healing dismiss',
    summary: 'Stop acting on an incident until its symptom ends, or cancel a request.',
    role: 'operate',
    parameters: { id: incidentId },
    async run({ id }, { app, node, caller }: Context): Promise<IncidentRow> {
      const { incident } = await app.state.store.incident(id)
      const { cause, status } = incident
      if (!['open', 'escalated', 'voting', 'approved'].includes(status)) {
        throw new Fault('incident-conflict', `Cannot dismiss incident ${id}: its status is ${status}`, {
          hint: 'To interrupt a running action, use "healing mode off".',
        })
      }
      const attempt = activeAttempt(incident)
      const entry = { atMs: app.clock.wall(), by: caller.id, text: `Dismissed by ${caller.id}` }
      const idle = attempt === undefined ? incident : endAttempt(incident, 'cancelled', entry)
      const dismissed = setStatus(idle, 'dismissed', entry)
      await app.state.store.save(
        cause.kind === 'request' ? { ...dismissed, closedMs: entry.atMs } : dismissed,
      )
      if (attempt?.phase === 'voting') await withdrawVote(app, attempt)
      if (cause.kind === 'actor-down')
        node.lookup(monitor, stagePath(cause.node, 'monitor')).tell('forget', cause.subject)
      if (cause.usual !== undefined && cause.series !== undefined)
        node.lookup(monitor, stagePath(cause.node, 'monitor')).tell('relearn', cause.series)
      return rowOf(dismissed)
    },
  }),
]

function rowOf({ id, openedMs, status, cause: { kind, subject, summary }, attempts }: Incident): IncidentRow {
  return {
    id,
    opened: new Date(openedMs).toISOString(),
    status,
    kind,
    subject,
    action: attempts.at(-1)?.option.action ?? null,
    summary,
  }
}

function detailText({
  id,
  status,
  cause,
  effects,
  options,
  timeline,
  ledger,
  waitingFor,
  profile,
}: IncidentDetail): string {
  const lines = [`Incident ${id} on ${cause.node}: ${cause.kind}, ${status}`, cause.summary]
  for (const effect of effects) lines.push(`  effect: ${effect}`)
  if (profile !== undefined)
    lines.push('', profile.kind === 'cpu' ? 'CPU profile' : 'Memory allocated and kept')
  for (const { name, location, share } of profile ? shownFunctions(profile) : [])
    lines.push(`  ${percent(share).padStart(4)} ${name} ${location}`)
  if (options.length > 0) lines.push('', 'Options')
  for (const { title, risk, cost, success, declaration } of options) {
    lines.push(`  ${title} (${risk} risk, cost ${cost}, ${percent(success)} expected success)`)
    if (declaration !== undefined) lines.push(`    automatic with ${declaration}`)
  }
  lines.push('', 'Timeline (UTC)')
  for (const [index, { atMs, event, text }] of timeline.entries()) {
    const entry = index < ledger.length ? ` [ledger ${ledger[index]}]` : ''
    lines.push(`  ${new Date(atMs).toISOString().slice(11, 19)}  ${event.padEnd(11)} ${text}${entry}`)
  }
  if (waitingFor !== undefined) lines.push('', waitingFor)
  return lines.join('\n')
}
