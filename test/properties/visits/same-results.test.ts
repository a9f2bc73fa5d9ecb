// Whether an ask is a visit changes no result. Generated programs run with visits on and off, and against a plain model.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { deepReply, ledger, receipts, till } from './tills.ts'
import { countVisits, policies, watchClaims } from './watch-visits.ts'

const load = [new URL('tills.ts', import.meta.url).href]
const types = { till, ledger }

/** What each ask does to the sum and to the receipts, and what it answers. */
const asks = {
  add: (one, amount) => (one.sum += amount),
  slowly: (one, amount) => (one.sum += amount),
  sum: (one) => one.sum,
  refuse: () => 'till-closed',
  crash: () => 'handler-failed',
  tell: (one, amount, all) => ((all.sum += amount), (one.sum += amount)),
  tellReliably: (one, amount, all) => ((all.sum += amount), (one.sum += amount)),
  tellLate: (one, amount, all) => ((all.sum += amount), (one.sum += amount)),
  soon: (one, amount) => ((one.due += amount), one.sum),
  durably: (one, amount) => ((one.due += amount), ++one.sum),
  dated: (one, amount) => new Map([[new Date(amount), new Uint8Array([(one.sum += amount) % 256])]]),
  deep: (one, amount) => deepReply((one.sum += amount)),
  long: (one, amount) => String((one.sum += amount)).padEnd(20_000),
  forget: (one) => void (one.sum = 0),
}
const isTimer = (name) => name === 'soon' || name === 'durably'

const ask = fc.record({
  name: fc.oneof(fc.constant('add'), fc.constantFrom(...Object.keys(asks))),
  amount: fc.integer({ min: 1, max: 9 }),
  how: fc.constantFrom('plain', 'plain', 'retry', 'key', 'key twice', 'metadata', 'signal'),
})
/** A step sends some asks to one entity without waiting for their replies. */
const step = fc.record({
  type: fc.constantFrom('till', 'ledger'),
  key: fc.constantFrom('a', 'b', 'c d'),
  asks: fc.oneof({ weight: 3, arbitrary: fc.tuple(ask) }, fc.array(ask, { minLength: 2, maxLength: 4 })),
  gapMs: fc.integer({ min: 0, max: 4 }),
  isIdleAfter: fc.boolean(),
})

async function run(steps, seed: number, visitPolicy) {
  const random = seededRandom(seed)
  const delayMs = () => (seed % 2) * random.integer(3)
  await using node: any = await startTestNode({
    threads: 2,
    load,
    seed,
    delayMs,
    visitPolicy,
    log: false,
    latencies: true,
  })
  const { journal, codec } = node.runtime.host.durability
  const claims = watchClaims(journal)
  const through = async (work) => {
    const result = work.catch(({ code }) => code)
    await node.advance(300)
    return await result
  }
  const [models, all] = [new Map<string, any>(), { sum: 0 }]
  let keys = 0
  for (const { type, key, gapMs, isIdleAfter, ...rest } of steps) {
    const ref = node.entity(types[type], key)
    const model = models.get(ref.path) ?? { type, key, sum: 0, due: 0 }
    models.set(ref.path, model)
    // A timer's turn among the asks depends on the time, and a read may overtake.
    const sent = rest.asks.filter(
      ({ name }, at) => rest.asks.length === 1 || !(isTimer(name) || (name === 'sum' && at > 0)),
    )
    const [replies, expected]: any[][] = [[], []]
    for (const { name, amount, how } of sent) {
      const options = {
        retry: { retry: true },
        metadata: { metadata: { caller: 'ada' } },
        signal: { signal: new AbortController().signal },
        ...(how.startsWith('key') && name !== 'sum' && { [how]: { idempotencyKey: `key ${keys++}` } }),
      }[how]
      const payload = name === 'long' ? { amount, padding: 'x'.repeat(amount * 1_000) } : amount
      const send = () => ref.ask(name, payload, options).catch(({ code }) => code)
      replies.push(send())
      expected.push(asks[name](model, amount, all))
      if (how === 'key twice' && name === 'add' && sent.length === 1) {
        await node.advance(50)
        replies.push(send())
        expected.push(expected.at(-1))
      }
      if (gapMs > 0) await node.advance(gapMs - 1)
    }
    expect(await through(Promise.all(replies))).toEqual(expected)
    model.sum += model.due
    model.due = 0
    if (isIdleAfter) await node.advance(80_000)
  }
  await node.advance(80_000)
  expect(claims()).toEqual([])
  expect([node.coordinator.directory.homes.count, node.entityManager.register.resident]).toEqual([0, 0])

  const shown: any = { records: {} }
  for (const [path, { type, key, sum }] of models) {
    const { rows } = await through(node.query(types[type], { where: { sum: { gt: 0 } } }))
    expect(rows.find((row) => row.key === key)?.fields).toEqual(
      sum === 0 ? undefined : { sum, at: new Date(sum) },
    )
    expect(await through(node.entity(types[type], key).ask('sum'))).toBe(sum)
    const records = await journal.read(path, 0, 1_000)
    shown.records[path] = records.flatMap(({ kind, body }) =>
      kind === 'snapshot' ? [] : (codec.decode(body).events ?? []),
    )
  }
  expect(await through(node.entity(receipts, 'all').ask('sum'))).toBe(all.sum)
  const { operations } = await through(node.admin.latencies())
  shown.operations = Object.fromEntries(
    operations.map(({ subject, name, asked, succeeded, faults }) => [
      `${subject} ${name}`,
      [asked, succeeded, faults.map(({ code, count }) => [code, count])],
    ]),
  )
  return shown
}

test('replies, states, index rows, events and metrics are the same with and without visits', async () => {
  const visits = countVisits()
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 4, maxLength: 14 }), fc.nat(99), async (steps, seed) => {
      const before = visits()
      const without = await run(steps, seed, policies.off)
      expect(visits()).toBe(before)
      expect(await run(steps, seed, policies.on)).toEqual(without)
    }),
    { numRuns: Number(process.env['TEST_RUNS'] ?? 40) },
  )
  expect(visits()).toBeGreaterThan(40)
})
