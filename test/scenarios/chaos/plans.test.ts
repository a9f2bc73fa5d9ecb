// Tests chaos plan parsing and schedule generation.
import { expect, test } from 'vitest'
import { builtInPlans } from '../../../scenarios/chaos/plan/chaos-plan.ts'
import { catalogue } from '../../../scenarios/chaos/faults/catalogue.ts'
import { resolveRunConfig } from '../../../scenarios/chaos/run-config.ts'
import { planNamed, readPlan } from '../../../scenarios/chaos/plan/plan-reader.ts'
import { schedule } from '../../../scenarios/chaos/plan/schedule.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import type { ChaosInput } from '../../../scenarios/chaos/run-config.ts'
import type { Disk } from '../../../runtime/contracts/disk.ts'

const long = planNamed('long')!
const draw = (seed: string) => schedule(long, catalogue, seededRandom(seed))

test('the seed determines the schedule', () => {
  expect(draw('a')).toEqual(draw('a'))
  expect(draw('a')).not.toEqual(draw('b'))
})

test('schedules every fault before repeating one, at increasing times', () => {
  const steps = draw('a')
  const first = steps.slice(0, catalogue.length).map(({ fault }) => fault)
  expect(first.toSorted()).toEqual(catalogue.map(({ name }) => name).toSorted())
  expect(steps.every(({ atMs }, index) => atMs >= (steps[index - 1]?.atMs ?? 0))).toBe(true)
})

test('the long plan has at least twenty kinds and two hundred faults', () => {
  const steps = draw('a')
  expect(new Set(steps.map(({ fault }) => fault)).size).toBeGreaterThanOrEqual(20)
  expect(steps.length).toBeGreaterThanOrEqual(200)
})

test('built-in plans round-trip through JSON', () => {
  for (const plan of builtInPlans) expect(readPlan(JSON.stringify(plan), 'plan.json')).toEqual(plan)
})

test('omitted fields come from the default plan', () => {
  expect(readPlan('{"name":"mine","nodes":4}', 'plan.json')).toEqual({
    ...planNamed('default'),
    name: 'mine',
    nodes: 4,
  })
})

test.each([
  ['[]', 'expected a JSON object'],
  ['{"nodes":', 'JSON'],
  ['{"node":3}', '"node" is not one of the fields name, nodes'],
  ['{"nodes":"3"}', '"nodes"'],
  ['{"nodes":100}', '"nodes"'],
  ['{"restMs":[5,1]}', '"restMs"'],
  ['{"faults":["earthquake"]}', '"faults[0]" must be one of'],
  ['{"steps":[{"atMs":0,"fault":"kill","on":"n1"}]}', '"steps[0].lastsMs" is missing'],
  ['{"steps":[{"atMs":0,"fault":"kill","on":"n1","lastsMs":1,"x":1}]}', '"steps[0].x" is not one of'],
])('%s is refused with a hint', (text, why) => {
  expect(() => readPlan(text, 'plan.json')).toThrow(
    expect.objectContaining({ code: 'plan-invalid', message: expect.stringContaining(why) }),
  )
})

const input: ChaosInput = {
  plan: 'smoke',
  seed: '7',
  lasts: undefined,
  nodes: undefined,
  fault: [],
  loopback: true,
  require: false,
}
const noDisk = {} as Disk

test('reports and skips faults that are unavailable on loopback', async () => {
  const { unavailable, steps, replay } = await resolveRunConfig(input, '', noDisk)
  expect(unavailable).toContainEqual({ fault: 'isolate', why: 'the nodes use the loopback interface' })
  expect(new Set(steps.map(({ fault }) => fault))).toEqual(new Set(['kill', 'pause', 'stop']))
  expect(replay).toBe('troupe chaos run smoke --seed 7 --loopback')
})

test('--require fails if a fault is unavailable', async () => {
  await expect(resolveRunConfig({ ...input, require: true }, '', noDisk)).rejects.toMatchObject({
    code: 'fault-unavailable',
  })
})

test('rejects an unknown fault name', async () => {
  await expect(resolveRunConfig({ ...input, fault: ['earthquake'] }, '', noDisk)).rejects.toMatchObject({
    code: 'plan-invalid',
  })
})
