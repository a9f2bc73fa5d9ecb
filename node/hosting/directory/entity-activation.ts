// Places, activates and evicts entities on a node with worker threads.
import { Fault } from '../../../runtime/faults/fault.ts'
import { ThreadedActivator } from '../entities/threaded-activator.ts'
import { keyOf } from '../entities/entity-types.ts'
import { ThreadAffinity } from '../entities/thread-affinity.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { EntityManager } from '../entities/entity-manager.ts'
import type { EntityType } from '../entities/entity-types.ts'
import type { HomeTable } from './home-table.ts'
import type { ThreadCalls } from '../thread-rpc/thread-protocol.ts'
import type { PlaceRequest } from '../thread-placement/place.ts'
import type { RootSpawnRequest } from './spawn-request.ts'

export interface EntityActivationDeps {
  readonly host: Host
  readonly homes: HomeTable
  readonly entityManager: EntityManager
  /** Ids of all workers except the spare. */
  threads(): readonly number[]
  isStopping(): boolean
  /** The epoch of its next home. */
  epochFor(path: string): number
  /** Whether this node may activate the entity. */
  keeps(path: string): boolean
  /** The thread that an entity hashes to or is quarantined in; undefined if `placeFor` has to choose. */
  fixedThread(path: string, kind: EntityType): number | undefined
  /**
   * Chooses the thread for a root.
   * @throws {Fault} those of `place`
   */
  placeFor(
    path: string,
    request: { readonly definition: ActorDefinition; readonly wish: PlaceRequest },
  ): number
  /**
   * Spawns on a thread; only the main thread uses `definition`.
   * @throws {Fault} `thread-lost` and those of a spawn
   */
  spawn(thread: number, order: RootSpawnRequest, definition: ActorDefinition): Promise<unknown>
  evict(thread: number, input: ThreadCalls['evict']['input']): Promise<number>
}

export function createActivator(deps: EntityActivationDeps): ThreadedActivator<Home> {
  const { host, homes, entityManager } = deps
  const { register, cooldowns, waiting } = entityManager
  const pins = new ThreadAffinity()
  // Round-robin cursor for eviction.
  let turn = 0
  const activator = new ThreadedActivator<Home>({
    host,
    register,
    cooldowns,
    waiting,
    resolve: (path, answer) => homes.resolve(path, answer),
    keeps: (path) => deps.keeps(path),
    hasHome: (path) => homes.get(path) !== undefined,
    start: (path, kind) => start(deps, path, { kind, pin: pins.take(path, host.clock.now()) }),
    reserve: (path, kind, wanted) => {
      if (deps.isStopping()) return false
      const nowMs = host.clock.now()
      const pin = pins.get(path, nowMs)
      // A pin may name the main thread or a lost one, whereas a worker that asks is running.
      const thread = wanted !== undefined && pin !== undefined ? pin : deps.fixedThread(path, kind)
      if (thread === undefined || thread !== (wanted ?? pin ?? thread)) return false
      // A visit leaves no pin, so an earlier one must last.
      if (wanted !== undefined) pins.take(path, nowMs)
      // No spawn call would report the loss of the thread.
      homes.claim(orderOf(deps, path, kind), thread).hasStarted = true
      return true
    },
    evict: async (name, count) => {
      // The heap monitor has already passivated what can be loaded again.
      if (register.isMemoryFull) return 0
      const threads = [0, ...deps.threads()]
      let evicted = 0
      for (let left = threads.length; left > 0 && evicted < count; left--) {
        const thread = threads[turn++ % threads.length] ?? 0
        evicted += await evictIn(deps, thread, { name: name ?? null, count: count - evicted })
      }
      return evicted
    },
  })
  homes.released = ({ top: rootPath, thread, leavingSinceMs }, exit) => {
    // A lost thread's unsent messages are gone, and a visit has sent none, so no affinity is needed.
    if (exit !== undefined && exit.cause !== 'node-lost' && leavingSinceMs === undefined)
      pins.note(rootPath, thread, host.clock.now())
    activator.released(rootPath, exit)
  }
  return activator
}

/** A lost or blocked thread evicts nothing. */
async function evictIn(
  deps: EntityActivationDeps,
  thread: number,
  input: ThreadCalls['evict']['input'],
): Promise<number> {
  try {
    return await deps.evict(thread, input)
  } catch (error) {
    if (Fault.is(error)) return 0
    throw error
  }
}

async function start(
  deps: EntityActivationDeps,
  path: string,
  { kind, pin }: { readonly kind: EntityType; readonly pin: number | undefined },
): Promise<void> {
  const { homes } = deps
  const { definition, rules } = kind
  if (deps.isStopping()) throw stopping(path)
  const isOpen = pin === 0 || (pin !== undefined && deps.threads().includes(pin))
  const thread = isOpen
    ? pin
    : (deps.fixedThread(path, kind) ?? deps.placeFor(path, { definition, wish: rules.place }))
  const order = orderOf(deps, path, kind)
  const entry = homes.claim(order, thread)
  try {
    await deps.spawn(thread, order, definition)
    entry.hasStarted = true
  } catch (error) {
    // A move implies that the entity has started.
    if (entry.move !== undefined || entry.thread !== thread) entry.hasStarted = true
    else {
      homes.release(entry)
      throw error
    }
  }
}

function orderOf(
  deps: EntityActivationDeps,
  path: string,
  { definition, rules }: EntityType,
): RootSpawnRequest {
  const { name, version } = definition
  const { idleMs, leavesEarly } = rules
  const epoch = deps.epochFor(path)
  return { path, definition: name, version, args: [keyOf(path)], options: {}, epoch, idleMs, leavesEarly }
}

function stopping(path: string): Fault {
  return new Fault('actor-stopped', `Cannot wake "${path}": the node is stopping`, {
    hint: 'Send before the node is told to stop.',
  })
}
