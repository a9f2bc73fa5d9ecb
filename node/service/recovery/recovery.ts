// Starts a service's scrub and backup.
import { finishErasures } from './pending-erasures.ts'
import { Scrubber } from './scrubber.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { AppMetric } from '../../apps/app.ts'
import type { Node } from '../../node.ts'
import type { ServiceOptions } from '../service-options.ts'
import type { ContinuousBackup } from './continuous-backup.ts'

const idsAtOnce = 1_000

export interface Recovery {
  readonly node: Node
  readonly scrubber: Scrubber | undefined
  readonly backup: ContinuousBackup | undefined
}

export async function startRecovery(
  node: Node,
  app: AppContext,
  backup: ServiceOptions['backup'],
): Promise<Recovery> {
  await finishErasures(node)
  const scrubbing = node.journalUpkeep?.scrubbing
  app.peers.provide('stored-ids', async (after: string) => {
    const heads = (await node.runtime.host.durability?.journal.heads(after, idsAtOnce)) ?? []
    return heads.map(({ id }) => id)
  })
  return {
    node,
    scrubber: scrubbing && new Scrubber(app, scrubbing, node.cluster?.mirrors),
    backup: backup && (await (await import('./continuous-backup.ts')).startBackup(node, app, backup)),
  }
}

export function recoveryMetrics({ scrubber, backup }: Recovery): AppMetric[] {
  const metrics = scrubber?.metrics() ?? []
  const values = backup === undefined ? [] : [{ value: backup.ageMs / 1_000 }]
  const help = 'Age of the newest complete cut of the continuous backup.'
  return [...metrics, { name: 'troupe_backup_age_seconds', help, type: 'gauge', values }]
}
