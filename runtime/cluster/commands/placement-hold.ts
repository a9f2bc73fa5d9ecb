// Begins and ends the hold on the placement of shards. The caller rebalances afterwards.
import { hasAllCopies } from '../state/replicas/held-placement.ts'
import { isOpen } from '../state/member.ts'
import { holdersOf, shardKey } from '../state/replicas/replica-set.ts'
import type { Member } from '../state/member.ts'
import type { StateTables } from '../state/state-tables.ts'

/** Call before a member stops being open. A member that an operator has drained is not expected back. */
export function beginHold(tables: StateTables, leaving: Member): void {
  const { members, shards, replicas, heldPlacement } = tables
  if (!isOpen(leaving) || !tables.expectedBack.has(leaving.number)) return
  if (heldPlacement !== undefined) {
    // Only a return to full redundancy restarts the time, so a node in a crash loop cannot prolong the hold.
    if (hasAllCopies(heldPlacement, replicas))
      tables.heldPlacement = { ...heldPlacement, since: members.view }
    return
  }
  if (shards.all().every(({ shard }) => holdersOf(replicas.replicas(shardKey(shard))).length === 0)) return
  const open = [...members.all()].filter(
    (one) => isOpen(one) && replicas.replicaMember(one.name) !== undefined,
  )
  const places = new Map(open.map(({ number }, place) => [number, place]))
  tables.heldPlacement = {
    since: members.view,
    nodes: open.map(({ name, mirrors }) => ({
      name,
      mirrors: mirrors.flatMap((number) => open[places.get(number) ?? -1]?.name ?? []),
    })),
    owners: shards.all().map(({ owner, target = owner }) => places.get(target) ?? open.length),
  }
}

export function endHold(tables: StateTables): void {
  if (tables.heldPlacement === undefined) return
  tables.heldPlacement = undefined
  // Each owner now looks for the copies that its shards lack.
  for (const { shard } of tables.shards.all()) tables.emit({ type: 'replicas-changed', key: shardKey(shard) })
}
