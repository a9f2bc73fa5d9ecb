// Tests the determinism guard.
import { randomBytes, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { installDeterminismGuard } from '../../../scenarios/sim/determinism-guard.ts'
import { simulate } from '../../../scenarios/testing/index.ts'
import { nondeterministicApis } from '../../../scenarios/sim/nondeterministic-apis.ts'
import type { Story } from '../../../scenarios/testing/index.ts'

const ways = nondeterministicApis()
const functions = (): (() => unknown)[] =>
  ways.map(({ holder, member }) => Reflect.get(holder, member) as () => unknown)
const open = functions()
const isOpen = (): boolean => functions().every((one, index) => one === open[index])
const left = expect.objectContaining({ code: 'simulation-left' })
const once = { from: 7, seeds: 1, troubleMs: 1_000, nodes: ['a', 'b', 'c'], threads: 0, kinds: [] }

test('blocks all listed APIs and restores them afterwards', () => {
  const names: string[] = []
  const takeDown = installDeterminismGuard((what) => names.push(what.split(' was called')[0] ?? ''))
  try {
    for (const ask of functions()) expect(() => ask()).toThrow(left)
  } finally {
    takeDown()
  }
  expect(names).toEqual(ways.map(({ name }) => name))
  expect(isOpen()).toBe(true)
})

test.each([
  ['Date.now', () => Date.now()],
  ['new Date', () => new Date()],
  ['Date', () => Date()],
  ['performance.now', () => performance.now()],
  ['process.hrtime.bigint', () => process.hrtime.bigint()],
  ['Math.random', () => Math.random()],
  ['crypto.randomUUID', () => crypto.randomUUID()],
  ['node:crypto.randomUUID', () => randomUUID()],
  ['node:crypto.randomBytes', () => randomBytes(4)],
  ['node:fs.readFileSync', () => readFileSync(import.meta.filename)],
])('blocks and reports %s only during the run', async (name, ask) => {
  const play = async (): Promise<void> => expect(ask).toThrow(left)
  const { flaws } = await simulate(() => ({ load: [], play }), once)
  expect(flaws).toHaveLength(1)
  expect(flaws[0]).toContain(`${name} was called`)
  expect(flaws[0]).toContain('determinism-guard.integration.test.ts')
  expect(ask()).toBeDefined()
})

test('a saved function reference works after the guard is removed', () => {
  const takeDown = installDeterminismGuard(() => undefined)
  const { now } = Date
  expect(() => now()).toThrow(left)
  takeDown()
  expect(now()).toBeGreaterThan(0)
})

test('allows a Date with an explicit time', async () => {
  const play = async (): Promise<void> => {
    const date = new Date(5)
    expect([date.getTime(), date instanceof Date, Object.getPrototypeOf(date)]).toEqual([
      5,
      true,
      Date.prototype,
    ])
  }
  expect((await simulate(() => ({ load: [], play }), once)).flaws).toEqual([])
})

test('allows nondeterministic calls at import time', async () => {
  const story = { load: [new URL('hasty.ts', import.meta.url).pathname], play: async () => {} }
  expect((await simulate(() => story, once)).flaws).toEqual([])
})

test('removes the guard after a story throws or fails to load', async () => {
  const throws: Story = { load: [], play: async () => Promise.reject(new TypeError('no tea')) }
  expect((await simulate(() => throws, once)).flaws[0]).toContain('no tea')
  const isLost: Story = { load: ['nowhere.ts'], play: async () => {} }
  expect((await simulate(() => isLost, once)).flaws[0]).toContain('nowhere.ts')
  expect(isOpen()).toBe(true)
})
