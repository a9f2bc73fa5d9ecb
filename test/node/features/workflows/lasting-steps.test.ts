// Steps that nothing can undo: the run asks an operator before it undoes the others.
import { expect, test } from 'vitest'
import { defineWorkflow } from 'troupe'
import { openRun } from './fixture.ts'

const uncertain = { status: 'paused', fault: { code: 'step-uncertain' } }
const once = { retry: { attemptsMax: 1 } }

function lostReply({ attempt }): string {
  if (attempt === 1) throw new Error('504 Gateway Timeout')
  return 'second'
}

async function openWithdrawal(payOut) {
  const undone: string[] = []
  const run = await openRun(async (flow) => {
    await flow.step('debit', () => 1, { compensate: () => undone.push('debit') })
    return await payOut(flow)
  })
  return { ...run, undone }
}

const payout = defineWorkflow('payout', (flow) => flow.step('pay', lostReply, once))
const relay = defineWorkflow('relay', (flow) => flow.child(payout, 'p'))
const payOuts = {
  step: (flow) => flow.step('pay', lostReply, once),
  child: (flow) => flow.child(payout, 'p'),
  grandchild: (flow) => flow.child(relay, 'r'),
}
const verdicts = [
  ['resume', { result: 'first' }, { status: 'completed', result: 'first' }, []],
  ['retry', undefined, { status: 'completed', result: 'second' }, []],
  ['resume', { forget: true }, { status: 'failed' }, ['debit']],
] as const

test.each(Object.keys(payOuts).flatMap((kind) => verdicts.map((verdict) => [kind, ...verdict])))(
  'a %s with an unknown outcome pauses the undoing; then %s %o',
  async (kind, message, payload, end, expected) => {
    const { send, undone } = await openWithdrawal(payOuts[kind])
    expect([await send('start', undefined, 10_000), undone]).toMatchObject([uncertain, []])
    expect([await send(message, payload, 10_000), undone]).toMatchObject([end, expected])
  },
)

test('a run does not pause if it has nothing to undo, or if the step needs no compensation', async () => {
  expect((await (await openRun(payOuts.step)).send('start')).status).toBe('failed')
  const { send, undone } = await openWithdrawal((flow) =>
    flow.step('look', lostReply, { ...once, needsCompensation: false }),
  )
  expect([(await send('start')).status, undone]).toEqual(['failed', ['debit']])
})

test('a result is refused for a step whose failure the function has handled', async () => {
  const { send, undone } = await openWithdrawal((flow) =>
    payOuts.step(flow).finally(() => flow.step('notify', () => 1)),
  )
  expect(await send('start')).toMatchObject(uncertain)
  await expect(send('resume', { result: 1 })).rejects.toMatchObject({ code: 'retry-conflict' })
  expect([await send('status'), undone]).toMatchObject([uncertain, []])
})

test.each([
  ['retry', undefined, { status: 'completed', result: 'parcel' }, []],
  ['resume', { result: 'other' }, { status: 'completed', result: 'parcel' }, []],
  ['resume', { forget: true }, { status: 'cancelled' }, ['debit']],
])(
  'a step that succeeds after a cancellation pauses the run; then %s %o',
  async (message, payload, end, expected) => {
    const shipping = Promise.withResolvers<string>()
    const { send, node, undone } = await openWithdrawal((flow) => flow.step('ship', () => shipping.promise))
    await send('start')
    await send('cancel')
    shipping.resolve('parcel')
    await node.advance(1_000)
    expect([await send('status'), undone]).toMatchObject([uncertain, []])
    expect([await send(message, payload), undone]).toMatchObject([end, expected])
  },
)
