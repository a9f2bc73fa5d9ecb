// Transfers an actor's records to another node, with a timeout on lack of progress.
import { Fault } from '../../runtime/fault.ts'
import type { Alarm, Clock } from '../../runtime/clock.ts'
import type { Copier } from './copier.ts'

/** How long a transfer may make no progress, as on a full disk. A moving root may be paused meanwhile. */
export const bringStillMsMax = 5_000

/**
 * Resolves once all locally durable records are durable on the target.
 * @throws {Fault} `copies-refused` no progress for `transferStallMsMax` · `node-lost` and other replicator faults
 */
export async function bringCopies(copier: Copier, id: string, clock: Clock): Promise<void> {
  let kept = copier.keptOf(id)
  const look = (): Alarm =>
    clock.alarm(clock.now() + bringStillMsMax, () => {
      const now = copier.keptOf(id)
      const isStill = now <= kept
      kept = now
      if (!isStill || !copier.abandon(id, refusing(id))) alarm = look()
    })
  let alarm = look()
  try {
    await copier.catchUp(id)
  } finally {
    alarm.cancel()
  }
}

function refusing(id: string): Fault {
  return new Fault(
    'copies-refused',
    `Cannot transfer the records of "${id}" to another node: no progress for ${bringStillMsMax} ms`,
    {
      hint: 'Check the target\'s free space and run "journal verify" on both nodes, or choose another node.',
      details: { id },
    },
  )
}
