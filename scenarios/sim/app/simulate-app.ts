// Runs an app through many seeds of cluster failures, and reports the first that fails.
import { App } from '../../../node/apps/app.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { outsideKinds, socketKinds } from '../injected-fault.ts'
import { generatePlan } from '../plan.ts'
import { selectFaults, shrinkRun } from '../shrink.ts'
import { runSimulation } from '../simulation.ts'
import { loadRequiredApps } from './required-apps.ts'
import { preloadedAdmin } from '../../../node/commands/node-admin.ts'
import type { Replayed } from './report/failure-report.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { InjectedFault, InjectedFaultKind } from '../injected-fault.ts'
import type { Plan } from '../plan.ts'
import type { Outcome } from '../simulation.ts'
import type { SimulateAppOptions } from '../../testing/app/app-test.ts'

/** Shards move when a node stops or returns. */
const clusterKinds = [
  'kill',
  'kill-many',
  'stop-many',
  'freeze',
  'split',
  'isolate-leader',
  'one-way',
  'break',
  'disk-slow',
] as const
const optionNames =
  'setup workload check seeds from only newer badRelease allowStuck config troubleMs shrinkMs'.split(' ')
/** The first fault comes early, so that a short workload meets one. */
const firstFaultMsMax = 300

/** Simulations replace `fetch` and the clock, so they take turns. */
const turns = new Mutex()

/**
 * Runs an app on a simulated cluster of three nodes, in virtual time, while nodes, connections and outside services
 * fail. Rejects at the first seed that fails, with the fewest faults that cause it, a timeline and how to replay it.
 */
export function simulateApp<A extends App, S = undefined>(
  app: A,
  options: SimulateAppOptions<A, S>,
): Promise<void> {
  return turns.run(() => runSeeds(app, options))
}

async function runSeeds<A extends App, S>(app: A, options: SimulateAppOptions<A, S>): Promise<void> {
  const problem = problemWith(app, options)
  if (problem !== undefined) throw new TypeError(`Cannot simulate the app: ${problem}`)
  const { seeds = 10, from = 1, only, shrinkMs = 30_000 } = options
  // The HTTP server is slow to load, and other users of the test kit do not need it.
  const { AppStory } = await import('./app-story.ts')
  preloadedAdmin.createAdmin ??= (await import('../../../node/commands/create-admin.ts')).createAdmin
  const required = await loadRequiredApps(
    [app, options.newer, options.badRelease].filter((one) => typeof one === 'object'),
  )
  const { failureReport, unrepeatableReport } = await import('./report/failure-report.ts')
  const { takeAssignments } = await import('./report/assignment-tracer.ts')
  const { fitsByChance } = await import('./report/changes/wrong-change.ts')
  const play = async (plan: Plan): Promise<Outcome> => {
    using story = new AppStory(app, options, required)
    return await runSimulation(plan, story)
  }
  // Only a failed seed pays for the recording.
  const replay = async (plan: Plan, detail: 'messages' | 'assignments' = 'messages'): Promise<Replayed> => {
    using story = new AppStory(app, options, required)
    const read = story.record(detail)
    const outcome = await runSimulation(plan, story)
    return { outcome, recording: await read() }
  }
  for (let seed = from; seed < from + seeds; seed++) {
    const drawn = planOf(
      seed,
      options,
      app.definitions.some(({ isRoom }) => isRoom),
    )
    const missing = only?.find((number) => drawn.mishaps[number - 1] === undefined)
    if (missing !== undefined)
      throw new TypeError(`Cannot simulate the app: seed ${seed} has no fault ${missing}`)
    const outcome = await play(selectFaults(drawn, only))
    const again = seed === from || outcome.flaws.length > 0 ? await play(outcome.plan) : outcome
    if (outcome.digest !== again.digest || outcome.flaws.length !== again.flaws.length)
      throw new Error(unrepeatableReport(outcome, again, await replay(outcome.plan)))
    if (outcome.flaws.length === 0) continue
    const endMs = performance.now() + shrinkMs
    let isCutShort = false
    const least = await shrinkRun(outcome, play, () => (isCutShort = performance.now() >= endMs))
    const replayed = await replay(least.plan)
    // Tracing may change the run, and its failure must not replace the seed's.
    const traced = await replay(least.plan, 'assignments').catch(() => undefined)
    if (traced !== undefined) takeAssignments(replayed.recording, traced.recording)
    const otherSeed = selectFaults(planOf(seed + 1, options, false), [])
    const isChance =
      least.plan.mishaps.length === 0 &&
      (await fitsByChance(replayed.recording, async () => (await replay(otherSeed)).recording))
    throw new Error(failureReport({ drawn, least, isCutShort, isChance }, replayed))
  }
}

function problemWith<A extends App, S>(app: unknown, options: SimulateAppOptions<A, S>): string | undefined {
  if (typeof options?.workload !== 'function') return '"workload" is not a function'
  if (![app, options.newer ?? app].every((one) => one instanceof App)) return 'it was not made by defineApp'
  const unknown = Object.keys(options).find((name) => !optionNames.includes(name))
  if (unknown !== undefined) return `there is no option "${unknown}"`
  const { only = [], allowStuck = [], badRelease = false } = options
  if (typeof badRelease !== 'boolean' && !(badRelease instanceof App))
    return '"badRelease" is not true or false, or a second release of the app'
  if (badRelease instanceof App && options.newer !== undefined)
    return 'both "newer" and "badRelease" are apps'
  if (!Array.isArray(allowStuck) || allowStuck.some((one) => typeof one !== 'string'))
    return '"allowStuck" is not a list of types and paths'
  if (!Array.isArray(only) || !only.every(Number.isInteger)) return '"only" is not a list of integers'
  const wrong = (['seeds', 'from', 'troubleMs'] as const).find(
    (name) => !Number.isSafeInteger(options[name] ?? 1) || (options[name] ?? 1) < 1,
  )
  return wrong && `"${wrong}" is not a positive integer`
}

function planOf(
  seed: number,
  {
    troubleMs = 15_000,
    newer,
    badRelease = false,
  }: Pick<SimulateAppOptions, 'troubleMs' | 'newer' | 'badRelease'>,
  hasRooms: boolean,
): Plan {
  const random = seededRandom(`kinds ${seed}`)
  const draw = (name: number | string, kinds: readonly InjectedFaultKind[]): Plan => {
    const plan = generatePlan(name, {
      nodes: ['a', 'b', 'c'],
      threads: 0,
      losesJournal: false,
      troubleMs,
      kinds,
    })
    const firstMs = plan.mishaps[0]?.atMs ?? 0
    const shiftMs = firstMs - (firstMs % firstFaultMsMax)
    for (const one of plan.mishaps) Object.assign(one, { atMs: one.atMs - shiftMs })
    return plan
  }
  // No node fails during the rollout, so that any failed request is due to the release.
  const rollsOut = badRelease instanceof App && seed % 2 === 1
  const inside = clusterKinds.filter(() => random.next() < 0.4 && !rollsOut)
  const plan = draw(seed, newer === undefined ? inside : [...inside, 'upgrade', 'upgrade'])
  const outside = draw(
    `outside ${seed}`,
    [...outsideKinds, ...(hasRooms ? socketKinds : [])].filter(() => random.next() < 0.6),
  )
  // Only every other seed has one, because a run that it pauses sits out the other faults.
  const releases = badRelease === true && seed % 2 === 0 ? [drawBadRelease(random, troubleMs)] : []
  if (rollsOut) releases.push({ ...drawBadRelease(random, firstFaultMsMax), kind: 'second-release' })
  return {
    ...plan,
    mishaps: [...plan.mishaps, ...outside.mishaps, ...releases].toSorted((a, b) => a.atMs - b.atMs),
  }
}

/** It begins early and outlasts a failover, so that the workload meets it. */
function drawBadRelease(random: Random, troubleMs: number): InjectedFault {
  const [atMs, forMs] = [random.integer(Math.ceil(troubleMs / 2)), 4_000 + random.integer(3_000)]
  return { kind: 'bad-release', atMs, forMs, whom: random.integer(3), other: 0, flavour: 'drop' }
}
