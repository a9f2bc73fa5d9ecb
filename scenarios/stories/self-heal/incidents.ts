// Settings and steps that the healing scenarios share.
import type { IncidentDetail, IncidentRow } from 'troupe/healing'
import type { Stage } from 'troupe/testing'

export const timeoutMs = 300_000

/** Samples quickly, and ignores how busy or full the machine is. */
export const quickHealing = {
  intervalMs: 200,
  cooldownMs: 1_000,
  budget: 50,
  lagMs: 60_000,
  loadPercent: 100,
  diskPercent: 100,
  memoryPercent: 100,
}

/** Prints the timeline of the incident with an ID, or of the first of a kind, until it is closed and in the ledger. */
export async function follow(stage: Stage, wanted: number | string): Promise<IncidentDetail> {
  const { apps } = stage.node
  let incident: IncidentDetail | undefined
  const hasClosed = async (): Promise<boolean> => {
    await stage.wait(200)
    const rows = await apps.call<IncidentRow[]>('healing incidents')
    const row = rows.findLast(({ id, kind }) => id === wanted || kind === wanted)
    if (row === undefined) return false
    const printed = incident?.timeline.length ?? 0
    incident = await apps.call<IncidentDetail>('healing incident', { id: row.id })
    for (const { event, text } of incident.timeline.slice(printed))
      stage.say(`incident ${row.id} ${event}: ${text}`)
    return incident.closedMs !== undefined && incident.ledger.length === incident.timeline.length
  }
  await stage.until(`the end of the incident ${wanted}`, hasClosed, timeoutMs)
  return incident as IncidentDetail
}
