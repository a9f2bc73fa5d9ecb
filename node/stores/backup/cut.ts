// Takes snapshots of all nodes that together equal one power failure.
import { Fault } from '../../../runtime/faults/fault.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { missingText } from './missing-data.ts'
import { settleAll } from './write-backup.ts'
import { cutPauseMsMax } from './backup-server.ts'
import { appFolderFile } from './manifest.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ControlRequest } from '../../cluster/recovery/control-protocol.ts'
import type { OpenedSnapshot } from './backup-server.ts'
import type { FolderKind } from './manifest.ts'
import type { Placement } from './placement.ts'

/** Attempts, a second apart, to snapshot all nodes while no data moves between them. */
export const backupAttemptsMax = 30

const firstPauseMs = 100
const retryMs = 1_000
const dataMoved = 'data kept moving between nodes'

export type CutMember = Placement['trusted'][number]
export type CutPart = NonNullable<OpenedSnapshot> & { readonly member: CutMember; readonly kind: FolderKind }

export interface CutDeps {
  readonly clock: Clock
  readonly signal?: AbortSignal | undefined
  readonly allowPartial?: boolean
  /** Whether a cut may lack roots, provided that it has every shard. */
  readonly mayLackRoots?: boolean
  placement(): Promise<Placement>
  /** Reaches the member's `BackupServer`. */
  request(member: CutMember, request: ControlRequest): Promise<unknown>
}

/**
 * No journal resumes before all have paused, so no receiver is ahead of its sender. The cut is retaken if a node
 * resumed by itself, or if data changed hands.
 * @throws {Fault} `backup-incomplete` `backup-failed`
 */
export async function withCut<T>(
  deps: CutDeps,
  use: (parts: CutPart[], placement: Placement) => Promise<T>,
): Promise<T> {
  let ms = firstPauseMs
  let cause = dataMoved
  for (let attempt = 0; attempt < backupAttemptsMax && deps.signal?.aborted !== true; attempt++) {
    const placement = await deps.placement()
    const lacksShards = placement.missing?.some(({ shards }) => shards.length > 0) === true
    if (deps.allowPartial !== true && (lacksShards || deps.mayLackRoots !== true)) requireComplete(placement)
    const parts: CutPart[] = []
    const open = async (member: CutMember, kind: FolderKind): Promise<void> => {
      const opened = (await deps.request(member, { type: 'backup-open', kind })) as OpenedSnapshot
      if (opened !== null) parts.push({ ...opened, member, kind })
    }
    const askAll = (some: CutPart[], request: ControlRequest): Promise<unknown[]> =>
      settleAll(some.map(({ member, id }) => deps.request(member, { ...request, id })))
    try {
      await settleAll(placement.trusted.map((member) => open(member, 'journal')))
      const slowest = await pauseAll(deps, parts, ms)
      const cut = (await askAll(parts, { type: 'backup-resume' })) as OpenedSnapshot[]
      cause = cut.includes(null)
        ? `the nodes did not pause together, and "${slowest}" was the slowest${parts.some(hasAppFolders) ? ', or an app kept changing its files' : ''}`
        : dataMoved
      if (cut.includes(null)) ms = Math.min(ms * 2, cutPauseMsMax)
      else {
        for (const [index, part] of parts.entries()) Object.assign(part, cut[index])
        await settleAll(placement.trusted.map((member) => open(member, 'cluster')))
        if ((await deps.placement()).version === placement.version) return await use(parts, placement)
      }
    } finally {
      // A node closes an abandoned snapshot by itself.
      await askAll(parts, { type: 'backup-close' }).catch(() => undefined)
    }
    await pause(deps.clock, retryMs)
  }
  throw new Fault('backup-failed', `Cannot back up the cluster: ${cause}`, {
    hint: 'Retry when the drain, rebalance, failover or overload has ended.',
  })
}

/** @returns the name of the node that paused last */
async function pauseAll(deps: CutDeps, parts: readonly CutPart[], ms: number): Promise<string> {
  let slowest = ''
  const pauses = parts.map(async ({ member, id }) => {
    await deps.request(member, { type: 'backup-pause', ms, id })
    slowest = member.name
  })
  await settleAll(pauses)
  return slowest
}

function requireComplete({ missing = [] }: Placement): void {
  if (missing.length === 0) return
  throw new Fault(
    'backup-incomplete',
    `Cannot back up the whole cluster: no running trusted node has a current copy of ${missingText(missing)}`,
    {
      hint: 'Start that node. If its journal is gone for good, first restore it from your backup, and only then run "accept-loss". --allow-partial backs up the rest.',
      details: { missing },
    },
  )
}

function hasAppFolders({ files }: CutPart): boolean {
  return files.some(({ path }) => appFolderFile.test(path))
}
