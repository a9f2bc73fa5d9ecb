// The detector, the forecaster, the leak rule and root-cause analysis.
import fc from 'fast-check'
import { AnomalyDetector, Forecaster, anomalyThreshold, scoreSeries } from 'troupe/healing'
import { expect, test } from 'vitest'
import { averageWeights } from '../../../actors/healing/analyze/forecaster.ts'
import { diagnose } from '../../../actors/healing/analyze/root-cause.ts'
import { History } from '../../../actors/healing/monitor/history.ts'
import { UsualRange } from '../../../actors/healing/monitor/usual-range.ts'
import { simulate } from '../../../bench/healing/healthy-day.ts'
import { estimateBytes } from '../../../runtime/messaging/state-size.ts'

const wave = (index: number) => 100 + 10 * Math.sin(index / 3)
const series = (length: number, value: (index: number) => number) =>
  Array.from({ length }, (_, index) => value(index))

function historyOf(values: number[]) {
  const history = new History()
  return values.map((value, index) => history.add('s', index * 1_000, value)).at(-1)!
}

test.each([1e-9, 1, -1e12])('finds a spike and nothing else at scale %d', (scale) => {
  const values = series(1_000, wave).with(700, 160).with(690, Number.NaN)
  const scores = scoreSeries(values.map((value) => value * scale))
  expect([...scores.keys()].filter((index) => scores[index] >= anomalyThreshold)).toEqual([700])
})

const noisy = (index: number) => wave(index) + Math.sin(index ** 2) / 2
const during = (index: number) => index >= 700 && index < 740

test.each([
  ['a value that sticks', (index) => (during(index) ? 100 : noisy(index)), [700]],
  ['a faster rhythm', (index) => noisy(during(index) ? 2 * index : index), [700]],
  ['a dip on a trend', (index) => noisy(index) + index / 5 - (index === 700 ? 50 : 0), [700]],
  ['a spike that recurs', (index) => (index === 400 || index === 700 ? 160 : noisy(index)), [400, 700]],
])('finds %s', (_, value, starts) => {
  const scores = scoreSeries(series(1_000, value))
  // The start of a trend is a drift, which is reported too.
  const found = [...scores.keys()].filter((index) => index > 300 && scores[index] >= anomalyThreshold)
  const startOf = (index: number) => starts.find((start) => index >= start && index < start + 50) ?? index
  expect([...new Set(found.map(startOf))]).toEqual(starts)
})

test('missing rows are no anomaly', () => {
  const detector = new AnomalyDetector()
  const kept = series(1_000, (index) => index).filter((index) => index !== 500 && !during(index))
  expect(Math.max(...kept.map((index) => detector.score(wave(index), index * 1_000)))).toBeLessThan(0.5)
})

test('scores stay between 0 and 1 for any values and times', () => {
  const property = fc.property(fc.array(fc.tuple(fc.double(), fc.double()), { minLength: 150 }), (points) => {
    const detector = new AnomalyDetector({ warmup: 0 })
    return points
      .map(([value, atMs]) => detector.score(value, atMs))
      .every((score) => score >= 0 && score <= 1)
  })
  fc.assert(property, { seed: 1, numRuns: 30 })
})

test('a node that imports averaged weights forecasts better than it did', () => {
  const [trained, fresh] = [new Forecaster(), new Forecaster()]
  Object.assign(fresh.trains, { shared: false, adapters: false })
  const error = (model: Forecaster) =>
    series(600, (index) => Math.abs(model.observe('load', wave(index))[7] - wave(index + 8)))
      .slice(-100)
      .reduce((a, b) => a + b)
  const untrained = error(fresh)
  expect(error(trained)).toBeLessThan(untrained / 4)
  fresh.import(averageWeights([trained.export(), fresh.export()]))
  expect(error(fresh)).toBeLessThan(0.8 * untrained)
})

test.each([
  ['steady growth', (index) => index, true],
  ['growth under a sawtooth', (index) => 2 * index + 40 * (index % 5), true],
  ['one step', (index) => (index < 94 ? 1 : 100), false],
  ['a cache that has filled', (index) => Math.min(index, 80), false],
  ['a buffer that is flushed', (index) => index % 25, false],
  ['growth that a restart ended', (index) => (index < 99 ? index : 0), false],
])('judges %s', (_, value, isLeak) => {
  expect(historyOf(series(100, value)).growth(0) !== undefined).toBe(isLeak)
})

test('growth that slows down is reported until it stops', () => {
  const history = new History()
  const seen = series(100, (index) => {
    const one = history.add('size', index, 10 * Math.min(index, 20) + Math.min(index, 60))
    return one.growth(0) ? 'steady' : one.continuedGrowth && 'continued'
  })
  expect(new Set(seen.slice(12, 61))).toEqual(new Set(['steady', 'continued']))
  expect(new Set(seen.slice(61))).toEqual(new Set([undefined]))
})

test('keeps a bounded, continuous history when there are too many series', () => {
  const history = new History()
  for (const atMs of [1, 2, 3]) for (let index = 0; index < 1_200; index++) history.add(`s${index}`, atMs, 1)
  expect(history.names).toHaveLength(1_000)
  expect(history.get('s0')?.data.times).toEqual([1, 2, 3])
  for (const atMs of [4, 5]) history.add('new', atMs, 1)
  expect(history.names).toContain('new')
})

test('a healthy hour opens no incident, and a slow leak in it is found', () => {
  expect(simulate(4_000)).toEqual([])
  expect(simulate(4_000, 5_000)).toEqual(['leak cache'])
})

test('an anomaly holds for as long as the value stays unusual', () => {
  const range = new UsualRange()
  for (const value of [...series(100, wave), ...series(5_000, () => 500)]) range.add(value)
  expect(range.breach).toMatchObject({ value: 500 })
  for (const value of series(100, wave)) {
    range.add(value)
    expect(range.breach).toBeUndefined()
  }
})

test.each([1, 8, 1_000])('notices when %d random arrivals per sample stop, and nothing before', (mean) => {
  let seed = 7
  const gap = () => -Math.log((seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647)
  const range = new UsualRange()
  let [streak, alarms] = [0, 0]
  for (let sample = 0; sample < 5_000; sample++) {
    let count = 0
    for (let time = gap(); time < mean; time += gap()) count++
    range.add(count)
    streak = range.breach === undefined ? 0 : streak + 1
    alarms += Number(streak === 3)
  }
  expect(alarms).toBe(0)
  for (let sample = 0; sample < 64; sample++) range.add(0)
  expect(range.breach).toMatchObject({ value: 0 })
})

test('estimates state sizes through cycles, without calling getters', () => {
  const state: any = { rows: new Map(series(10_000, Number).map((id) => [id, { text: 'x'.repeat(1_000) }])) }
  state.self = state
  Object.defineProperty(state, 'lazy', { enumerable: true, get: () => expect.unreachable() })
  expect(estimateBytes(state) / 1e7).toBeCloseTo(1.1, 1)
})

function finding(kind: string, path: string, actor = {}): any {
  const root = path.split('/')[0]
  const facts = { path, root, parent: root === path ? null : root, callers: [], ...actor }
  return {
    kind,
    subject: path,
    summary: path,
    node: 'n1',
    severity: kind === 'backlog' ? 'warning' : 'critical',
    isConfirmed: true,
    actor: facts,
  }
}

test.each([
  [
    'a chain of asks',
    [
      finding('backlog', 'a'),
      finding('stuck', 'b', { callers: ['a'] }),
      finding('stuck', 'c', { callers: ['b'] }),
    ],
    ['c'],
  ],
  [
    'a deadlock',
    [finding('stuck', 'a', { callers: ['b'] }), finding('stuck', 'b', { callers: ['a'] })],
    ['b'],
  ],
  [
    'a group restart',
    [
      finding('crash-loop', 's'),
      finding('crash-loop', 's/a', { hasFailed: true }),
      finding('crash-loop', 's/b'),
    ],
    ['s/a'],
  ],
  ['an overloaded pool', [finding('pool-overload', 'p'), finding('backlog', 'p/w')], ['p']],
  [
    'a stuck worker',
    [finding('pool-overload', 'p'), finding('backlog', 'p/w'), finding('stuck', 'p/w')],
    ['p/w'],
  ],
  ['unrelated problems', [finding('leak', 'a'), finding('errors', 'b')], ['b', 'a']],
])('finds the root cause of %s', (_, findings, causes) => {
  expect(diagnose(findings).map(({ cause }) => cause.subject)).toEqual(causes)
})
