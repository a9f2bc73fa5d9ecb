// A child run does what its parents asked for: its input, their cancellations, and sharing.
import { expect, onTestFinished, test, vi } from 'vitest'
import { defineEntity, defineWorkflow, Fault, workflowResult } from 'troupe'
import { startTestNode } from 'troupe/testing'

async function family(options = {}) {
  const node = await startTestNode(options)
  onTestFinished(() => node.stop())
  const undone: string[] = []
  const part = defineWorkflow('part', (flow) => flow.waitFor('go'))
  const whole = defineWorkflow('whole', async (flow, { key, input }) => {
    await flow.step('charge', () => 1, { compensate: () => undone.push(`${flow.id} charge`) })
    const compensate = () => undone.push(`${flow.id} child`)
    const failure = flow.waitFor('fail').then(() => Promise.reject(new Fault('trip-refused', 'Refused')))
    return await Promise.race([flow.child(part, key, input, { compensate }), failure])
  })
  const send = (ref, message, payload, ms = 10) => ref.ask(message, payload).then(() => node.advance(ms))
  const parent = (id) => node.entity(whole, id)
  return {
    node,
    undone,
    shared: node.entity(part, 'shared'),
    parent,
    start: (id, key = 'shared', input?: unknown) => send(parent(id), 'start', { key, input }),
    cancel: (id) => send(parent(id), 'cancel'),
    fail: (id) => send(parent(id), 'signal', { name: 'fail' }),
    child: async () => (await node.entity(part, 'shared').ask('status')).status,
    statusOf: (id) => parent(id).ask('status'),
  }
}

test('the methods of flow take their arguments as they are at the call', async () => {
  await using node = await startTestNode()
  const box = defineEntity('box', { state: () => ({}), on: {} })
  const part = defineWorkflow('part', async (_, { page }) => page)
  const crawl = defineWorkflow('crawl', async (flow, input) => {
    if (input !== undefined) return input
    const [request, pair, options] = [{ page: 0 }, [box, ''], { timeoutMs: 0 }]
    const started = [1, 2].flatMap((page) => {
      request.page = page
      pair[1] = `${page}`
      options.timeoutMs = 1_000 / page
      return [
        flow.child(part, `${flow.id}/${page}`, request),
        flow.transact('which', [pair], (one) => one.path),
        flow.waitFor(`never ${page}`, options).catch(() => flow.now()),
      ]
    })
    const results = await Promise.all(started)
    const next = [results[0], results[3], results[1], results[4], results[2] - results[5]]
    const continued = flow.continueAsNew(next)
    next.length = 0
    return await continued
  })
  await node.entity(crawl, 'a').ask('start')
  await node.advance(2_000)
  expect((await node.entity(crawl, 'a').ask('status')).result).toEqual([1, 2, 'box/1', 'box/2', 500])
})

test.for([0, 60_000])('a shared child lasts until its last parent gives up, after %i ms', async (waitMs) => {
  const { node, start, cancel, child, statusOf, undone } = await family()
  const ids = Array.from({ length: 12 }, (_, index) => `p${index}`)
  for (const id of ids) await start(id)
  // A parent that is refused does not wait.
  await start('other', 'shared', 'another input')
  expect((await statusOf('other')).fault.code).toBe('child-conflict')
  await node.advance(waitMs)
  for (const id of ids) {
    expect(await child()).toBe('running')
    await cancel(id)
    expect((await statusOf(id)).status).toBe('cancelled')
  }
  expect(await child()).toBe('cancelled')
  expect(undone).toEqual(['other', ...ids].map((id) => `${id} charge`))
})

test.for([0, 60_000])(
  'after %i ms, cancelling failed parents ends a child for which nobody else waits',
  async (waitMs) => {
    const { node, start, fail, cancel, child, statusOf, undone } = await family()
    for (const id of ['one', 'two']) await start(id).then(() => fail(id))
    await node.advance(waitMs)
    await cancel('one')
    expect(await child()).toBe('running')
    expect((await statusOf('one')).status).toBe('failed')
    await cancel('two')
    expect(await child()).toBe('cancelled')
    for (const id of ['one', 'two'])
      expect(await statusOf(id)).toMatchObject({ status: 'failed', fault: { code: 'trip-refused' } })
    expect(undone.toSorted()).toEqual(['one charge', 'two charge'])
  },
)

test('cancelling a failed run leaves its plain steps and its delayed compensations alone', async () => {
  await using node = await startTestNode()
  const [slow, signals, undoings] = [Promise.withResolvers(), [], []]
  function compensate() {
    if (undoings.push(node.clock.now()) === 1) throw new Error('busy')
  }
  const job = defineWorkflow('job', (flow) =>
    Promise.all([
      flow.step('slow', ({ signal }) => (signals.push(signal), slow.promise), {
        compensate,
        compensationRetry: { delayMs: 5_000 },
      }),
      flow.sleep('wait', 10).then(() => Promise.reject(new Fault('job-refused', 'Refused'))),
    ]),
  )
  const run = node.entity(job, 'a')
  await run.ask('start')
  for (const act of [() => {}, slow.resolve]) {
    act()
    await node.advance(100)
    expect((await run.ask('cancel')).status).toBe('compensating')
    if (act !== slow.resolve) expect(signals[0].aborted).toBe(false)
  }
  await node.advance(60_000)
  expect(undoings[1] - undoings[0]).toBeGreaterThan(2_000)
  expect(await run.ask('status')).toMatchObject({ status: 'failed', fault: { code: 'job-refused' } })
})

test('another parent is refused only if the key has the ids of both', async () => {
  const { start, statusOf } = await family()
  for (const id of ['201', '203']) await start(id, '2031-05-07')
  expect((await statusOf('203')).status).toBe('running')
  for (const id of ['a/b', 'a']) await start(id, 'a/b/c')
  expect((await statusOf('a')).fault).toMatchObject({
    code: 'child-conflict',
    message: expect.stringMatching(/"whole\/a.+b".*"whole\/a"/),
  })
})

test('a parent leaves a child that another has only just joined', async () => {
  await using node = await startTestNode()
  const rates = defineWorkflow('rates', (flow) => flow.waitFor('go'))
  const invoice = defineWorkflow('invoice', (flow) => flow.child(rates, 'today'))
  for (const key of ['x', 'z']) await node.entity(invoice, key).ask('start')
  await node.advance(500)
  await node.entity(invoice, 'x').ask('cancel')
  await node.advance(20_000)
  await node.entity(rates, 'today').ask('signal', { name: 'go', payload: 7 })
  await node.advance(10_000)
  expect(await node.entity(invoice, 'x').ask('status')).toMatchObject({ status: 'cancelled' })
  expect(await node.entity(invoice, 'z').ask('status')).toMatchObject({ status: 'completed', result: 7 })
})

test("a parent's cancellation leaves a run that a user has started running", async () => {
  const { shared, start, cancel, child, statusOf } = await family()
  await shared.ask('start')
  await start('one')
  await cancel('one')
  expect([(await statusOf('one')).status, await child()]).toEqual(['cancelled', 'running'])
})

test('a parent that has met a cancelled child can begin again once that child is deleted', async () => {
  const { node, shared, parent, start, cancel, statusOf } = await family()
  await start('one')
  await cancel('one')
  await start('late')
  expect(await statusOf('late')).toMatchObject({ status: 'failed', fault: { code: 'workflow-cancelled' } })
  await shared.ask('delete')
  await parent('late').ask('delete')
  await start('late')
  await shared.ask('signal', { name: 'go', payload: 7 })
  await node.advance(10)
  expect(await statusOf('late')).toMatchObject({ status: 'completed', result: 7 })
})

test.for([
  { length: 1, isDeleted: true },
  { length: 1_000_000, isDeleted: true },
  { length: 1_000_000, isDeleted: false },
])('idle parents write nothing, and all get the result: %j', async ({ length, isDeleted }) => {
  await using node = await startTestNode()
  const rates = defineWorkflow('rates', (flow) => flow.waitFor('go').then(() => 'x'.repeat(length)))
  const invoice = defineWorkflow('invoice', async (flow) => (await flow.child(rates, 'today')).length)
  const parents = Array.from({ length: 20 }, (_, index) => node.entity(invoice, `p${index}`))
  for (const parent of parents) await parent.ask('start')
  await node.advance(120_000)
  using append = vi.spyOn(node.runtime.host.durability.journal, 'append')
  await node.advance(600_000)
  expect(append.mock.calls.length).toBe(0)
  const child = node.entity(rates, 'today')
  await child.ask('signal', { name: 'go' })
  await workflowResult(child)
  if (isDeleted) await child.ask('delete', undefined, { idempotencyKey: 'once' })
  else await node.advance(5_000)
  expect(append).toHaveBeenCalled()
  for (const parent of parents) expect((await parent.ask('status')).result).toBe(length)
})
