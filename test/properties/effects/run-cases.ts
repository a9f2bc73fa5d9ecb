// Pairs of steps, asks, transactions and children, with each ending, against a model of what a run may undo.
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow, Fault } from 'troupe'
import type { OpenStore } from './store.ts'

/** The effects that stand, by run. */
export const world = new Map<string, string[]>()
const did = (run, name) => void world.set(run, [...(world.get(run) ?? []), name])
export const undone = (run) => (world.get(run) ?? []).filter((name) => name.startsWith('undo')).toSorted()

export const tally: any = defineEntity('tally', {
  state: () => ({ count: 0 }),
  on: { add: ({ state }) => ++state.count, look: ({ state }) => state.count },
})
const part: any = defineWorkflow('part', (flow) => flow.step('work', () => 1))

const calls = {
  step: (flow, name, options) => flow.step(name, () => 1, options),
  ask: (flow, name, options) => flow.ask(tally, `${flow.id} ${name}`, 'add', undefined, options),
  'idle ask': (flow, name, options) => flow.ask(tally, `${flow.id} ${name}`, 'look', undefined, options),
  transaction: (flow, name, options) =>
    flow.transact(name, [[tally, `${flow.id} ${name}`]], (one) => one.ask('add'), options),
  child: (flow, name, options) => flow.child(part, `${flow.id} ${name}`, undefined, options),
}
export const covers = {
  compensated: (run, name) => ({ compensate: () => did(run, `undo ${name}`) }),
  exempt: () => ({ needsCompensation: false }),
  bare: () => ({}),
}
export const endings = {
  refusal: () => new Fault('address-invalid', 'The mailbox does not exist'),
  'unknown outcome': () => new Error('The connection was reset'),
  cancellation: undefined,
}

const job: any = defineWorkflow('job', async (flow: any, { items, isParallel, ending }: any) => {
  const call = ([kind, cover], at) => calls[kind](flow, `s${at}`, covers[cover](flow.id, `s${at}`))
  if (isParallel) await Promise.all(items.map(call))
  else for (const [at, item] of items.entries()) await call(item, at)
  await flow.waitFor('go')
  await flow.step('last', () => Promise.reject(endings[ending]()), { retry: { attemptsMax: 1 } })
})

const items = Object.keys(calls).flatMap((kind) => Object.keys(covers).map((cover) => [kind, cover]))
const programs = items
  .flatMap((first) => items.map((second) => [first, second]))
  .filter((pair) => pair.some(([, cover]) => cover === 'compensated'))
  .flatMap((pair) => [false, true].map((isParallel) => ({ items: pair, isParallel })))
  .flatMap((program) => Object.keys(endings).map((ending) => ({ ...program, ending })))

function modelOf({ items: pair, isParallel, ending }, level) {
  const first = pair.findIndex(([, cover]) => cover === 'compensated')
  const stays = pair.some(
    ([kind, cover], at) => cover === 'bare' && kind !== 'idle ask' && (isParallel === true || at > first),
  )
  return {
    pauses: ending === 'unknown outcome' || (stays && level === 11),
    undoings: pair.flatMap(([, cover], at) => (cover === 'compensated' ? `undo s${at}` : [])),
    end: ending === 'cancellation' ? 'cancelled' : 'failed',
  }
}

/** A compensation fails in the last of a chain of runs: after their cancellation, or after its own refusal. */
const bank = { isDown: true }
const nested: any = defineWorkflow('nested', async (flow: any, { below, isCancelled }: any) => {
  const refund = () =>
    below === 0 && bank.isDown
      ? Promise.reject(new Fault('bank-down', 'The bank is down'))
      : did(flow.id, 'undo')
  await flow.step('charge', () => 1, { compensate: refund, compensationRetry: { attemptsMax: 1 } })
  if (below > 0)
    await flow.child(nested, `${flow.id}+`, { below: below - 1, isCancelled }, { needsCompensation: false })
  if (isCancelled) await flow.waitFor('never')
  throw endings.refusal()
})
const resolutions = { retried: ['retry'], 'undone by hand': ['resume', { undone: true }] }
const apps = [defineApp({ name: 'jobs', entities: [tally, part, job, nested] })]

/** @param levels each format level, and how many of the programs it skips for one that it runs */
export function testRuns(open: OpenStore, levels: [level: number, every: number][]): void {
  test("runs no longer report their descendant's failed compensation once it is resolved", async () => {
    world.clear()
    bank.isDown = true
    const store = await open({ apps })
    const chains = Object.keys(resolutions).flatMap((how) =>
      [true, false].flatMap((isCancelled) => [1, 2].map((below) => ({ how, isCancelled, below }))),
    )
    const runsOf = (at) =>
      Array.from({ length: chains[at].below + 1 }, (_, depth) => `n${at}${'+'.repeat(depth)}`)
    const ask = (key, ...message) => store.node.entity(nested, key).ask(...message)
    const expectCodes = async (codeOf) => {
      for (const [at, chain] of chains.entries())
        for (const key of runsOf(at))
          expect((await ask(key, 'status')).fault.code, `${key} ${JSON.stringify(chain)}`).toBe(codeOf(chain))
    }
    for (const [at, chain] of chains.entries()) await ask(`n${at}`, 'start', chain)
    await store.node.advance(10_000)
    for (const [at, { isCancelled }] of chains.entries()) if (isCancelled) await ask(`n${at}`, 'cancel')
    await store.node.advance(10_000)
    await expectCodes(() => 'compensation-failed')
    await store.crash()
    bank.isDown = false
    for (const [at, { how }] of chains.entries()) await ask(runsOf(at).at(-1), ...resolutions[how])
    await store.node.advance(10_000)
    await expectCodes(({ isCancelled }) => (isCancelled ? 'workflow-cancelled' : 'address-invalid'))
    for (const [at, { how, below }] of chains.entries())
      expect(runsOf(at).flatMap(undone)).toHaveLength(how === 'retried' ? below + 1 : below)
  })

  test.each(levels)('runs that start at format level %i', async (level, every) => {
    world.clear()
    const store = await open({ strict: false, apps })
    if (level < 11) store.node.runtime.host.formatLevel = () => level
    const some = programs.filter((_, at) => at % every === 0 || at % 9 === 4)
    const each = (act) =>
      Promise.all(some.map((program, at) => act(store.node.entity(job, `r${at}`), program, at)))
    await each((run, program) => run.ask('start', program))
    await store.node.advance(1_000)
    await store.crash()
    await each((run, { ending }) =>
      ending === 'cancellation' ? run.ask('cancel') : run.ask('signal', { name: 'go' }),
    )
    await store.node.advance(1_000)
    await store.crash()
    await each(async (run, program, at) => {
      const [{ pauses, undoings, end }, label] = [modelOf(program, level), JSON.stringify(program)]
      expect([(await run.ask('status')).status, undone(`r${at}`)], label).toEqual(
        pauses ? ['paused', []] : [end, undoings],
      )
    })
    // An unknown outcome and an effect that stays are two decisions.
    for (const _ of [1, 2]) {
      await each(async (run, _program, at) => {
        if ((await run.ask('status')).status === 'paused')
          await run.ask('resume', at % 2 === 0 ? { end: true } : { forget: true })
      })
      await store.node.advance(1_000)
    }
    await each(async (run, program, at) => {
      const [{ pauses, undoings, end }, label] = [modelOf(program, level), JSON.stringify(program)]
      expect([(await run.ask('status')).status, undone(`r${at}`)], label).toEqual([
        end,
        pauses && at % 2 === 0 ? [] : undoings,
      ])
    })
  })
}
