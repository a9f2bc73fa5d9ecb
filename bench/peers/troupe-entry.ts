// Process entry of a Troupe node. It runs without the `troupe-source` condition, so `troupe` is the built package.
import { startNode } from 'troupe'
import { heapBytes } from '../heap.ts'
import { Notes } from '../journal/note.ts'
import { concurrentRateOf, expectEqual, rateOf, serveJobs } from './job.ts'
import { notebook, relay, sink, source, starter } from './troupe-actors.ts'
import type { NodeOptions, RootOptions } from 'troupe'
import type { Job, Result } from './job.ts'

export interface TroupeSetup {
  readonly options: NodeOptions
  /** Where the sending and the receiving actors run; default the main thread. */
  readonly senders?: RootOptions['place']
  readonly receivers?: RootOptions['place']
}

const setup = JSON.parse(process.argv[2] ?? '') as TroupeSetup
const { senders = 'main', receivers = 'main' } = setup
const node = await startNode({
  ...setup.options,
  load: [new URL('./troupe-actors.ts', import.meta.url).href],
})
const timeout = { timeoutMs: 60_000 }
const notes = new Notes('100')
let names = 0

/** Each job sets up its actors once. */
const prepared = new Map<string, () => Promise<Result>>()
await serveJobs(async (job) => {
  const key = JSON.stringify(job)
  const run = prepared.get(key) ?? (await prepare(job))
  prepared.set(key, run)
  return await run()
})

async function prepare(job: Job): Promise<() => Promise<Result>> {
  const { kind, width } = job
  switch (kind) {
    case 'tell':
    case 'offer':
    case 'ask': {
      const from = await node.spawn(source, named(senders))
      const to = await node.spawn(sink, named(receivers))
      return () => from.ask(kind, { job, to }, timeout)
    }
    case 'ring':
    case 'many':
      return await prepareRelays(job)
    case 'spawn': {
      const parent = await node.spawn(starter, named(senders))
      return () => rateOf(() => parent.ask('spawn', width).then(() => width))
    }
    case 'append':
      return await prepareWriters(width)
    case 'activate':
      return () => rateOf(() => activate(job))
    case 'actor-heap':
      return async () => {
        const parent = await node.spawn(starter, named(senders))
        return await heapPer(async () => {
          await parent.ask('fill', width)
          // The parent's next turn comes after those of its children.
          return await parent.ask('size')
        })
      }
    case 'entity-heap':
      return () => heapPer(() => activate(job))
  }
}

function named(place: NonNullable<RootOptions['place']>): RootOptions {
  return { name: `${node.name}-${names++}`, place }
}

/** `ring` has one token and one neighbour per actor. `many` has a token per actor, and all are neighbours. */
async function prepareRelays({ kind, width }: Job): Promise<() => Promise<Result>> {
  const from = await node.spawn(starter, named(senders))
  const relays = await Promise.all(
    Array.from({ length: width }, (_, index) =>
      node.spawn(relay, named(index % 2 === 0 ? senders : receivers)),
    ),
  )
  for (const [index, one] of relays.entries()) {
    const others = [...relays.slice(index + 1), ...relays.slice(0, index)]
    await one.ask('connect', { neighbours: kind === 'ring' ? others.slice(0, 1) : others, starter: from })
  }
  const first = kind === 'ring' ? relays.slice(0, 1) : relays
  const hops = 1_000
  return () => rateOf(() => from.ask('pass', { first, hops }, timeout).then(() => first.length * hops))
}

async function prepareWriters(width: number): Promise<() => Promise<Result>> {
  const writers = await Promise.all(
    Array.from({ length: width }, () => node.spawn(notebook, named(receivers))),
  )
  let sent = 0
  return async () => {
    const rate = await concurrentRateOf(width, (writer, index) => {
      sent++
      return (writers[writer] as (typeof writers)[number]).ask('note', notes.make(index))
    })
    const counts = await Promise.all(writers.map((writer) => writer.ask('take')))
    expectEqual(
      counts.reduce((sum, count) => sum + count),
      sent,
    )
    return rate
  }
}

/** Asks `width` entities that were never active, 100 at a time. */
async function activate({ width, handler }: Job): Promise<number> {
  const ask = (): Promise<number> =>
    handler === 'durable'
      ? node.entity(notebook, `key-${names++}`).ask('take')
      : node.entity(sink, `key-${names++}`).ask('take')
  for (let done = 0; done < width; done += 100) await Promise.all(Array.from({ length: 100 }, ask))
  return width
}

async function heapPer(create: () => Promise<number>): Promise<Result> {
  const before = await heapBytes()
  const count = await create()
  return [(await heapBytes()) - before, count]
}
