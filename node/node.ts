// One Troupe process: owns the definitions and the runtime, and exposes the public node API.
import { transactOn } from '../runtime/durable/transaction/transact.ts'
import { upgradeNotice } from '../runtime/contracts/format-level.ts'
import { Apps } from './apps/apps.ts'
import { Definitions } from './platform/modules/definitions.ts'
import { countersOf, mergeCounters } from './hosting/threads/message-counters.ts'
import { checkName, checkPath } from '../runtime/contracts/path.ts'
import { compiled } from '../runtime/definitions/definition.ts'
import { EntityManager } from './hosting/entities/entity-manager.ts'
import { checkStopTimeout, stopTimeoutMsDefault } from './cluster/shutdown/budgets.ts'
import { Shutdown } from './cluster/shutdown/shutdown.ts'
import { Fault } from '../runtime/faults/fault.ts'
import { ThreadCoordinator } from './hosting/thread-coordinator.ts'
import { LazyQueries } from './features/queries/index.ts'
import { MirroredJournal } from './cluster/mirrors/mirrored-journal.ts'
import { NodeLog } from './platform/logging/node-log.ts'
import { Operator } from './features/operator.ts'
import { noMoveTarget } from './hosting/root-moves/thread/move-faults.ts'
import { place } from './hosting/thread-placement/place.ts'
import { Projections } from './features/projections/projections.ts'
import { QuarantineMonitor } from './hosting/thread-placement/quarantine-monitor.ts'
import { readQuarantine } from './hosting/thread-placement/quarantine-policy.ts'
import { lookupRef, refAt } from '../runtime/messaging/ref.ts'
import { noThreads } from './hosting/threads/no-threads.ts'
import { ReminderPoller } from './hosting/entities/reminder-poller.ts'
import { Runtime } from '../runtime/runtime.ts'
import { checkThreadOptions, threadCount } from './hosting/threads/thread-options.ts'
import { SupervisionTree } from '../supervisors/tree.ts'
import { lazyAdmin, preloadedAdmin } from './commands/node-admin.ts'
import { MainServices } from './features/handler-api/main-services.ts'
import {
  readStandalonePlace,
  StandaloneChildren,
  StandaloneSingletons,
} from './features/handler-api/standalone.ts'
import { nodeAccessOf } from '../runtime/durable/self-node.ts'
import { ownerOf } from './cluster/commit-feed/committed-records.ts'
import { brokenRetryMs } from './features/patterns/code-id.ts'
import { DeletedKeySweep } from './hosting/entities/sweeps/deleted-key-sweep.ts'
import { WorkHold } from './features/work-hold.ts'
import { hostCodec } from './journal/host-codec.ts'
import { addSystemResources } from './platform/resources/system-resources.ts'
import type { LeakRecovery } from './hosting/thread-recovery/leak-recovery.ts'
import { LazySql } from './features/sql/index.ts'
import { liveCall } from './features/live-views/live-call.ts'
import { ReplacedStateSweep } from './hosting/entities/sweeps/replaced-state-sweep.ts'
import { ListedTypes } from './hosting/entities/listed-types.ts'
import { RevivalSweep } from './hosting/entities/sweeps/revival-sweep.ts'
import { checkSpawn } from '../runtime/cell/tenants/node-requests.ts'
import { inAllTenants } from '../runtime/cell/tenants/scope.ts'
import type { liveServerOf } from './features/live-views/live-server.ts'
import type { NodeAdmin } from './commands/node-admin.ts'
import type {
  AnyProtocol,
  Definition,
  DefinitionProtocol,
  Groups,
  Indexed,
  ProtocolShape,
  Ref,
  Transact,
} from '../runtime/definitions/actor.ts'
import type { NodeContracts, NodeOptions, RootOptions } from './node-options.ts'
import type { Audit } from '../runtime/cell/diagnostics/accounting.ts'
import type { Durability } from '../runtime/durable/durable-context.ts'
import type { Journal } from '../runtime/contracts/journal.ts'
import type { JournalMaintenance } from './journal/maintenance/maintenance.ts'
import type { LocalRef } from '../runtime/messaging/ref.ts'
import type { Cluster } from './cluster/cluster.ts'
import type { EntityOptions } from './hosting/entities/entity-options.ts'
import type { NodeAudit } from './hosting/threads/message-counters.ts'
import type { EventOptions, EventStream } from './features/projections/event-stream.ts'
import type { MoveTarget } from './hosting/root-moves/thread/thread-moves.ts'
import type { Placement, PlaceRequest } from './hosting/thread-placement/place.ts'
import type { Query, QueryResult } from '../runtime/contracts/query.ts'
import type { Projection } from './features/projections/projection.ts'
import type { ProjectionSpec } from './features/projections/projection-spec.ts'

declare module '../runtime/definitions/actor.ts' {
  interface NodeAccess {
    /** `node.admin`, from any thread. Use a task for an action that waits for the calling actor. */
    readonly admin: NodeAdmin
  }
}

declare module './apps/app-node.ts' {
  interface AppHost {
    readonly node: Node
  }
}

export class Node implements AsyncDisposable {
  readonly name: string
  /** @internal */
  readonly runtime: Runtime
  /** @internal */
  readonly definitions: Definitions = new Definitions()
  /** Actor operations for the console and inspector. @internal */
  readonly operator: Operator = new Operator()
  /** Statistics and operator actions for the whole cluster. */
  readonly admin: NodeAdmin = lazyAdmin(
    () => this.runtime.host,
    async () =>
      (preloadedAdmin.createAdmin ?? (await import('./commands/create-admin.ts')).createAdmin)(this as never),
  )
  /** The node's apps and their commands. */
  readonly apps: Apps
  /** @internal */
  readonly entityManager: EntityManager
  /** Projections and event streams over the journal. */
  readonly projections: Projections
  /** @internal */
  readonly queries: LazyQueries = new LazyQueries(() => ({
    host: this.runtime.host,
    types: this.entityManager.register,
    folder: this.#contracts.journalUpkeep?.folder,
    database: this.#contracts.indexDatabase,
    rowBytesMax: this.#contracts.cachedRowBytesMax,
    cluster: () => this.#cluster,
    coordinator: () => this.#coordinator,
  }))
  /** @internal */
  readonly sql: LazySql = new LazySql(this)
  /** A cluster and `troupe serve` give it a default. @internal */
  stopTimeoutMs: number | undefined
  /** Only a service with lasting storage has it. @internal */
  listedTypes: ListedTypes | undefined
  #revivals: RevivalSweep | undefined
  /** Undefined in a test node, which has no heap monitor. @internal */
  leaks: LeakRecovery | undefined
  /** Set by the option `holdWork`. @internal */
  readonly workHold: WorkHold | undefined
  #shutdown: Shutdown | undefined
  readonly #options: NodeOptions
  /** @internal */
  readonly nodeLog: NodeLog
  readonly #contracts: NodeContracts
  /** @internal */
  readonly reminderPoller: ReminderPoller | undefined
  readonly #services: MainServices
  readonly #singletons = new StandaloneSingletons((path) => this.find(path) !== undefined)
  #coordinator: ThreadCoordinator | undefined
  #cluster: Cluster | undefined
  #stopping: Promise<void> | undefined
  #closing: () => void = () => {}

  constructor(options: NodeOptions, contracts: NodeContracts) {
    addSystemResources()
    this.name = options.name ?? 'local'
    this.#options = options
    this.#contracts = contracts
    checkName(this.name)
    readQuarantine(options.quarantine)
    checkThreadOptions(options)
    checkStopTimeout(options.stopTimeoutMs)
    this.stopTimeoutMs = options.stopTimeoutMs
    this.runtime = new Runtime({
      name: this.name,
      supervision: new SupervisionTree(),
      isStrict: options.strict ?? false,
      latencies: options.latencies,
      durability: this.#durability(contracts.journal),
      ...contracts,
    })
    this.runtime.host.idSecret = () => contracts.idSecret
    this.#services = new MainServices(this)
    this.runtime.host.services = this.#services
    this.runtime.host.remoteSpawner = new StandaloneChildren(this.runtime.host)
    this.apps = new Apps(this, options, contracts)
    this.nodeLog = new NodeLog(this.runtime, this.name, options.log ?? false)
    this.entityManager = new EntityManager(this.runtime, options.residentMax, (definition) =>
      this.queries.add(definition),
    )
    if (options.holdWork === true)
      this.workHold = new WorkHold(this.runtime.host, (path) => this.entityManager.stuck.isElsewhere(path))
    this.reminderPoller = this.#createReminderPoller(contracts.journal)
    this.projections = new Projections({
      clock: contracts.clock,
      durability: () => this.runtime.host.durability,
      cluster: () => this.#cluster,
      hasOtherJournals: () => this.#cluster?.mirrors !== undefined,
      warn: (message) => this.#warn(message),
      checkReader: (attempt) => this.runtime.host.tenancy?.requireAll(attempt),
    })
  }

  #warn(message: string): void {
    this.runtime.host.events.log('warn', { path: this.name }, message)
  }

  #createReminderPoller(journal: Journal | undefined): ReminderPoller | undefined {
    if (journal === undefined) return undefined
    const { host } = this.runtime
    const { durability } = host
    // The cluster's check also registers an entity type that another node announced.
    const isEntity = (path: string): boolean =>
      this.#cluster?.isEntity(path) !== false && this.entityManager.register.find(path) !== undefined
    const activate = (path: string): void => {
      if (this.#coordinator === undefined) host.activator?.activate(path)
      else this.#coordinator.directory.awaken(path, 0, () => undefined)
    }
    const wake = (path: string): boolean => {
      if (!isEntity(path)) return false
      if (this.isHoldingWork) void this.workHold?.wakeIfNeeded(path, () => activate(path))
      else activate(path)
      return !this.isHoldingWork
    }
    // This release may be the fix that a paused run waits for.
    const early = {
      byMs: brokenRetryMs,
      includes: (path: string) =>
        this.entityManager.register.find(path)?.definition.spec.checksEvents === true,
    }
    return new ReminderPoller({
      clock: host.clock,
      journal,
      wake,
      early,
      stuck: this.entityManager.stuck,
      sweeps: durability && [
        (this.#revivals = new RevivalSweep({ host, journal, isEntity })),
        new DeletedKeySweep({ host, durability, isEntity, warn: (message) => this.#warn(message) }),
        new ReplacedStateSweep({
          host,
          durability,
          definitionOf: (path) => this.entityManager.register.find(path)?.definition,
        }),
      ],
    })
  }

  /** Where this node's cluster keys are, for tools that enrol other nodes. @internal */
  get clusterFiles(): { readonly folder: string; readonly passphraseFile: string | undefined } | undefined {
    const { folder, passphraseFile } = this.#options.cluster ?? {}
    return folder === undefined ? undefined : { folder, passphraseFile }
  }

  /** The variables that let another process join this node's PostgreSQL store. They are secret. @internal */
  get storeEnvironment(): Readonly<Record<string, string>> | undefined {
    return this.#contracts.storeEnvironment
  }

  #durability(journal: Journal | undefined): Durability | undefined {
    if (journal === undefined) return undefined
    const isMirrored = this.#options.cluster !== undefined && journal.isShared !== true
    const kept = isMirrored ? new MirroredJournal(journal) : journal
    return {
      journal: kept,
      indexer: this.queries,
      codec: hostCodec(() => this.runtime.host),
    }
  }

  /**
   * Starts a root actor and waits until its `started` hook has ended.
   * @param definition what to spawn
   * @param options its path, such as `bank/ada`, or a path and what its supervisor should know; without a path one is given
   * @param args for the definition's state factory
   * @throws {Fault} `start-failed` the state factory or `started` threw; nothing is left behind
   * @throws {Fault} `name-invalid` `name-taken` `supervision-invalid` `actors-full` `actor-stopped`
   */
  async spawn<A extends unknown[], S, H, B>(
    definition: Definition<A, S, H, B>,
    options?: string | RootOptions,
    ...args: A
  ): Promise<Ref<DefinitionProtocol<H, B>>> {
    const { tenancy } = this.runtime.host
    if (tenancy !== undefined) checkSpawn(tenancy, options)
    // The compiled definition does not carry the protocol type.
    return (await inAllTenants(this.runtime.host, () =>
      this.spawnRoot({ definition, options, args }),
    )) as unknown as Ref<DefinitionProtocol<H, B>>
  }

  /** Untyped variant of `spawn`. @internal */
  async spawnRoot(request: {
    readonly definition: unknown
    readonly options: string | RootOptions | undefined
    readonly args: readonly unknown[]
    readonly keepsRecords?: boolean | undefined
  }): Promise<LocalRef> {
    const { place: asked, onNodeLoss, isSingleton, ...options } = optionsOf(request.options)
    const { cluster } = this
    if (cluster !== undefined) {
      const { args, keepsRecords } = request
      return await cluster.spawn({
        definition: compiled(request.definition),
        place: asked,
        onNodeLoss,
        keepsRecords,
        isSingleton,
        options,
        args,
      })
    }
    if (isSingleton === true && options.name !== undefined) {
      const plain = { ...request, options: { ...optionsOf(request.options), isSingleton: false } }
      return await this.#singletons.get(options.name, () => this.spawnRoot(plain))
    }
    const requested = readStandalonePlace(asked, this.name)
    if (this.#coordinator === undefined) {
      const placement = placeAlone(requested, options.name)
      if (Fault.is(placement)) throw placement
      return await this.runtime.spawn({ ...request, options })
    }
    const { name, ...rest } = options
    const definition = compiled(request.definition)
    if (name !== undefined) checkPath(name)
    return await this.#coordinator.spawn({
      definition,
      name,
      wish: requested,
      options: rest,
      args: request.args,
    })
  }

  /**
   * Returns the ref of the actor at a path. For other threads only roots are checked: any path below a live root
   * yields a ref.
   */
  find(path: string): Ref | undefined {
    const { tenancy } = this.runtime.host
    if (tenancy?.reaches(tenancy.scope, path) === false) return undefined
    const here = this.runtime.find(path)
    if (here !== undefined || this.#coordinator === undefined) return here
    const isKnown =
      this.#coordinator.directory.homes.under(path) !== undefined || this.cluster?.knows(path) === true
    return isKnown ? refAt(this.runtime.host, path) : undefined
  }

  /**
   * Returns a typed ref for a path on any thread or node, without checking what runs there.
   * @throws {Fault} `name-invalid`
   */
  lookup<A extends unknown[], S, H, B>(
    definition: Definition<A, S, H, B>,
    path: string,
  ): Ref<DefinitionProtocol<H, B>>
  lookup<P extends ProtocolShape<P> = AnyProtocol>(path: string): Ref<P>
  lookup(definitionOrPath: unknown, path?: string): unknown {
    return lookupRef(this.runtime.host, path ?? definitionOrPath)
  }

  /** Which stored formats the node may write. It is the previous release's level until `cluster finalize`. */
  get formatLevel(): number {
    return this.runtime.host.formatLevel()
  }

  /** Whether the node holds its stored work, as a staging copy does. An app should then start no work of its own. */
  get isHoldingWork(): boolean {
    return this.workHold?.isHolding === true
  }

  /** Call it before the apps start. After `listedTypes.enforce`, the node refuses a durable type that no app lists. @internal */
  requireListedTypes(): void {
    this.listedTypes = new ListedTypes(this.definitions, (names) =>
      this.coordinator?.notifyWorkers('listed-types', names),
    )
  }

  /** Call it once the apps have loaded, and before any actor runs. @internal */
  async upgradeJournal(): Promise<void> {
    const { formatLevel } = this.#contracts
    if (formatLevel !== undefined) this.runtime.host.formatLevel = () => formatLevel
    if ((await this.#contracts.upgradeJournal?.()) === true) this.#warn(upgradeNotice)
  }

  /** Named sets of actors, with or without a cluster. */
  get groups(): Groups {
    return nodeAccessOf(this.runtime.host).groups
  }

  /**
   * Returns the ref of an entity: an actor that is activated by its first message and passivated when idle. This
   * call starts nothing.
   * @param key any Unicode string; the entity's path is `<name of the definition>/<escaped key>`, and its state factory is
   * given the key
   * @param options the rules for all entities of this definition, from now on; see `entities`
   * @throws {Fault} `name-invalid` `entity-invalid` `entity-taken` `place-invalid`
   * @throws {Fault} `definition-unknown` in a service that keeps its data, for a durable type that no app lists
   */
  entity<A extends [] | [key: string], S, H, B>(
    definition: Definition<A, S, H, B>,
    key: string,
    options?: EntityOptions,
  ): Ref<DefinitionProtocol<H, B>> {
    this.listedTypes?.check(compiled(definition))
    const path = this.entityManager.pathOf(definition, key, options)
    this.reminderPoller?.start()
    return refAt(this.runtime.host, path) as unknown as Ref<DefinitionProtocol<H, B>>
  }

  /** Changes several entities at once, or reads them at one moment. */
  get transact(): Transact {
    return transactOn(this.runtime.host)
  }

  /**
   * Registers an entity type, so that stored refs and paths can activate its entities.
   * @throws {Fault} `entity-invalid` `entity-taken` `place-invalid`
   */
  entities(definition: Pick<Definition, 'name'>, options?: EntityOptions): void {
    this.registerType(definition, options)
    this.listedTypes?.add(definition.name)
  }

  /** Registers a type because it is being used, which the next start may not repeat. @internal */
  registerType(definition: Pick<Definition, 'name'>, options?: EntityOptions): void {
    this.entityManager.define(definition, options)
    this.reminderPoller?.start()
  }

  /**
   * Finds entities of the whole cluster by the fields of their definition's `index`, without activating any. By
   * default the result has every write that was acknowledged before the call.
   * @throws {Fault} `query-invalid` `query-too-large` `index-unknown` `index-incomplete` `records-unavailable`
   * @example
   * await node.query(order, { where: { customer: 'c7', total: { gte: 100 } }, orderBy: 'total', limit: 50 })
   */
  async query<F>(definition: Indexed<F>, query: Query<NoInfer<F>> = {}): Promise<QueryResult<F>> {
    const limited = this.runtime.host.tenancy?.limitQuery(definition.name, query as Query) ?? query
    this.registerType(definition)
    return (await this.queries.query(definition.name, limited as Query)) as QueryResult<F>
  }

  /**
   * Moves a root and its descendants to another node or thread under live traffic, preserving refs, mailboxes,
   * timers and watches.
   * @param to `node` defaults to this node; `thread` is a slot (0 is the main thread), chosen by the node by
   * default; `deadlineMs` limits the wait for running handlers, default 5,000; `signal` cancels a node move until
   * it commits
   * @throws {Fault} `move-refused` `state-unmovable` `move-busy` `node-draining` `definition-unhosted` nothing has
   * changed
   * @throws {Fault} `actor-unknown` `thread-unknown` `node-unknown` `moves-full` · `node-lost` check "homes" for
   * the outcome · `move-given-up` cancelled
   */
  async move({ path }: Pick<Ref, 'path'>, to: MoveTarget): Promise<void> {
    this.runtime.host.tenancy?.check('move', path)
    if (to.node !== undefined && this.#cluster !== undefined)
      await this.#cluster.moves.move(path, to, { signal: to.signal })
    else if (this.#coordinator === undefined || to.thread === undefined) throw noMoveTarget(path)
    else await this.#coordinator.move(path, to.thread, to.deadlineMs, to.sharesDedicated)
  }

  /**
   * Loads a module in all threads and starts its apps. Its definitions can be spawned only once every thread has it.
   * @returns the names found, sorted
   * @throws {Fault} `file-unloadable` `file-empty` `definition-taken` from any thread; nothing is registered then
   */
  async load(file: string): Promise<string[]> {
    const names = await (this.#coordinator ?? this.definitions).load(file)
    await this.apps.start()
    return names
  }

  /** Undefined if the node is standalone or has not joined yet. */
  get cluster(): Cluster | undefined {
    return this.#cluster
  }

  /** Attaches the cluster service, which is closed when the node stops. `live` saves a later import. @internal */
  enter(cluster: Cluster, live?: typeof liveServerOf): void {
    this.#cluster = cluster
    const revive = (): void => {
      this.#revivals?.restart()
      this.reminderPoller?.pollNow()
    }
    cluster.councilClient.directory.watch(({ type }) => {
      if (type === 'member-ended') revive()
    }, revive)
    this.stopTimeoutMs ??= stopTimeoutMsDefault
    cluster.shardHandoff.taskWaitMs = () => this.stopTimeoutMs
    this.queries.serve(cluster)
    this.sql.serve(cluster)
    this.entityManager.stuck.isElsewhere = (path) =>
      ![undefined, 0, cluster.member].includes(ownerOf(cluster, path))
    cluster.calls.serve(liveCall, async (request) =>
      (live ?? (await import('./features/live-views/live-server.ts')).liveServerOf)(this).serve(request),
    )
    cluster.peerRpc.isStarting = false
    this.reminderPoller?.start()
  }

  /** Journal maintenance operations; undefined without an on-disk journal. @internal */
  get journalUpkeep(): JournalMaintenance | undefined {
    return this.#contracts.journalUpkeep
  }

  /** The thread coordinator; undefined on a standalone node without workers. @internal */
  get coordinator(): ThreadCoordinator | undefined {
    return this.#coordinator
  }

  /** Starts the worker threads, once the definitions are loaded. @throws {Fault} why one is not ready @internal */
  async openThreads(): Promise<void> {
    const isAlone = this.#options.cluster === undefined && this.#options.store === undefined
    const threads = this.#contracts.threads ?? (isAlone ? undefined : noThreads)
    if (threads === undefined) return
    const count = threadCount(this.#options.threads, threads.cores)
    // A cluster node needs the coordinator even without workers, to route between nodes.
    if (count === 0 && isAlone) return
    this.#coordinator = new ThreadCoordinator({
      name: this.name,
      runtime: this.runtime,
      definitions: this.definitions,
      threads,
      strict: this.#options.strict ?? false,
      latencies: this.#options.latencies,
      threadStallMs: this.#options.threadStallMs,
      threadHeapMiBMax: this.#options.threadHeapMiBMax,
      failpoint: this.#contracts.failpoint,
      visitPolicy: this.#contracts.visitPolicy,
      entities: this.entityManager,
      log: this.nodeLog,
      isLeased: !isAlone,
    })
    await this.#coordinator.open(count)
    this.#startQuarantine(this.#coordinator)
  }

  #startQuarantine(coordinator: ThreadCoordinator): void {
    const policy = readQuarantine(this.#options.quarantine)
    if (policy === undefined) return
    const watch = new QuarantineMonitor({
      host: this.runtime.host,
      workerPool: coordinator.workerPool,
      policy,
      shares: (thread) => coordinator.call(thread, 'shares', null),
      move: (path, slot) => coordinator.move(path, slot),
    })
    this.#closing = () => watch.close()
  }

  /**
   * Streams persisted events in journal order. Reads on demand, so a slow consumer affects only itself.
   * @param options filters, start position, and whether to follow new events
   * @throws {Fault} `journal-missing` `position-invalid` `filter-invalid`; `event-streams-full` `upcast-failed`
   * during iteration
   * @example
   * for await (const { actor, event, payload } of node.events({ actor: 'bank/*' })) console.log(actor, event,
   * payload)
   */
  events(options: EventOptions = {}): EventStream {
    return this.projections.events(options)
  }

  /**
   * Starts a read model that follows the journal and survives a restart: each event is applied to its state exactly once.
   * @returns it once it has its place in the journal; it has applied nothing yet, `reached()` waits for that
   * @throws {Fault} `projection-invalid` `name-invalid` `filter-invalid` `position-invalid` `projection-taken` `projections-full`
   * @throws {Fault} `projection-outdated` newer code has written its state · `journal-missing` `journal-failed`
   */
  project<S, E>(spec: ProjectionSpec<S, E>): Promise<Projection<S>> {
    return this.projections.project(spec)
  }

  /** Reconciles the message counters; `isBalanced` is false if a message is unaccounted for. */
  audit(): Audit {
    return this.runtime.audit()
  }

  /**
   * Reconciles message counters across threads, including messages in transit. Each thread is sampled at a
   * different instant. Threads that do not respond within two seconds are excluded and listed.
   */
  async auditAll(): Promise<NodeAudit> {
    const { runtime } = this
    const counters = await this.#coordinator?.books()
    return (
      counters ??
      mergeCounters([countersOf(0, runtime)], new Map(), { lostThreads: 0, silent: [], slotOf: () => 0 })
    )
  }

  /** Starts the stop's timeout, if the node has one. Idempotent. @internal */
  beginTimedStop(): Shutdown {
    return (this.#shutdown ??= new Shutdown(this))
  }

  /** Stops all roots gracefully in reverse start order, then the node. Idempotent. See the option `stopTimeoutMs`. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async #stop(): Promise<void> {
    await this.beginTimedStop().stopNode((untilMs) => {
      this.#closing()
      this.reminderPoller?.close()
      this.entityManager.stuck.close()
      this.#contracts.onStopping?.()
      return this.definitions.apps.size > 0 ? this.apps.stop(untilMs) : undefined
    })
    await this.#cluster?.close()
    this.#services.close()
    this.runtime.close()
    await this.projections.close()
    await this.sql.close()
    await this.queries.close()
    // Close the journal last, because actors may write while stopping.
    await this.#contracts.journal?.close()
    this.apps.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }
}

function optionsOf(options: string | RootOptions | undefined): RootOptions {
  return typeof options === 'object' ? options : { name: options }
}

function placeAlone(requested: PlaceRequest, path: string | undefined): Placement | Fault {
  return place(requested, { path: path ?? '', isHosted: false, threads: [], kin: [], nearSlot: 0 })
}
