// A second `start` is answered only if it repeats the first.
import { expect, test } from 'vitest'
import { openRun } from './fixture.ts'

const reused = { code: 'key-reused' }
const as = (caller: string) => ({ metadata: { caller } })

test('another input or another user is refused', async () => {
  const { run } = await openRun(async (flow, { item }) => await flow.step('ship', () => item))
  await run.ask('start', { item: 'tea', count: 1 }, as('ada'))
  await run.ask('start', { count: 1, item: 'tea' }, as('ada'))
  await run.ask('start', { count: 1, item: 'tea' })
  await expect(run.ask('start', { item: 'coffee', count: 1 }, as('ada'))).rejects.toMatchObject(reused)
  await expect(run.ask('start', { item: 'tea', count: 1 }, as('bob'))).rejects.toMatchObject(reused)
})

test('after continueAsNew the first input is unknown, so only the user is compared', async () => {
  const { run, node } = await openRun((flow, round) =>
    round === 0 ? flow.continueAsNew(1) : flow.waitFor('end'),
  )
  await run.ask('start', 0, as('ada'))
  await node.advance(1_000)
  expect((await run.ask('start', 0, as('ada'))).status).toBe('running')
  await expect(run.ask('start', 0, as('bob'))).rejects.toMatchObject(reused)
})
