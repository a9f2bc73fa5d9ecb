// The programs, and a supervision tree under load, on three real processes.
import assert from 'node:assert/strict'
import { connect } from 'troupe/client'
import { defineScenario } from 'troupe/testing'
import { tree } from './app.ts'

export * from './app.ts'

async function moveTreeUnderLoad({ node }) {
  const root = await node.spawn(tree, { name: 'plant', place: { node: 'n1' } })
  const [a, b, c] = ['branch/a', 'branch/b', 'c'].map((name) => node.lookup(`plant/${name}`))
  const crash = () => assert.rejects(a.ask('range'), { code: 'handler-failed' })
  let sent = 0
  for (const target of ['n2', 'n1']) {
    const move = { isOver: false }
    const moved = node.move(root, { node: target }).finally(() => (move.isOver = true))
    while (!move.isOver) {
      const expected = Array.from({ length: 100 }, () => ++sent)
      const counts = await Promise.all(
        [b, c].map((child) => Promise.all(expected.map(() => child.ask('count')))),
      )
      assert.deepEqual(counts, [expected, expected])
    }
    await moved
    await crash()
    assert.equal(await a.ask('count'), 1)
  }
  // The third crash exceeds the budget of the branch, which has counted one on each node.
  await crash()
  assert.deepEqual([await b.ask('count', undefined, { retry: true }), await c.ask('count')], [1, sent + 1])
}

export const realNodes = defineScenario({
  summary: 'Runs the conformance programs with a move or a reload after each message.',
  nodes: 2,
  isDurable: true,
  serves: true,
  modes: ['local'],
  promise: 'all programs have run',
  async play(stage) {
    // The other processes load this file too, and have no test runner.
    const { expectConformance, reload } = await import('./run.ts')
    const { node } = stage
    const { url, token } = await stage.service('n1')
    using client = connect(url, { token })
    await moveTreeUnderLoad(stage)
    await stage.until('the shards have settled', () =>
      node.cluster.facts.shards().every(({ from }) => from === 0),
    )
    await expectConformance({
      node,
      client,
      place: { node: 'n1' },
      otherPlace: { node: 'n2' },
      differences: ['L2', 'L4', 'L5'],
      sleep: (ms) => stage.wait(ms),
      gossipMs: 1_500,
      async disrupt({ roots, entities }, round) {
        await Promise.all(roots.map((root) => node.move(root, { node: `n${1 + (round % 2)}` })))
        await reload(entities)
      },
    })
    return 'all programs have run'
  },
})
