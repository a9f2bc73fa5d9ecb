// Collects what an incident shows besides its diagnosis: the series of its symptom and a profile of its node.
import { errorText } from '../../shared/values.ts'
import { monitor } from '../monitor/monitor.ts'
import { stagePath } from '../service.ts'
import type { ThreadProfile } from 'troupe'
import type { Finding, FindingKind } from '../finding.ts'
import type { Incident } from '../incident.ts'
import type { SeriesData } from '../monitor/history.ts'
import type { Service } from '../service.ts'

const [samplesBefore, samplesAfter] = [60, 300]

const profileKinds: Partial<Record<FindingKind, ThreadProfile['kind']>> = {
  'cpu-hog': 'cpu',
  'event-loop-lag': 'cpu',
  'node-overload': 'cpu',
  'cluster-overload': 'cpu',
  leak: 'heap',
  'heap-growth': 'heap',
  'memory-pressure': 'heap',
}

/** Appends the newest samples of the finding's series, if its node still has them. */
export async function extendEvidence(
  service: Service,
  cause: Finding,
  earlier?: SeriesData,
): Promise<SeriesData | undefined> {
  const { node, series: name } = cause
  if (name === undefined) return earlier
  const recent = await service.node
    .lookup(monitor, stagePath(name.startsWith('definition ') ? service.leader : node, 'monitor'))
    .ask(
      'series',
      { name, count: earlier === undefined ? samplesBefore : samplesAfter },
      { timeoutMs: 2_000 },
    )
    .catch(() => undefined)
  const start = recent?.times.findIndex((atMs) => atMs > (earlier?.times.at(-1) ?? 0)) ?? -1
  if (recent === undefined || start === -1) return earlier
  const join = (key: keyof SeriesData): number[] => [...(earlier?.[key] ?? []), ...recent[key].slice(start)]
  return { times: join('times'), values: join('values'), scores: join('scores') }
}

export async function attachProfile(service: Service, { id, cause }: Incident): Promise<void> {
  const kind = profileKinds[cause.kind]
  if (kind === undefined) return
  try {
    const profile = await service.peers.call<ThreadProfile>(cause.node, 'profile', kind)
    await service.store.commit({ type: 'receipts', id, value: { profile } })
  } catch (error) {
    service.warn('Cannot profile a node', errorText(error))
  }
}
