// Simulated disk faults: slow operations, failing writes and failing syncs.
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DiskHook } from '../testing/disk/fault-injector.ts'

export type DiskFaultKind = 'disk-slow' | 'disk-full' | 'disk-failing'

/** @param lateMs how long each operation of a slow disk takes */
export function diskHook(kind: DiskFaultKind, clock: Clock, lateMs: number): DiskHook {
  switch (kind) {
    case 'disk-slow':
      return () => ({
        delay: new Promise((resolve) => clock.alarm(clock.now() + lateMs, () => resolve(undefined))),
      })
    case 'disk-full':
      return ({ op }) => (op === 'write' ? { fail: 'full' } : undefined)
    case 'disk-failing':
      // The pending writes are lost, even if a later sync succeeds.
      return ({ op }) => (op === 'sync' ? { fail: 'other', pending: 'dropped' } : undefined)
  }
}
