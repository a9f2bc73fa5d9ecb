// The thread of `sql-thread.ts`, with an instance of DuckDB for each simulated node.
import { workerData } from 'node:worker_threads'
import { openEngine } from '../../node/features/sql/engine/open-engine.ts'
import type { OpenEngine } from '../../node/features/sql/engine/open-engine.ts'
import type { EngineRequest } from '../../node/features/sql/engine/protocol.ts'
import type { SqlThreadStart } from './sql-thread.ts'

/** A killed node never closes its engine, so the engines that were used longest ago are closed. */
const enginesMost = 32

interface Order {
  readonly engine: number
  readonly memoryMiB: number
  /** Undefined closes the engine. */
  readonly request?: EngineRequest
}

const { port, signal } = workerData as SqlThreadStart
const engines = new Map<number, OpenEngine>()
let newest = 0

async function take({ engine: number, memoryMiB, request }: Order): Promise<void> {
  let engine = engines.get(number)
  engines.delete(number)
  if (request === undefined) return engine?.close()
  if (number > newest) engine = await openEngine(memoryMiB, () => {})
  newest = Math.max(newest, number)
  if (engine !== undefined) engines.set(number, engine)
  for (const oldest of engines.keys().take(Math.max(0, engines.size - enginesMost)))
    await take({ engine: oldest, memoryMiB })
  port.postMessage(
    (await engine?.respond(request)) ?? { id: 0, problem: 'ended', message: 'too many engines are open' },
  )
  Atomics.store(signal, 0, 1)
  Atomics.notify(signal, 0)
}

port.on('message', (order: Order) => void take(order))
