// An experiment with a till, into which the variable TILL_BUG plants a bug.
import assert from 'node:assert/strict'
import { defineActor } from 'troupe'
import { defineScenario } from 'troupe/testing'

export const till = defineActor('till', {
  durable: 'state',
  state: () => ({ sum: 0 }),
  on: {
    async add(self, { isSaved }) {
      self.state.sum++
      if (isSaved) await self.save()
    },
    sum: ({ state }) => state.sum,
  },
})

export const stuck = defineActor('stuck', { state: () => ({ round: Math.round }), on: {} })

export const experiment = defineScenario({
  summary: 'A till keeps its sum through a tour and a partition.',
  nodes: 2,
  isDurable: true,
  faults: ['tour', 'isolate'],
  promise: 'the sum is kept',
  async play(stage) {
    const ref = await stage.node.spawn(till, { name: 'till' })
    await ref.ask('add', { isSaved: process.env['TILL_BUG'] !== 'unsaved' })
    stage.steady('the till answers', () => ref.ask('sum'), {
      withinMs: Number(process.env['TILL_WITHIN_MS'] ?? 30_000),
    })
    await stage.fault('tour', { lastsMs: 1_000 })
    assert.equal(await ref.ask('sum'), 1)
    await stage.fault('isolate', { on: { hosting: ref }, lastsMs: 8_000 })
    assert.equal(await ref.ask('sum'), 1)
    return 'the sum is kept'
  },
})
