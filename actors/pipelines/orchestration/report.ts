// Reports a finished run to the log, the alert targets and the exports.
import { appSettings } from 'troupe'
import { alertActor } from './alert-actor.ts'
import { exportEvents } from './export-actor.ts'
import { failureText } from './failure-text.ts'
import { lastSuccessOf } from './run-order.ts'
import { asOfMsOf, sourcesOf, unchangedSinceMsOf } from './freshness.ts'
import { durationOf, isOutdated } from './pipeline-state.ts'
import type { RefOf, Self } from 'troupe'
import type { Alert } from '../../shared/alerts/send.ts'
import type { PipelinesConfig } from '../execution/environment.ts'
import type { PipelineState, RunSummary } from './pipeline-state.ts'
import type { Result } from './results.ts'

/** Queues an alert for every target with the calling handler's next write. */
export function raiseAlert(self: Pick<Self, 'ref' | 'entity'>, alert: Alert): void {
  for (const index of appSettings<PipelinesConfig>(self, 'pipelines').config.alerts?.keys() ?? [])
    self.entity(alertActor, String(index)).tell('add', alert, { reliable: true })
}

/** Each pipeline has its own queue, so that a mistyped address cannot delay the alerts of other pipelines. */
export function recipientQueue(
  self: Pick<Self, 'entity'>,
  { project, name }: PipelineState,
): RefOf<typeof alertActor> {
  return self.entity(alertActor, `${project}.${name}`)
}

export function resultQueue(
  self: Pick<Self, 'entity'>,
  { project, name }: PipelineState,
): RefOf<typeof alertActor> {
  return self.entity(alertActor, `${project}.${name}.results`)
}

function pageOf(
  self: Pick<Self, 'ref'>,
  { project, name, origin }: PipelineState,
  page: string,
): string | undefined {
  const { url = origin } = appSettings<PipelinesConfig>(self, 'pipelines').config
  return url && `${url.replace(/\/$/, '')}/#/${page}?project=${project}&name=${name}`
}

/**
 * Queues the email with the result of a run, or the notice that the last result stays, with the calling handler's
 * next write. `state` does not have the run's outcome yet.
 */
export function mailReaders(
  self: Pick<Self, 'ref' | 'entity' | 'node'>,
  state: PipelineState,
  run: RunSummary,
  results: readonly Result[],
): void {
  const { project, name, current, runs, resultRecipients = [] } = state
  const last = lastSuccessOf(runs)
  if (resultRecipients.length === 0 || isOutdated(run, runs)) return
  const { title = name, timeZone } = current?.pipeline ?? {}
  const mail = { project, name, title, timeZone, link: pageOf(self, state, 'pipeline-reports'), results }
  const queue = resultQueue(self, state)
  if (results.length > 0) {
    const times = {
      asOfMs: asOfMsOf(run),
      sources: sourcesOf(run),
      unchangedSinceMs: unchangedSinceMsOf(run),
    }
    return queue.tell('add', { ...mail, ...times, runId: run.runId ?? '' }, { reliable: true })
  }
  if (run.status !== 'failed' || last === undefined) return
  if (state.failingSince !== undefined) return
  const notice = { ...mail, runId: `${last.runId}-stale`, asOfMs: asOfMsOf(last), isStale: true }
  queue.tell('add', notice, { reliable: true })
}

export function reportRun(
  self: Pick<Self, 'ref' | 'entity' | 'log'>,
  state: PipelineState,
  run: RunSummary,
): void {
  const { project, name } = state
  const page = pageOf(self, state, 'pipelines')
  const link = page && `${page}&run=${run.number}`
  for (const alert of alertsOf(state, run)) {
    raiseAlert(self, { ...alert, link })
    if (state.recipients?.length)
      recipientQueue(self, state).tell('add', { ...alert, link }, { reliable: true })
  }
  if (run.status === 'failed') self.log.warn(`Run ${run.number} failed`, { code: run.fault?.code })
  exportEvents(self, 'run', () => [
    {
      at: new Date(run.endedMs ?? run.logicalMs),
      project,
      pipeline: name,
      run: run.number,
      version: run.version,
      trigger: run.trigger,
      status: run.status,
      error: run.fault?.code,
      duration_ms: durationOf(run),
      rows_read: run.rowsRead,
      rows_written: run.rowsWritten,
      rows_rejected: run.rowsRejected,
    },
  ])
}

/** A series of failures is one alert, which the next success resolves. Messages that may quote data are left out. */
function* alertsOf(
  { project, name, id, failingSince, runs }: PipelineState,
  run: RunSummary,
): Generator<Alert> {
  const subject = `Pipeline ${project}/${name}`
  const failure = {
    source: 'pipelines',
    id: `${id}-${failingSince ?? run.number}`,
    severity: 'critical',
  } as const
  const details = `See: troupe pipeline status ${name} ${run.number} --project ${project}`
  const isNewest = !isOutdated(run, runs)
  if (isNewest && run.status === 'failed' && failingSince === undefined) {
    yield {
      ...failure,
      status: 'firing',
      title: `${subject} failed`,
      text: run.fault === undefined ? details : `${failureText(run.fault)} ${details}`,
    }
  }
  if (isNewest && run.status === 'succeeded' && failingSince !== undefined) {
    yield { ...failure, status: 'resolved', title: `${subject} succeeded again`, text: details }
  }
  if (run.anomalies !== undefined && run.anomalies.length > 0) {
    const text = [...run.anomalies, details].join('. ')
    yield {
      source: 'pipelines',
      id: `${id}-${run.number}-unusual`,
      severity: 'warning',
      status: 'firing',
      title: `${subject} had an unusual run`,
      text,
    }
  }
}
