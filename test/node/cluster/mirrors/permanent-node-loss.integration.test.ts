// Permanent node loss in a real cluster under payment load.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { LocalEnvironment } from '../../../../scenarios/stage/local-environment.ts'
import { until } from '../fixtures/system-cluster.ts'
import { wallet } from './wallet.ts'
import type { Ref } from 'troupe'

const startBalance = 1_000
/** Of each wallet. */
const paymentsEach = 40
/** Total acknowledged payments after which the node is killed. */
const killedAfter = 60

/** Tracks received payments and resolves at a given count. */
class Arrivals {
  readonly #ids = new Set<number>()
  #heard: () => void = () => undefined

  readonly clerk = defineActor('clerk', {
    on: {
      arrived: (_self, id: number) => {
        this.#ids.add(id)
        this.#heard()
      },
    },
  })

  async all(ids: readonly number[]): Promise<void> {
    while (!ids.every((id) => this.#ids.has(id)))
      await new Promise<void>((resolve) => {
        this.#heard = resolve
      })
  }
}

test('acknowledged payments and the total balance survive permanent node loss', async () => {
  await using world = await LocalEnvironment.open({
    count: 2,
    kinds: {},
    threads: 0,
    load: [new URL('wallet.ts', import.meta.url).pathname],
    isDurable: true,
    signal: new AbortController().signal,
    seed: 0,
  })
  const { node } = world
  await until(node, (facts) => {
    const members = [...facts.members()]
    return members.length === 3 && members.every(({ mirrors }) => mirrors.length === 1)
  })
  const arrivals = new Arrivals()
  const clerk = (await node.spawn(arrivals.clerk, 'clerk')) as unknown as Ref
  const places = ['n1', 'n2', 'n2', 'n2', 'stage']
  const wallets = await Promise.all(
    places.map((at, i) =>
      node.spawn(wallet, { name: `wallets/w${i}`, place: { node: at } }, startBalance, clerk),
    ),
  )
  const acknowledged: number[] = []
  const isTime = Promise.withResolvers<void>()
  const paying = wallets.map(async (from, i) => {
    for (let n = 0; n < paymentsEach; n++) {
      const id = i * paymentsEach + n
      const to = wallets[(i + 1 + (n % (wallets.length - 1))) % wallets.length] as unknown as Ref
      const isDone = await from.ask('give', { id, to, amount: 1 + (n % 9) }, { timeoutMs: 1_000 }).then(
        () => true,
        () => false,
      )
      if (isDone) acknowledged.push(id)
      if (acknowledged.length === killedAfter) isTime.resolve()
    }
  })
  await isTime.promise
  await world.kill('n2')
  await Promise.all(paying)

  const accounts = await Promise.all(
    wallets.map((one) => one.ask('account', undefined, { timeoutMs: 10_000 })),
  )
  const given = accounts.flatMap((account) => account.given)
  expect(acknowledged.filter((id) => !given.includes(id))).toEqual([])
  expect(acknowledged.length).toBeGreaterThan(killedAfter)
  await arrivals.all(given)
  const balances = await Promise.all(wallets.map(async (one) => (await one.ask('account')).balance))
  expect(balances.reduce((sum, balance) => sum + balance, 0)).toBe(wallets.length * startBalance)
  expect(node.cluster?.facts.memberByName('n2')).toBeUndefined()
})
