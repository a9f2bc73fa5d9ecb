// Hosts roots on one thread: spawns them, reports their exits and delivers remote watch notifications.
import { detached, ended as endedFlag } from '../../runtime/cell/cell-flags.ts'
import { NEVER_EXISTED } from '../../runtime/protocol/exit.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { killPermanently } from '../../runtime/lifecycle/termination.ts'
import { subtree } from '../../runtime/migration/quiesce.ts'
import {
  notifyRemoteExit,
  lastExit,
  observe,
  unobserve,
  watcherOf,
  whenEnded,
} from '../../runtime/messaging/watches.ts'
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import { activate } from '../../runtime/lifecycle/spawn.ts'
import { stopForHandoff } from './shard-handoff/handoff-stop.ts'
import { ActivationTable } from './entities/activation-table.ts'
import { ShardPause } from './shard-handoff/shard-pause.ts'
import { HandoffMail } from './shard-handoff/handoff-mail.ts'
import { Endpoint } from './threads/endpoint.ts'
import type { ShardSelection } from './shard-handoff/handoff-mail.ts'
import type { ActorDefinition } from '../../runtime/definitions/definition.ts'
import type { Cell } from '../../runtime/cell/cell.ts'
import type { Watcher } from '../../runtime/contracts/remoting.ts'
import type { EventKind } from '../../runtime/cell/diagnostics/event-log.ts'
import type { CapturedSubtree } from '../../runtime/migration/captured-subtree.ts'
import type { Exit } from '../../runtime/protocol/exit.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { LinkRpcHandler } from '../../transports/rpc/link-rpc.ts'
import type { IdTranslator } from '../../transports/link/id-translation.ts'
import type { SenderCheck } from '../../transports/routing/inbound.ts'
import type { Home } from '../../transports/link/record.ts'
import type { Definitions } from '../platform/modules/definitions.ts'
import type { DirectoryClient } from './directory/directory-client.ts'
import type { ThreadNotifications } from './thread-rpc/thread-protocol.ts'
import type { RootSpawnRequest } from './directory/spawn-request.ts'
import type { RemoteWatcher } from './death-watch/watch-table.ts'

export interface RootHostDeps {
  readonly thread: number
  readonly runtime: Runtime
  readonly definitions: Definitions
  readonly directory: DirectoryClient
  readonly rpc: LinkRpcHandler
  readonly ids?: IdTranslator | undefined
  readonly isSenderAuthorized?: SenderCheck
  lost?(thread: number): void
}

/** Events after which a path has no active actor. */
const endKinds: ReadonlySet<EventKind> = new Set(['stopped', 'killed', 'passivated'])

/** Watch token that the node uses on behalf of remote watchers. */
const report = {}

export class RootHost {
  readonly endpoint: Endpoint
  readonly definitions: Definitions
  /** The active entities on this thread. */
  readonly activations: ActivationTable
  readonly handoffMail: HandoffMail
  readonly shardPause: ShardPause
  /** Captured roots whose move is undecided. */
  readonly detachedRoots: Set<CapturedSubtree> = new Set()
  readonly #directory: DirectoryClient
  /** Local callbacks that watch remote actors. */
  readonly #watchCallbacks = new Map<number, (exit: Exit) => void>()
  #lastCallbackId = 0
  /** Events before this sequence number predate `disown`; their exits are stale. */
  #disownedAt = 0

  constructor(deps: RootHostDeps) {
    const { thread, runtime, definitions, directory, rpc } = deps
    this.definitions = definitions
    this.activations = new ActivationTable(runtime.host)
    this.#directory = directory
    this.endpoint = new Endpoint({
      thread,
      runtime,
      rpc,
      resolver: {
        resolve: (path, answer) => directory.resolve(path, answer),
        awaken: (path, waitMs, answer) => directory.awaken(path, waitMs, answer),
        watch: (path, watcher) => this.watch(path, watcher),
        ended: (path, exit) => directory.ended(path, exit),
      },
      ids: deps.ids,
      isSenderAuthorized: deps.isSenderAuthorized,
      lost: (other) => deps.lost?.(other),
    })
    this.handoffMail = new HandoffMail(this.endpoint)
    this.shardPause = new ShardPause(runtime.host, this.activations, (cell) => this.#handOff(cell))
  }

  /**
   * Starts a root and waits until its start has ended.
   * @param given its definition, where that is at hand; else the loaded one of that name
   * @throws {Fault} those of `node.spawn`, `definition-differs`
   */
  async spawn(order: RootSpawnRequest, given?: ActorDefinition): Promise<void> {
    if (order.idleMs !== undefined) return this.activate(order, given)
    const { runtime } = this.endpoint
    const definition = this.#definitionOf(order, given)
    const name = order.number === undefined ? { name: order.path } : {}
    const started = runtime.spawn({
      definition,
      options: { ...order.options, ...name },
      args: order.args,
      number: order.number,
      isNamedByNode: isNamedByNode(order),
    })
    const cell = runtime.cellAt(order.path)
    const home = { top: order.path, thread: this.endpoint.thread, epoch: order.epoch }
    if (cell === undefined) this.#directory.gone(home, this.lastExitAt(order.path))
    else {
      this.adopt(cell, home)
      this.#directory.placed(order.path)
    }
    await started
  }

  /**
   * Activates an entity without waiting; its supervisor handles start failures.
   * @param isVisit the main thread counts the entity as placed, and the caller decides whether it leaves early
   */
  activate(order: RootSpawnRequest, given?: ActorDefinition, isVisit: boolean = false): void {
    const { path, epoch, args, idleMs } = order
    const definition = this.#definitionOf(order, given)
    const { runtime, thread } = this.endpoint
    const start = (): Cell => activate(runtime.guardian, { definition, options: path, args })
    const cell = this.handoffMail.activate(path, start)
    const home = { top: path, thread, epoch }
    if ((cell.flags & endedFlag) !== 0) {
      this.#directory.gone(home, lastExit(cell))
      return
    }
    this.adopt(cell, home, idleMs, !isVisit && order.leavesEarly)
    if (!isVisit) this.#directory.placed(path)
  }

  #definitionOf(order: RootSpawnRequest, given: ActorDefinition | undefined): ActorDefinition {
    const definition = given ?? this.definitions.get(order.definition)
    if (definition.version !== order.version) throw differs(order, definition.version)
    return definition
  }

  /** Passivates idle entities of one or any definition and resolves with the count. */
  async evict(name: string | undefined, count: number): Promise<number> {
    const { now, later } = this.activations.evict(name, count)
    const slept = await Promise.all(later)
    return now + slept.filter((sleeps) => sleeps).length
  }

  /**
   * Prepares for `disown`: reroutes watch callbacks through the main thread and clears local watchers, so the local
   * kills are not reported. Watching actors are killed too.
   */
  handWatchesOn(): void {
    const cells = this.#cells()
    for (const { path, extrasIfAny } of cells)
      for (const [token, hear] of extrasIfAny?.watchers ?? [])
        if (token !== report && watcherOf(token) === undefined) this.watch(path, { hear })
    for (const cell of cells) if (cell.extrasIfAny !== undefined) cell.extras.watchers = undefined
  }

  /** Kills all roots, including captured ones, because other nodes now own them. */
  disown(): void {
    const cells = this.#cells()
    for (const root of this.endpoint.runtime.guardian.children()) killPermanently(root)
    // Make existing refs resolve remotely.
    for (const cell of cells) if ((cell.flags & endedFlag) !== 0) cell.flags |= detached
    this.discardDetachedRoots()
    for (const entity of this.handoffMail.entities) this.handoffMail.fail(entity, 'node-lost')
    this.#disownedAt = this.endpoint.runtime.host.events.count
  }

  /** Ensures that no captured root resumes here, however its move ends. */
  discardDetachedRoots(): void {
    for (const departure of this.detachedRoots) departure.discard()
    this.detachedRoots.clear()
  }

  #handOff(cell: Cell): void {
    stopForHandoff(cell, (envelope) => this.handoffMail.collect(cell.path, envelope))
  }

  #cells(): Cell[] {
    return this.endpoint.runtime.guardian.children().flatMap((root) => subtree(root))
  }

  /** Passivates the eligible entities of these shards. */
  async passivateShards({ shards, groups }: Omit<ShardSelection, 'types'>): Promise<null> {
    await this.activations.passivateMatching((path) => shards.includes(shardOf(path, groups)))
    return null
  }

  /**
   * Registers a root as local and reports its eventual exit.
   * @param idleMs entities only: idle time before passivation
   */
  adopt(root: Cell, home: Home, idleMs?: number, leavesEarly?: boolean): void {
    const { router } = this.endpoint
    if (idleMs !== undefined) this.activations.admit(root, idleMs, leavesEarly)
    whenEnded(root, (exit) => {
      if (router.local.epochOf(home.top) === home.epoch) router.local.delete(home.top)
      if (root.extrasIfAny?.visit?.isLeaving !== true) this.#directory.gone(home, exit)
    })
    router.host(home)
  }

  /** Stops accepting messages for a root that was captured for a move. Lookups wait for the outcome. */
  detach(home: Home, departure: CapturedSubtree): void {
    this.detachedRoots.add(departure)
    this.endpoint.router.local.delete(home.top)
    this.#directory.captured(home)
  }

  /** Returns false for an unknown method. */
  handleNotification(method: string, input: unknown): boolean {
    switch (method) {
      case 'observe':
        this.observe((input as ThreadNotifications['observe']).path)
        return true
      case 'unobserve': {
        const cell = this.endpoint.runtime.cellAt(input as ThreadNotifications['unobserve'])
        if (cell !== undefined) unobserve(cell, report)
        return true
      }
      case 'hear': {
        const { watcher, path, exit } = input as ThreadNotifications['hear']
        this.notifyActor(watcher, path, exit)
        return true
      }
      case 'heard': {
        const { id, exit } = input as ThreadNotifications['heard']
        this.notifyCallback(id, exit)
        return true
      }
      case 'hand-off': {
        const cell = this.endpoint.runtime.cellAt(input as ThreadNotifications['hand-off'])
        if (cell !== undefined) this.#handOff(cell)
        return true
      }
      case 'nested-roots': {
        const { paths, exist } = input as ThreadNotifications['nested-roots']
        const { router } = this.endpoint
        for (const path of paths) {
          router.local.nested[exist ? 'add' : 'delete'](path)
          router.invalidate(path)
        }
        return true
      }
      case 'lost':
        this.endpoint.threadLost(input as ThreadNotifications['lost'])
        return true
      default:
        return false
    }
  }

  /** Reports an actor's exit, immediately if it has already ended. */
  observe(path: string): void {
    const cell = this.endpoint.runtime.cellAt(path)
    if (cell === undefined || (cell.flags & endedFlag) !== 0)
      this.#directory.ended(path, this.lastExitAt(path))
    else this.report(cell)
  }

  report(cell: Cell): void {
    observe(cell, report, (exit) => this.#directory.ended(cell.path, exit))
  }

  /** Delivers a remote exit to a local actor. */
  notifyActor(watcher: string, path: string, exit: Exit): void {
    const cell = this.endpoint.runtime.cellAt(watcher)
    if (cell !== undefined) notifyRemoteExit(cell, path, exit)
  }

  /** Delivers a remote exit to a local callback. */
  notifyCallback(id: number, exit: Exit): void {
    const hear = this.#watchCallbacks.get(id)
    this.#watchCallbacks.delete(id)
    hear?.(exit)
  }

  /** Watches a remote actor and returns the unwatch function. */
  watch(path: string, watcher: Watcher): () => void {
    const { hear } = watcher
    if (hear === undefined) return this.#watchAs(path, { path: watcher.path })
    const id = ++this.#lastCallbackId
    this.#watchCallbacks.set(id, hear)
    const unwatch = this.#watchAs(path, { thread: this.endpoint.thread, id })
    return () => {
      this.#watchCallbacks.delete(id)
      unwatch()
    }
  }

  /** Transfers a watch to the main thread when the watched actor moves away. */
  handWatchOver(cell: Cell, token: object, hear: (exit: Exit) => void): () => void {
    if (token === report) return () => undefined
    const watcher = watcherOf(token)
    return this.watch(cell.path, watcher === undefined ? { hear } : { path: watcher.path })
  }

  /** Preserves a departing actor's watch on a local one. */
  watchFor(watcher: string, target: Cell): void {
    this.#watchAs(target.path, { path: watcher })
  }

  /** Forwards an exit to a watcher that has moved away. */
  tellEnd(watcher: string, path: string, exit: Exit): void {
    this.#directory.tellEnd(watcher, path, exit)
  }

  #watchAs(path: string, watcher: RemoteWatcher): () => void {
    this.#directory.watch(path, watcher)
    return () => this.#directory.unwatch(path, watcher)
  }

  /** The latest exit at a path that is still in the event log. */
  lastExitAt(path: string): Exit {
    const { events } = this.endpoint.runtime.host
    const last = events
      .recent()
      .findLast(
        ({ seq, kind, subject }) => seq >= this.#disownedAt && endKinds.has(kind) && subject.path === path,
      )
    // Passivation is not an exit. The other kinds carry the exit as their detail.
    return last === undefined || last.kind === 'passivated' ? NEVER_EXISTED : (last.detail as Exit)
  }
}

/** An anonymous root keeps its generated name across nodes. */
function isNamedByNode({ number, path }: RootSpawnRequest): boolean {
  return number === undefined && path.includes('$')
}

function differs(order: RootSpawnRequest, version: number): Fault {
  return new Fault(
    'definition-differs',
    `Cannot spawn "${order.path}": it is "${order.definition}" of version ${order.version}, and version ${version} is loaded in its thread`,
    { hint: 'Start the node again: all threads must load the same files.' },
  )
}
