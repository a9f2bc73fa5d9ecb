// Coordinates a node's threads: spawns roots, moves them, and respawns them after a thread is lost.
import { IdTranslator, isNode } from '../../transports/link/id-translation.ts'
import { auditOf } from './threads/node-audit.ts'
import { WorkerPool } from './threads/worker-pool.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { NodeDirectory } from './directory/node-directory.ts'
import { MainThreadHandler } from './thread-rpc/main-thread-handler.ts'
import { arriveMsMax } from './root-moves/root-move.ts'
import { withTimeout } from '../../runtime/time/timeout.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { ThreadMoves, moveDeadlineMsDefault } from './root-moves/thread/thread-moves.ts'
import { JournalServer } from './thread-rpc/journal/journal-server.ts'
import { SharedLease } from './threads/shared-lease.ts'
import { SharedText } from './threads/shared-text.ts'
import { ModuleLoader } from './threads/module-loader.ts'
import { ThreadLossHandler } from './thread-recovery/loss-handler.ts'
import { Mover } from './root-moves/thread/mover.ts'
import { RootHost } from './root-host.ts'
import { Respawner } from './thread-recovery/respawner.ts'
import { ThreadRpcHandler } from './thread-rpc/thread-handler.ts'
import { RootSpawner } from './directory/root-spawner.ts'
import { finishStarts } from './directory/entity-start.ts'
import { createActivator } from './directory/entity-activation.ts'
import { WorkTrials } from './thread-recovery/work-trials.ts'
import { stopInOrder } from './threads/stop-order.ts'
import { isVisitOverdue } from './visits/visit-finisher.ts'
import { visitPolicy } from './visits/visit-policy.ts'
import { VisitSender } from './visits/visit-sender.ts'
import type { StoredAttempt } from '../../runtime/contracts/stuck.ts'
import type { ShardGroups } from '../../runtime/cluster/placement/shard-of.ts'
import type { LocalRef } from '../../runtime/messaging/ref.ts'
import type { LinkRpcHandler } from '../../transports/rpc/link-rpc.ts'
import type { ThreadCoordinatorDeps, RootRequest } from './threads/coordinator-types.ts'
import type { LogRecord } from '../platform/logging/log-record.ts'
import type { Link } from '../../transports/link/link.ts'
import type { RootSpawnRequest } from './directory/spawn-request.ts'
import type { SenderCheck } from '../../transports/routing/inbound.ts'
import type { Home } from '../../transports/link/record.ts'
import type { EntityManager } from './entities/entity-manager.ts'
import type { ThreadedActivator } from './entities/threaded-activator.ts'
import type { ThreadCounters, NodeAudit } from './threads/message-counters.ts'
import type { ThreadCalls, MoveOutcome, ThreadNotifications } from './thread-rpc/thread-protocol.ts'

const catchUpMsMax = 5

export class ThreadCoordinator {
  /** Translates thread ids for other nodes. */
  readonly ids: IdTranslator = new IdTranslator()
  /** Allows everything on a standalone node. */
  isSenderAuthorized: SenderCheck = () => true
  /** Handles RPCs from other nodes. */
  peerHandler: LinkRpcHandler | undefined = undefined
  /** The latest input of `notifyWorkers`, by method. */
  readonly #notifications = new Map<string, unknown>()
  readonly directory: NodeDirectory
  readonly rootHost: RootHost
  readonly workerPool: WorkerPool
  readonly #deps: ThreadCoordinatorDeps
  readonly #handler: ThreadRpcHandler
  readonly threadMoves: ThreadMoves
  /** @internal */
  readonly trials: WorkTrials
  readonly #respawner: Respawner
  readonly #losses: ThreadLossHandler
  /** Undefined on a node without a journal. */
  readonly #journal: JournalServer | undefined
  readonly #loader: ModuleLoader
  readonly #spawner: RootSpawner
  #lease = new SharedLease()
  readonly #idSecret = new SharedText()
  #isStopping = false

  constructor(deps: ThreadCoordinatorDeps) {
    const { runtime, definitions, failpoint } = deps
    this.#deps = deps
    this.#journal = this.#createJournalServer()
    this.directory = new NodeDirectory(() => this.rootHost)
    this.directory.homes.isRunning = (thread) => thread === 0 || this.workerPool.member(thread) !== undefined
    this.directory.homes.isNested = (path) => this.nestedRoots.has(path)
    this.directory.homes.emptied = (thread) => this.#emptied(thread)
    this.directory.activator = this.#createActivator(deps.entities)
    const { directory, ids } = this
    const { register } = deps.entities
    const isDurable = (type: string): boolean => register.get(type)?.definition.isDurable === true
    const inquiries = new MainThreadHandler({
      directory,
      ids,
      host: runtime.host,
      endpoint: () => this.rootHost.endpoint,
      journal: this.#journal,
      isDurable,
      hashedThreads: (path) => this.#hashedThreads(path),
    })
    this.#handler = new ThreadRpcHandler(() => ({
      rootHost: this.rootHost,
      mover,
      otherCall: ({ thread }, method, input) => inquiries.handle(thread, method, input),
      otherNote: (link, method, input) => this.#handleNotification(link.thread, method, input),
    }))
    this.rootHost = this.#createRootHost(deps)
    this.rootHost.handoffMail.onStored = (entity) => directory.deliverHandoffMail(entity)
    const mover = new Mover(
      this.rootHost,
      this.directory.decisions,
      failpoint === undefined ? undefined : (step, rootPath) => failpoint(0, step, rootPath),
    )
    this.workerPool = this.#createPool(deps)
    const { workerPool, rootHost } = this
    const shared = {
      host: runtime.host,
      directory,
      workerPool,
      rootHost,
      journal: this.#journal,
      spawn: (thread: number, order: RootSpawnRequest) => this.call(thread, 'spawn', order),
      wasLost: (thread: number, fault: unknown) => rootHost.endpoint.wasLost(thread, fault),
    }
    this.#loader = new ModuleLoader({
      definitions,
      workerPool,
      load: (thread, url) => this.call(thread, 'load', url),
    })
    this.#spawner = new RootSpawner({ ...shared, loading: this.#loader })
    rootHost.endpoint.router.visitor = new VisitSender({
      ...shared,
      endpoint: rootHost.endpoint,
      register,
      isDurable,
      policy: deps.visitPolicy ?? visitPolicy,
    })
    const returns = new Respawner(shared)
    this.#respawner = returns
    this.threadMoves = new ThreadMoves({
      ...shared,
      returns,
      nowMs: () => runtime.host.clock.now(),
      letSendersCatchUp: () => this.#pingWorkers(),
      isHosted: (definition) => this.#loader.isHosted(definition),
      leave: (thread, order) => this.call(thread, 'leave', order),
    })
    const isStopping = (): boolean => this.#isStopping
    this.trials = new WorkTrials({
      ...shared,
      homes: directory.homes,
      isPinned: (path) => deps.entities.register.find(path)?.definition.spec.moves === false,
      isStopping,
      tell: (thread, suspicions) => rootHost.endpoint.control(thread, 'suspicions', suspicions),
      move: (path, slot) => this.move(path, slot),
    })
    this.#losses = new ThreadLossHandler({ ...shared, returns, trials: this.trials, isStopping })
  }

  /** Tells every worker, also those that start later. */
  notifyWorkers(method: 'lifecycle-feed' | 'listed-types', input: unknown): void {
    this.#notifications.set(method, input)
    for (const { id } of this.workerPool.members) this.rootHost.endpoint.control(id, method, input)
  }

  /** The cluster's roots below an entity's path. */
  get nestedRoots(): ReadonlySet<string> {
    return this.rootHost.endpoint.router.local.nested
  }

  /** Tells every thread, so that the one with the entity does not take such a root for a missing child. */
  setNestedRoots(paths: readonly string[], exist: boolean): void {
    if (paths.length === 0) return
    this.rootHost.handleNotification('nested-roots', { paths, exist })
    for (const { id } of this.workerPool.members)
      this.rootHost.endpoint.control(id, 'nested-roots', { paths, exist })
  }

  /** Resolves once the workers have read the earlier responses. Does not wait long for a busy one. */
  async #pingWorkers(): Promise<void> {
    const pings = this.workerPool.serving.map(({ id }) => this.call(id, 'ping', null))
    await withTimeout(this.#deps.runtime.host, catchUpMsMax, Promise.allSettled(pings)).catch(() => undefined)
  }

  #createPool(deps: ThreadCoordinatorDeps): WorkerPool {
    const options = {
      name: deps.name,
      strict: deps.strict,
      latencies: deps.latencies,
      logLevel: deps.log?.level,
      journal: this.#journal !== undefined,
      threadStallMs: deps.threadStallMs,
      heapMiBMax: deps.threadHeapMiBMax,
      decisions: this.directory.decisions.words,
      idSecret: () => this.#shareIdSecret().bytes,
      lease: () => (deps.isLeased === true ? this.#lease.words : undefined),
      load: () => deps.definitions.sources(),
    }
    return new WorkerPool(deps.threads, deps.runtime.host, options, {
      started: (thread) => {
        this.rootHost.endpoint.link(thread.id, thread.wire)
        this.trials.threadStarted(thread.id)
        if (this.nestedRoots.size > 0)
          this.rootHost.endpoint.control(thread.id, 'nested-roots', {
            paths: [...this.nestedRoots],
            exist: true,
          })
        for (const [method, input] of this.#notifications)
          this.rootHost.endpoint.control(thread.id, method, input)
      },
      lost: (member, why) => void this.#losses.handle(member, why),
      ping: (thread) => this.call(thread, 'ping', null),
    })
  }

  #createRootHost({ runtime, definitions }: ThreadCoordinatorDeps): RootHost {
    return new RootHost({
      thread: 0,
      runtime,
      definitions,
      directory: this.directory,
      rpc: {
        call: (link, method, input) => this.#handlerFor(link).call(link, method, input),
        control: (link, method, input) => this.#handlerFor(link).control(link, method, input),
      },
      ids: this.ids,
      isSenderAuthorized: (node, sender, isPassedOn) => this.isSenderAuthorized(node, sender, isPassedOn),
      lost: (thread) => this.#losses.expect(thread),
    })
  }

  /** Peers get a separate handler, so that they cannot call thread-internal methods. */
  #handlerFor({ thread }: Link): LinkRpcHandler {
    if (!isNode(thread)) return this.#handler
    invariant(this.peerHandler !== undefined, 'A peer was linked to a standalone node')
    return this.peerHandler
  }

  /** Switches entity activation to multi-threaded mode. */
  #createActivator(entityManager: EntityManager): ThreadedActivator<Home> {
    entityManager.useThreads()
    return createActivator({
      host: this.#deps.runtime.host,
      homes: this.directory.homes,
      entityManager,
      threads: () => this.workerPool.serving.map(({ id }) => id),
      isStopping: () => this.#isStopping,
      epochFor: (path) => this.directory.epochFor(path),
      keeps: (path) => this.directory.clusterDirectory?.keeps(path) !== false,
      fixedThread: (path, kind) =>
        this.#respawner.threadOfSuspect(path) ?? this.#spawner.hashedThread(path, kind),
      placeFor: (path, request) => this.placeFor(path, request),
      spawn: (thread, order, definition) => {
        if (thread === 0) return this.rootHost.spawn(order, definition)
        this.rootHost.handoffMail.sendTo(thread, order.path)
        return this.call(thread, 'spawn', order).catch(async (fault: unknown) => {
          // A wire closes before its thread exits, and the next attempt would choose the same thread until then.
          if (this.rootHost.endpoint.wasLost(thread, fault))
            await this.workerPool.member(thread)?.gone.promise
          throw fault
        })
      },
      evict: (thread, input) => this.call(thread, 'evict', input),
    })
  }

  #createJournalServer(): JournalServer | undefined {
    const { durability, clock } = this.#deps.runtime.host
    const isAlive = (thread: number): boolean => this.workerPool.member(thread)?.isLost === false
    return durability === undefined ? undefined : new JournalServer(durability.journal, isAlive, clock)
  }

  /**
   * Starts the workers and waits for all but the spare.
   * @throws {Fault} the startup failure of a worker
   */
  async open(count: number): Promise<void> {
    await this.workerPool.open(count)
  }

  /** Imports a module here and in every thread. @throws {Fault} those of `Definitions.load`, here or in one of them */
  load(file: string): Promise<string[]> {
    return this.#loader.load(file)
  }

  /** Calls a method on a worker, or on the main thread (0). */
  async call<V extends keyof ThreadCalls>(
    thread: number,
    method: V,
    input: ThreadCalls[V]['input'],
  ): Promise<ThreadCalls[V]['answer']> {
    // Both ends run this package, so the response matches `ThreadCalls`.
    const answer =
      thread === 0 ? this.#handler.handle(method, input) : this.rootHost.endpoint.call(thread, method, input)
    return (await answer) as ThreadCalls[V]['answer']
  }

  /**
   * Spawns a root on the requested or least loaded thread.
   * @throws {Fault} those of `node.spawn`
   */
  spawn(request: RootRequest): Promise<LocalRef> {
    return this.#spawner.spawn(request)
  }

  /**
   * Starts a root that the cluster has failed over to this node.
   * @throws {Fault} those of a spawn
   */
  takeOver(order: RootSpawnRequest): Promise<LocalRef> {
    return this.#spawner.takeOver(order)
  }

  /**
   * Moves a root and its descendants to another thread.
   * @throws {Fault} those of `ThreadMoves.move`
   */
  move(
    path: string,
    slot: number,
    deadlineMs: number = moveDeadlineMsDefault,
    sharesDedicated?: boolean,
  ): Promise<MoveOutcome> {
    return this.threadMoves.move(path, slot, { deadlineMs, sharesDedicated })
  }

  /** Audits the message counters of all threads. */
  books(): Promise<NodeAudit> {
    const books = (thread: number): Promise<ThreadCounters> => this.call(thread, 'books', null)
    const slotOf = (thread: number): number => this.slotOf(thread)
    return auditOf({ runtime: this.#deps.runtime, workerPool: this.workerPool, slotOf, books })
  }

  /** Passivates the eligible entities of these shards on all threads. */
  async passivateShards(shards: readonly number[], groups: ShardGroups): Promise<void> {
    await this.callAll('passivate-shards', { shards, groups })
  }

  /** Calls every thread, and returns the answers of those that are not lost. */
  async callAll<V extends keyof ThreadCalls>(
    method: V,
    input: ThreadCalls[V]['input'],
  ): Promise<ThreadCalls[V]['answer'][]> {
    const threads = [0, ...this.workerPool.members.map(({ id }) => id)]
    const results = await Promise.allSettled(threads.map((thread) => this.call(thread, method, input)))
    return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  }

  /**
   * Collects the mailboxes and undelivered messages of these shards' former entities on the main thread.
   * @throws {Fault} if a fence is not acknowledged in time
   */
  async collectHandoffMail(shards: readonly number[], groups: ShardGroups): Promise<void> {
    const { runtime, entities } = this.#deps
    const { endpoint } = this.rootHost
    const selection = { shards, groups, types: entities.register.names }
    const collect = (thread: number): Promise<unknown> =>
      this.call(thread, 'collect-sent', selection).catch((fault: unknown) => {
        if (!endpoint.wasLost(thread, fault)) throw fault
      })
    const threads = [0, ...this.workerPool.members.map(({ id }) => id)]
    await withTimeout(runtime.host, arriveMsMax, Promise.all(threads.map(collect)))
  }

  /** Stops an entity between messages and keeps its mailbox for its new node. */
  handOffEntity(path: string): void {
    const entry = this.directory.homes.get(path)
    const thread = entry?.thread
    const nowMs = this.#deps.runtime.host.clock.now()
    if (entry !== undefined && (entry.abandonRecovery !== undefined || isVisitOverdue(entry, nowMs)))
      this.directory.homes.release(entry)
    else if (thread === 0) this.rootHost.handleNotification('hand-off', path)
    else if (thread !== undefined) this.rootHost.endpoint.control(thread, 'hand-off', path)
  }

  /** Extends the workers' lease, on the main thread's clock; -Infinity revokes it. The main thread enforces its own. */
  mayActUntil(untilMs: number, wallOffsetMs: number): void {
    this.#lease.formatLevel = this.#deps.runtime.host.formatLevel()
    this.#shareIdSecret()
    this.#lease.extend(untilMs, wallOffsetMs)
  }

  #shareIdSecret(): SharedText {
    this.#idSecret.set(this.#deps.runtime.host.idSecret())
    return this.#idSecret
  }

  /** Converts watches of local actors into remote watches. Call before `disown` if the process keeps running. */
  handWatchesOn(): void {
    this.rootHost.handWatchesOn()
    this.directory.watches.handedOn()
  }

  /** Kills all roots silently, because other nodes now own them, and replaces the workers. */
  disown(): void {
    this.#lease.extend(-Infinity)
    // Use a new lease, so that old workers cannot resume before they terminate.
    this.#lease = new SharedLease()
    this.directory.watches.dropPeerWatches()
    for (const entry of this.directory.homes.entries()) this.directory.homes.release(entry)
    this.rootHost.disown()
    this.directory.lastExits.clear()
    this.directory.watches.disowned()
    for (const { thread } of this.workerPool.members) void thread.terminate()
  }

  /** Ends all actors in all threads, and then the threads. */
  async stop(): Promise<void> {
    this.#isStopping = true
    const members = this.workerPool.members
    if (members.length > 0) {
      await finishStarts(this.#deps.runtime.host, this.directory.homes)
      await this.callAll('begin-stop', null)
      await stopInOrder([...this.directory.homes.entries()], this.call.bind(this))
    }
    const ends = members.map(({ id }) => this.call(id, 'stop', null).catch(() => null))
    await Promise.all(ends)
    await this.#deps.runtime.stop()
    await this.workerPool.close()
    this.rootHost.endpoint.router.stopRelaying()
    await this.rootHost.endpoint.flushMessages()
  }

  /**
   * Chooses the thread for a root.
   * @throws {Fault} those of `place`
   */
  placeFor(path: string, request: Pick<RootRequest, 'definition' | 'wish'>): number {
    return this.#spawner.placeFor(path, request)
  }

  /** See `RootSpawner.placeAgain`. */
  placeAgain(order: RootSpawnRequest, definition: RootRequest['definition']): number {
    return this.#spawner.placeAgain(order, definition)
  }

  #hashedThreads(path: string): readonly number[] {
    const kind = this.#deps.entities.register.find(path)
    return kind === undefined ? [] : this.#spawner.hashedThreads(kind)
  }

  slotOf(thread: number): number {
    return this.workerPool.slotOf(thread)
  }

  /** Retires a dedicated thread that stays empty. */
  #emptied(thread: number): void {
    const member = this.workerPool.member(thread)
    if (member?.kind !== 'dedicated' || member.isLost || member.isForTrials) return
    this.workerPool.vacate(member, () => this.directory.homes.countOn(thread) === 0)
  }

  #handleNotification(thread: number, method: string, input: unknown): void {
    if (method !== 'ready') {
      if (method === 'journal-release')
        this.#journal?.release(input as ThreadNotifications['journal-release'])
      else if (method === 'work-withheld') this.trials.withheld(input as StoredAttempt)
      else if (method === 'trial-began') this.trials.began(input as StoredAttempt)
      else if (method === 'log') this.#deps.log?.write(input as LogRecord)
      else this.directory.handleNotification(method, input)
      return
    }
    const { fault } = input as ThreadNotifications['ready']
    this.workerPool.ready(thread, fault === null ? undefined : Fault.from(fault))
  }
}
