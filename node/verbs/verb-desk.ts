// Runs admin commands for a remote caller and holds that caller's open streams.
import { Fault } from '../../runtime/fault.ts'
import { Feed } from './feed.ts'
import { probes, streamProbes } from './probes.ts'
import { verbs } from './table.ts'
import type { Ground } from './ground.ts'
import type { RecordBatch, VerbOrder } from './verb-order.ts'

/** Maximum records per batch. Batches are pulled, so a stream cannot flood the wire. */
export const batchRecordsMax = 256
/** Maximum open streams; equal to the event subscriber limit. */
export const streamsOpenMax = 64
/** Maximum concurrent single-result commands. */
export const verbsRunningMax = 256

/** An open stream. Its feed buffers unfetched records and counts overflow. */
interface Stream {
  readonly feed: Feed<unknown>
  readonly controller: AbortController
  fault: Fault | undefined
  dropped: number
}

/** Runs commands by name. */
export interface VerbRunner {
  /** @returns a JSON-serializable result @throws {Fault} `command-unknown` and the command's faults */
  run(name: string, input: unknown, signal: AbortSignal): unknown
  /** Starts a stream immediately. Throws like `run`. */
  open(name: string, input: unknown, signal: AbortSignal): AsyncIterable<unknown>
}

export class VerbDesk {
  readonly #runner: VerbRunner
  readonly #streams = new Map<number, Stream>()
  readonly #running = new Map<number, AbortController>()

  /** @param runner defaults to running commands in this thread */
  constructor(ground: Ground, runner: VerbRunner = inThread(ground)) {
    this.#runner = runner
  }

  /** Cancels all commands and streams. */
  close(): void {
    for (const controller of this.#running.values()) controller.abort()
    for (const id of this.#streams.keys()) this.#end(id)
  }

  /** Handles a request. @throws {Fault} `command-unknown` `streams-full`, and the command's faults */
  async take(order: VerbOrder): Promise<string> {
    switch (order.act) {
      case 'run':
        return await this.#run(order)
      case 'open':
        this.#open(order)
        return ''
      case 'next':
        return JSON.stringify(await this.#next(order.id))
      case 'cancel':
        this.#running.get(order.id)?.abort()
        this.#end(order.id)
        return ''
    }
  }

  async #run({ id, name, input }: VerbOrder & { readonly act: 'run' }): Promise<string> {
    if (this.#running.size >= verbsRunningMax) throw deskFull(name, `${verbsRunningMax} running commands`)
    const controller = new AbortController()
    this.#running.set(id, controller)
    try {
      return JSON.stringify(await this.#runner.run(name, input, controller.signal)) ?? ''
    } finally {
      this.#running.delete(id)
    }
  }

  #open({ id, name, input }: VerbOrder & { readonly act: 'open' }): void {
    if (this.#streams.size >= streamsOpenMax) throw deskFull(name, `${streamsOpenMax} open streams`)
    const controller = new AbortController()
    const stream: Stream = { feed: new Feed(), controller, fault: undefined, dropped: 0 }
    const records = this.#runner.open(name, input, controller.signal)
    this.#streams.set(id, stream)
    void follow(records, stream)
  }

  async #next(id: number): Promise<RecordBatch> {
    const stream = this.#streams.get(id)
    if (stream === undefined) return { records: [], dropped: 0, isEnd: true }
    const { feed } = stream
    const records = await feed.take(batchRecordsMax)
    const isEnd = records.length === 0
    if (isEnd) this.#streams.delete(id)
    if (isEnd && stream.fault !== undefined && !stream.controller.signal.aborted) throw stream.fault
    const dropped = feed.dropped - stream.dropped
    stream.dropped = feed.dropped
    return { records, dropped, isEnd }
  }

  #end(id: number): void {
    const stream = this.#streams.get(id)
    this.#streams.delete(id)
    stream?.controller.abort()
    stream?.feed.end()
  }
}

/** The main thread has already validated the input, and runs node-wide commands itself. */
function inThread(ground: Ground): VerbRunner {
  return {
    run(name, input, signal) {
      const verb = [...verbs, ...probes].find((one) => one.name === name)
      if (verb === undefined || ('answers' in verb && verb.answers !== 'once')) throw verbUnknown(name)
      return (verb as RunnableHere).run(ground, input, { signal })
    },
    open(name, input, signal) {
      const streams = verbs.filter(({ answers }) => answers === 'stream')
      const verb = [...streams, ...streamProbes].find((one) => one.name === name)
      if (verb === undefined) throw verbUnknown(name)
      return (verb as StreamHere).run(ground, input, { signal })
    },
  }
}

interface RunnableHere {
  run(ground: Ground, input: unknown, context: { readonly signal: AbortSignal }): unknown
}

interface StreamHere {
  run(ground: Ground, input: unknown, context: { readonly signal: AbortSignal }): AsyncIterable<unknown>
}

async function follow(records: AsyncIterable<unknown>, stream: Stream): Promise<void> {
  try {
    for await (const record of records) stream.feed.push(record)
  } catch (error) {
    stream.fault = Fault.wrap(error, 'command-failed', 'Cannot continue the stream')
  } finally {
    stream.feed.end()
  }
}

function verbUnknown(name: string): Fault {
  return new Fault('command-unknown', `Cannot run "${name}" in a thread: unknown command`, {
    hint: 'Report this as a bug in Troupe.',
  })
}

function deskFull(name: string, how: string): Fault {
  return new Fault('streams-full', `Cannot start "${name}": this caller already has ${how}`, {
    hint: 'Stop another "tail", "top" or "trace" first.',
  })
}
