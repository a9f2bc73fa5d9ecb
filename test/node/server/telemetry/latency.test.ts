// The latency histograms, against the durations and outcomes that the handlers were told to have.
import fc from 'fast-check'
import { defineActor, Fault, latencyBoundsMs, latencyQuantile } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'

interface Order {
  ms: number
  outcome: 'return' | 'refuse' | 'crash'
}

function finish({ outcome }: Order) {
  if (outcome === 'refuse') throw new Fault('order-invalid', 'Refused', { hint: 'None.' })
  if (outcome === 'crash') throw new Error('crashed')
}

let clock

async function wait(_, order: Order) {
  await new Promise((resolve) => clock.alarm(clock.now() + order.ms, resolve))
  finish(order)
}

const worker = defineActor('worker', {
  state: () => ({ count: 0 }),
  events: { added: (state) => void state.count++ },
  readOnly: ['read'],
  on: {
    now: (_, order: Order) => finish(order),
    wait,
    read: wait,
    async write(self, order: Order) {
      await self.persist('added')
      await wait(self, order)
    },
    hang: () => new Promise(() => {}),
  },
})

const orders = fc.array(
  fc.record({
    message: fc.constantFrom('now', 'wait', 'read', 'write'),
    // Between the bounds, so that the clock's rounding cannot change the bucket.
    ms: fc.constantFrom(7, 17, 70, 170, 700, 1_700),
    outcome: fc.constantFrom('return', 'refuse', 'crash'),
    isAsk: fc.boolean(),
  }),
  { minLength: 1, maxLength: 12 },
)

test('counts every handler once, in the bucket of its duration', async () => {
  await fc.assert(
    fc.asyncProperty(orders, async (list) => {
      await using node = await startTestNode({ latencies: true })
      clock = node.clock
      for (const [index, { message, isAsk, ...order }] of list.entries()) {
        const ref = await node.spawn(worker, `w${index}`)
        if (isAsk) void ref.ask(message, order).catch(() => {})
        else ref.tell(message, order)
      }
      await node.clock.advance(4_000)
      const durations = list.map(({ message, ms }) => (message === 'now' ? 0 : ms))
      const buckets = [...latencyBoundsMs, Infinity].map(
        (upper, index) =>
          durations.filter((ms) => ms <= upper && ms > (latencyBoundsMs[index - 1] ?? -1)).length,
      )
      const failed = list.filter(({ outcome }) => outcome !== 'return').length
      expect((await node.admin.latencies()).definitions).toMatchObject([
        { definition: 'worker', count: list.length, failed, buckets },
      ])
    }),
    { seed: 1, numRuns: 30 },
  )
})

test('counts a handler that is killed as failed, with the time that it took', async () => {
  await using node = await startTestNode({ latencies: true })
  ;(await node.spawn(worker, 'w')).tell('hang')
  await node.clock.advance(90_000)
  await node.admin.kill('w')
  const [row] = (await node.admin.latencies()).definitions
  expect(row).toMatchObject({ count: 1, failed: 1, sumMs: 90_000 })
  expect(latencyQuantile(row, 0.99)).toBe(60_000)
})
