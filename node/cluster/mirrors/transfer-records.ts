// Transfers an actor's records to another node, with a timeout on lack of progress.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Replicator } from './replicator.ts'

/** How long a transfer may make no progress, as on a full disk. A moving root may be paused meanwhile. */
export const transferStallMsMax = 5_000
/** How long a transfer may wait behind others while the peer keeps responding, as on a starved machine. */
const queuedMsMax = 60_000
/** A peer whose oldest request is younger counts as responding. */
const respondingMs = 4_000
/** Concurrent actor transfers of one bulk copy. Low enough that live writes do not queue behind it. */
export const transfersAtOnceMax = 64

/**
 * Resolves once all locally durable records are durable on the target.
 * @throws {Fault} `copies-refused` no progress for `transferStallMsMax` · `node-lost` and other replicator faults
 */
export async function transferRecords(replicator: Replicator, id: string, clock: Clock): Promise<void> {
  let kept = replicator.ackedSeqOf(id)
  let progressMs = clock.now()
  const scheduleCheck = (): Alarm => {
    const dueMs = clock.now() + transferStallMsMax
    return clock.alarm(dueMs, () => {
      const acked = replicator.ackedSeqOf(id)
      // Counted from `dueMs`, because a pause of this process must not count against the peer.
      const isQueued = dueMs - progressMs < queuedMsMax && replicator.isQueued(id, dueMs - respondingMs)
      const isStalled = acked <= kept && !isQueued
      if (acked > kept) progressMs = clock.now()
      kept = acked
      if (!isStalled || !replicator.abandon(id, refusing(id))) alarm = scheduleCheck()
    })
  }
  let alarm = scheduleCheck()
  try {
    await replicator.catchUp(id)
  } finally {
    alarm.cancel()
  }
}

/** Transfers many actors with bounded concurrency, and keeps no state about them. @throws {Fault} as `transferRecords` */
export async function transferAll(
  replicator: Replicator,
  ids: readonly string[],
  clock: Clock,
): Promise<void> {
  for (let from = 0; from < ids.length; from += transfersAtOnceMax) {
    const batch = ids.slice(from, from + transfersAtOnceMax)
    const untracked = batch.filter((id) => replicator.ackedSeqOf(id) === 0)
    await Promise.all(batch.map((id) => transferRecords(replicator, id, clock)))
    for (const id of untracked) replicator.forget(id)
  }
}

function refusing(id: string): Fault {
  return new Fault(
    'copies-refused',
    `Cannot transfer the records of "${id}" to another node: no progress for ${transferStallMsMax} ms`,
    {
      hint: 'Check the target\'s free space and run "journal verify" on both nodes, or choose another node.',
      details: { id },
    },
  )
}
