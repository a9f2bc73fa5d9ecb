// Random trees of runs with shared children, under failures, cancellations, crashes and moves at any point.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { Venue } from '../../node/features/rooms/venue.ts'
import { tree, world } from './trees-app.ts'
import type { Plan } from './trees-app.ts'

const app = new URL('trees-app.ts', import.meta.url).href
const names = ['a', 'b', 'c']
const firstSeed = Number(process.env['TEST_SEED'] ?? 1)
const seeds = Array.from({ length: Number(process.env['TEST_RUNS'] ?? 4) }, (_, index) => firstSeed + index)

function generate(pick: <T>(choices: readonly T[]) => T) {
  const [plans, shared]: Plan[][] = [[], []]
  function plan(key: string, depth: number): Plan {
    const own = Array.from({ length: depth === 0 ? 0 : pick([0, 1, 2]) }, (_, index) =>
      plan(`${key}.${index}`, depth - 1),
    )
    const made = {
      key,
      children: [...own, ...shared.filter(() => pick([true, false, false]))],
      stepMs: pick([1, 300, 2_000, 6_000]),
      ending: pick(['return', 'return', 'return', 'race', 'fail', 'wait', 'wait', 'doubt'] as const),
    }
    plans.push(made)
    return made
  }
  for (const key of ['s0', 's1', 's2']) shared.push(plan(key, 1))
  const roots = ['r0', 'r1', 'r2', 'r3'].map((key) => plan(key, 2))
  // Few shared children of random trees live long, so three more roots wait for one until the end.
  const lasting = { key: 'lasting', children: [], stepMs: 300, ending: 'wait' } as const
  const keepers = (['wait', 'fail', 'wait'] as const).map((ending, index) => ({
    key: `keeper${index}`,
    children: [lasting],
    stepMs: pick([1, 300, 2_000]),
    ending,
  }))
  return { roots: [...roots, ...keepers], plans: [...plans, lasting, ...keepers], victims: plans }
}

test.for(seeds)(
  'every run ends, and undoes each of its effects once: seed %i',
  { timeout: 120_000 },
  async (seed) => {
    const random = seededRandom(`trees ${seed}`)
    const pick = <T>(choices: readonly T[]): T => choices[random.integer(choices.length)]
    await using venue = await Venue.open(names, { app, store: seed % 2 === 0 ? 'postgres' : 'embedded' })
    world.sleep = (ms) => new Promise((resolve) => void venue.clock.alarm(venue.clock.now() + ms, resolve))
    world.effects.clear()
    world.lateStarts.length = 0
    const { roots, plans, victims } = generate(pick)
    const ask = (key: string, message: string, payload?: unknown) =>
      venue.through(venue.running[0].node.entity(tree, key).ask(message, payload, { retry: true }))
    const detailsOf = (key: string) =>
      ask(key, 'details').catch((fault) =>
        fault.code === 'workflow-unknown' ? undefined : Promise.reject(fault),
      )

    for (const root of roots) await ask(root.key, 'start', root)
    for (let act = 0; act < 10; act++) {
      await venue.advance(pick([0, 3, 20, 300, 2_000, 5_000]))
      const [kind, name, { key }] = [
        pick(['cancel', 'cancel', 'cancel', 'kill', 'stop']),
        pick(names),
        pick(victims),
      ]
      if (kind === 'cancel') {
        if ((await detailsOf(key)) !== undefined) await ask(key, 'cancel')
        continue
      }
      await (kind === 'kill' ? venue.kill(name) : venue.through(venue.stop(name)))
      await venue.start(name, venue.nodeOptions)
    }

    // After a quiet time, every parent that waits is known to its child, and none waits for a child that has long ended.
    await venue.advance(30_000)
    const waits: [parent: string, child: string][] = []
    for (const { key } of plans)
      for (const { status, targets = [], startedMs } of (await detailsOf(key))?.steps ?? [])
        for (const child of status === 'running' ? targets.map((path) => path.slice('tree/'.length)) : []) {
          const { status: childStatus, endedMs = Infinity } = (await detailsOf(child)) ?? {}
          if (childStatus === 'running') waits.push([key, child])
          const lateMs = venue.clock.wall() - Math.max(startedMs, endedMs)
          expect(lateMs, `${key} waits for ${child}`).toBeLessThan(10_000)
        }

    // Only the roots are cancelled, so a child that still counts a departed parent would never end.
    for (const root of roots) await ask(root.key, 'cancel').then(() => venue.advance(3_000))
    const runs = new Map()
    const open = () => [...runs.values()].filter((run) => run !== undefined && run.endedMs === undefined)
    for (let round = 0; round < 40 && (round === 0 || open().length > 0); round++) {
      await venue.advance(5_000)
      for (const { key } of plans)
        if (runs.get(key)?.endedMs === undefined) runs.set(key, await detailsOf(key))
      for (const { key, fault } of open())
        if (fault?.code === 'step-uncertain') await ask(key, 'resume', { result: null })
    }
    expect(open().map(({ key, status, fault }) => [key, status, fault?.code])).toEqual([])
    expect(world.lateStarts).toEqual([])
    const failedByOthers = waits.filter(([parent, child]) => {
      const { status, fault } = runs.get(child)
      return status === 'cancelled' && runs.get(parent).fault?.message === fault.message
    })
    expect(failedByOthers).toEqual([])

    const count = (name: string) => world.effects.get(name)?.size ?? 0
    for (const { key, children } of plans) {
      const { status, steps = [], fault } = runs.get(key) ?? {}
      expect(['tree-refused', 'step-failed', 'workflow-cancelled', undefined], key).toContain(fault?.code)
      const isUndone = status !== 'completed'
      for (const step of ['first', 'second']) {
        expect(count(`${key} do ${step}`), `${key} ${step}`).toBeLessThanOrEqual(1)
        expect(count(`${key} undo ${step}`), `${key} undo ${step}`).toBe(
          isUndone ? count(`${key} do ${step}`) : 0,
        )
      }
      for (const child of children) {
        const call = steps.find(({ targets }) => targets?.includes(`tree/${child.key}`))
        const isOwed = isUndone && call?.status === 'completed'
        expect(count(`${key} undo ${child.key}`), `${key} undo ${child.key}`).toBe(Number(isOwed))
      }
    }
  },
)
