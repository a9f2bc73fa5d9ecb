// A job of the `peers` suite, and the line protocol by which each peer's process runs it.
import { createInterface } from 'node:readline'
import type { PayloadName } from '../threads/payload.ts'

export interface Job {
  readonly kind:
    | 'tell'
    | 'offer'
    | 'ask'
    | 'ring'
    | 'many'
    | 'spawn'
    | 'append'
    | 'activate'
    | 'actor-heap'
    | 'entity-heap'
  /** Messages per window, asks in flight, or number of actors. */
  readonly width: number
  /** `async` returns a promise, `await` also suspends once, and `durable` is event-sourced. */
  readonly handler: 'sync' | 'async' | 'await' | 'durable'
  readonly payload: PayloadName | 'mixed'
}

/** A figure as a fraction: operations and seconds, or bytes and actors. */
export type Result = readonly [amount: number, per: number]

/** Duration of one repetition. `peers.erl` has the same value. */
export const repetitionMs = 250

/** A line that Erlang can read without a parser. */
export function formatJob({ kind, width, handler, payload }: Job): string {
  return `${kind} ${width} ${handler} ${payload}\n`
}

/** Prints `ready`, then one result for each job on stdin, and exits when stdin ends. */
export async function serveJobs(run: (job: Job) => Promise<Result>): Promise<never> {
  console.log('ready')
  for await (const line of createInterface({ input: process.stdin })) {
    const [kind, width, handler, payload] = line.split(' ')
    console.log((await run({ kind, width: Number(width), handler, payload } as Job)).join(' '))
  }
  process.exit(0)
}

/**
 * Repeats a round for `repetitionMs`.
 * @param round returns the number of operations that it completed
 */
export async function rateOf(round: () => Promise<number>): Promise<Result> {
  const startMs = performance.now()
  let operations = 0
  do operations += await round()
  while (performance.now() - startMs < repetitionMs)
  return [operations, (performance.now() - startMs) / 1_000]
}

/** Keeps `width` requests in flight for `repetitionMs`. */
export async function concurrentRateOf(
  width: number,
  request: (caller: number, index: number) => Promise<unknown>,
): Promise<Result> {
  const startMs = performance.now()
  let requests = 0
  let isOver = false
  const caller = async (_: unknown, number: number): Promise<void> => {
    while (!isOver) {
      await request(number, requests++)
      // A clock read per request would be a noticeable part of a local ask.
      if ((requests & 15) === 0) isOver = performance.now() - startMs >= repetitionMs
    }
  }
  await Promise.all(Array.from({ length: width }, caller))
  return [requests, (performance.now() - startMs) / 1_000]
}

export function expectEqual(actual: unknown, expected: number): void {
  if (actual !== expected) throw new Error(`expected ${expected} messages, counted ${String(actual)}`)
}
