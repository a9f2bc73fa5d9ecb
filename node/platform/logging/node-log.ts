// A node's log: validates the options and passes the records of all threads to the sink.
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { followLog, logLevels } from './log-record.ts'
import { outsideOfActors } from '../../../runtime/cell/context.ts'
import { stderrLogger, stderrSink } from './stderr-sink.ts'
import type { LogLevel, LogRecord } from './log-record.ts'
import type { Runtime } from '../../../runtime/runtime.ts'

export interface LogOptions {
  /** Default `info`. Without a `sink`, the environment variable TROUPE_LOG overrides that default. */
  readonly level?: LogLevel | undefined
  /** Receives each record on the main thread, instead of stderr. */
  readonly sink?: ((record: LogRecord) => unknown) | undefined
}

export class NodeLog {
  readonly level: LogLevel
  /** Get each record besides the sink. They run mid-transition, so they must not throw or act on actors. */
  readonly followers: Set<(record: LogRecord) => void> = new Set()
  readonly #sink: LogOptions['sink']
  readonly #runtime: Runtime

  /** @throws {Fault} `log-invalid` */
  constructor(runtime: Runtime, node: string, options: LogOptions | false) {
    const { level, sink } = checkedLogOptions(options)
    this.level = level ?? 'info'
    this.#sink = sink
    this.#runtime = runtime
    if (this.level !== 'silent') stderrLogger()
    followLog(runtime, { node, level: this.level }, (record) => this.write(record))
  }

  write(record: LogRecord): void {
    for (const follow of this.followers) follow(record)
    if (this.#sink === undefined) stderrSink(record)
    // Deferred, so that a custom sink may send messages.
    else this.#runtime.host.clock.soon(outsideOfActors(() => void writeToSink(record, this.#sink)))
  }
}

export async function writeToSink(record: LogRecord, sink: LogOptions['sink'] = stderrSink): Promise<void> {
  try {
    await sink(record)
  } catch (error) {
    stderrSink({
      ...record,
      message: `${record.message} (the log sink failed: ${describeThrown(error).message})`,
    })
  }
}

export function checkedLogOptions(options: LogOptions | false): LogOptions {
  if (options === false) return { level: 'silent' }
  if (typeof options !== 'object' || options === null) throw invalid('the option is not an object or false')
  const { sink } = options
  if (sink !== undefined && typeof sink !== 'function') throw invalid('the sink is not a function')
  const name =
    options.level ?? (sink === undefined ? process.env['TROUPE_LOG']?.trim().toLowerCase() : undefined) ?? ''
  const level = logLevels.find((known) => known === name)
  if (level === undefined && name !== '') throw invalid(`there is no level "${name}"`)
  return { level, sink }
}

function invalid(problem: string): Fault {
  return new Fault('log-invalid', `Cannot set up logging: ${problem}`, {
    hint: 'Set log.level or TROUPE_LOG to debug, info, warn, error or silent.',
  })
}
