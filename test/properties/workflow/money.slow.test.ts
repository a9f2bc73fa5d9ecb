// Generated orders of several users, with queues, cancellations, lost replies and outages, judged by the bank's books.
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { Fault } from '../../../index.ts'
import { AppClock } from '../../../node/platform/app-clock.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { order, outside, queuedOrder, wallet } from './money-app.ts'
import type { Op } from './money-app.ts'

const options = { load: [fileURLToPath(new URL('money-app.ts', import.meta.url))] }
const users = ['ada', 'bob', 'cyd']
const inside: Op[] = ['debit', 'debit', 'debit', 'child', 'child', 'sleep', 'overdraw', 'fail']
const first = Number(process.env['TEST_SEED'] ?? 1)
const seeds = Array.from({ length: Number(process.env['TEST_RUNS'] ?? 6) }, (_, index) => first + index)

test.each(seeds)('every charge is kept, refunded or named by a paused run, seed %i', async (seed) => {
  await using cluster = new TestCluster({ seed })
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], options)
  const clock = new AppClock(cluster.clock)
  const random = seededRandom(seed)
  const pick = <T>(list: T[]) => list[random.integer(list.length)]!
  const trouble = (['rebalance', 'kill', 'outage'] as const)[seed % 3]

  const books = new Map<string, { run: string; status: 'charged' | 'refunded' | 'declined' }>()
  outside.bank = async (action, run, id, signal) => {
    signal?.throwIfAborted()
    if (action === 'refund') books.get(id)!.status = 'refunded'
    else if (!books.has(id)) books.set(id, { run, status: random.integer(8) === 0 ? 'declined' : 'charged' })
    await clock.sleep(pick([5, 200, trouble === 'rebalance' ? 4_000 : 900]), signal)
    if (random.integer(4) === 0) throw new Error('socket hang up')
    if (books.get(id)!.status === 'declined') throw new Fault('card-declined', 'Declined')
    return id
  }
  const [running, peaks] = [
    { none: 0, steps: 0, runs: 0 },
    { none: 0, steps: 0, runs: 0 },
  ]
  outside.limited = (queue, work) => {
    peaks[queue] = Math.max(peaks[queue], ++running[queue])
    return work().finally(() => running[queue]--)
  }

  const orders = Array.from({ length: 30 }, (_, index) => {
    const choices: Op[] =
      index % 3 === 0
        ? inside
        : [...inside, 'charge', 'charge', 'charge', 'queuedCharge', 'queuedCharge', 'queuedCharge']
    const ops = Array.from({ length: 1 + random.integer(4) }, () => pick(choices))
    return {
      id: `o${index}`,
      ops,
      user: pick(users),
      ref: node.entity(pick([order, queuedOrder]), `o${index}`),
    }
  })
  const as = (caller: string) => ({ metadata: { caller }, retry: { forMs: 100_000 } })
  const clients = orders.map(async ({ ops, user, ref }) => {
    await clock.sleep(random.integer(2_000))
    await ref.ask('start', ops, as(user))
    await clock.sleep(random.integer(pick([20, 300, 3_000])))
    if (random.integer(3) === 0) await ref.ask('cancel', 'by staff', as('staff'))
  })
  await cluster.advance(500 + random.integer(1_500))
  if (trouble === 'rebalance') await cluster.startAll(['d', 'e'], options)
  else {
    const lost = trouble === 'kill' ? ['b'] : ['b', 'c']
    for (const name of lost) cluster.kill(name)
    await cluster.advance(20_000)
    await cluster.through(Promise.all(lost.map((name) => cluster.begin(name, options))))
  }
  await cluster.through(Promise.all(clients))

  const expected: string[] = []
  for (let open = orders; open.length > 0; await cluster.advance(2_000)) {
    expect(clock.now(), `${open.map(({ ref }) => ref.path).join()} did not end`).toBeLessThan(400_000)
    for (const { id, ops, user, ref } of open) {
      const { status, fault, steps } = await cluster.through(ref.ask('details', undefined, as('staff')))
      const kept = [...books]
        .filter(([, entry]) => entry.run === id && entry.status === 'charged')
        .map(([key]) => key)
      const charges = ops.filter((op) => /charge/i.test(op)).length
      if (status === 'paused') {
        expect([charges > 0, fault!.code]).toEqual([true, 'step-uncertain'])
        // The operator looks the charge up at the bank.
        const result = kept.find((key) => !steps.some((step) => step.result === key))
        await cluster.through(
          ref.ask('resume', result === undefined ? { forget: true } : { result }, as('staff')),
        )
      }
      if (!['completed', 'failed', 'cancelled'].includes(status)) continue
      open = open.filter((one) => one.id !== id)
      expect(kept, `${id} is ${status}`).toHaveLength(status === 'completed' ? charges : 0)
      expect(fault?.code ?? 'none').toMatch(
        /^(none|workflow-cancelled|order-rejected|funds-insufficient|card-declined|step-failed)$/,
      )
      if (status === 'completed')
        expected.push(...ops.filter((op) => /debit|child/.test(op)).map(() => `${id} by ${user}`))
    }
  }
  const debits = await cluster.through(
    Promise.all(users.map((user) => node.entity(wallet, user).ask('debits'))),
  )
  expect(debits.flat().toSorted()).toEqual(expected.toSorted())
  expect(Math.max(peaks.steps, peaks.runs)).toBeLessThanOrEqual(2)
})
