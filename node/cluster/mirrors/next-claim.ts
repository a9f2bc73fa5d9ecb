// Claims an actor's records at its home's first epoch, or just above the actor's last known epoch.
import { fenceIn } from './replication-server.ts'
import type { Claim, Journal, JournalRecord } from '../../../runtime/contracts/journal.ts'

export interface NextClaim {
  readonly id: string
  /** The lowest epoch that may be taken. */
  readonly first: number
  readonly take: (records: readonly JournalRecord[]) => void
  /** Called with the fencing epoch before a retry; throws if another node may be the rightful owner. */
  readonly passed?: (last: number) => Promise<void>
}

/**
 * By default a journal picks an epoch above those of all evicted actors. That could fall in the range of this
 * actor's next home, making records from two nodes indistinguishable.
 * @throws {Fault} those of `Journal.recover`
 */
export async function claimNext(journal: Journal, { id, first, take, passed }: NextClaim): Promise<Claim> {
  for (let epoch = first; ;) {
    try {
      return await journal.recover(id, epoch, take)
    } catch (error) {
      const last = fenceIn(error)
      if (last < epoch) throw error
      await passed?.(last)
      epoch = last + 1
    }
  }
}
