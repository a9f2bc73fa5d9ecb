// Scenarios with faults of the chaos harness and steady states, in the simulator.
import { afterEach, expect, test, vi } from 'vitest'
import { playScenario } from 'troupe/testing'
import { findScenario } from '../../../../scenarios/stage/catalogue.ts'
import { runScenario } from '../../../../scenarios/stage/runner.ts'
import { withScriptLine } from '../../../../scenarios/stage/script-failure.ts'
import { simulatedFaults } from '../../../../scenarios/stage/simulated-faults.ts'

const url = new URL('till.ts', import.meta.url)
const order = { mode: 'sim', seed: 1, signal: new AbortController().signal }
afterEach(() => vi.unstubAllEnvs())

test('reports the longest outage beside each fault', async () => {
  const { isKept, lines } = await playScenario(url.pathname)
  const [tour, isolate] = lines
    .flatMap(({ text }) => /has ended; longest outage of "the till answers": (\d+) ms/.exec(text)?.[1] ?? [])
    .map(Number)
  expect([isKept, tour < 500, isolate > 500 && isolate < 8_000]).toEqual([true, true, true])
})

test('fails if an outage is too long', async () => {
  vi.stubEnv('TILL_WITHIN_MS', '500')
  await expect(playScenario(url.pathname)).rejects.toThrow(/did not hold during isolate on n\d/)
})

test('finds a state that was not saved, and names the line', async () => {
  vi.stubEnv('TILL_BUG', 'unsaved')
  const error = await playScenario(url.pathname).catch((thrown) => thrown)
  expect(withScriptLine(error, url.href).message).toMatch(/till\.ts:\d+: .*0 !== 1/)
})

test.each([
  ['sim', 'disk-full', 'act-impossible'],
  ['attach', 'kill', 'act-impossible'],
  ['local', 'split', 'act-impossible'],
  ['sim', 'isolated', 'scenario-invalid'],
])('the mode %s refuses %s before it starts a node', async (mode, fault, code) => {
  const loaded = { ...(await findScenario(url.pathname)), faults: [fault] }
  await expect(runScenario(loaded, { ...order, mode })).rejects.toMatchObject({ code })
})

test.each(Object.keys(simulatedFaults))('a stored sum outlasts %s', async (fault) => {
  const { till } = await import('./till.ts')
  const play = async (stage) => {
    const ref = await stage.node.spawn(till, { name: 'till', place: { node: 'n1' } })
    await ref.ask('add', { isSaved: true })
    stage.steady('the sum', async () => expect(await ref.ask('sum')).toBe(1), { withinMs: 60_000 })
    await stage.fault(fault)
    return 'the sum is kept'
  }
  const loaded = { ...(await findScenario(url.pathname)), nodes: 4, faults: [fault], play }
  expect(await runScenario(loaded, order)).toMatchObject({ isKept: true })
})

test('a tour fails if a state cannot move', async () => {
  const { stuck } = await import('./till.ts')
  const play = async (stage) => {
    await stage.node.spawn(stuck, { name: 'stuck', place: { node: 'n1' } })
    await stage.fault('tour', { lastsMs: 500 })
    return 'the sum is kept'
  }
  const loaded = { ...(await findScenario(url.pathname)), play }
  await expect(runScenario(loaded, order)).rejects.toMatchObject({ code: 'state-unmovable' })
})
