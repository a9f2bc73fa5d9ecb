import { expect, test, vi } from 'vitest'
import { Execution } from '../../../../node/features/workflows/replay/execution.ts'
import { openRun } from './fixture.ts'
import type { Flow } from 'troupe'

const branches: Record<string, (flow: Flow, index: number) => Promise<unknown>> = {
  steps: (flow, index) => flow.step(`a ${index}`, () => index),
  chains: async (flow, index) => {
    const first = await flow.step(`a ${index}`, () => index - 1)
    return await flow.step(`b ${index}`, () => first + 1)
  },
  sleeps: (flow, index) => flow.sleep(`a ${index}`, 1 + (index % 3)).then(() => index),
}

/** Runs that many branches in parallel, and counts the pending steps that the driver has looked at. */
async function play(count: number, branch: (flow: Flow, index: number) => Promise<unknown>) {
  const pending = vi.spyOn(Execution.prototype, 'pending', 'get')
  const { send } = await openRun((flow) =>
    Promise.all(Array.from({ length: count }, (_, i) => branch(flow, i))),
  )
  const status = await send('start', undefined, 100)
  const lookedAt = pending.mock.results.reduce((sum, { value }) => sum + value.length, 0)
  pending.mockRestore()
  return { status, lookedAt }
}

test.for(Object.entries(branches))(
  'ten times as many parallel %s cost at most fifteen times as much',
  async ([, branch]) => {
    const [narrow, wide] = [await play(40, branch), await play(400, branch)]
    expect(wide.status.result).toEqual(Array.from({ length: 400 }, (_, index) => index))
    expect(wide.lookedAt).toBeLessThanOrEqual(15 * narrow.lookedAt)
  },
)

test('records the steps beside a failed one without looking at all steps for each', async () => {
  const branch = (flow: Flow, index: number) =>
    flow
      .step(`a ${index}`, () => index, { needsCompensation: false })
      .then(() => {
        if (index === 0) throw new Error('refused')
      })
  const [narrow, wide] = [await play(40, branch), await play(400, branch)]
  expect(wide.status.steps.filter(({ status }) => status === 'completed')).toHaveLength(400)
  expect(wide.lookedAt).toBeLessThanOrEqual(15 * narrow.lookedAt)
})

test('a race of steps that return together has the same winner in a replay', async () => {
  const body = async (flow: Flow) => {
    const late = flow.step('late', async () => (await Promise.resolve(), await Promise.resolve(), 'late'))
    const winner = await Promise.race([late, flow.step('early', () => 'early')])
    await flow.step(`after ${winner}`, () => true)
    await flow.waitFor('end')
    return winner
  }
  const first = await openRun(body)
  const { steps } = await first.send('start', undefined, 10)
  await first.node.stop()
  const { result } = await (await first.deploy(body)).send('signal', { name: 'end' }, 10)
  expect(steps.map(({ name }) => name)).toContain(`after ${result}`)
})
