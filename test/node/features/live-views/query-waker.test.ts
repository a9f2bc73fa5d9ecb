// Live queries beside generated writes: each stays equal to a fresh query, and unaffected ones do not run.
import { expect, test, vi } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { applyPatch } from '../../../../node/client/patch.ts'
import { system } from '../../../../node/commands/framework/access.ts'
import { Cancellation } from '../../../../node/server/http/sockets/cancellation.ts'
import { LiveGateway } from '../../../../node/server/http/live/live-gateway.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'

const row = defineEntity('row', {
  state: () => ({ fields: { n: 0, tags: [] } }),
  index: ({ fields }) => fields,
  on: { set: ({ state }, fields) => void (state.fields = fields), drop: (self) => self.forget() },
})
const wheres = [
  { n: 1 },
  { n: null },
  { n: { ne: 2 } },
  { n: { gt: 1, lte: 3 } },
  { n: { in: [0, 'a'] } },
  { n: { prefix: 'a' } },
  { tags: { contains: 2 } },
]
const shapes = [{}, { limit: 1 }, { limit: 1, count: true }, { limit: 2, orderBy: 'n', descending: true }]

test('a write wakes every query that it affects, and no query for another value', async () => {
  await using node = await startTestNode()
  node.entities(row)
  const random = seededRandom(Number(process.env['TEST_SEED'] ?? 1))
  const [gateway, controller] = [new LiveGateway(node), new Cancellation()]
  const queries = [
    { where: { n: 99 } },
    ...wheres.flatMap((where) => shapes.map((shape) => Object.assign({ where }, shape))),
  ]
  const shown = queries.map((query, at) => {
    const offer = (members) => ((shown[at] = applyPatch(shown[at], JSON.parse(`{${members}}`).patch)), true)
    void gateway
      .serve(
        'watch-query',
        { type: 'row', query },
        { id: at, caller: system, controller, offer, recheck() {}, atEnd() {}, markable() {} },
      )
      .catch(() => {})
    return undefined
  })
  await node.advance(1_000)
  const runs = vi.spyOn(node.queries, 'query')
  const value = () => [0, 1, 2, 3, 'a', 'ab', null][random.integer(7)]
  for (let round = 0; round < 60; round++) {
    for (let writes = random.integer(3); writes >= 0; writes--) {
      const fields = { ...(random.integer(6) > 0 && { n: value() }), tags: [value(), value()] }
      await node.entity(row, `k ${random.integer(10)}`).ask(random.integer(6) === 0 ? 'drop' : 'set', fields)
      await node.advance(random.integer(60))
    }
    await node.advance(400)
    expect(shown).toEqual(await Promise.all(queries.map((query) => node.query(row, query))))
  }
  expect(runs.mock.calls.filter(([, query, access]) => query.where?.n === 99 && access?.dependsOn)).toEqual(
    [],
  )
  controller.abort()
})

test('a live query waits while its field has a type that it refuses', async () => {
  await using node = await startTestNode()
  node.entities(row)
  const controller = new Cancellation()
  const query = { where: { tags: { contains: 2 } } }
  const frames = []
  const offer = (members) => frames.push(JSON.parse(`{${members}}`)) > 0
  const send = (frame) => void frames.push(frame)
  void new LiveGateway(node)
    .serve(
      'watch-query',
      { type: 'row', query },
      {
        id: 1,
        caller: system,
        controller,
        offer,
        send,
        recheck() {},
        leaveIfCutOff() {},
        atEnd() {},
        markable() {},
      },
    )
    .catch(() => {})
  const frameAfter = async (tags) => {
    await node.entity(row, 'a').ask('set', { tags })
    await node.advance(3_000)
    return frames.at(-1)
  }
  await frameAfter([2])
  expect(await frameAfter('two')).toMatchObject({ type: 'stale', error: { code: 'query-invalid' } })
  expect((await frameAfter([2, 3])).patch).toEqual(['set', await node.query(row, query)])
  controller.abort()
})
