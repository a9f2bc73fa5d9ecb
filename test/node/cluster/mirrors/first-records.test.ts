// A first record goes to the replica without an open request, and a replica never keeps a record that the owner lacks.
import { expect, test, vi } from 'vitest'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { MirrorFixture } from './mirror-fixture.ts'
import type { Claim } from '../../../../runtime/contracts/journal.ts'

const [a, b] = [1, 2]
const [bank, ada] = ['bank', 'bank/ada']
/** What a disk journal reports if a sync fails and a new segment can be created. */
const discarded = new Fault('journal-failed', 'Cannot append: nothing was stored', { hint: 'Retry.' })

/** The bank lives in a, and its mirror b is in sync. */
async function begin(): Promise<MirrorFixture> {
  const nodes = new MirrorFixture()
  nodes.town.claim(a, bank, { onLoss: 'follow' })
  nodes.decide({ type: 'mirror', number: a, mirrors: [b] })
  await nodes.persist(a, bank)
  nodes.sent.length = 0
  return nodes
}

/** The bodies that ada recovers after a failover. */
async function afterFailover(nodes: MirrorFixture): Promise<number[]> {
  await nodes.lose(a)
  const bytes: number[] = []
  const recovered = nodes
    .node(b)
    .journal.recover(ada, undefined, (records) => bytes.push(...records.map(({ body }) => body[0]!)))
  await nodes.calm()
  await recovered
  return bytes
}

/** Appends a record that is sent to the mirror, and whose local sync then fails. */
function failSync(nodes: MirrorFixture, { epoch, seq }: Claim): Promise<Fault | undefined> {
  const { disk, journal } = nodes.node(a)
  vi.spyOn(disk, 'append').mockImplementationOnce((_, done, written) => {
    written?.()
    nodes.clock.later(() => done(discarded))
  })
  const body = Uint8Array.of(66)
  return new Promise((done) =>
    journal.append({ id: ada, epoch, seq: seq + 1, kind: 'commit', atMs: 1, tags: [], body }, done),
  )
}

test('the first records of an actor are sent from memory, without an open request', async () => {
  const nodes = await begin()
  const read = vi.spyOn(nodes.node(a).disk, 'read')
  const { epoch } = await nodes.claim(a, ada)
  const acks = [0, 1, 2].map((seq) => nodes.append(a, ada, { epoch, seq }, seq + 1))
  await nodes.calm()
  expect(acks.map((isAcked) => isAcked())).toEqual([true, true, true])
  expect(nodes.sent).toEqual(['copy', 'copied', 'copy', 'copied'])
  expect(read).not.toHaveBeenCalled()
  expect(await afterFailover(nodes)).toEqual([1, 2, 3])
})

test('a first record is acknowledged only once the mirror has it', async () => {
  const nodes = await begin()
  nodes.node(b).disk.hold()
  const isAcked = await nodes.persist(a, ada)
  expect(isAcked()).toBe(false)
  nodes.node(b).disk.letGo()
  await nodes.calm()
  expect(isAcked()).toBe(true)
})

test('a mirror refuses the first record of a node that has lost the root', async () => {
  const nodes = await begin()
  nodes.append(a, ada, await nodes.claim(a, ada))
  await nodes.clock.settle()
  expect(nodes.sent).toEqual(['copy'])
  nodes.decide({ type: 'rehome', homes: [{ top: bank, epoch: nodes.town.epochOf(bank) }], to: b })
  await nodes.calm()
  expect(await nodes.node(b).disk.head(ada)).toBeUndefined()
})

test.each([0, 1])(
  'a record that failed after %i others does not replace the next on the mirror',
  async (count) => {
    const nodes = await begin()
    if (count > 0) await nodes.persist(a, ada)
    const claim = await nodes.claim(a, ada)
    const failed = failSync(nodes, claim)
    await nodes.calm()
    expect(await failed).toMatchObject({ code: 'journal-failed', outcome: 'unknown' })
    expect((await nodes.node(b).disk.head(ada))?.seq).toBe(count + 1)
    const isRepeated = nodes.append(a, ada, claim, 7)
    await nodes.calm()
    expect(isRepeated()).toBe(false)
    nodes.node(a).journal.release(ada, claim.epoch)
    const { epoch } = await nodes.claim(a, ada)
    const acks = [0, 1].map((next) => nodes.append(a, ada, { epoch, seq: count + next }, 8 + next))
    await nodes.clock.advance(500)
    expect(acks.map((isAcked) => isAcked())).toEqual([true, true])
    expect(nodes.setAside).toEqual([`${b} ${ada}`])
    expect((await afterFailover(nodes)).slice(count)).toEqual([8, 9])
  },
)

test('a failed first record that the mirror has yet to store does not overtake its successor', async () => {
  const nodes = await begin()
  nodes.node(b).disk.hold()
  void failSync(nodes, await nodes.claim(a, ada))
  await nodes.calm()
  const { epoch } = await nodes.claim(a, ada)
  const acks = [0, 1].map((seq) => nodes.append(a, ada, { epoch, seq }, 8 + seq))
  await nodes.calm()
  nodes.node(b).disk.letGo()
  await nodes.clock.advance(500)
  expect(acks.map((isAcked) => isAcked())).toEqual([true, true])
  expect(await afterFailover(nodes)).toEqual([8, 9])
})
