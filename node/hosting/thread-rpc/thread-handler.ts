// Dispatches the RPCs that every thread serves.
import { threadTable } from './rpc-table.ts'
import { countersOf } from '../threads/message-counters.ts'
import { threadLoadOf } from '../thread-placement/root-load.ts'
import { preflightOf } from '../root-moves/preflight.ts'
import { rootAt } from '../root-moves/root-move.ts'
import { activationStats } from '../entities/entity-view.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { explainFrom } from './unavailable.ts'
import { unfinishedWork } from '../threads/unfinished-work.ts'
import { addSettings } from '../threads/app-settings.ts'
import { RootStopper } from '../threads/stop-order.ts'
import { actorBytesOf } from '../threads/actor-memory.ts'
import { decisionsOf } from '../../../runtime/durable/transaction/decisions.ts'
import type { Link } from '../../../transports/link/link.ts'
import type { LinkRpcHandler } from '../../../transports/rpc/link-rpc.ts'
import type { CommandRequest } from './command-protocol.ts'
import type { Mover } from '../root-moves/thread/mover.ts'
import type { RpcTable } from './rpc-table.ts'
import type { RootHost } from '../root-host.ts'
import type { Endpoint } from '../threads/endpoint.ts'

/** Supplied lazily, because the endpoint needs the handler first. */
export interface ThreadRpcHandlerDeps {
  readonly rootHost: RootHost
  readonly mover: Mover
  /** Runs an admin command. Absent on the main thread, which runs them directly. */
  verb?(order: CommandRequest): unknown
  /** Handles additional methods. */
  otherCall?(link: Link, method: string, input: unknown): unknown
  otherNote?(link: Link, method: string, input: unknown): void
}

export class ThreadRpcHandler implements LinkRpcHandler {
  readonly #deps: () => ThreadRpcHandlerDeps
  #methods: RpcTable | undefined

  constructor(deps: () => ThreadRpcHandlerDeps) {
    this.#deps = deps
  }

  call(link: Link, method: string, input: unknown): unknown {
    const deps = this.#deps()
    const own = deps.otherCall?.(link, method, input)
    return own === undefined ? this.handle(method, input) : own
  }

  /** Also called directly by the main thread. */
  handle(name: string, input: unknown): unknown {
    this.#methods ??= methodsOf(this.#deps())
    const method = this.#methods.get(name)
    if (method === undefined) throw unknownMethod(name)
    return method.handle(input, 0)
  }

  control(link: Link, method: string, input: unknown): void {
    const { rootHost, otherNote } = this.#deps()
    if (!rootHost.handleNotification(method, input)) otherNote?.(link, method, input)
  }
}

function methodsOf({ rootHost, mover, verb }: ThreadRpcHandlerDeps): RpcTable {
  const { endpoint } = rootHost
  const stopper = new RootStopper(endpoint)
  return threadTable({
    ping: () => null,
    decisions: (request) => decisionsOf(endpoint.runtime.host).answer(request),
    spawn: (request) => rootHost.spawn(request),
    leave: (request) => mover.leave(request),
    arrive({ order, captured }) {
      mover.arrive(order, captured)
      return null
    },
    survey: ({ path, isWeighed }) => preflightOf(rootAt(endpoint, { top: path }), { isWeighed }),
    load: (file) => rootHost.definitions.load(file),
    'app-settings'(settings) {
      addSettings(endpoint.runtime.host, settings)
      return null
    },
    unavailable(units) {
      endpoint.runtime.host.asks.explainTimeout = explainFrom(units)
      return null
    },
    'begin-stop'() {
      endpoint.runtime.beginStop()
      return null
    },
    'root-activity': (paths) => paths.map((path) => stopper.activityOf(path)),
    'stop-roots': (paths) => stopper.stop(paths),
    stop: () => stop(endpoint),
    evict: ({ name, count }) => rootHost.evict(name ?? undefined, count),
    'find-busy-shards': (requests) => rootHost.shardPause.findBusy(requests),
    'find-hung-shards': (requests) => rootHost.shardPause.findHung(requests),
    'pause-shards': (requests) => rootHost.shardPause.pause(requests),
    'finish-pause': (released) => rootHost.shardPause.finish(released),
    'unfinished-work': (query) => unfinishedWork(endpoint.runtime, query),
    'passivate-shards': (shards) => rootHost.passivateShards(shards),
    'collect-sent': (selection) => rootHost.handoffMail.collectSent(selection),
    'handoff-mail': (message) => rootHost.handoffMail.receive(message),
    'activation-stats': () => [...rootHost.activations.lrus()].map(activationStats),
    books: () => countersOf(endpoint.thread, endpoint.runtime),
    'actor-bytes': () => actorBytesOf(endpoint.runtime),
    shares: () => threadLoadOf(endpoint.runtime),
    ...(verb === undefined ? {} : { verb }),
  })
}

/** Stops all actors and flushes a worker's appends. The main thread's journal stays open. */
async function stop(endpoint: Endpoint): Promise<void> {
  const { runtime, thread } = endpoint
  await runtime.stop()
  await endpoint.flushMessages()
  runtime.close()
  if (thread > 0) await runtime.host.durability?.journal.close()
}

function unknownMethod(method: string): Fault {
  return new Fault('call-unknown', `Cannot call "${method}" on a thread: unknown method`, {
    hint: 'Report this as a bug of the runtime: all threads of a node run the same code.',
  })
}
