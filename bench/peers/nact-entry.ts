// Process entry that runs the single-thread jobs on nact.
import { dispatch, query, spawn, spawnStateless, start, stop } from 'nact'
import { concurrentRateOf, expectEqual, rateOf, serveJobs } from './job.ts'
import { payloadFactory } from './payload.ts'
import type { Ref } from 'nact'
import type { Job, Result } from './job.ts'

type SinkMessage = { readonly payload?: unknown; readonly replyTo?: Ref<number>; readonly isTake?: true }

const system = start()
const timeoutMs = 60_000

await serveJobs(async (job) => {
  if (job.kind === 'ring' || job.kind === 'many') return await passTokens(job)
  return job.kind === 'spawn' ? await spawnWorkers(job) : await send(job)
})

function receive(count: number, { replyTo, isTake }: SinkMessage): number {
  if (replyTo !== undefined) dispatch(replyTo, count)
  return isTake === true ? 0 : count + 1
}

async function send({ kind, width, handler, payload }: Job): Promise<Result> {
  const make = payloadFactory(payload)
  const to: Ref<SinkMessage> = spawn(system, (count: number = 0, message: SinkMessage) => {
    // nact awaits every handler, so `async` is the same as `sync`.
    return handler === 'await'
      ? Promise.resolve().then(() => receive(count, message))
      : receive(count, message)
  })
  const ask = (message: SinkMessage): Promise<unknown> =>
    query(to, (replyTo: Ref<number>) => ({ ...message, replyTo }), timeoutMs)
  if (kind === 'ask') return await concurrentRateOf(width, (_caller, index) => ask({ payload: make(index) }))
  return await rateOf(async () => {
    for (let index = 0; index < width; index++) dispatch(to, { payload: make(index) })
    expectEqual(await ask({ isTake: true }), width)
    return width
  })
}

/** Returns a function that counts one completion, and a promise for `count` of them. */
function countdown(count: number): { finished: () => void; all: Promise<void> } {
  const { promise, resolve } = Promise.withResolvers<void>()
  let left = count
  return { finished: () => void (--left === 0 && resolve()), all: promise }
}

async function passTokens({ kind, width }: Job): Promise<Result> {
  const hops = 1_000
  let round = countdown(0)
  const relays: Ref<number>[] = Array.from({ length: width }, (_, index) =>
    spawn(system, (sent: number = 0, left: number) => {
      const next = relays[(index + 1 + (kind === 'ring' ? 0 : sent % (width - 1))) % width]
      if (left === 0 || next === undefined) round.finished()
      else dispatch(next, left - 1)
      return sent + 1
    }),
  )
  const first = kind === 'ring' ? relays.slice(0, 1) : relays
  return await rateOf(async () => {
    round = countdown(first.length)
    for (const one of first) dispatch(one, hops)
    await round.all
    return first.length * hops
  })
}

async function spawnWorkers({ width }: Job): Promise<Result> {
  let round = countdown(0)
  const parent: Ref<string> = spawnStateless(system, () => round.finished())
  return await rateOf(async () => {
    round = countdown(width)
    for (let index = 0; index < width; index++) {
      const worker: Ref<string> = spawnStateless(parent, () => {
        dispatch(parent, 'finished')
        stop(worker)
      })
      dispatch(worker, 'work')
    }
    await round.all
    return width
  })
}
