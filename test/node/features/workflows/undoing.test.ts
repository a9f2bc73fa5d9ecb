// Steps with an unknown outcome, children, and an operator's retry.
import { expect, test } from 'vitest'
import { defineActor, defineWorkflow, Fault } from 'troupe'
import { openRun } from './fixture.ts'

const fault = (code: string) => new Fault(code, code, { hint: 'Retry.' })
const once = { attemptsMax: 1 }

test.each([
  ['resume', { result: 5 }, 'failed', ['refund 5', 'release']],
  ['resume', { forget: true }, 'failed', ['release']],
  ['resume', undefined, 'retry-conflict', []],
  ['retry', undefined, 'completed', []],
])('a step that timed out pauses the undoing; then %s %o', async (message, payload, status, undone) => {
  const calls: string[] = []
  const { send } = await openRun(async (flow) => {
    await flow.step('reserve', () => 1, { compensate: () => calls.push('release') })
    await flow.step('charge', ({ attempt }) => (attempt === 1 ? new Promise<number>(() => {}) : 5), {
      timeoutMs: 100,
      retry: once,
      compensate: (amount) => calls.push(`refund ${amount}`),
    })
  })
  expect(await send('start', undefined, 200)).toMatchObject({
    status: 'paused',
    fault: { code: 'step-uncertain' },
  })
  const outcome = await send(message, payload).then(
    (reply) => reply.status,
    ({ code }) => code,
  )
  expect([outcome, calls]).toEqual([status, undone])
})

test("a parent reports and retries its child's failed compensation", async () => {
  const bank = { isDown: true, refunds: 0 }
  const refund = () => (bank.isDown ? Promise.reject(fault('bank-down')) : bank.refunds++)
  const pay = defineWorkflow('pay', async (flow) => {
    await flow.step('charge', () => 1, { compensate: refund, compensationRetry: once })
    await flow.waitFor('settled')
  })
  const { send } = await openRun((flow) => flow.child(pay, 'a'))
  await send('start')
  expect(await send('cancel')).toMatchObject({ status: 'failed', fault: { code: 'compensation-failed' } })
  bank.isDown = false
  expect([(await send('retry')).status, bank.refunds]).toEqual(['cancelled', 1])
})

test('a child that loses a race is cancelled, and its key takes no other input', async () => {
  const pay = defineWorkflow('pay', (flow, ms: number) => flow.sleep('queue', ms))
  const { send, node } = await openRun(async (flow) => {
    await Promise.race([flow.child(pay, 'a', 5_000), flow.sleep('deadline', 100)])
    return await flow.child(pay, 'a', 1).catch(({ code }) => code)
  })
  expect(await send('start', undefined, 200)).toMatchObject({ status: 'completed', result: 'child-conflict' })
  expect((await node.entity(pay, 'a').ask('status')).status).toBe('cancelled')
})

test('a retry repeats a refused ask of a child, but not the ask before it', async () => {
  const account = defineActor('account', {
    state: () => ({ balance: 0 }),
    events: { changed: (state, amount: number) => void (state.balance += amount) },
    on: {
      async add(self, amount: number) {
        if (self.state.balance + amount < 0) throw fault('funds-low')
        await self.persist('changed', amount)
        return self.state.balance
      },
    },
  })
  const pay = defineWorkflow('pay', (flow) =>
    flow.step('charge', async ({ entity, idempotencyKey }) => {
      await entity(account, 'shop').ask('add', 5, { idempotencyKey })
      return await entity(account, 'ada').ask('add', -5, { idempotencyKey })
    }),
  )
  const { send, node } = await openRun((flow) => flow.child(pay, 'a'))
  expect((await send('start', undefined, 9_000)).fault?.code).toBe('funds-low')
  expect((await send('retry', undefined, 9_000)).fault?.code).toBe('funds-low')
  await node.entity(account, 'ada').ask('add', 7)
  expect((await send('retry')).result).toBe(2)
  expect(await node.entity(account, 'shop').ask('add', 0)).toBe(5)
})

test('an operator drops the step that a finally block ran for bad code', async () => {
  const calls: string[] = []
  const code = (isBad: boolean) => async (flow) => {
    try {
      if (isBad) new Date(Number.NaN).toISOString()
      await flow.step('ship', () => calls.push('ship'))
    } finally {
      await flow.step('unlock', () => calls.push('unlock'))
    }
  }
  const bad = await openRun(code(true))
  expect((await bad.send('start')).fault?.code).toBe('workflow-broken')
  await bad.node.stop()
  const { send } = await bad.deploy(code(false))
  expect((await send('resume')).fault?.code).toBe('workflow-diverged')
  expect([(await send('resume', { forget: true })).status, calls]).toEqual([
    'completed',
    ['unlock', 'ship', 'unlock'],
  ])
})

test('code without a patch that the run has taken pauses it', async () => {
  const patched = await openRun(async (flow) => [flow.patched('cents'), await flow.waitFor('go')])
  await patched.send('start')
  await patched.node.stop()
  const { send } = await patched.deploy((flow) => flow.waitFor('go'))
  expect((await send('signal', { name: 'go' })).fault?.code).toBe('workflow-diverged')
})

test.each([
  [
    'a declared refusal',
    Object.assign(new Error('No'), { card: { isDeclined: true } }),
    'failed',
    ['release'],
  ],
  [
    'a refusal that looks like a bug',
    Object.assign(new TypeError('No'), { card: { isDeclined: true } }),
    'failed',
    ['release'],
  ],
  ['another error', Object.assign(new Error('Reset'), { card: { isDeclined: false } }), 'paused', []],
  ['an error on which isRefusal throws', new Error('Reset'), 'paused', []],
])('a step with isRefusal ends with %s', async (_, error, status, undone) => {
  const calls: string[] = []
  const { send } = await openRun(async (flow) => {
    await flow.step('reserve', () => 1, { compensate: () => calls.push('release') })
    await flow.step('charge', () => Promise.reject(error), {
      isRefusal: (thrown: any) => thrown.card.isDeclined,
      compensate: () => calls.push('refund'),
    })
  })
  expect([(await send('start', undefined, 10_000)).status, calls]).toEqual([status, undone])
})
