// Resizing a pool keeps every job, each key's order and each caller's metadata.
import { defineActor, definePool } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'
import { seededRandom } from '../../../../runtime/contracts/random.ts'

const sleep = (node, ms) =>
  new Promise<void>((resolve) => void node.clock.alarm(node.clock.now() + ms, resolve))

test.each([1, 2, 3, 4, 5, 6])(
  'keeps order and metadata through random resizes and a stop, seed %i',
  async (seed) => {
    await using node = await startTestNode({ seed })
    const random = seededRandom(seed)
    const [sent, done, atStart, asks]: any[][] = [[], [], [], []]
    const worker = defineActor('worker', {
      started: (self) => self.ref.tell('hello'),
      on: {
        hello: (self) => atStart.push(self.metadata['caller']),
        async write(self, job: any) {
          await sleep(node, random.integer(20))
          done.push({ ...job, caller: self.metadata['caller'] })
        },
      },
    })
    const pool = await node.spawn(
      definePool('pool', { worker, size: 2, routing: 'consistent-hash', key: (_, job: any) => job.key }),
      'pool',
    )
    for (let id = 0; id < 400; id++) {
      const [job, caller] = [{ id, key: random.integer(12) }, [undefined, 'a', 'b'][random.integer(3)]]
      const options = caller === undefined ? {} : { metadata: { caller } }
      sent.push({ ...job, caller })
      if (random.integer(2) === 0) pool.tell('write', job, options)
      else asks.push(pool.ask('write', job, options))
      if (id % 25 === 10)
        asks.push(pool.ask('resizePool', 1 + random.integer(6), { metadata: { caller: 'admin' } }))
      await node.advance(random.integer(4))
    }
    pool.stop()
    await node.advance(5_000)
    await Promise.all(asks)
    expect(Object.groupBy(done, ({ key }) => key)).toEqual(Object.groupBy(sent, ({ key }) => key))
    expect(new Set(atStart)).toEqual(new Set([undefined]))
  },
)

test('a removed worker finishes a full mailbox, its tasks and its deferred replies', async () => {
  await using node = await startTestNode()
  const worker = defineActor('worker', {
    mailbox: { messagesMax: 2, overflow: 'drop-oldest' },
    on: {
      async job(self) {
        await sleep(node, 10_000)
        self.task(() => sleep(node, 60_000), { done: 'done', context: self.defer() })
      },
      done: (self, { context }: any) => self.reply(context, 'done'),
    },
  })
  const pool = await node.spawn(definePool('pool', { worker, size: 2 }), 'pool')
  const jobs: unknown[] = []
  for (; jobs.length < 6; await node.settle()) jobs.push(pool.ask('job', undefined, { timeoutMs: 100_000 }))
  await pool.ask('resizePool', 1)
  await node.advance(100_000)
  expect(new Set(await Promise.all(jobs))).toEqual(new Set(['done']))
  expect(node.find('pool/worker-2')).toBeUndefined()
})

test.each([1, 2.5, 2_000])('refuses sizeMax %d', (sizeMax) => {
  expect(() => definePool('pool', { worker: defineActor('worker', { on: {} }), size: 2, sizeMax })).toThrow(
    'sizeMax',
  )
})
