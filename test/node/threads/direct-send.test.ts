// A worker that the main thread lets send in its place overtakes none of the main thread's tells.
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { counter } from '../../../scenarios/hello/counter.ts'

test('an ask from a worker sees every earlier tell, while wires lag and the actor moves', async () => {
  const outcomes = { direct: 0, forwarded: 0 }
  for (let seed = 1; seed <= 8; seed++) {
    const random = seededRandom(seed)
    await using node = await startTestNode({
      seed,
      threads: 2,
      load: ['scenarios/hello/counter.ts'],
      delayMs: () => random.integer(20),
    })
    const ref = node.entity(counter, 'one')
    const asks: Promise<void>[] = []
    let told = 0
    for (let step = 0; step < 150; step++) {
      const choice = random.integer(12)
      if (choice === 0) {
        ref.tell('increment', 1)
        told++
      } else if (choice === 1) void node.coordinator!.move(ref.path, 1 + random.integer(2)).catch(() => {})
      else {
        const isDirect = node.coordinator!.prepareDirectSend(ref.path)
        outcomes[isDirect ? 'direct' : 'forwarded']++
        const { runtime } = isDirect ? node.residents.get(1 + random.integer(2))!.endpoint : node
        const least = told
        const reply = refAt(runtime.host, ref.path).ask('value')
        asks.push(reply.then((value) => expect(value, `seed ${seed}`).toBeGreaterThanOrEqual(least)))
      }
      await node.advance(random.integer(10))
    }
    await Promise.all([...asks, node.advance(4_000)])
  }
  expect(Math.min(outcomes.direct, outcomes.forwarded)).toBeGreaterThan(100)
})
