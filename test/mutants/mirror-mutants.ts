// Mutants of journal replication.
import type { Mutant } from './mutant.ts'

const tests = ['test/node/mirrors/mirrors.test.ts']

export const mirrorMutants: readonly Mutant[] = [
  {
    name: 'a mirror answers before its own disk has synced',
    file: 'node/mirrors/replication-server.ts',
    find: 'if (--left === 0) resolve(refused)\n        })',
    plant: '})\n        if (--left === 0) resolve(refused)',
  },
  {
    name: 'records lost by the owner remain on its mirror',
    file: 'node/mirrors/mirrored-journal.ts',
    find: 'if (isAnnounced) mirroring.recall(kept.id)',
    plant: '',
  },
  {
    name: 'a former mirror takes over from a lost node',
    file: 'node/mirrors/failover/promotion.ts',
    find: 'if (!isMirror) this.#primaries.delete(number)\n    else if',
    plant: 'if',
  },
  {
    name: 'a mirror promotes an unconfirmed replica',
    file: 'node/mirrors/failover/promotion.ts',
    find: 'this.#justEnded.tops.has(rootPath)\n      ? this.#deps.member()\n      : this.#justEnded.came.get(rootPath)',
    plant: 'this.#deps.member()',
  },
  {
    name: 'stale replica data is reused',
    file: 'node/mirrors/failover/promotion.ts',
    find: 'primary.since !== since || ',
    plant: '',
  },
  {
    name: 'a mirror trusts stale state after skipping changes',
    file: 'node/mirrors/failover/promotion.ts',
    find: '!isMember || facts.member(number)?.mirrorsSince !== since',
    plant: '!isMember',
  },
  {
    name: 'a root counts as held before its records are there',
    file: 'node/mirrors/mirror.ts',
    find: 'await this.replicator.catchUp(id)',
    plant: 'void this.replicator.catchUp(id)',
  },
  {
    name: 'a record is acknowledged while its mirror lacks others of its root',
    file: 'node/mirrors/mirror.ts',
    find: 'if (fault !== undefined || root.isHeld || this.#isClosed) settle(fault)',
    plant: 'if (fault !== undefined || root.top !== undefined) settle(fault)',
  },
  {
    name: 'pending writes are acknowledged without replacing a lost mirror',
    file: 'node/mirrors/mirrors.ts',
    find: 'else to.replicate(rootPath, { id, seq }, { settle })',
    plant: 'else settle(undefined)',
  },
  {
    name: 'copies are written with an epoch of the next home',
    file: 'node/mirrors/replica-progress.ts',
    find: 'let owner = Math.max(inCluster, head.epoch)',
    plant: 'let owner = Math.max(inCluster, head.epoch) + 1',
  },
  {
    name: 'an incarnation in a new home uses the previous epoch',
    file: 'node/mirrors/mirrors.ts',
    find: 'if (first <= 0) return',
    plant: 'if (first <= Infinity) return',
  },
].map((mutant) => ({ ...mutant, tests }))
