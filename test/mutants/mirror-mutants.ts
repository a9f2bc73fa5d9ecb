// Mutants of journal replication.
import type { Mutant } from './mutant.ts'

const tests = ['test/node/cluster/mirrors/mirrors.test.ts', 'test/node/cluster/mirrors/first-records.test.ts']

export const mirrorMutants: readonly Mutant[] = [
  {
    name: 'a mirror answers before its own disk has synced',
    file: 'node/cluster/mirrors/replication-server.ts',
    find: 'this.#store(record, epoch, done)',
    plant: '(this.#store(record, epoch, () => undefined), done(true))',
  },
  {
    name: 'records lost by the owner remain on its mirror',
    file: 'node/cluster/mirrors/mirrored-journal.ts',
    find: 'mirroring.recall(kept)',
    plant: '',
  },
  {
    name: 'a write ignores a replica that is down',
    file: 'node/cluster/mirrors/in-sync/replica-sets.ts',
    find: 'hasAbsent || awaitsCopy',
    plant: 'awaitsCopy',
  },
  {
    name: 'a write ignores in-sync replicas that are no mirrors',
    file: 'node/cluster/mirrors/in-sync/replica-sets.ts',
    find: '[...inSync, ...mirrors,',
    plant: '[...mirrors,',
  },
  {
    name: 'a replica is reset while it counts as in sync',
    file: 'node/cluster/mirrors/replica-progress.ts',
    find: 'await beforeReset?.(id, isDiverged)',
    plant: '',
  },
  {
    name: 'a diverging copy is overwritten',
    file: 'node/cluster/mirrors/replica-progress.ts',
    find: 'setsAside?.(isDiverged)',
    plant: 'setsAside?.(false)',
  },
  {
    name: 'a replica counts before it has caught up',
    file: 'node/cluster/mirrors/catch-up/catch-up.ts',
    find: 'await transferAll(replicator, ids, clock)',
    plant: 'void transferAll(replicator, ids, clock)',
  },
  {
    name: 'a replica is dropped before its replacement has caught up',
    file: 'node/cluster/mirrors/in-sync/replica-policy.ts',
    find: ' && healthy.length >= count',
    plant: '',
  },
  {
    name: 'copies are written with an epoch of the next home',
    file: 'node/cluster/mirrors/replica-progress.ts',
    find: 'let owner = Math.max(inCluster, head.epoch)',
    plant: 'let owner = Math.max(inCluster, head.epoch) + 1',
  },
  {
    name: 'an incarnation in a new home uses the previous epoch',
    file: 'node/cluster/mirrors/mirrors.ts',
    find: 'Math.max(unit.firstEpoch,',
    plant: 'Math.max(1,',
  },
  {
    name: 'the epoch of a record that only a replica has is used again',
    file: 'node/cluster/mirrors/mirrors.ts',
    find: 'this.#recalled.set(id, epoch)',
    plant: '',
  },
  {
    name: 'a second record is sent before the first is accepted',
    file: 'node/cluster/mirrors/replica-progress.ts',
    find: "this.#enter({ kind: 'first-record', opening })",
    plant: "this.#phase = { kind: 'live', opening }",
  },
  {
    name: 'a first record is stored after a later open request',
    file: 'node/cluster/mirrors/replication-server.ts',
    find: 'for (const { id } of request.actors) this.#firsts.delete(id)',
    plant: '',
  },
].map((mutant) => ({ ...mutant, tests }))

export const lostRequestMutants: readonly Mutant[] = [
  {
    name: 'a write waits for a response that was lost with its session',
    file: 'node/cluster/peers/member-links.ts',
    find: 'this.#deps.replaced(member)',
    plant: '',
    testName: 'after a cut session',
  },
  {
    name: 'later responses hide a lost request',
    file: 'node/cluster/mirrors/replication-client.ts',
    find: 'earlier.overtakenMs ??= nowMs',
    plant: 'earlier.overtakenMs = nowMs',
    testName: 'a single lost request',
  },
].map((mutant) => ({ ...mutant, tests: ['test/node/cluster/mirrors/lost-session.integration.test.ts'] }))

export const baselineMutants: readonly Mutant[] = [
  {
    name: 'a baseline is too new',
    file: 'runtime/cluster/commands/replica-handlers.ts',
    find: '({ journal, position }) => ({ node: journal.node, position })',
    plant: '({ journal, position }) => ({ node: journal.node, position: position + 3 })',
  },
  {
    name: 'a baseline outlasts its disk',
    file: 'runtime/cluster/state/replicas/baseline-table.ts',
    find: 'baselines.filter((one) => !involves(one, node))',
    plant: 'baselines',
  },
].map((mutant) => ({ ...mutant, tests: ['test/node/cluster/mirrors/catch-up/catch-up.slow.test.ts'] }))
