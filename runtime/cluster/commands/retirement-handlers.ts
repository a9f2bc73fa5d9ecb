// Command handlers for an operator's drains, and for nodes that leave for good.
// Invariant: a node leaves a replica set only while a remaining node is in sync, unless the root ends with the node.
import { isRetired, keptDrainsMax, lastMemberOf } from '../state/kept-drain.ts'
import { fateOf, setWithout } from '../state/replicas/retirement.ts'
import { releaseHome } from './home-handlers.ts'
import { assignWaitingRoots, rebalanceShards } from './member-end.ts'
import { refused } from './result.ts'
import { drain, releaseHold, up } from './status-handlers.ts'
import type { DrainEnd } from '../state/kept-drain.ts'
import type { Departure } from '../state/replicas/retirement.ts'
import type { StateTables } from '../state/state-tables.ts'
import type { KeepDrain, Retire, Undrain } from './command.ts'
import type { CommandResult } from './result.ts'

export function keepDrain(tables: StateTables, { node, until }: KeepDrain): CommandResult {
  const member = tables.members.byName(node)
  remember(tables, node, until)
  if (member !== undefined) return drain(tables, { type: 'drain', number: member.number })
  const held = tables.heldPlacement
  if (held?.nodes.some(({ name }) => name === node) === true) releaseHold(tables, held)
  return { type: 'done', view: tables.members.view }
}

export function undrain(tables: StateTables, { node }: Undrain): CommandResult {
  const { members, keptDrains } = tables
  const member = members.byName(node)
  if (member !== undefined && isRetired(tables, member))
    return refused('member-revoked', `"${node}" was retired by "cluster shrink"`)
  for (const kept of keptDrains.values())
    if (kept.node === node && kept.until !== 'never') keptDrains.delete(kept.peer)
  // Only a joining member knows when it is ready.
  if (member?.status === 'draining') return up(tables, { type: 'up', number: member.number })
  return { type: 'done', view: members.view }
}

export function retire(tables: StateTables, { nodes, ownRoots, isFinal }: Retire): CommandResult {
  const { members, homes, replicas } = tables
  const undrained = nodes.find((node) => (members.byName(node)?.status ?? 'draining') !== 'draining')
  if (undrained !== undefined) return refused('name-taken', `"${undrained}" is no longer drained`)
  const departure: Departure = {
    nodes,
    ownRoots,
    nameOf: (number) => members.get(number)?.name,
    home: (key) => homes.get(key),
    shards: tables.shards.all(),
  }
  const fates = Map.groupBy(replicas.replicaSets(), ([key, set]) => fateOf(departure, key, set))
  const count = fates.get('needs-them')?.length ?? 0
  if (isFinal && count > 0) return { type: 'counted', count }
  for (const [key, set] of fates.get('copied') ?? []) tables.setReplicas(key, setWithout(set, nodes))
  for (const node of nodes) tables.baselines.deleteNode(node)
  if (isFinal) {
    for (const node of nodes) remember(tables, node, 'never')
    const waiting = [...homes.of(0)].filter(({ node, onLoss }) => onLoss === 'wait' && nodes.includes(node))
    for (const home of waiting) releaseHome(tables, home, 'stopped')
    // A root that still runs keeps its set until its member ends.
    for (const [key] of fates.get('ends') ?? []) {
      if (homes.get(key) !== undefined) continue
      replicas.delete(key)
      tables.emit({ type: 'replicas-changed', key })
    }
  }
  assignWaitingRoots(tables)
  rebalanceShards(tables)
  return { type: 'counted', count }
}

function remember(tables: StateTables, node: string, until: DrainEnd): void {
  const { members, keptDrains } = tables
  const last = lastMemberOf({ memberByName: (name) => members.byName(name), ended: () => tables.ended }, node)
  if (last === undefined || isRetired(tables, last)) return
  const { peer, number } = last
  keptDrains.set(peer, { peer, node, member: keptDrains.get(peer)?.member ?? number, until })
  if (keptDrains.size > keptDrainsMax)
    keptDrains.delete(keptDrains.keys().find((one) => members.byPeer(one) === undefined) ?? '')
}
