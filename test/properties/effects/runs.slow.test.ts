// A run undoes nothing behind an effect that stays, and an operator can end every run that waits.
import { expect, test } from 'vitest'
import { defineWorkflow } from 'troupe'
import { covers, endings, tally, testRuns, undone, world } from './run-cases.ts'
import { oneNode } from './store.ts'
import { stuckRunOf } from '../../../node/features/workflows/operator/stuck-run.ts'

testRuns(oneNode, [
  [11, 2],
  [10, 11],
])

test('a parent does not undo its steps behind the effect of a child that has failed', async () => {
  const payout: any = defineWorkflow('payout', async (flow) => {
    await flow.step('pay', () => 1)
    throw endings.refusal()
  })
  const parent: any = defineWorkflow('parent', async (flow) => {
    await flow.step('debit', () => 1, covers.compensated('parent', 'debit'))
    await flow.child(payout, 'one', undefined)
  })
  const { node } = await oneNode()
  await node.entity(parent, 'one').ask('start')
  await node.advance(1_000)
  expect([(await node.entity(parent, 'one').ask('status')).status, undone('parent')]).toEqual(['paused', []])
})

const refuse = () => Promise.reject(endings.refusal())
const relay: any = defineWorkflow('relay', async (flow, isFirst: boolean) => {
  if (!isFirst) throw endings.refusal()
  await flow.step('pay', () => 1)
  return flow.continueAsNew(false)
})
const hiddenEffects = {
  'an ask through a ref': (flow) =>
    flow.step('pay', ({ entity }) => entity(tally, 'bank').ask('add').then(refuse)),
  'a tell': (flow) => flow.step('pay', ({ entity }) => (entity(tally, 'bank').tell('add'), refuse())),
  'a transaction of the node': (flow) =>
    flow.step('pay', ({ entity, node }) =>
      node.transact([entity(tally, 'bank')], (one) => one.ask('add')).then(refuse),
    ),
  'an earlier attempt': (flow) =>
    flow.step('pay', ({ attempt }) =>
      attempt === 1 ? Promise.reject(endings['unknown outcome']()) : refuse(),
    ),
  'an earlier generation of a child': (flow) => flow.child(relay, 'one', true),
}

test.each(Object.keys(hiddenEffects))(
  'a refusal after %s does not make the run undo its steps',
  async (how) => {
    world.clear()
    const withdrawal: any = defineWorkflow('withdrawal', async (flow) => {
      await flow.step('debit', () => 1, covers.compensated('withdrawal', 'debit'))
      await hiddenEffects[how](flow)
    })
    const { node } = await oneNode()
    await node.entity(withdrawal, 'one').ask('start')
    await node.advance(60_000)
    expect([(await node.entity(withdrawal, 'one').ask('status')).status, undone('withdrawal')]).toEqual([
      'paused',
      [],
    ])
  },
)

const refunds: unknown[] = []
const refunding: any = defineWorkflow('refunding', async (flow) => {
  await flow.step('charge', (): any => ({}), { compensate: ({ receipt }) => void refunds.push(receipt.id) })
  throw endings.refusal()
})

test.for([
  [2_000, { correctedResult: { receipt: { id: 7 } } }, [7]],
  [2_000, { undone: true }, []],
  [900_000, { correctedResult: { receipt: { id: 7 } } }, [7]],
  [900_000, { undone: true }, []],
  [900_000, { end: true }, []],
] as const)(
  '%i ms after a bug in a compensation, it is stuck work, and %j ends its run',
  async ([waitMs, decision, refunded]) => {
    refunds.length = 0
    const { node } = await oneNode()
    const run = node.entity(refunding, 'one')
    await run.ask('start')
    await node.advance(waitMs)
    await run.ask('status')
    expect(stuckRunOf(node.runtime.cellAt(run.path).state)?.item.name).toBe('charge')
    await expect(run.ask('resume', { result: 1 })).rejects.toMatchObject({ code: 'retry-conflict' })
    await run.ask('resume', decision)
    await node.advance(1_000)
    const { status, fault, steps } = await run.ask('details')
    expect([status, fault.code, refunds]).toEqual(['failed', 'address-invalid', refunded])
    expect([steps[0].result, steps[1].isByOperator]).toEqual([{}, 'undone' in decision || undefined])
  },
)

test('an operator ends a step that hangs', async () => {
  const hanging: any = defineWorkflow('hanging', (flow) =>
    flow.step('wait', () => new Promise(() => {}), { retry: { attemptsMax: 1 } }),
  )
  const { node } = await oneNode()
  await node.entity(hanging, 'one').ask('start')
  await node.advance(1_000)
  expect(await node.entity(hanging, 'one').ask('resume', { endStep: 'wait' })).toMatchObject({
    status: 'failed',
    fault: { code: 'step-timeout' },
  })
})

test.each([
  [11, 'paused'],
  [10, 'completed'],
])('a run of level %i whose recorded ask gets another payload is %s', async (level, status) => {
  let amount = 10
  const order: any = defineWorkflow('order', async (flow: any) => {
    await flow.ask(tally, 'ada', 'add', amount)
    await flow.waitFor('go')
  })
  const store = await oneNode({ strict: false })
  store.node.runtime.host.formatLevel = () => level
  await store.node.entity(order, 'one').ask('start')
  await store.node.advance(1_000)
  amount = 60
  const run = (await store.crash()).entity(order, 'one')
  expect((await run.ask('signal', { name: 'go' })).status).toBe(status)
  const accepted = await run.ask('actIf', { message: 'resume', payload: { accept: true } })
  expect(accepted === false || accepted.status === 'completed').toBe(true)
  expect((await run.ask('status')).status).toBe('completed')
})

test('a test node names a step without a compensation, and a payload that is not deterministic, after a good run', async () => {
  let calling = 0
  const careless: any = defineWorkflow('careless', async (flow: any) => {
    await flow.step('debit', () => 1, covers.compensated('careless', 'debit'))
    await flow.step('pay out', () => 1)
    await flow.ask(tally, 'ada', 'add', calling++)
  })
  const lines: string[] = []
  const { node } = await oneNode({
    log: { level: 'warn', sink: (record) => void lines.push(JSON.stringify(record)) },
  })
  await node.entity(careless, 'one').ask('start')
  await node.advance(1_000)
  expect(lines).toEqual([expect.stringContaining('pay out'), expect.stringContaining('not deterministic')])
})
