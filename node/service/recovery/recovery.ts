// Starts a service's scrub and backup.
import { backupProblemKinds } from './backup-health.ts'
import { finishErasures } from './pending-erasures.ts'
import { Scrubber, passEveryMs } from './scrubber.ts'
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
  if (scrubbing !== undefined)
    app.upkeep(passEveryMs, 'check the query indexes', () =>
      node.queries.check(() => app.clock.sleep(1_000, app.signal)),
    )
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

/** For a node that runs one command with a service's settings: tells `erase` where the backup is. */
export async function linkToBackup(
  { journalUpkeep, clusterFiles }: Node,
  { to, passphraseFile = clusterFiles?.passphraseFile }: NonNullable<ServiceOptions['backup']>,
): Promise<void> {
  if (journalUpkeep?.folder === undefined || passphraseFile === undefined) return
  const { BackupLink } = await import('../../stores/backup/continuous/backup-link.ts')
  await new BackupLink(journalUpkeep.folder).saveLocation({ to, passphraseFile })
}

export function recoveryMetrics({ scrubber, backup }: Recovery): AppMetric[] {
  const status = backup?.status
  const problems = backupProblemKinds.map((kind) => ({
    labels: { kind },
    value: Number(status?.problems.some((problem) => problem.kind === kind)),
  }))
  return [
    ...(scrubber?.metrics() ?? []),
    {
      name: 'troupe_backup_age_seconds',
      help: 'Time since the data was as the newest restorable cut of the continuous backup has it.',
      type: 'gauge',
      values: status === undefined ? [] : [{ value: status.ageMs / 1_000 }],
    },
    {
      name: 'troupe_backup_problem',
      help: '1 while the continuous backup has a problem of this kind: refused, damaged, slow, failing or partial.',
      type: 'gauge',
      values: status === undefined ? [] : problems,
    },
  ]
}
