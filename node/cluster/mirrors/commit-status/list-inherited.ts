// Finds the streams whose last records an earlier owner may have left uncommitted. A baseline covers only committed
// records, so these are among the streams that this node has logged since its newest baseline.
import { shardIn } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { listStreams, versionIn } from '../catch-up/stream-listing.ts'
import type { Listing, StreamPage } from '../catch-up/stream-listing.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { Unit } from '../ownership.ts'

/** @throws {Fault} those of the journal */
export async function listInherited(
  deps: ReplicationContext,
  units: readonly Unit[],
  found: (key: string, id: string) => void,
): Promise<void> {
  const { facts, member, ownership } = deps
  /** @returns false if a part of the log is unreadable */
  const list = async (some: readonly Unit[], listing: Listing): Promise<boolean> => {
    const byKey = new Map(some.map((unit) => [unit.key, unit]))
    const marks = new Map<string, string>()
    let next: StreamPage['next'] = listing
    while (typeof next === 'object') {
      const page: StreamPage = await listStreams(deps, next)
      for (const [id, mark] of page.streams) marks.set(id, mark)
      next = page.next
    }
    for (const [id, mark] of marks) {
      const unit = byKey.get(ownership.keyOf(id) ?? '')
      const { epoch } = versionIn(mark)
      // An entity that has written under this ownership had recovered first.
      if (unit !== undefined && !(epoch >= unit.firstEpoch && epoch <= unit.lastEpoch)) found(unit.key, id)
    }
    return next === 'end'
  }
  const name = facts().member(member())?.name ?? ''
  const sinceOf = ({ key }: Unit): number => facts().newestBaselineOf(shardIn(key) ?? -1, name) ?? 0
  const known = units.filter((unit) => sinceOf(unit) > 0)
  const unknown = units.filter((unit) => sinceOf(unit) <= 0)
  const since = known.map(sinceOf)
  const changed = {
    type: 'changed',
    keys: known.map(({ key }) => key),
    since,
    from: Math.min(...since),
  } as const
  const whole = known.length === 0 || (await list(known, changed)) ? unknown : units
  if (whole.length > 0) await list(whole, { type: 'all', keys: whole.map(({ key }) => key), after: '' })
}
