// Tests of plans, of their shrinking, and of the arguments of the simulator's program.
import { expect, test } from 'vitest'
import { generatePlan, withPowerCut } from '../../../scenarios/sim/plan.ts'
import { lossKinds, injectedFaultKinds } from '../../../scenarios/sim/injected-fault.ts'
import { readArguments } from '../../../scenarios/sim/arguments.ts'
import { shrinkPlan, shrinkRun } from '../../../scenarios/sim/shrink.ts'

const plans = Array.from({ length: 300 }, (_, seed) => generatePlan(seed))

test('plans include fault-free and single-kind runs and cover all kinds', () => {
  const kinds = plans.map(({ mishaps }) => new Set(mishaps.map(({ kind }) => kind)))
  expect(kinds.filter(({ size }) => size === 0).length).toBeGreaterThan(10)
  expect(kinds.filter(({ size }) => size === 1).length).toBeGreaterThan(10)
  expect(new Set(kinds.flatMap((set) => [...set]))).toEqual(new Set([...injectedFaultKinds, ...lossKinds]))
})

test('thread faults require worker threads', () => {
  const ofThreads = plans.filter(({ mishaps }) => mishaps.some(({ kind }) => kind.startsWith('thread-')))
  expect(ofThreads.length).toBeGreaterThan(0)
  expect(ofThreads.every(({ threads }) => threads > 0)).toBe(true)
})

test('shrinks a plan to the faults needed to fail', async () => {
  const plan = generatePlan(7, { kinds: injectedFaultKinds, threads: 1, troubleMs: 60_000 })
  const needed = [plan.mishaps[3], plan.mishaps[11]]
  const least = await shrinkPlan(plan, async ({ mishaps }) =>
    needed.every((one) => one !== undefined && mishaps.includes(one)),
  )
  expect(least.mishaps).toEqual(needed)
})

test('needs one run to find that a failure requires no fault', async () => {
  let runs = 0
  const least = await shrinkPlan(generatePlan(7, { kinds: injectedFaultKinds }), async () => ++runs > 0)
  expect([least.mishaps, runs]).toEqual([[], 1])
})

test('rejects non-numeric and unknown arguments', () => {
  expect(readArguments(['--workload', 'busy', '--replay', '9133', '--only', '2,5'])).toMatchObject({
    workload: 'busy',
    from: 9133,
    seeds: 1,
    only: [2, 5],
    isReplay: true,
  })
  expect(readArguments(['--seeds', 'many'])).toMatchObject({ type: 'wrong' })
  expect(readArguments(['--cores', '-1'])).toMatchObject({ type: 'wrong' })
  expect(readArguments(['--workload', 'bussy'])).toMatchObject({ type: 'wrong' })
  expect(readArguments(['--sedes', '3'])).toMatchObject({ type: 'wrong' })
  expect(readArguments(['-h'])).toEqual({ type: 'help' })
})

test('a power cut is the last fault, kills all nodes while their syncs hang, and never joins a data loss', () => {
  const cut = plans.filter((plan) => withPowerCut(plan) !== plan)
  expect(cut.length).toBeGreaterThan(plans.length / 10)
  for (const plan of cut) {
    const added = withPowerCut(plan).mishaps.filter((fault) => !plan.mishaps.includes(fault))
    expect(added).toMatchObject([
      ...plan.nodes.map((_, whom) => ({ kind: 'sync-slow', whom })),
      { kind: 'kill-many', other: 0, atMs: plan.troubleMs - 1 },
    ])
    expect(plan.mishaps.filter(({ kind }) => lossKinds.some((loss) => loss === kind))).toEqual([])
  }
})

test('shrinking keeps the faults of the first failure, even if fewer cause another', async () => {
  const play = async (plan) => {
    const key = plan.mishaps.length
    const isLost = plan.mishaps.includes(2) && plan.mishaps.includes(3)
    return { plan, flaws: [isLost ? `tally/${key} has lost ${key} writes` : 'the check returned false'] }
  }
  expect((await shrinkRun(await play({ mishaps: [1, 2, 3, 4] }), play)).plan.mishaps).toEqual([2, 3])
})
