// A node with slow links stops leading, drains or withdraws. A cluster whose links are all alike is left alone.
import { expect, test } from 'vitest'
import { diagnose } from '../../../../node/service/doctor/cluster-checks.ts'
import { Bank } from './bank.ts'
import { blob } from './blob.ts'

async function speedFindings(bank) {
  const nodes = await bank.through(bank.node('b').node.admin.nodes())
  return diagnose({ atMs: 0, nodes, mostRestarted: [], mostWaiting: [] }).filter(
    ({ check }) => check === 'speed',
  )
}

const membersOf = (bank) =>
  Array.from(bank.node('b').cluster.facts.members(), ({ name, status }) => `${name} ${status}`)

test.each([
  { roundTripMs: 600, steps: 10, status: 'up' },
  { roundTripMs: 800, steps: 10, status: 'draining' },
  { roundTripMs: 3_000, steps: 1, status: 'joining' },
  { roundTripMs: 3_000, steps: 10, status: 'joining' },
])(
  'a leader that gets $roundTripMs ms away in $steps steps is $status until its links are repaired',
  async ({ roundTripMs, steps, status }) => {
    await using bank = new Bank()
    await bank.open()
    const { failed, repair } = await bank.failuresWithSlowLinks('a', roundTripMs, steps, 100)
    expect(failed).toBe(0)
    await bank.advance(50_000)
    expect(membersOf(bank).toSorted()).toEqual([`a ${status}`, 'b up', 'c up'])
    expect(bank.node('a').cluster.councilClient.council.role).toBe('follower')
    if (status !== 'joining')
      expect(await speedFindings(bank)).toMatchObject([
        { message: expect.stringContaining('a is slow: a round trip') },
      ])
    repair()
    await bank.advance(50_000)
    expect(bank.statuses).toEqual(['ok', 'ok', 'ok'])
    expect(await bank.wrongAccounts('b')).toEqual([])
  },
)

test('nobody leaves when all links are slow, and the lease that doctor advises is enough', async () => {
  async function congest(bank, options) {
    await bank.open(undefined, () => options)
    const { view } = bank.node('b').cluster.facts
    for (const name of bank.names) await bank.slowLinks(name, 350, 2)
    await bank.advance(30_000)
    expect(bank.node('b').cluster.facts.view).toBe(view)
  }
  await using bank = new Bank()
  await congest(bank, {})
  expect((await speedFindings(bank)).map(({ hint }) => /--lease (\w+)/.exec(hint)[1])).toEqual([
    '3s',
    '3s',
    '3s',
  ])
  await using advised = new Bank()
  await congest(advised, { leaseMs: 3_000 })
  expect([await advised.failedDeposits(advised.names, 72), await speedFindings(advised)]).toEqual([0, []])
})

test.each([
  [80, 0],
  [150, 0.03],
])(
  'a wide-area cluster with round trips of %i ms and a loss of %f needs no setting',
  async (roundTripMs, loss) => {
    await using bank = new Bank('embedded', 1, { latencyMs: roundTripMs / 2, loss })
    await bank.open()
    expect(await bank.failedDeposits(bank.names, 700)).toBe(0)
    expect([membersOf(bank), await speedFindings(bank)]).toEqual([['a up', 'b up', 'c up'], []])
  },
)

test('large writes that fill wide-area links drain nobody', async () => {
  await using bank = new Bank('embedded', 1, { latencyMs: 75, loss: 0.03, bytesPerMs: 500 })
  const [a] = await bank.startAll(['a', 'b', 'c'], { load: [new URL('blob.ts', import.meta.url).href] })
  const seen = new Set()
  for (let at = 0; at < 100; at++, await bank.advance(300)) {
    a.node.entity(blob, `k${at % 12}`).tell('put', String(at % 10).repeat(300_000))
    if (at > 0) for (const member of membersOf(bank)) seen.add(member)
  }
  expect([[...seen], a.cluster.facts.lastMember]).toEqual([['a up', 'b up', 'c up'], 3])
})
