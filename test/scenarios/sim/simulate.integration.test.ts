// Tests `simulate` with custom stories.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readRunLog, simulate } from '../../../scenarios/testing/index.ts'
import type { Arena, Simulated, SimulateOptions } from '../../../scenarios/testing/index.ts'

const quick = { seeds: 2, troubleMs: 1_000, nodes: ['a', 'b', 'c'], threads: 0, kinds: [] }

async function problemsOf(play: (arena: Arena) => Promise<void>): Promise<readonly string[]> {
  const { flaws } = await simulate(() => ({ load: [], play }), { ...quick, from: 7, seeds: 1 })
  return flaws
}

test('reports violations with their seeds', async () => {
  const story = { load: [], play: async () => {}, check: async (arena: Arena) => arena.flaw('too blue') }
  const { flaws, outcomes } = await simulate(() => story, quick)
  expect(flaws).toEqual(['seed 1: too blue', 'seed 2: too blue'])
  expect(outcomes.map(({ plan }) => plan.mishaps)).toEqual([[], []])
})

test('reports an exception in a story as a violation', async () => {
  expect((await problemsOf(async () => Promise.reject(new TypeError('no tea'))))[0]).toContain('no tea')
})

/** The first seed has three faults and fails because of the second. */
async function fussy(options: SimulateOptions): Promise<Simulated> {
  const check = async (arena: Arena): Promise<void> => {
    if (arena.plan.mishaps.some(({ atMs }) => atMs === 2_313)) arena.flaw('too slow')
  }
  const of = { ...quick, kinds: ['disk-slow'], troubleMs: 3_000, seeds: 1, ...options } as const
  return await simulate(() => ({ load: [], play: async () => {}, check }), of)
}

test('reports the required faults and the replay call of a failing seed', async () => {
  const { failures, report } = await fussy({})
  expect(failures.map(({ seed, flaws }) => [seed, flaws])).toEqual([[1, ['too slow']]])
  expect(failures[0]?.replay).toMatch(/^simulate\(story, { from: 1, seeds: 1, only: \[ 2 \], .*threads: 0/)
  expect(report).toContain('too slow\n  required faults:\n    2. disk-slow at 2313 ms')
  expect((await fussy({ only: [2] })).report).toBe(report)
  expect(await fussy({ only: [1, 3] })).toMatchObject({ failures: [], report: '' })
})

test('lists all faults if shrinking is disabled, and writes the history', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-history-'))
  try {
    const { failures, outcomes } = await fussy({ shrinkMs: 0, folder })
    expect(failures[0]?.replay).not.toContain('only')
    expect(failures[0]?.file).toBe(join(folder, 'seed-1.ndjson'))
    const written = readFileSync(join(folder, 'seed-1.ndjson'), 'utf8')
    expect(written).toBe(failures[0]?.history)
    expect(readRunLog(written)).toHaveLength(outcomes[0]?.log.length ?? 0)
  } finally {
    rmSync(folder, { recursive: true })
  }
})
