// Simulated disk faults: slow operations, failing writes and failing syncs.
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DiskHook } from '../testing/disk/fault-injector.ts'

export type DiskFaultKind = 'disk-slow' | 'disk-full' | 'disk-failing'

/** Of a disk that fails now and then, one in this many syncs fails. The journal continues in a new segment. */
const syncsPerFailure = 5

/** @param lateMs how long each operation of a slow disk takes */
export function diskHook(
  kind: DiskFaultKind,
  clock: Clock,
  lateMs: number,
  isIntermittent: boolean = false,
): DiskHook {
  let syncs = 0
  const fails = (): boolean => !isIntermittent || ++syncs % syncsPerFailure === 0
  switch (kind) {
    case 'disk-slow':
      return () => ({
        delay: new Promise((resolve) => clock.alarm(clock.now() + lateMs, () => resolve(undefined))),
      })
    case 'disk-full':
      return ({ op }) => (op === 'write' ? { fail: 'full' } : undefined)
    case 'disk-failing':
      // The pending writes are lost, even if a later sync succeeds.
      return ({ op }) => (op === 'sync' && fails() ? { fail: 'other', pending: 'dropped' } : undefined)
  }
}
