// Generated workflow programs, their workflow function, and a reference that computes their outcome without the engine.
import fc from 'fast-check'
import { Fault } from 'troupe'
import type { Flow } from 'troupe'

/** Programs wait in whole ticks. Each input has its own offset within a tick, so the delay of a recovery changes no order. */
export const tickMs = 100_000
const offsetMs = 12_000
const names = ['a', 'b']

type Op =
  | { op: 'step'; outcome: 'ok' | 'flaky' | 'fails'; isUndone: boolean }
  | { op: 'sleep'; ticks: number }
  | { op: 'wait'; how: 'timeout' | 'any' | 'race' | 'helpers'; names: string[]; ticks: number }
  | { op: 'loop'; times: number; body: Op[] }
  | { op: 'parallel'; lanes: Op[][] }
  | { op: 'throw' }

export interface Program {
  readonly ops: Op[]
  /** In time order. Parallel lanes have their own signal names. */
  readonly signals: { name: string; payload: number; atMs: number }[]
  readonly cancelAtMs: number
}

const ticks = fc.integer({ min: 1, max: 2 })
const op = <T extends string>(name: T) => fc.constant(name)
const leaf = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      op: op('step'),
      outcome: fc.constantFrom('ok', 'ok', 'flaky', 'fails'),
      isUndone: fc.boolean(),
    }),
  },
  fc.record({ op: op('sleep'), ticks }),
  {
    weight: 4,
    arbitrary: fc.record({
      op: op('wait'),
      how: fc.constantFrom('timeout', 'any', 'race', 'helpers'),
      names: fc.shuffledSubarray(names, { minLength: 1 }),
      ticks,
    }),
  },
)
const some = <T>(item: fc.Arbitrary<T>, maxLength = 2) => fc.array(item, { minLength: 1, maxLength })
const loop = fc.record({ op: op('loop'), times: fc.integer({ min: 2, max: 3 }), body: some(leaf) })
const parallel = fc.record({
  op: op('parallel'),
  lanes: fc.array(some(fc.oneof(leaf, loop)), { minLength: 2, maxLength: 2 }),
})
const signal = fc.record({
  name: fc.constantFrom(...names),
  lane: fc.constantFrom('', '', '0', '1'),
  tick: fc.nat(2),
})

export const program: fc.Arbitrary<Program> = fc
  .record({
    ops: some(fc.oneof(leaf, loop, parallel), 4),
    throws: fc.boolean(),
    signals: fc.array(signal, { minLength: 3, maxLength: 6 }),
    cancelTick: fc.oneof(fc.nat(3), fc.constant(Infinity), fc.constant(Infinity)),
  })
  .map(({ ops, throws, signals, cancelTick }) => ({
    ops: (throws ? [...ops, { op: 'throw' }] : ops) as Op[],
    signals: signals
      .map(({ name, lane, tick }, index) => ({
        name: name + lane,
        payload: index,
        atMs: tick * tickMs + (index + 1) * offsetMs,
      }))
      .toSorted((a, b) => a.atMs - b.atMs),
    cancelAtMs: cancelTick * tickMs + 7 * offsetMs,
  }))

/** @param effects what the steps have done, by idempotency key */
export function bodyOf({ ops }: Program, effects: Map<string, string>): (flow: Flow) => Promise<unknown> {
  const tried = new Set<string>()
  const step = (flow: Flow, one: Extract<Op, { op: 'step' }>, at: string) =>
    flow.step(
      'work',
      ({ idempotencyKey }) => {
        const isFirst = !tried.has(idempotencyKey) && tried.add(idempotencyKey)
        if (one.outcome === 'fails') throw new Fault('step-failed', 'Refused')
        if (one.outcome === 'flaky' && isFirst) throw new Error('down')
        effects.set(idempotencyKey, `do ${at}`)
        return at
      },
      {
        retry: { attemptsMax: 3, delayMs: 10 },
        needsCompensation: one.isUndone,
        ...(one.isUndone && {
          compensate: (result, { idempotencyKey }) => effects.set(idempotencyKey, `undo ${result}`),
        }),
      },
    )
  async function wait(flow: Flow, one: Extract<Op, { op: 'wait' }>, lane: string): Promise<unknown> {
    const [wanted, timeoutMs] = [one.names.map((name) => name + lane), one.ticks * tickMs]
    if (one.how === 'timeout') return await flow.waitFor(wanted[0], { timeoutMs })
    if (one.how === 'any') return (await flow.waitForAny(wanted, { timeoutMs })).payload
    const helper = async (name: string) => await flow.waitFor(name)
    const waits = wanted.map((name) =>
      one.how === 'race' ? flow.waitFor(name).then((payload) => payload) : helper(name),
    )
    return await Promise.race([...waits, flow.sleep('limit', timeoutMs).then(() => 'signal-timeout')])
  }
  async function run(flow: Flow, list: Op[], path: string, lane: string): Promise<unknown[]> {
    const results: unknown[] = []
    for (const [index, one] of list.entries()) {
      const at = `${path}.${index}`
      if (one.op === 'throw') throw new Fault('order-rejected', 'Rejected', { hint: 'Order again.' })
      if (one.op === 'step') results.push(await step(flow, one, at).catch(({ code }) => code))
      else if (one.op === 'wait') results.push(await wait(flow, one, lane).catch(({ code }) => code))
      else if (one.op === 'sleep') await flow.sleep('pause', one.ticks * tickMs)
      else if (one.op === 'parallel')
        results.push(await Promise.all(one.lanes.map((own, id) => run(flow, own, `${at}|${id}`, String(id)))))
      else
        for (let round = 0; round < one.times; round++)
          results.push(await run(flow, one.body, `${at}*${round}`, lane))
    }
    return results
  }
  return (flow) => run(flow, ops, '', '')
}

/** Walks the program with an explicit time. */
export function reference({ ops, signals, cancelAtMs }: Program) {
  const unconsumed = new Set(signals)
  const done: { at: string; isUndone: boolean }[] = []
  function run(list: Op[], path: string, lane: string, time: { ms: number }): unknown[] {
    return list.flatMap((one, index): unknown[] => {
      const at = `${path}.${index}`
      if (one.op === 'loop')
        return Array.from({ length: one.times }, (_, round) => run(one.body, `${at}*${round}`, lane, time))
      if (one.op === 'parallel') {
        const times = one.lanes.map(() => ({ ...time }))
        const results = one.lanes.map((own, id) => run(own, `${at}|${id}`, String(id), times[id]))
        time.ms = Math.max(...times.map(({ ms }) => ms))
        return [results]
      }
      if (one.op === 'step' && one.outcome !== 'fails' && time.ms < cancelAtMs)
        done.push({ at, isUndone: one.isUndone })
      if (one.op === 'step') return [one.outcome === 'fails' ? 'step-failed' : at]
      if (one.op === 'sleep') time.ms += one.ticks * tickMs
      if (one.op !== 'wait') return []
      const wanted = one.names.slice(0, one.how === 'timeout' ? 1 : undefined).map((name) => name + lane)
      const dueMs = time.ms + one.ticks * tickMs
      const taken = unconsumed.values().find(({ name, atMs }) => wanted.includes(name) && atMs < dueMs)
      time.ms = Math.max(time.ms, taken?.atMs ?? dueMs)
      return [taken !== undefined && unconsumed.delete(taken) ? taken.payload : 'signal-timeout']
    })
  }
  const time = { ms: 0 }
  const result = run(ops, '', '', time)
  const status = time.ms > cancelAtMs ? 'cancelled' : ops.at(-1)?.op === 'throw' ? 'failed' : 'completed'
  const effects = done.flatMap(({ at, isUndone }) => [
    `do ${at}`,
    ...(isUndone && status !== 'completed' ? [`undo ${at}`] : []),
  ])
  return {
    endMs: Math.min(time.ms, cancelAtMs),
    outcome: { status, result: status === 'completed' ? result : undefined, effects: effects.toSorted() },
  }
}
