// A parent and its slow child leave memory, and the child's end still reaches the parent once.
import { expect, test } from 'vitest'
import { defineWorkflow, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'

async function waiting(childOptions = {}, parentCount = 1) {
  const node = await startTestNode()
  const effects: string[] = []
  const slow = defineWorkflow(
    'slow',
    async (flow) => {
      await flow.step('begin', () => effects.push('begun'), { compensate: () => effects.push('undone') })
      const answer = await flow.waitFor('go')
      if (answer === 'no') throw new Fault('answer-no', 'Refused')
      return answer
    },
    childOptions,
  )
  const outer = defineWorkflow('outer', (flow) =>
    Promise.race([flow.child(slow, 'shared'), flow.waitFor('leave')]),
  )
  const child = node.entity(slow, 'shared')
  const parents = Array.from({ length: parentCount }, (_, key) => node.entity(outer, `${key}`))
  for (const parent of parents) await parent.ask('start')
  await node.advance(1_800_000)
  return {
    node,
    child,
    parents,
    effects,
    parent: parents[0],
    active: () => [child, ...parents].filter(({ path }) => node.runtime.cellAt(path)).length,
    go: (payload) => child.ask('signal', { name: 'go', payload }).then(() => node.advance(10)),
    [Symbol.asyncDispose]: () => node.stop(),
  }
}

test.each([
  ['yes', { status: 'completed', result: 'yes' }, ['begun']],
  ['no', { status: 'failed', fault: { code: 'answer-no' } }, ['begun', 'undone']],
])(
  'both passivate, and the answer %s arrives at once although the child is not retained',
  async (answer, end, effects) => {
    await using at = await waiting({ retainMs: 0 })
    expect(at.active()).toBe(0)
    await at.node.advance(3_600_000)
    expect(at.active()).toBe(0)
    await at.go(answer)
    expect(await at.parent.ask('status')).toMatchObject({ ...end, steps: [{ attempts: 1 }, {}] })
    await at.node.advance(10_000)
    await expect(at.child.ask('status')).rejects.toMatchObject({ code: 'workflow-unknown' })
    expect(at.effects).toEqual(effects)
  },
)

test.each([
  ['cancel', undefined, 'cancelled'],
  ['signal', { name: 'leave' }, 'completed'],
])('a %s that ends the parent cancels the child', async (message, payload, status) => {
  await using at = await waiting()
  await at.parent.ask(message, payload)
  await at.node.advance(10)
  expect([await at.parent.ask('status'), at.effects]).toMatchObject([{ status }, ['begun', 'undone']])
})

test('every parent of a shared child gets its result, also a paused one', async () => {
  await using at = await waiting({}, 10)
  await at.parent.ask('pause')
  await at.go('yes')
  await at.parent.ask('resume')
  for (const parent of at.parents) expect(await parent.ask('status')).toMatchObject({ result: 'yes' })
})

test('an erased child fails its parent, and does not start again', async () => {
  await using at = await waiting()
  await at.node.apps.call('erase', { actor: at.child.path })
  await at.node.advance(3_600_000)
  expect([await at.parent.ask('status'), at.effects]).toMatchObject([
    { fault: { code: 'workflow-unknown' } },
    ['begun'],
  ])
})
