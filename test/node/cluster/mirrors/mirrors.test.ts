// Step-by-step tests of replication: acknowledgement, promotion and epochs.
import { expect, test } from 'vitest'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { MirrorFixture } from './mirror-fixture.ts'
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import { threadEpochs } from '../../../../node/hosting/directory/cluster-directory.ts'
import type { Claim } from '../../../../runtime/contracts/journal.ts'

const [a, b, c] = [1, 2, 3]
const ada = 'bank/ada'

/** Ada lives in a, whose mirror is b. */
async function begin(): Promise<MirrorFixture> {
  const nodes = new MirrorFixture()
  nodes.town.claim(a, ada, { onLoss: 'follow' })
  nodes.decide({ type: 'mirror', number: a, mirrors: [b] })
  await nodes.calm()
  return nodes
}

test('a mirror acknowledges once the record is on its disk', async () => {
  const nodes = await begin()
  expect((await nodes.persist(a, ada))()).toBe(true)
  nodes.node(b).disk.hold()
  const isAcked = await nodes.persist(a, ada)
  expect(isAcked()).toBe(false)
  nodes.node(b).disk.letGo()
  await nodes.calm()
  expect(isAcked()).toBe(true)
})

test('a mirror sets aside records that the primary lost', async () => {
  const nodes = await begin()
  await nodes.persist(a, ada)
  const [owner, mirror] = [nodes.node(a), nodes.node(b)]
  const claim = await nodes.claim(a, ada)
  const cause = { hint: 'Repair the disk.', outcome: 'unknown' } as const
  owner.disk.failNext(new Fault('journal-failed', 'Cannot keep it: the sync has failed', cause))
  const isAcked = nodes.append(a, ada, claim)
  await nodes.calm()
  expect(isAcked()).toBe(false)
  expect([(await owner.disk.head(ada))?.seq, (await mirror.disk.head(ada))?.seq]).toEqual([1, 2])
  mirror.disk.hold()
  let next: Claim | undefined
  void owner.journal
    .recover(ada, undefined, () => undefined)
    .then((claimed) => {
      next = claimed
    })
  await nodes.calm()
  expect(next).toBeUndefined()
  mirror.disk.letGo()
  await nodes.calm()
  expect(next?.seq).toBe(1)
  expect(nodes.setAside).toEqual([`${b} ${ada}`])
  await nodes.lose(a)
  expect((await nodes.claim(b, ada)).seq % numberingSpan).toBe(1)
})

test.each([
  ['b', 'has all of it again'],
  ['nobody', 'has only begun to copy it again'],
])('a root whose replica was reset goes to %s if it %s', async (heir, how) => {
  const nodes = await begin()
  for (let count = 0; count < 3; count++) await nodes.persist(a, ada)
  const [owner, mirror] = [nodes.node(a), nodes.node(b)]
  const cause = { hint: 'Repair the disk.', outcome: 'unknown' } as const
  const claim = await nodes.claim(a, ada)
  owner.disk.failNext(new Fault('journal-failed', 'Cannot keep it: the sync has failed', cause))
  nodes.append(a, ada, claim)
  await nodes.calm()
  owner.journal.recover(ada, undefined, () => undefined).catch(() => undefined)
  while ((await mirror.disk.head(ada))!.seq < numberingSpan) await nodes.clock.advance(1)
  if (heir === 'b') await nodes.calm()
  await nodes.lose(a)
  expect([nodes.town.at(ada), how]).toEqual([heir, how])
})

test('a replaced mirror keeps receiving records until its replacement has caught up', async () => {
  const nodes = await begin()
  await nodes.persist(a, ada)
  nodes.node(c).disk.hold()
  nodes.decide({ type: 'mirror', number: a, mirrors: [c] })
  await nodes.persist(a, ada)
  await nodes.lose(a)
  expect(nodes.town.at(ada)).toBe('b')
  expect((await nodes.node(b).disk.head(ada))?.seq).toBe(2)
})

test('a write waits until a replica that is down has left the set', async () => {
  const nodes = await begin()
  await nodes.persist(a, ada)
  const claim = await nodes.claim(a, ada)
  await nodes.lose(b)
  nodes.decide({ type: 'mirror', number: a, mirrors: [] })
  const council = Promise.withResolvers<void>()
  nodes.council = council.promise
  const isAcked = nodes.append(a, ada, claim)
  await nodes.calm()
  expect([isAcked(), nodes.town.state.replicas(ada).inSync]).toEqual([false, ['a', 'b']])
  council.resolve()
  await nodes.calm()
  expect([isAcked(), nodes.town.state.replicas(ada).inSync]).toEqual([true, ['a']])
})

test('a transfer to a former member fails at once', async () => {
  const nodes = await begin()
  await nodes.persist(a, ada)
  await nodes.lose(c)
  const outcome = nodes
    .node(a)
    .mirrors.transfer(ada, c)
    .catch(({ code }: Fault) => code)
  await nodes.calm()
  expect(await outcome).toBe('node-lost')
})

test('a root that is lost right after a move returns to an in-sync replica', async () => {
  const nodes = await begin()
  await nodes.persist(a, ada)
  const brought = nodes.node(a).mirrors.transfer(ada, c)
  await nodes.calm()
  await brought
  nodes.node(b).disk.hold()
  nodes.decide({ type: 'rehome', homes: [{ top: ada, epoch: nodes.town.epochOf(ada) }], to: c })
  nodes.decide({ type: 'mirror', number: c, mirrors: [b] })
  await nodes.calm()
  await nodes.lose(c)
  expect(nodes.town.at(ada)).toBe('b')
})

test('a mirror that skipped the end of another still stores records', async () => {
  const nodes = await begin()
  nodes.decide({ type: 'mirror', number: a, mirrors: [b, c] })
  nodes.decide({ type: 'mirror', number: a, mirrors: [b] }, b)
  nodes.node(b).mirrors.renewed()
  expect((await nodes.persist(a, ada))()).toBe(true)
})

test.each(['is held', 'is acknowledged'])(
  'nothing of a root %s before the mirror has all records of it and of those below it',
  async (what) => {
    const nodes = new MirrorFixture()
    nodes.town.claim(a, ada, { onLoss: 'follow' })
    // Actors are synced one at a time.
    const kids = ['x', 'y', 'z'].map((name) => `${ada}/${name}`)
    for (const kid of kids) await nodes.persist(a, kid)
    const claim = await nodes.claim(a, ada)
    nodes.decide({ type: 'mirror', number: a, mirrors: [b] })
    const isAcked = nodes.append(a, ada, claim)
    const { disk, mirrors } = nodes.node(b)
    const isSo = what === 'is held' ? () => mirrors.sets.has(ada, b) : isAcked
    for (let ms = 0; ms < 50 && !isSo(); ms++) await nodes.clock.advance(1)
    expect(isSo()).toBe(true)
    expect((await disk.heads(undefined, 9)).map(({ id }) => id)).toEqual([ada, ...kids])
  },
)

test('a pending record is acknowledged once the replacement mirror has it', async () => {
  const nodes = await begin()
  await nodes.persist(a, ada)
  nodes.node(b).disk.hold()
  const isAcked = await nodes.persist(a, ada)
  nodes.node(c).disk.hold()
  nodes.decide({ type: 'mirror', number: a, mirrors: [c] })
  await nodes.calm()
  expect(isAcked()).toBe(false)
  nodes.node(c).disk.letGo()
  await nodes.calm()
  expect(isAcked()).toBe(true)
  expect((await nodes.node(c).disk.head(ada))?.seq).toBe(2)
})

test('records and their copies have epochs of the home in which they were written', async () => {
  const nodes = await begin()
  const homeOf = (epoch: number | undefined): number => Math.floor((epoch ?? 0) / threadEpochs)
  for (const [owner, mirror] of [
    [a, b],
    [b, c],
  ] as const) {
    nodes.decide({ type: 'mirror', number: owner, mirrors: [mirror] })
    for (let life = 0; life < 2; life++) expect((await nodes.persist(owner, ada))()).toBe(true)
    const { disk } = nodes.node(mirror)
    const home = nodes.town.epochOf(ada)
    expect(homeOf((await disk.head(ada))?.epoch)).toBe(home)
    expect((await disk.read(ada, 1, 9)).slice(-2).map(({ epoch }) => epoch)).toEqual([
      home * threadEpochs,
      home * threadEpochs + 1,
    ])
    await nodes.lose(owner)
  }
})

test('replication resumes after its requests were lost', async () => {
  const nodes = await begin()
  const claim = await nodes.claim(a, ada)
  nodes.isDroppingMessages = true
  const isAcked = nodes.append(a, ada, claim)
  await nodes.calm()
  nodes.isDroppingMessages = false
  await nodes.clock.advance(12_000)
  expect([isAcked(), (await nodes.node(b).disk.head(ada))?.seq]).toEqual([true, 1])
})

test('a stalled replica is dropped only after a grace period if its replacement is not in sync', async () => {
  const nodes = await begin()
  const claim = await nodes.claim(a, ada)
  nodes.node(b).disk.hold()
  const isAcked = nodes.append(a, ada, claim)
  nodes.decide({ type: 'mirror', number: a, mirrors: [] })
  await nodes.clock.advance(5_000)
  expect([isAcked(), nodes.town.state.replicas(ada).inSync]).toEqual([false, ['a', 'b']])
  await nodes.clock.advance(6_000)
  // The write still waits, because another node could be the mirror.
  expect([isAcked(), nodes.town.state.replicas(ada).inSync]).toEqual([false, ['a']])
  nodes.decide({ type: 'mirror', number: a, mirrors: [c] })
  await nodes.clock.advance(1_000)
  expect([isAcked(), nodes.town.state.replicas(ada).inSync]).toEqual([true, ['a', 'c']])
})
