// Commands and steps that run again change each entity once, without passing a key on.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { defineApp, defineCommand, defineEntity, defineWorkflow } from 'troupe'
import { startTestNode } from 'troupe/testing'

const wallet = defineEntity('wallet', {
  state: () => ({ points: 0 }),
  on: { add: ({ state }, points: number) => (state.points += points), points: ({ state }) => state.points },
})
const keys = ['a', 'b']
const plans = fc.array(
  fc.record({
    key: fc.constantFrom(...keys),
    points: fc.integer({ min: 1, max: 3 }),
    isLocked: fc.boolean(),
  }),
  { minLength: 1, maxLength: 6 },
)

/** Fails before the change with the index `failsAt`. */
async function carryOut(node, plan, failsAt: number): Promise<void> {
  for (const [index, { key, points, isLocked }] of plan.entries()) {
    if (index === failsAt) throw new Error('The connection was lost')
    const ref = node.entity(wallet, key)
    await (isLocked ? node.transact([ref], (one) => one.ask('add', points)) : ref.ask('add', points))
  }
}

const totalsOf = (plan, times = 1) =>
  keys.map((key) => plan.reduce((sum, one) => sum + (one.key === key ? times * one.points : 0), 0))
const storedIn = (node) => Promise.all(keys.map((key) => node.entity(wallet, key).ask('points')))

test('the attempts of one call take effect once, and other calls take effect again', () =>
  fc.assert(
    fc.asyncProperty(plans, fc.array(fc.nat(6), { maxLength: 3 }), async (plan, failures) => {
      // The attempts of one call have the same input.
      let failsAt = 0
      const award = defineCommand({
        name: 'award',
        summary: 'Award points.',
        role: 'user',
        run: (_, { node }) => carryOut(node, plan, failsAt),
      })
      const app = defineApp({ name: 'points', entities: [wallet], commands: [award] })
      await using node = await startTestNode({ apps: [app] })
      const call = (at, idempotencyKey?) => ((failsAt = at), node.apps.call('award', {}, { idempotencyKey }))
      for (const at of failures) await call(at, 'first').catch(() => undefined)
      for (const key of ['first', 'first', 'second', undefined]) await call(9, key)
      expect(await storedIn(node)).toEqual(totalsOf(plan, 3))
    }),
    { numRuns: 20 },
  ))

test('the attempts of one step take effect once', () =>
  fc.assert(
    fc.asyncProperty(plans, fc.tuple(fc.nat(6), fc.nat(6)), async (plan, failures) => {
      const award = defineWorkflow('award', async (flow) => {
        for (let round = 0; round < 2; round++)
          await flow.step('award', ({ entity, node, attempt }) =>
            carryOut({ entity, transact: node.transact.bind(node) }, plan, failures[attempt - 1] ?? 9),
          )
      })
      await using node = await startTestNode()
      await node.entity(award, 'one').ask('start')
      await node.workflowResult(node.entity(award, 'one'))
      expect(await storedIn(node)).toEqual(totalsOf(plan, 2))
    }),
    { numRuns: 20 },
  ))

test('a step can poll with an ask that changes nothing', async () => {
  const poll = defineWorkflow('poll', (flow) =>
    flow.step('poll', async ({ entity }) => {
      if ((await entity(wallet, 'a').ask('points')) === 0) throw new Error('Not yet')
    }),
  )
  await using node = await startTestNode()
  await node.entity(poll, 'one').ask('start')
  await node.advance(500)
  await node.entity(wallet, 'a').ask('add', 1)
  await node.advance(1_000)
  expect((await node.entity(poll, 'one').ask('status')).status).toBe('completed')
})
