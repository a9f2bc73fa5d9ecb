// Runs the SQL engines of simulated nodes on one real thread. Each request blocks, so it takes no simulated time.
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads'
import type { MessagePort } from 'node:worker_threads'
import type { EngineLink, EngineOptions, EngineResponse } from '../../node/features/sql/engine/protocol.ts'

export interface SqlThreadStart {
  readonly port: MessagePort
  /** The thread sets it to 1 when it has posted a response. */
  readonly signal: Int32Array
}

const entry = new URL(`./sql-thread-entry${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url)
/** Only detects a statement that never ends. */
const hangMs = 120_000
// A simulation replaces these, because apps must not use them.
const real = { Worker, wait: Atomics.wait.bind(Atomics) }

let thread: (SqlThreadStart & { readonly worker: Worker }) | undefined
let engines = 0

export function startSimulatedEngine({ memoryMiB }: EngineOptions): EngineLink {
  const engine = ++engines
  const own = (thread ??= startThread())
  let isClosed = false
  return {
    hasRealTime: false,
    send(method, input) {
      if (isClosed || thread !== own)
        return Promise.resolve({ id: 0, problem: 'ended', message: 'it was closed' })
      own.port.postMessage({ engine, memoryMiB, request: { id: 0, method, input } }, [])
      // The notification of the previous response can come this late, and must not count as a response.
      while (Atomics.load(own.signal, 0) === 0) {
        if (real.wait(own.signal, 0, 0, hangMs) !== 'timed-out') continue
        thread = undefined
        throw new Error(`The SQL engine has not answered within ${hangMs / 1_000} s of real time`)
      }
      Atomics.store(own.signal, 0, 0)
      return Promise.resolve(receiveMessageOnPort(own.port)?.message as EngineResponse)
    },
    close() {
      isClosed = true
      own.port.postMessage({ engine }, [])
    },
  }
}

function startThread(): NonNullable<typeof thread> {
  const { port1, port2 } = new MessageChannel()
  const signal = new Int32Array(new SharedArrayBuffer(4))
  const workerData: SqlThreadStart = { port: port2, signal }
  const worker = new real.Worker(entry, {
    workerData,
    transferList: [port2],
    execArgv: ['--no-warnings'],
    env: {},
  })
  worker.unref()
  return { port: port1, signal, worker }
}
