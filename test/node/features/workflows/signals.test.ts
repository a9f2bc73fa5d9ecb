// Which wait of a workflow receives a signal, and how many commits a run takes.
import { expect, test, vi } from 'vitest'
import { openRun } from './fixture.ts'

const programs = {
  'a loser that is raced again': async (flow) => {
    const [stop, items] = [flow.waitFor('stop').then(() => undefined), [] as unknown[]]
    for (
      let item;
      (item = await Promise.race([flow.waitFor('add'), stop])) !== undefined;
      await flow.sleep('work', 100)
    )
      items.push(item)
    return items
  },
  'losers with side effects': async (flow) => {
    const [state, items] = [{ isOpen: true }, [] as unknown[]]
    while (state.isOpen) {
      await Promise.any([
        flow.waitFor('add').then((item) => items.push(item)),
        flow.waitFor('stop').then(() => (state.isOpen = false)),
      ])
      await flow.sleep('work', 100)
    }
    return items
  },
  'a flag that is set in the background': async (flow) => {
    const state = { isOpen: true }
    void flow.waitFor('stop').then(() => (state.isOpen = false))
    while (state.isOpen) await Promise.race([flow.sleep('work', 100), flow.sleep('limit', 200)])
    return await Promise.all([flow.waitFor('add'), flow.waitFor('add')])
  },
  'losers that are all awaited later': async (flow) => {
    const waits = [flow.waitFor('add'), flow.waitFor('add'), flow.waitFor('stop')]
    await Promise.race([...waits, flow.step('now', () => 0)])
    await Promise.race([flow.waitFor('add'), flow.step('now', () => 0)])
    await flow.sleep('work', 100)
    return (await Promise.all(waits)).slice(0, 2)
  },
}

for (const gapMs of [0, 30, 1_000]) {
  test.each(Object.entries(programs))(
    `no signal is lost or repeated by %s (${gapMs} ms apart)`,
    async (_, body) => {
      const { send } = await openRun(body)
      await send('start')
      await send('signal', { name: 'add', payload: 'tea' }, gapMs)
      await send('signal', { name: 'add', payload: 'milk' }, gapMs)
      expect(await send('signal', { name: 'stop' }, 1_000)).toMatchObject({
        status: 'completed',
        result: ['tea', 'milk'],
      })
    },
  )
}

test.each([
  [
    'sequential',
    21,
    async (flow) => {
      for (let step = 0; step < 20; step++) await flow.step('one', () => step)
    },
  ],
  [
    'parallel',
    2,
    (flow) => Promise.all(Array.from({ length: 20 }, (_, step) => flow.step('one', () => step))),
  ],
])('20 %s steps take %i commits', async (_, commits, body) => {
  const { send, journal } = await openRun(body)
  const append = vi.spyOn(journal, 'append')
  expect((await send('start')).status).toBe('completed')
  expect(append.mock.calls.filter(([{ kind }]) => kind === 'commit')).toHaveLength(commits)
})

test('transitions that exceed one record are split over several', async () => {
  const { send } = await openRun(async (flow) => {
    await Promise.all(Array.from({ length: 1_500 }, () => flow.sleep('none', 0)))
    const parts = await Promise.all(Array.from({ length: 20 }, () => flow.waitFor<string>('part')))
    return parts.join('').length
  })
  for (let part = 0; part < 20; part++) await send('signal', { name: 'part', payload: 'x'.repeat(1_000_000) })
  expect((await send('start')).result).toBe(20_000_000)
})

test('a loser that is awaited later gets its signal in time, and only it does', async () => {
  const { send } = await openRun(async (flow) => {
    const approval = flow.waitFor('approval', { timeoutMs: 2_000 })
    await Promise.race([approval, flow.sleep('remind', 50)])
    await flow.sleep('prepare', 3_000)
    return [await approval, await flow.waitFor('approval')]
  })
  await send('start', undefined, 100)
  expect((await send('signal', { name: 'approval', payload: 1 }, 5_000)).status).toBe('running')
  expect((await send('signal', { name: 'approval', payload: 2 })).result).toEqual([1, 2])
})

test('the callback of a loser runs, and ids are per name', async () => {
  const { send } = await openRun(async (flow) => {
    const seen: string[] = []
    await Promise.race([flow.waitFor('hold').then(() => seen.push('hold')), flow.sleep('grace', 50)])
    await flow.waitFor('packed')
    return seen
  })
  await send('start', undefined, 100)
  await send('signal', { name: 'hold', id: '1' })
  expect((await send('signal', { name: 'packed', id: '1' })).result).toEqual(['hold'])
})
