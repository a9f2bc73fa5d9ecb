// The main function of a worker: creates its runtime, loads definitions and opens links.
import { addSettings } from './hosting/threads/app-settings.ts'
import { CommitFlags } from './hosting/root-moves/thread/commit-flags.ts'
import { Definitions } from './platform/modules/definitions.ts'
import { IndexUpdates } from './features/handler-api/index-updates.ts'
import { JournalClient } from './hosting/thread-rpc/journal/journal-client.ts'
import { Fault } from '../runtime/faults/fault.ts'
import { SharedLease, enforceLease } from './hosting/threads/shared-lease.ts'
import { followLog } from './platform/logging/log-record.ts'
import { Mover } from './hosting/root-moves/thread/mover.ts'
import { RootHost } from './hosting/root-host.ts'
import { ThreadRpcHandler } from './hosting/thread-rpc/thread-handler.ts'
import { Operator } from './features/operator.ts'
import { HeldWork } from '../runtime/durable/held-work.ts'
import { Runtime } from '../runtime/runtime.ts'
import { SupervisionTree } from '../supervisors/tree.ts'
import { WorkerDirectory } from './hosting/directory/worker-directory.ts'
import { WorkerServices } from './features/handler-api/worker-services.ts'
import { hostCodec } from './journal/host-codec.ts'
import { SharedText } from './hosting/threads/shared-text.ts'
import { VisitRunner } from './hosting/visits/visit-runner.ts'
import type { Clock } from '../runtime/contracts/clock.ts'
import type { Durability } from '../runtime/durable/durable-context.ts'
import type { Random } from '../runtime/contracts/random.ts'
import type { ThreadInside } from '../runtime/contracts/threads.ts'
import type { ThreadContext } from './commands/framework/context.ts'
import type { CommandServer } from './commands/command-server.ts'
import type { CommandRequest } from './hosting/thread-rpc/command-protocol.ts'
import type { Endpoint } from './hosting/threads/endpoint.ts'
import type { ThreadCalls, ThreadNotifications } from './hosting/thread-rpc/thread-protocol.ts'
import type { MoveStep } from './hosting/root-moves/thread/mover.ts'

/** Platform dependencies, replaced by tests and the simulator. */
export interface ThreadContracts {
  readonly clock: Clock
  readonly random: Random
  readonly shuffle?: Random
  readonly failpoint?: (thread: number, step: MoveStep, rootPath: string) => void
  /** Preloaded definitions, for simulated threads that share modules. */
  readonly definitions?: Definitions
  /** Test hook, called before the first message arrives. */
  readonly opened?: (rootHost: RootHost) => void
}

/** Runs a thread until it is ended. It listens once its definitions are loaded: what was sent before waits in the wires. */
export async function runThread(inside: ThreadInside, contracts: ThreadContracts): Promise<Endpoint> {
  const { request } = inside
  const { failpoint, definitions = new Definitions() } = contracts
  const durability = request.journal
    ? proxyDurability(request.id, contracts.clock, () => rootHost)
    : undefined
  const runtime = new Runtime({
    name: request.name,
    thread: request.id,
    supervision: new SupervisionTree(),
    isStrict: request.strict,
    latencies: request.latencies,
    turned: () => inside.turn(),
    durability,
    ...contracts,
  })
  inside.hosting?.(runtime.host)
  addSettings(runtime.host, request.appSettings)
  const idSecret = new SharedText(request.idSecret)
  runtime.host.idSecret = () => idSecret.get()
  if (request.heldWork !== undefined) runtime.host.heldWork = new HeldWork(request.heldWork)
  if (request.lease !== undefined) {
    const lease = new SharedLease(request.lease)
    enforceLease(lease, runtime.host.scheduler, contracts.clock, inside.aheadMs)
    runtime.host.formatLevel = () => lease.formatLevel
  }
  const fault = contracts.definitions === undefined ? await loadAll(definitions, request.load) : undefined
  const directory = new WorkerDirectory(() => rootHost, durability?.journal)
  const rpc = new ThreadRpcHandler(() => ({
    rootHost,
    mover,
    verb: (order) => runCommand(order),
    otherCall: (_link, method, input) =>
      method === 'locate' ? directory.locate(input as string) : undefined,
    otherNote: (link, method, input) =>
      method === 'visit'
        ? visits?.run(link, input as ThreadNotifications['visit'])
        : services.handleNotification(method, input),
  }))
  const rootHost: RootHost = new RootHost({
    thread: request.id,
    runtime,
    definitions,
    rpc,
    directory,
  })
  const visits = durability && new VisitRunner({ rootHost, directory, durability })
  const services = new WorkerServices(rootHost.endpoint, definitions)
  runtime.host.services = services
  runtime.host.remoteSpawner = {
    start: async (child, owner) => void (await rootHost.endpoint.call(0, 'start-far', { child, owner })),
  }
  const runCommand = commandRunner({ name: request.name, runtime, definitions, operator: new Operator() })
  const mover = new Mover(
    rootHost,
    new CommitFlags(request.decisions),
    failpoint === undefined ? undefined : (step, rootPath) => failpoint(request.id, step, rootPath),
  )
  contracts.opened?.(rootHost)
  const main = rootHost.endpoint.link(0, inside.wire)
  followLog(runtime, { node: request.name, level: request.logLevel ?? 'silent' }, (record) => {
    main.control('log', record)
    // The handler that logs may never return.
    main.flushSignals()
  })
  inside.onConnect((id, wire) => void rootHost.endpoint.link(id, wire))
  main.control('ready', { fault: fault?.toJSON() ?? null })
  return rootHost.endpoint
}

function proxyDurability(
  thread: number,
  clock: Clock,
  rootHost: () => RootHost,
): Durability & { readonly journal: JournalClient; readonly indexer: IndexUpdates } {
  const journal = new JournalClient({
    thread,
    clock,
    // Both ends run this package, so the response matches `ThreadCalls`.
    call: (method, input) =>
      rootHost().endpoint.call(0, method, input) as Promise<ThreadCalls[typeof method]['answer']>,
    tell: (method, input) => rootHost().endpoint.control(0, method, input),
  })
  const indexer = new IndexUpdates(clock, (request) => rootHost().endpoint.call(0, 'node-request', request))
  return { journal, indexer, codec: hostCodec(() => rootHost().endpoint.runtime.host) }
}

async function loadAll(definitions: Definitions, files: readonly string[]): Promise<Fault | undefined> {
  try {
    for (const file of files) await definitions.load(file)
    return undefined
  } catch (error) {
    return Fault.wrap(error, 'file-unloadable', 'Cannot load the definitions of a thread')
  }
}

/** Imports admin commands lazily to shorten startup. */
function commandRunner(context: ThreadContext): (order: CommandRequest) => Promise<unknown> {
  let server: Promise<CommandServer> | undefined
  const open = async (): Promise<CommandServer> =>
    new (await import('./commands/command-server.ts')).CommandServer(context)
  return async (order) => {
    server ??= open()
    return await (await server).handle(order)
  }
}
