// A repair that can change results is automatic only if it is declared, and counts only if callers gain.
import { Fault, defineActor, definePool } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { describe, expect, test } from 'vitest'
import { simulateNode } from '../../../bench/healing/simulated-node.ts'
import { uploader } from './uploader.ts'

describe.each([true, false])('declared: %s', (isDeclared) => {
  async function expectAttempt(simulation, action, line) {
    const incidents = await simulation.incidents()
    const [{ approval, option }] = incidents.flatMap(({ attempts }) => attempts)
    expect([option.action, approval, option.declaration]).toEqual(
      isDeclared ? [action, 'budget', undefined] : [action, 'vote', expect.stringContaining(line)],
    )
    expect(simulation.alerts.length).toBeLessThanOrEqual(2)
    return incidents
  }

  test("a breaker never refuses another key's requests", async () => {
    await using simulation = await simulateNode()
    const delivery = defineActor('delivery', {
      ...(isDeclared && { breakerKey: (_, customer: any) => customer }),
      on: {
        send: (_, customer: string) => (customer === 'broken' ? Promise.reject(new Error('503')) : 'sent'),
      },
    })
    const seen = { broken: new Set(), well: new Set() }
    simulation.every(50, async (id) => {
      const customer = id > 400 && id % 20 === 0 ? 'well' : 'broken'
      seen[customer].add(
        await simulation.node
          .entity(delivery, `k${id}`)
          .ask('send', customer)
          .catch(({ code }) => code),
      )
    })
    await simulation.run(60)
    expect([[...seen.well], seen.broken.has('circuit-open')]).toEqual([['sent'], isDeclared])
    const [{ attempts }] = await expectAttempt(simulation, 'break-circuit', 'breakerKey')
    expect(attempts[0].outcome).toBe(isDeclared ? 'ineffective' : undefined)
  })

  test('a concurrency limit', async () => {
    await using simulation = await simulateNode()
    const chat = defineActor('chat', {
      ...(isDeclared && { concurrency: 'adaptive' }),
      on: { answer: (_, ms: number) => simulation.sleep(ms) },
    })
    simulation.every(50, (id) =>
      simulation.node.entity(chat, `k${id % 400}`).ask('answer', id < 1_000 ? 100 : 3_500),
    )
    await simulation.run(70)
    await expectAttempt(simulation, 'limit-concurrency', "concurrency: 'adaptive'")
  })

  test.each(['least-busy', 'consistent-hash'] as const)('a larger %s pool', async (routing) => {
    await using simulation = await simulateNode()
    const worker = defineActor('worker', { on: { job: (_, _id: number) => simulation.sleep(400) } })
    const options = { worker, size: 2, routing, key: (_, id: any) => id, ...(isDeclared && { sizeMax: 6 }) }
    const pool = await simulation.node.spawn(definePool('pool', options), 'pool')
    simulation.every(100, (id) => pool.tell('job', id))
    await simulation.run(120)
    const [{ attempts }] = await expectAttempt(simulation, 'resize', 'sizeMax: ')
    expect([attempts[0].outcome, (await pool.ask('poolStatus')).size]).toEqual(
      isDeclared ? ['succeeded', 6] : [undefined, 2],
    )
  })

  test('a move that keeps tasks interrupts only an interruptible one', async () => {
    await using node = await startTestNode({
      threads: 2,
      load: [new URL('uploader.ts', import.meta.url).pathname],
    })
    const ref = await node.spawn(uploader, { name: 'one', place: { thread: 1 } })
    await ref.ask('begin', isDeclared)
    expect((await node.admin.hotspots()).actors).toMatchObject([{ hasTasks: !isDeclared }])
    const outcome = await node.admin.move(ref, { thread: 2 }, { keepsTasks: true }).then(
      () => 'moved',
      ({ code }) => code,
    )
    expect([outcome, await ref.ask('upload')]).toEqual(
      isDeclared ? ['moved', 'task-interrupted'] : ['move-busy', 'running'],
    )
    await node.admin.move(ref, { thread: 0 })
    expect(await ref.ask('upload')).toBe('task-interrupted')
  })
})

test('undoes the growth of a pool whose queue empties only because its jobs fail faster', async () => {
  await using simulation = await simulateNode()
  let connections = 0
  const worker = defineActor('worker', {
    on: {
      async job() {
        if (connections === 2)
          throw new Fault('connections-limited', 'Too many connections', { hint: 'Wait.' })
        connections++
        await simulation.sleep(400)
        connections--
      },
    },
  })
  const pool = await simulation.node.spawn(
    definePool('pool', { worker, size: 2, sizeMax: 8, routing: 'least-busy' }),
    'pool',
  )
  simulation.every(100, () => pool.tell('job'))
  await simulation.run(90)
  const [{ attempts }] = await simulation.incidents()
  expect(attempts[0].outcome).toMatch(/ineffective|harmful/)
})

test('a declared concurrency limit relieves a dependency that collapses under load', async () => {
  await using simulation = await simulateNode()
  const state = { running: 0, done: 0, isOver: false }
  const place = () =>
    simulation.sleep(100 * Math.max(1, ++state.running / 16) ** 2).then(() => state.running--)
  const order = defineActor('order', { concurrency: 'adaptive', on: { place } })
  const clients = Array.from({ length: 100 }, async (_, key) => {
    await simulation.sleep(key < 4 ? 0 : 50_000)
    for (; !state.isOver; state.done++)
      await simulation.node.entity(order, `k${key}`).ask('place', undefined, { timeoutMs: 30_000 })
  })
  await simulation.run(140)
  state.done = 0
  await simulation.run(10)
  // Without a limit, 26 requests succeed per second.
  expect(state.done / 10).toBeGreaterThan(60)
  state.isOver = true
  await simulation.run(10)
  await Promise.all(clients)
})
