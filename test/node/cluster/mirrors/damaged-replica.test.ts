// The primary can reset a damaged replica.
import { expect, test } from 'vitest'
import { ReplicationServer } from '../../../../node/cluster/mirrors/replication-server.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { NodeStorage } from '../../../../scenarios/testing/disk/node-storage.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import type { Append, Journal } from '../../../../runtime/contracts/journal.ts'

const clock = new ManualClock()

async function during<T>(work: Promise<T>): Promise<T> {
  work.catch(() => undefined)
  await clock.advance(1_000)
  return await work
}

/** @returns whether it was stored */
function keep(journal: Journal, record: Pick<Append, 'seq' | 'epoch' | 'kind'>): Promise<boolean> {
  const append = { ...record, id: 'ada', owner: 9, atMs: 1, tags: [], body: new Uint8Array(900) }
  return during(new Promise((resolve) => journal.append(append, (fault) => resolve(fault === undefined))))
}

/** A journal with twelve replicated records and one flipped bit. */
async function rotten(seed: number, hasSnapshot: boolean): Promise<Journal> {
  const remains = new NodeStorage('a', 'disk')
  const before = await during(remains.begin(clock))
  await during(before.follow('ada', 9))
  for (let seq = 1; seq <= 12; seq++) expect(await keep(before, { seq, epoch: 3, kind: 'commit' })).toBe(true)
  if (hasSnapshot) await keep(before, { seq: 12, epoch: 3, kind: 'snapshot' })
  remains.crash(seededRandom(seed))
  remains.corruptJournal(seededRandom(seed))
  return await during(remains.begin(clock))
}

test.each([false, true])(
  'a damaged replica reports epoch 0 and can be reset (later snapshot: %s)',
  async (hasSnapshot) => {
    let damaged = 0
    for (let seed = 1; seed <= 12; seed++) {
      const journal = await rotten(seed, hasSnapshot)
      const harness = new ReplicationServer({
        journal,
        keyOf: () => 'ada',
        unitOf: () => ({}),
        isRunning: () => false,
        setAside: async () => undefined,
        refused: () => undefined,
      })
      const answer = await during(
        harness.handle(2, { type: 'open', number: 1, actors: [{ id: 'ada', epoch: 9 }] }),
      )
      const [found] = answer?.type === 'opened' ? answer.found : []
      expect(found?.isOpen).toBe(true)
      if (found.epoch !== 0)
        expect(
          (await during(journal.read('ada', 1, 20))).filter(({ kind }) => kind === 'commit'),
        ).toHaveLength(found.seq)
      if (found === undefined || found.epoch !== 0 || found.seq === 0) continue
      damaged++
      const { seq } = found
      expect(await keep(journal, { seq: seq + 1, epoch: 9, kind: 'end' })).toBe(true)
      expect(await keep(journal, { seq: seq + 2, epoch: 9, kind: 'commit' })).toBe(true)
      expect((await during(journal.recover('ada', 10, () => undefined))).seq).toBe(seq + 2)
    }
    expect(damaged).toBeGreaterThan(0)
  },
)
