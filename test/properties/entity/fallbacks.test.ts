// A handler that chooses each ask by the answers so far has the effects of one run, however often it is interrupted.
import { expect, test } from 'vitest'
import { defineApp, defineEntity, Fault } from 'troupe'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const keys = ['a', 'b', 'c']
const [bills, asksPerBill, interruptions] = [12, 4, 3]

test.each([
  { seed: 1, names: ['a'] },
  { seed: 2, names: ['a'] },
  { seed: 3, names: ['a', 'b', 'c'] },
])('on $names, seed $seed', async ({ seed, names }) => {
  const random = seededRandom(seed)
  const pick = (list, from = random) => list[from.integer(list.length)]
  const take = ({ state }, bill) => {
    if (pick([true, false])) throw new Fault('funds-insufficient', 'No')
    state.taken.push(bill)
  }
  const account = defineEntity('account', {
    state: () => ({ taken: [] }),
    on: { debit: take, charge: take, read: ({ state }) => state.taken },
  })
  const attempts = new Map()
  const bill = defineEntity('bill', {
    state: () => ({ payers: undefined }),
    on: {
      send: (self) => self.after(100, 'pay', undefined, { durable: true }),
      async pay(self) {
        const attempt = (attempts.get(self.path) ?? 0) + 1
        attempts.set(self.path, attempt)
        const lastAsk = attempt > interruptions ? Infinity : pick([1, 2, 3, 4])
        const payers = []
        let answers = ''
        while (answers.length < asksPerBill) {
          const choice = seededRandom(`${seed} ${self.path} ${answers}`)
          const key = pick(keys, choice)
          try {
            await self.entity(account, key).ask(pick(['debit', 'charge'], choice), self.path)
            payers.push(key)
            answers += 'y'
          } catch (error) {
            if (error.code !== 'funds-insufficient') throw error
            answers += 'n'
          }
          if (answers.length === lastAsk)
            await (attempt === 2 ? new Promise(() => {}) : Promise.reject(new TypeError('a bug')))
        }
        self.state.payers = payers
      },
      read: ({ state }) => state.payers,
    },
  })
  const options = { apps: [defineApp({ name: 'shop', entities: [account, bill] })] }
  await using cluster = new TestCluster({ seed, journal: 'disk' })
  const ask = (type, key, name) =>
    cluster.through(cluster.running[0].node.entity(type, key).ask(name, undefined, { retry: true }))
  await cluster.startAll(names, options)
  for (let number = 0; number < bills; number++) await ask(bill, `n${number}`, 'send')
  await cluster.advance(5_000)
  for (const name of names) cluster.kill(name)
  await cluster.through(Promise.all(names.map((name) => cluster.begin(name, options))))
  await cluster.advance(30_000)

  const [expected, taken] = [[], []]
  for (let number = 0; number < bills; number++)
    for (const key of await ask(bill, `n${number}`, 'read')) expected.push(`${key} bill/n${number}`)
  for (const key of keys) for (const path of await ask(account, key, 'read')) taken.push(`${key} ${path}`)
  expect(taken.toSorted()).toEqual(expected.toSorted())
  expect([taken.length > bills, new Set(attempts.values())]).toEqual([true, new Set([interruptions + 1])])
})
