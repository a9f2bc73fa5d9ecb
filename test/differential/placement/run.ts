// Runs all programs in one placement. They advance in step: when each has sent a message, the placement disrupts them all.
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { describeValue } from '../values.ts'
import { app } from './app.ts'
import { programs } from './programs.ts'

export const load = [fileURLToPath(new URL('app.ts', import.meta.url))]

export interface Placement {
  readonly node: any
  /** Of the user `admin`. */
  readonly client: any
  /** Where roots start, and where their placed children do. */
  readonly place?: object
  readonly otherPlace?: object
  /** The rows of the guarantees' table that apply. */
  readonly differences: readonly string[]
  /** Programs that cannot run here. */
  readonly except?: RegExp
  sleep(ms: number): Promise<void>
  /** How long the other nodes may take to learn of a subscription. */
  readonly gossipMs?: number
  disrupt?(actors: { roots: any[]; entities: any[] }, round: number): Promise<unknown>
}

export async function expectConformance(placement: Placement): Promise<void> {
  const guarantees = readFileSync(new URL('../../../docs/reference/guarantees.md', import.meta.url), 'utf8')
  const rows = guarantees.match(/(?<=^\| )L\d+/gm)!
  expect(rows.length).toBeLessThanOrEqual(10)
  expect(rows).toEqual(expect.arrayContaining(placement.differences))
  const chosen = programs.filter(({ name }) => placement.except?.test(name) !== true)
  const results = await runAll(placement, chosen)
  const wrong = chosen.flatMap(({ name, expected, differs }) => {
    const row = placement.differences.find((id) => id in differs)
    const [wanted, found] = [row === undefined ? expected : differs[row], results[name]].map(describeValue)
    return wanted === found ? [] : `${name}: ${found.slice(0, 300)} instead of ${wanted.slice(0, 300)}`
  })
  expect.soft(wrong).toEqual([])
}

async function runAll(placement: Placement, chosen: typeof programs) {
  const running = new Set(
    chosen.map((program, index) => ({ program, id: `p${index}`, roots: [], entities: [] })),
  )
  const waiting = []
  let round = 0
  function releaseIfAllWait() {
    if (waiting.length === 0 || waiting.length < running.size) return
    const [roots, entities] = ['roots', 'entities'].map((kind) => [...running].flatMap((run) => run[kind]))
    const disrupted = placement.disrupt?.({ roots, entities }, ++round)
    for (const release of waiting.splice(0)) release(disrupted)
  }
  const step = () =>
    new Promise((resolve) => {
      waiting.push(resolve)
      releaseIfAllWait()
    })
  const results = [...running].map(async (run) => {
    const result = await run.program
      .run(contextOf(placement, run, step))
      .catch((error) => `threw ${error.code}: ${error.message}`)
    running.delete(run)
    releaseIfAllWait()
    return [run.program.name, result]
  })
  return Object.fromEntries(await Promise.all(results))
}

function contextOf(
  { node, client, place, otherPlace = 'anywhere', sleep, gossipMs = 0 }: Placement,
  { id, roots, entities },
  step,
) {
  return {
    node,
    client,
    id,
    otherPlace,
    step,
    gossip: () => sleep(gossipMs),
    /** An ask, followed by a disruption. */
    ask: (ref, ...message) => ref.ask(...message).finally(step),
    /** A new root or entity, which is disrupted until its program ends. */
    async open(definition, ...args) {
      const name = `${id}-${roots.length + entities.length}`
      const isEntity = app.spec.entities.includes(definition)
      const ref = isEntity
        ? node.entity(definition, name)
        : await node.spawn(definition, { name, ...(place && { place }) }, ...args)
      ;(isEntity ? entities : roots).push(ref)
      return ref
    },
    async until(isMet) {
      for (let waitedMs = 0; !(await isMet()); waitedMs += 50) {
        if (waitedMs > 30_000) throw new Error(`Waited in vain for ${isMet}`)
        await sleep(50)
      }
    },
  }
}

/** Stops entities, so that their next message loads them from the journal. */
export function reload(entities: any[]): Promise<unknown> {
  return Promise.all(
    entities.map(async (ref) => {
      const stopped = new Promise((resolve) => ref.watch(resolve))
      await ref.ask('$ping')
      ref.stop()
      await stopped
    }),
  )
}
