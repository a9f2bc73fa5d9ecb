// Runs that pause for a bug, an unrecorded result or an operator; retries, patches and children.
import { expect, test } from 'vitest'
import { defineWorkflow, Fault, workflowResult } from 'troupe'
import { openRun } from './fixture.ts'

const charge = (flow, calls: unknown[], run: () => unknown = () => 1) =>
  flow.step('charge', () => (calls.push('charge'), run()), {
    compensate: (result) => void calls.push(`refund ${result}`),
  })

test.each(['function', 'step', 'result'])(
  'a bug in the %s pauses the run until a rollback',
  async (place) => {
    const calls: string[] = []
    const version = (bug?: string) => async (flow, input) => {
      await charge(flow, calls)
      await flow.waitFor('packed')
      if (bug === 'function') calls.push(input.address.zip)
      await flow.step('ship', () => calls.push(bug === 'step' ? input.address.zip : 'ship'))
      return bug === 'result' ? new URL('http://localhost') : 'done'
    }
    const good = await openRun(version())
    await good.send('start', {})
    const bad = await good.deploy(version(place))
    const { status, fault } = await bad.send('signal', { name: 'packed' }, 200_000)
    expect([status, fault?.code]).toEqual(['paused', 'workflow-broken'])
    expect(JSON.stringify(fault)).toMatch(
      place === 'result' ? /instance of URL/ : /reading 'zip'.*operations\.test\.ts/,
    )
    expect(await (await bad.deploy(version())).send('status')).toMatchObject({
      status: 'completed',
      result: 'done',
    })
    expect(calls).toEqual(['charge', 'ship'])
  },
)

test.each([
  ['a class instance', () => new URL('http://localhost')],
  ['too large', () => 'x'.repeat(2_000_000)],
  ['lost', () => Promise.reject(new Fault('reply-lost', 'The reply was lost', { hint: 'Read the state.' }))],
])('a step whose result is %s is neither repeated nor forgotten', async (_, result) => {
  const calls: string[] = []
  const body = (flow) => charge(flow, calls, result)
  const first = await openRun(body)
  expect(await first.send('start', undefined, 200_000)).toMatchObject({
    status: 'paused',
    fault: { code: 'step-unrecorded' },
  })
  const { send } = await first.deploy(body)
  expect((await send('cancel', undefined, 200_000)).status).toBe('paused')
  expect((await send('resume', { result: 7 })).status).toBe('cancelled')
  expect(calls).toEqual(['charge', 'refund 7'])
})

test('cancelling undoes an unrecorded step whose compensation takes no result', async () => {
  const calls: string[] = []
  const { send } = await openRun((flow) =>
    flow.step('charge', () => Symbol('receipt'), { compensate: () => calls.push('refund') }),
  )
  await send('start')
  expect([(await send('cancel')).status, calls]).toEqual(['cancelled', ['refund']])
})

test('an unknown run is reported at once', async () => {
  const { run } = await openRun(async () => {})
  for (const asked of [run.ask('status'), run.ask('pause'), run.ask('retry'), workflowResult(run)])
    await expect(asked).rejects.toMatchObject({ code: 'workflow-unknown' })
})

test('a paused run starts no step until it is resumed', async () => {
  const calls: string[] = []
  const body = async (flow) => {
    await flow.sleep('wait', 1_000)
    await charge(flow, calls)
  }
  const first = await openRun(body)
  await first.send('start')
  await first.send('pause', 'audit')
  const { send } = await first.deploy(body)
  expect([(await send('status', undefined, 200_000)).status, calls]).toEqual(['paused', []])
  expect([(await send('resume')).status, calls]).toEqual(['completed', ['charge']])
})

test('a failed run is retried from its step, unless something was undone', async () => {
  const calls: string[] = []
  const isUp = { ship: false, refund: false }
  const call = (name: keyof typeof isUp) => () =>
    isUp[name] ? calls.push(name) : Promise.reject(new Error('down'))
  const body = async (flow, isUndone) => {
    await flow.step('charge', () => calls.push('charge'), isUndone ? { compensate: call('refund') } : {})
    await Promise.race([flow.step('ship', call('ship'), { needsCompensation: false }), flow.waitFor('skip')])
  }
  const [plain, undone] = [await openRun(body), await openRun(body)]
  expect((await plain.send('start', false, 10_000)).status).toBe('failed')
  expect((await undone.send('start', true, 600_000)).fault?.code).toBe('compensation-failed')
  Object.assign(isUp, { ship: true, refund: true })
  expect((await plain.send('retry')).status).toBe('completed')
  expect(await undone.send('retry')).toMatchObject({ status: 'failed', fault: { code: 'step-failed' } })
  await expect(undone.send('retry')).rejects.toMatchObject({ code: 'retry-conflict' })
  expect(calls).toEqual(['charge', 'charge', 'ship', 'refund'])
})

test.each([
  [[], ['first', 'check', 'second', 'third']],
  [['first'], ['first', 'second', 'third']],
])('a patch applies only to runs that have not passed it (%j)', async (before, names) => {
  const version = (isNew: boolean) => async (flow) => {
    await flow.waitFor('first')
    if (isNew && flow.patched('check')) await flow.step('check', () => {})
    await flow.waitFor('second')
    await flow.waitFor('third')
  }
  let current = await openRun(version(false))
  await current.send('start')
  for (const name of ['first', 'second', 'third']) {
    current = await current.deploy(version(!before.includes(name as never)))
    await current.send('signal', { name })
  }
  const { status, steps } = await current.send('status')
  expect([status, steps.map(({ name }) => name)]).toEqual(['completed', names])
})

test.each(['signal', 'cancel'])(
  'a child survives a restart, and ends with its parent (%s)',
  async (message) => {
    const calls: string[] = []
    const child = defineWorkflow('child', async (flow, amount: number) => {
      await charge(flow, calls)
      return amount + (await flow.waitFor<number>('tip'))
    })
    const body = (flow) => flow.child(child, `${flow.id}-pay`, 5)
    const first = await openRun(body)
    await first.send('start')
    const { node, send } = await first.deploy(body)
    if (message === 'cancel') await send('cancel')
    else await node.entity(child, 'one-pay').ask('signal', { name: 'tip', payload: 2 })
    const { status, result } = await send('status', undefined, 20_000)
    expect([status, result, calls]).toEqual(
      message === 'cancel' ? ['cancelled', undefined, ['charge', 'refund 1']] : ['completed', 7, ['charge']],
    )
  },
)

test('an ended run leaves memory early and still answers; a waiting one stays', async () => {
  const { node, send } = await openRun(async (flow) => await flow.waitFor('packed'))
  const isActive = (): boolean => node.runtime.cellAt('flow/one') !== undefined
  await send('start', {})
  await node.advance(10_000)
  expect(isActive()).toBe(true)
  await send('signal', { name: 'packed', payload: 7 })
  await node.advance(3_000)
  expect(isActive()).toBe(false)
  expect(await send('status')).toMatchObject({ status: 'completed', result: 7 })
})
