// SQL inside `simulateApp`, through its faults and a rollout: every sum is whole, and a seed repeats exactly.
import { expect, test } from 'vitest'
import { defineApp, defineCommand, defineEntity, defineRead, param } from 'troupe'
import { simulateApp } from 'troupe/testing'

/** Version 2 stores its balance in cents, so a sum over both shapes would not be 0. */
function release(version: 1 | 2) {
  const unit = version === 1 ? 1 : 100
  const account = defineEntity('account', {
    state: () => ({ balance: 0 }),
    ...(version === 2 && { version, upgrade: ({ balance }: any) => ({ balance: balance * 100 }) }),
    index: ({ balance }) => ({ balance: balance / unit }),
    on: { add: ({ state }, amount: number) => void (state.balance += amount * unit) },
  })
  const transfer = defineCommand({
    name: 'transfer',
    summary: 'Move money between two accounts.',
    role: 'user',
    parameters: { from: param.text('an account'), to: param.text('another account') },
    run: ({ from, to }, { node }) =>
      node.transact([node.entity(account, from), node.entity(account, to)], async (one, other) => {
        await one.ask('add', -5)
        await other.ask('add', 5)
      }),
  })
  const balance = defineRead({
    name: 'balance',
    role: 'user',
    run: async (_, { sql, query }) => [
      ...(await sql`select coalesce(sum(balance), 0) as sum, sum(abs(balance)) as moved from account`),
      { sum: (await query(account, { sum: 'balance' })).sum },
    ],
  })
  return defineApp({ name: 'bank', entities: [account], commands: [transfer, balance] })
}

/** The simulator plays its first seed twice. @returns the sums of each play */
async function playsOf(from: number): Promise<{ sum: number }[][]> {
  const plays: { sum: number }[][] = []
  await simulateApp(release(1), {
    newer: release(2),
    from,
    seeds: 1,
    async workload({ as, random, sleep }) {
      const sums: { sum: number }[] = []
      plays.push(sums)
      const repeat = async (times: number, pauseMs: number, work: () => Promise<unknown>): Promise<void> => {
        for (let turn = 0; turn < times; turn++)
          await sleep(random.integer(pauseMs))
            .then(work)
            .catch(() => {})
      }
      const move = (user: string) => () =>
        (as(user) as any).call('transfer', { from: `a${random.integer(6)}`, to: `b${random.integer(6)}` })
      const add = async () => sums.push(...(await (as('cy') as any).call('balance', {})))
      await Promise.all([repeat(100, 300, move('ada')), repeat(100, 300, move('bo')), repeat(40, 700, add)])
    },
  })
  return plays
}

/** In the first, the reader's node keeps the old release, and cannot read what the others have written. */
const seeds = Array.from({ length: Number(process.env['TEST_RUNS'] ?? 1) }, (_, at) => at + 5)

test.each(seeds)('every sum of seed %i is whole, and the seed repeats', async (seed) => {
  const [sums = [], again] = await playsOf(seed)
  expect(sums.length).toBeGreaterThan(40)
  expect(sums.filter(({ sum }) => sum !== 0)).toEqual([])
  expect(again).toEqual(sums)
})
