// A run undoes nothing behind an effect that stays, and an operator can end every run that waits.
import { expect, test } from 'vitest'
import { defineEntity, defineWorkflow, Fault } from 'troupe'
import { oneNode } from './store.ts'
import { stuckRunOf } from '../../../node/features/workflows/operator/stuck-run.ts'

/** The effects that stand, by run. */
const world = new Map<string, string[]>()
const did = (run, name) => void world.set(run, [...(world.get(run) ?? []), name])
const undone = (run) => (world.get(run) ?? []).filter((name) => name.startsWith('undo')).toSorted()

const tally: any = defineEntity('tally', {
  state: () => ({ count: 0 }),
  on: { add: ({ state }) => ++state.count, look: ({ state }) => state.count },
})
const part: any = defineWorkflow('part', (flow) => flow.step('work', () => 1))

const calls = {
  step: (flow, name, options) => flow.step(name, () => 1, options),
  ask: (flow, name, options) => flow.ask(tally, `${flow.id} ${name}`, 'add', undefined, options),
  'idle ask': (flow, name, options) => flow.ask(tally, `${flow.id} ${name}`, 'look', undefined, options),
  transaction: (flow, name, options) =>
    flow.transact(name, [[tally, `${flow.id} ${name}`]], (one) => one.ask('add'), options),
  child: (flow, name, options) => flow.child(part, `${flow.id} ${name}`, undefined, options),
}
const covers = {
  compensated: (run, name) => ({ compensate: () => did(run, `undo ${name}`) }),
  exempt: () => ({ needsCompensation: false }),
  bare: () => ({}),
}
const endings = {
  refusal: () => new Fault('address-invalid', 'The mailbox does not exist'),
  'unknown outcome': () => new Error('The connection was reset'),
  cancellation: undefined,
}

const job: any = defineWorkflow('job', async (flow: any, { items, isParallel, ending }: any) => {
  const call = ([kind, cover], at) => calls[kind](flow, `s${at}`, covers[cover](flow.id, `s${at}`))
  if (isParallel) await Promise.all(items.map(call))
  else for (const [at, item] of items.entries()) await call(item, at)
  await flow.waitFor('go')
  await flow.step('last', () => Promise.reject(endings[ending]()), { retry: { attemptsMax: 1 } })
})

const items = Object.keys(calls).flatMap((kind) => Object.keys(covers).map((cover) => [kind, cover]))
const programs = items
  .flatMap((first) => items.map((second) => [first, second]))
  .filter((pair) => pair.some(([, cover]) => cover === 'compensated'))
  .flatMap((pair) => [false, true].map((isParallel) => ({ items: pair, isParallel })))
  .flatMap((program) => Object.keys(endings).map((ending) => ({ ...program, ending })))

function modelOf({ items: pair, isParallel, ending }, level) {
  const first = pair.findIndex(([, cover]) => cover === 'compensated')
  const stays = pair.some(
    ([kind, cover], at) => cover === 'bare' && kind !== 'idle ask' && (isParallel === true || at > first),
  )
  return {
    pauses: ending === 'unknown outcome' || (stays && level === 11),
    undoings: pair.flatMap(([, cover], at) => (cover === 'compensated' ? `undo s${at}` : [])),
    end: ending === 'cancellation' ? 'cancelled' : 'failed',
  }
}

test.each([
  [11, 2],
  [10, 11],
])('runs that start at format level %i', async (level, every) => {
  world.clear()
  const store = await oneNode({ strict: false })
  store.node.runtime.host.formatLevel = () => level
  const some = programs.filter((_, at) => at % every === 0 || at % 9 === 4)
  const each = (act) =>
    Promise.all(some.map((program, at) => act(store.node.entity(job, `r${at}`), program, at)))
  await each((run, program) => run.ask('start', program))
  await store.node.advance(1_000)
  await store.crash()
  await each((run, { ending }) =>
    ending === 'cancellation' ? run.ask('cancel') : run.ask('signal', { name: 'go' }),
  )
  await store.node.advance(1_000)
  await store.crash()
  await each(async (run, program, at) => {
    const [{ pauses, undoings, end }, label] = [modelOf(program, level), JSON.stringify(program)]
    expect([(await run.ask('status')).status, undone(`r${at}`)], label).toEqual(
      pauses ? ['paused', []] : [end, undoings],
    )
  })
  // An unknown outcome and an effect that stays are two decisions.
  for (const _ of [1, 2]) {
    await each(async (run, _program, at) => {
      if ((await run.ask('status')).status === 'paused')
        await run.ask('resume', at % 2 === 0 ? { end: true } : { forget: true })
    })
    await store.node.advance(1_000)
  }
  await each(async (run, program, at) => {
    const [{ pauses, undoings, end }, label] = [modelOf(program, level), JSON.stringify(program)]
    expect([(await run.ask('status')).status, undone(`r${at}`)], label).toEqual([
      end,
      pauses && at % 2 === 0 ? [] : undoings,
    ])
  })
})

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
