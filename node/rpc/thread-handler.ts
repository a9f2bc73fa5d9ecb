// Dispatches the RPCs that every thread serves.
import { countersOf } from '../threads/message-counters.ts'
import { threadLoadOf } from '../threads/placement/root-load.ts'
import { preflightOf } from '../migration/preflight.ts'
import { rootAt } from '../migration/root-detacher.ts'
import { activationStats } from '../entities/entity-view.ts'
import { Fault } from '../../runtime/fault.ts'
import { settingsTable } from '../apps/app-settings.ts'
import type { Link } from '../../transports/link/link.ts'
import type { LinkRpcHandler } from '../../transports/routing/control-handler.ts'
import type { CommandRequest } from './command-protocol.ts'
import type { Mover } from '../migration/thread/mover.ts'
import type { ThreadCalls } from './thread-protocol.ts'
import type { RootHost } from '../threads/root-host.ts'
import type { Endpoint } from '../threads/endpoint.ts'

/** Supplied lazily, because the endpoint needs the handler first. */
export interface ThreadRpcHandlerDeps {
  readonly resident: RootHost
  readonly mover: Mover
  /** Runs an admin command. Absent on the main thread, which runs them directly. */
  verb?(order: CommandRequest): unknown
  /** Handles additional methods. */
  otherCall?(link: Link, method: string, input: unknown): unknown
  otherNote?(link: Link, method: string, input: unknown): void
}

export class ThreadRpcHandler implements LinkRpcHandler {
  readonly #deps: () => ThreadRpcHandlerDeps

  constructor(deps: () => ThreadRpcHandlerDeps) {
    this.#deps = deps
  }

  call(link: Link, method: string, input: unknown): unknown {
    const deps = this.#deps()
    const own = deps.otherCall?.(link, method, input)
    return own === undefined ? this.handle(method, input) : own
  }

  /** Also called directly by the main thread. Inputs are trusted to match `ThreadCalls`. */
  handle(method: string, input: unknown): unknown {
    const { resident: rootHost, mover, verb: run } = this.#deps()
    const { station: endpoint } = rootHost
    switch (method) {
      case 'spawn':
        return rootHost.spawn(input as ThreadCalls['spawn']['input'])
      case 'leave':
        return mover.leave(input as ThreadCalls['leave']['input'])
      case 'arrive': {
        const { order, captured } = input as ThreadCalls['arrive']['input']
        mover.arrive(order, captured)
        return null
      }
      case 'survey': {
        const { path, isWeighed } = input as ThreadCalls['survey']['input']
        return preflightOf(rootAt(endpoint, { top: path }), { isWeighed })
      }
      case 'load':
        return rootHost.definitions.load(input as string)
      case 'app-settings':
        Object.assign(settingsTable(endpoint.runtime.host), input)
        return null
      case 'stop':
        return stop(endpoint)
      case 'ping':
        return null
      case 'evict': {
        const { name, count } = input as ThreadCalls['evict']['input']
        return rootHost.evict(name ?? undefined, count)
      }
      case 'lull':
        return rootHost.passivateShards(input as ThreadCalls['lull']['input'])
      case 'wards':
        return [...rootHost.residents.lrus()].map(activationStats)
      case 'books':
        return countersOf(endpoint.thread, endpoint.runtime)
      case 'shares':
        return threadLoadOf(endpoint.runtime)
      default:
        if (method === 'verb' && run !== undefined) return run(input as ThreadCalls['verb']['input'])
        throw unknownMethod(method)
    }
  }

  control(link: Link, method: string, input: unknown): void {
    const { resident: rootHost, otherNote } = this.#deps()
    if (!rootHost.handleNotification(method, input)) otherNote?.(link, method, input)
  }
}

/** Stops all actors and flushes a worker's appends. The main thread's journal stays open. */
async function stop({ runtime, thread }: Endpoint): Promise<void> {
  await runtime.stop()
  runtime.close()
  if (thread > 0) await runtime.host.durability?.journal.close()
}

function unknownMethod(method: string): Fault {
  return new Fault('call-unknown', `Cannot call "${method}" on a thread: unknown method`, {
    hint: 'Report this as a bug of the runtime: all threads of a node run the same code.',
  })
}
