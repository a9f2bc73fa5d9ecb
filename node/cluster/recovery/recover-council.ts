// Rewrites a stopped node's council log so that it is the only voter, after the quorum is lost for good.
import { CouncilStore } from '../../../runtime/cluster/council/council-store.ts'
import { encodeCommand } from '../../../runtime/cluster/commands/command-codec.ts'
import { Replica } from '../../../runtime/cluster/council/replica.ts'
import { restoreState, snapshotState } from '../../../runtime/cluster/state/state-snapshot.ts'
import { StateReplica } from '../consensus/state-replica.ts'
import { hasFloor, setRedundancy } from '../../../runtime/cluster/state/replicas/redundancy.ts'
import type { CouncilStorage } from '../../../runtime/cluster/council/council.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'
import type { Stored } from '../../../runtime/cluster/council/log-frame.ts'

// Other survivors may have seen entries that this node lacks. Skipping ahead makes them install the recovered state,
// and keeps new epochs above those in their journals.
const skippedIndexes = 1_000_000_000
const skippedTerms = 10_000
const skippedEpochs = 1_000_000

export interface LostNodes {
  readonly peers: readonly PeerId[]
  readonly reason: string
  readonly atMs: number
}

/**
 * Treats every stored entry as committed and revokes the lost nodes. The log is replaced atomically.
 * @throws {Fault} `council-damaged` `disk-failed`
 */
export async function recoverCouncil(storage: CouncilStorage, self: number, lost: LostNodes): Promise<void> {
  const { store, stored } = await CouncilStore.open(storage, self, { term: 0, vote: 0, entries: [] })
  try {
    const term = stored.term + skippedTerms
    const base = { index: stored.base.index + stored.entries.length + skippedIndexes, term }
    const snapshot = { ...base, voters: [self], state: recoveredState(stored, lost) }
    await store.write([{ kind: 'generation', term, vote: self, snapshot, base, entries: [] }])
  } finally {
    await store.close()
  }
}

function recoveredState({ snapshot, entries }: Stored, { peers, reason, atMs }: LostNodes): Uint8Array {
  const machine = new StateReplica()
  const replica = new Replica(machine)
  if (snapshot !== undefined) replica.restore(snapshot)
  for (const entry of entries) if (entry.index > replica.applied) replica.apply(entry)
  machine.restore(skipEpochs(machine.snapshot()), replica.applied)
  const decision = { why: reason, atMs, by: 0, facts: [] }
  for (const peer of peers) machine.apply(replica.applied, encodeCommand({ type: 'revoke', peer, decision }))
  if (hasFloor(machine.facts)) machine.apply(replica.applied, encodeCommand(setRedundancy('mirrors')))
  return replica.snapshot()
}

function skipEpochs(snapshot: Uint8Array): Uint8Array {
  const state = restoreState(snapshot)
  const { homes, shards } = state.ledger
  for (let count = 0; count < skippedEpochs; count++) homes.nextEpoch()
  shards.restore(
    shards.all().map((shard) => Object.assign({}, shard, { epoch: shard.epoch + skippedEpochs })),
  )
  return snapshotState(state)
}
