// Time, ids and senders that a workflow function gets from `flow` are the same in every replay.
import { expect, test, vi } from 'vitest'
import { defineWorkflow } from 'troupe'
import { startTestNode } from 'troupe/testing'

const hour = 3_600_000

test('now, uuid and senderOf survive replays, and a sleep survives its date', async () => {
  await using node = await startTestNode()
  const startMs = node.clock.wall()
  const seen: string[] = []
  const booking = defineWorkflow('booking', async (flow) => {
    const note = (...values) => seen.push([flow.now() - startMs, ...values].join(' '))
    note(flow.uuid())
    await flow.waitFor('approved')
    note(flow.uuid(), flow.senderOf('approved'))
    await flow.sleepUntil('the day', new Date(startMs + 2 * hour))
    await flow.sleep('computed', startMs + 3 * hour - node.clock.wall() - 1)
    await flow.sleep('last', hour)
    return Math.round((flow.now() - startMs) / hour)
  })
  const run = node.entity(booking, 'one')
  await run.ask('start')
  await node.advance(hour)
  await run.ask('signal', { name: 'approved', caller: 'forged' } as never, { metadata: { caller: 'ada' } })
  await node.advance(4 * hour)
  expect(await run.ask('status')).toMatchObject({ status: 'completed', result: 4 })
  expect(seen.length).toBeGreaterThan(4)
  expect([...new Set(seen)]).toEqual([
    expect.stringMatching(/^0 [\da-f-]{36}$/),
    expect.stringMatching(/^3600000 [\da-f-]{36} ada$/),
  ])
  expect(new Set(seen.map((line) => line.split(' ')[1])).size).toBe(2)
})

test('a flow call inside a step is reported at once', async () => {
  await using node = await startTestNode()
  const emit = vi.spyOn(node.runtime.host.events, 'emit')
  const job = defineWorkflow('job', (flow) => flow.step('outer', () => flow.sleep('inner', hour)))
  await node.entity(job, 'one').ask('start')
  await node.settle()
  expect(emit.mock.calls.map(([, , line]: any) => line?.message).join()).toContain(
    '"outer" has called flow for the sleep "inner"',
  )
})
