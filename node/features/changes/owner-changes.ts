// Lets a query or a get wait through a failover or a move of shards.
import { Fault } from '../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import { pause } from '../../../runtime/time/pause.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'

export const ownerRetryMs = 100

export function mayPass(error: unknown): boolean {
  return Fault.is(error) && (error.outcome === 'unknown' || hasTrait(error, 'unreached'))
}

export async function throughOwnerChanges<T>(
  clock: Clock,
  timeoutMs: number,
  read: () => Promise<T>,
): Promise<T> {
  for (const untilMs = clock.now() + timeoutMs; ; await pause(clock, ownerRetryMs)) {
    try {
      return await read()
    } catch (error) {
      if (!mayPass(error) || clock.now() >= untilMs) throw error
    }
  }
}
