// Runs admin commands for a remote caller and holds that caller's open streams.
import { Fault } from '../../runtime/faults/fault.ts'
import { Feed } from './framework/dispatch/feed.ts'
import { probes, streamProbes } from './probe-registry.ts'
import { builtInCommands } from './built-in/registry.ts'
import { queryOf } from './framework/dispatch/gather.ts'
import type { ThreadContext } from './framework/context.ts'
import type { RecordBatch, CommandRequest } from '../hosting/thread-rpc/command-protocol.ts'
import type { Command } from './framework/define.ts'

/** Maximum records per batch. Batches are pulled, so a stream cannot flood the wire. */
export const batchRecordsMax = 256
/** Streaming commands that are open on one thread. It equals the limit on subscribers to events. */
export const streamsOpenMax = 64
/** Commands with a single result that run at once on one thread. */
export const commandsRunningMax = 256

/** An open stream. Its feed buffers unfetched records and counts overflow. */
interface Stream {
  readonly feed: Feed<unknown>
  readonly controller: AbortController
  fault: Fault | undefined
  dropped: number
}

/** Runs commands by name. */
export interface CommandRunner {
  /** @returns a JSON-serializable result @throws {Fault} `command-unknown` and the command's faults */
  run(name: string, input: unknown, signal: AbortSignal): unknown
  /** Starts a stream immediately. Throws like `run`. */
  open(name: string, input: unknown, signal: AbortSignal): AsyncIterable<unknown>
}

export class CommandServer {
  readonly #runner: CommandRunner
  readonly #streams = new Map<number, Stream>()
  readonly #running = new Map<number, AbortController>()

  /** @param runner defaults to running commands in this thread */
  constructor(local: ThreadContext, runner: CommandRunner = inThread(local)) {
    this.#runner = runner
  }

  /** Cancels all commands and streams. */
  close(): void {
    for (const controller of this.#running.values()) controller.abort()
    for (const id of this.#streams.keys()) this.#end(id)
  }

  /** Handles a request. @throws {Fault} `command-unknown` `streams-full`, and the command's faults */
  async handle(request: CommandRequest): Promise<string> {
    switch (request.act) {
      case 'run':
        return await this.#run(request)
      case 'open':
        this.#open(request)
        return ''
      case 'next':
        return JSON.stringify(await this.#next(request.id))
      case 'cancel':
        this.#running.get(request.id)?.abort()
        this.#end(request.id)
        return ''
    }
  }

  async #run({ id, name, input }: CommandRequest & { readonly act: 'run' }): Promise<string> {
    if (this.#running.size >= commandsRunningMax)
      throw limitReached(name, `${commandsRunningMax} running commands`)
    const controller = new AbortController()
    this.#running.set(id, controller)
    try {
      return JSON.stringify(await this.#runner.run(name, input, controller.signal)) ?? ''
    } finally {
      this.#running.delete(id)
    }
  }

  #open({ id, name, input }: CommandRequest & { readonly act: 'open' }): void {
    if (this.#streams.size >= streamsOpenMax) throw limitReached(name, `${streamsOpenMax} open streams`)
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
function inThread(local: ThreadContext): CommandRunner {
  return {
    run(name, input, signal) {
      const probe = probes.find((one) => one.name === name)
      if (probe !== undefined) return probe.run(local, input as never)
      return queryOf(builtInNamed(name, 'once')).run(local, input, { signal })
    },
    open(name, input, signal) {
      const query =
        streamProbes.find((one) => one.name === name) ??
        queryOf<unknown, AsyncIterable<unknown>>(builtInNamed(name, 'stream'))
      return query.run(local, input, { signal })
    },
  }
}

function builtInNamed(name: string, answers: Command['answers']): Command {
  const command = builtInCommands.find((one) => one.name === name && one.answers === answers)
  if (command === undefined) throw commandUnknown(name)
  return command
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

function commandUnknown(name: string): Fault {
  return new Fault('command-unknown', `Cannot run "${name}" in a thread: unknown command`, {
    hint: 'Report this as a bug in Troupe.',
  })
}

function limitReached(name: string, how: string): Fault {
  return new Fault('streams-full', `Cannot start "${name}": this caller already has ${how}`, {
    hint: 'Stop another "tail", "top" or "trace" first.',
  })
}
