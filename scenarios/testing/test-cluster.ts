// A deterministic in-process cluster with a manual clock and an in-memory network.
import { liveServerOf } from '../../node/features/live-views/live-server.ts'
import { AddressBook } from '../../node/cluster/discovery/address-book.ts'
import { Cluster } from '../../node/cluster/cluster.ts'
import { Definitions } from '../../node/platform/modules/definitions.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { ManualClock } from './manual-clock.ts'
import { MemoryThreads } from './memory-threads.ts'
import { MemoryNetwork } from '../../transports/memory/memory-network.ts'
import { Node } from '../../node/node.ts'
import { NodeStorage } from './disk/node-storage.ts'
import { runThread } from '../../node/worker-thread.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { serveAdminCommands } from '../../node/commands/node-command-server.ts'
import { threadEpochs } from '../../node/hosting/directory/cluster-directory.ts'
import { ThreadClock } from './thread-clock.ts'
import { preload } from './preload.ts'
import { simulatedServices } from './simulated-service.ts'
import { processClock } from './process-context.ts'
import type { App } from '../../node/apps/app.ts'
import type { ClusterDeps } from '../../node/cluster/cluster-deps.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { CrashDisk } from './disk/crash-disk.ts'
import type { Journal } from '../../runtime/contracts/journal.ts'
import type { NodeUsage } from '../../runtime/contracts/usage.ts'
import type { PipeShape } from '../../transports/memory/memory-stream-pipe.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { NodeKind } from '../../runtime/contracts/transport.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { VisitPolicy } from '../../node/hosting/visits/visit-policy.ts'

/** Node startup timeout, in virtual time. */
const startMsMax = 120_000

export interface TestClusterOptions {
  /** The same seed gives the same run. Default 1. */
  readonly seed?: string | number
  /** Link characteristics. Default 1 ms each way. */
  readonly shape?: PipeShape
  /** Overrides `shape` for one direction of a link. */
  readonly shapeOf?: (from: string, to: string) => PipeShape | undefined
  /** A node's clock rate. Default: synchronized with the cluster clock. */
  readonly speedOf?: (name: string) => number | undefined
  /** Called for each thread's runtime before it runs anything. */
  readonly opened?: (process: ClusterProcess, runtime: Runtime) => void
  /** `memory` (default) is lossless; `disk` is the real journal on a disk that crashes with its node. */
  readonly journal?: 'memory' | 'disk'
  /** Wraps the journal of each process. */
  readonly recorded?: (node: string, journal: Journal) => Journal
  /** Connects each process to a shared database, in place of its journal and council. @internal */
  readonly store?: (process: StoreProcess) => StoreConnection
}

/** @internal */
export interface StoreProcess {
  readonly name: string
  readonly peer: string
  readonly clock: Clock
  readonly random: Random
}

/** @internal */
export interface StoreConnection {
  readonly journal: Journal
  readonly openCouncil: NonNullable<ClusterDeps['openCouncil']>
  attach(cluster: Cluster): void
}

export interface ClusterProcess {
  /** `n2.3` is an incarnation of n2 and the third process started in the cluster. */
  readonly label: string
  /** Undefined until the node is up. */
  cluster(): Cluster | undefined
  /** The cluster epoch of a hosted path; 0 if it is not hosted here. */
  epochOf(path: string): number
}

export interface ClusterNodeOptions {
  /** Modules that the node loads. */
  readonly load?: readonly string[]
  /** Apps that run on the node's main thread. */
  readonly apps?: readonly App[]
  /** The configuration of each loaded app, by its name. */
  readonly config?: Readonly<Record<string, unknown>>
  /** Default `trusted`; the first node is `initial`. */
  readonly kind?: NodeKind
  /** Seed node names. Default: all other nodes started so far. */
  readonly seeds?: readonly string[]
  readonly labels?: readonly string[]
  /** Journal replicas on other nodes. Default 1. */
  readonly mirrors?: number
  /** Default `memory/NAME`. Without any, the node can only dial. */
  readonly addresses?: readonly string[]
  /** Default 1,200. */
  readonly leaseMs?: number
  readonly mesh?: ClusterDeps['mesh']
  /** Default true. A node without a journal hosts no durable actors or replicas. */
  readonly hasJournal?: boolean
  /** Reports process load. Default: none. */
  readonly usage?: () => NodeUsage
  readonly strict?: boolean
  /** Worker threads, which share the cluster's clock; default none. */
  readonly threads?: number
  /** The node counts as started once this resolves, even if its apps are still starting. @internal */
  readonly startBlocked?: Promise<void> | undefined
  /** The format level of the cluster that this node creates. Default: the newest. @internal */
  readonly foundingLevel?: number
  /** Refuses a durable type that no app lists, as a service does. @internal */
  readonly requiresListing?: boolean
  /** @internal */
  readonly visitPolicy?: VisitPolicy | undefined
  /** Called at each step of a node move that this node executes. */
  readonly failpoint?: ClusterDeps['failpoint']
}

/** One process of one node. */
export interface ClusterNode {
  readonly name: string
  /** Unique within the cluster. */
  readonly label: string
  readonly node: Node
  readonly clock: ThreadClock
  readonly cluster: Cluster
  /** Its worker threads. */
  readonly threads: MemoryThreads
}

/** A process that has loaded its definitions but not yet joined. */
interface Booted {
  readonly name: string
  readonly label: string
  readonly options: ClusterNodeOptions
  readonly node: Node
  readonly clock: ThreadClock
  readonly threads: MemoryThreads
  readonly random: Random
  readonly storage: NodeStorage
  readonly founds: boolean
  readonly store: StoreConnection | undefined
}

export class TestCluster implements AsyncDisposable {
  readonly clock: ManualClock = new ManualClock({ stepsMax: 3_000_000 })
  readonly network: MemoryNetwork
  readonly #random: Random
  readonly #storage = new Map<string, NodeStorage>()
  readonly #running = new Map<string, ClusterNode>()
  /** Cached by module list. */
  readonly #definitions = new Map<string, Definitions>()
  /** A killed node does not remove its own. */
  readonly #appFolders = new DisposableStack()
  #starts = 0
  readonly #starting: Promise<unknown>[] = []
  /** Uncaught exceptions from all nodes. */
  readonly thrown: unknown[] = []

  readonly #options: TestClusterOptions

  constructor(options: TestClusterOptions = {}) {
    const { seed = 1, shape = { latencyMs: 1 }, shapeOf = () => undefined } = options
    this.#options = options
    this.#random = seededRandom(seed)
    const random = this.#random.fork('network')
    this.network = new MemoryNetwork({ clock: this.clock, random, shape, shapeOf })
  }

  /** Includes stopped nodes. */
  get names(): string[] {
    return [...this.#storage.keys()]
  }

  get running(): ClusterNode[] {
    return [...this.#running.values()]
  }

  node(name: string): ClusterNode {
    const found = this.#running.get(name)
    invariant(found !== undefined, 'The requested node is not running')
    return found
  }

  /**
   * Preloads a module list. Imports take real time, so preloading keeps a run deterministic if nodes start while
   * the clock is advancing.
   */
  async load(files: readonly string[]): Promise<Definitions> {
    const known = this.#definitions.get(files.join('\n'))
    if (known !== undefined) return known
    const definitions = new Definitions()
    for (const file of files) await definitions.load(file)
    this.#definitions.set(files.join('\n'), definitions)
    return definitions
  }

  /** Resolves when the apps have started that `startBlocked` has left starting. @internal */
  appsStarted(): Promise<unknown> {
    return Promise.all(this.#starting)
  }

  /** A node's current disk; each crash replaces the object. */
  diskOf(name: string): CrashDisk | undefined {
    return this.#storage.get(name)?.disk
  }

  /** A node's persistent storage. */
  remainsOf(name: string): NodeStorage | undefined {
    return this.#storage.get(name)
  }

  /** Starts nodes sequentially. The first node creates the cluster. */
  async startAll(names: readonly string[], options: ClusterNodeOptions = {}): Promise<ClusterNode[]> {
    const nodes: ClusterNode[] = []
    for (const name of names) nodes.push(await this.start(name, options))
    return nodes
  }

  /** Starts a process of a node; it is up when this resolves. */
  async start(name: string, options: ClusterNodeOptions = {}): Promise<ClusterNode> {
    // Imports take real time, so finish them before advancing the clock.
    await this.load(options.load ?? [])
    return await this.through(this.begin(name, options))
  }

  /** Like `start`, but the caller advances the clock. @throws {Fault} those of `Cluster.open` */
  async begin(name: string, options: ClusterNodeOptions = {}): Promise<ClusterNode> {
    const speed = this.#options.speedOf?.(name)
    const clock = new ThreadClock(this.clock, (thrown) => this.thrown.push(thrown), speed)
    try {
      return await this.#join(await this.#boot(name, clock, options))
    } catch (fault) {
      // Release the resources of the failed process.
      this.#crash(name, clock)
      throw fault
    }
  }

  /** Simulates power loss; unsynced data may be lost. */
  kill(name: string): void {
    const { clock } = this.node(name)
    this.#running.delete(name)
    this.#crash(name, clock)
  }

  /** Shuts a node down gracefully and ends its process. The caller advances the clock. */
  async stop(name: string): Promise<void> {
    const { node, clock } = this.node(name)
    this.#running.delete(name)
    try {
      const service = simulatedServices.get(node)
      if (service !== undefined) {
        await node.beginTimedStop().stopService(service)
        service.close()
      }
      await node.stop()
    } finally {
      this.#crash(name, clock)
    }
  }

  /** Pauses a process, like SIGSTOP. */
  freeze(name: string): void {
    this.node(name).clock.freeze()
    this.network.stop(this.peerOf(name))
  }

  thaw(name: string): void {
    this.node(name).clock.thaw()
    this.network.resume(this.peerOf(name))
  }

  /** Partitions nodes from `others`. @returns a function that heals the partition */
  cutOff(
    names: readonly string[],
    flavour: 'drop' | 'reset' = 'drop',
    others: readonly string[] = this.names.filter((name) => !names.includes(name)),
  ): () => void {
    const peersOf = (of: readonly string[]): string[] => of.map((name) => this.peerOf(name))
    return this.network.partition({ from: peersOf(names), to: peersOf(others), flavour })
  }

  /** Replaces a stopped node's disk, so it restarts with a new identity under the same name. */
  reformat(name: string): void {
    this.#storage.set(name, this.#storageOf(name).replaced())
  }

  peerOf(name: string): string {
    return this.#storage.get(name)?.peer ?? name
  }

  advance(ms: number): Promise<void> {
    return this.clock.advance(ms)
  }

  /** Advances alarm by alarm until the work completes. */
  async through<T>(work: Promise<T>, msMax: number = startMsMax): Promise<T> {
    let isOver = false
    const over = work.finally(() => {
      isOver = true
    })
    over.catch(() => undefined)
    await this.clock.settle()
    const lastMs = this.clock.now() + msMax
    while (!isOver && this.clock.nextAlarmMs <= lastMs)
      await this.clock.advance(Math.max(0, this.clock.nextAlarmMs - this.clock.now()))
    if (!isOver)
      throw new Error(`The awaited work did not complete within ${msMax / 1_000} s of virtual time`)
    return await over
  }

  /** Advances until the condition holds. */
  async until(condition: () => boolean, msMax: number = startMsMax): Promise<void> {
    await this.clock.settle()
    const lastMs = this.clock.now() + msMax
    while (!condition() && this.clock.nextAlarmMs <= lastMs)
      await this.clock.advance(Math.max(0, this.clock.nextAlarmMs - this.clock.now()))
    invariant(condition(), 'Timed out waiting for a condition')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { clock } of this.running) clock.thaw()
    const ends = this.running.map(({ node }) => node.stop())
    await this.through(Promise.all(ends)).finally(() => this.#appFolders.dispose())
  }

  #crash(name: string, clock: ThreadClock): void {
    this.network.crash(this.peerOf(name))
    clock.silence()
    this.#storage.get(name)?.crash(this.#random.fork(`fall ${this.#starts}`))
  }

  async #boot(name: string, clock: ThreadClock, options: ClusterNodeOptions): Promise<Booted> {
    const founds = this.names.every((other) => other === name)
    const storage = this.#storageOf(name)
    const random = this.#random.fork(`${name} ${++this.#starts}`)
    const label = `${name}.${this.#starts}`
    const own = (): ClusterNode | undefined => this.running.find((one) => one.label === label)
    const epochOf = (path: string): number =>
      Math.floor((node.coordinator?.directory.homes.under(path)?.epoch ?? 0) / threadEpochs)
    const process = { label, cluster: () => own()?.cluster, epochOf }
    const { load = [], config = {}, strict = true, threads: count = 0 } = options
    const settings = { name, load, config, strict, threads: count, cluster: { folder: name } }
    const threads = new MemoryThreads({
      clock,
      random: random.fork('threads'),
      run: (inside, contracts) =>
        runThread(inside, {
          ...contracts,
          shuffle: contracts.random.fork('order'),
          definitions: node.definitions,
          opened: ({ endpoint }) => this.#options.opened?.(process, endpoint.runtime),
        }),
    })
    const shuffle = random.fork('order')
    const store = this.#options.store?.({ name, peer: storage.peer, clock, random })
    const kept = store?.journal ?? (await storage.begin(clock))
    const journal = this.#options.recorded?.(name, kept) ?? kept
    const { hasJournal = true, visitPolicy } = options
    const contracts = { clock, random, shuffle, threads, visitPolicy, ...(hasJournal ? { journal } : {}) }
    preload()
    const node = new Node(settings, contracts)
    node.definitions.acceptsCopies = true
    node.definitions.adopt(await this.load(load))
    for (const app of options.apps ?? []) await node.definitions.addApp(app)
    this.#options.opened?.(process, node.runtime)
    return { name, label, options, node, clock, threads, random, storage, founds, store }
  }

  async #join({
    name,
    label,
    options,
    node,
    clock,
    threads,
    random,
    storage,
    founds,
    store,
  }: Booted): Promise<ClusterNode> {
    const hasApps = node.definitions.apps.size > 0
    if (options.requiresListing === true) node.requireListedTypes()
    if (hasApps) await this.#appFolders.adopt(node.apps, (apps) => apps.close()).prepare()
    await node.openThreads()
    const { coordinator } = node
    invariant(coordinator !== undefined, 'A cluster node has no thread coordinator')
    const seeds = options.seeds ?? [...this.#storage.keys()].filter((other) => other !== name)
    const kind = options.kind ?? (founds ? 'initial' : 'trusted')
    const cluster = await Cluster.open({
      name,
      cluster: 'test',
      kind,
      labels: options.labels ?? [],
      mirrors: options.mirrors,
      leaseMs: options.leaseMs,
      foundingLevel: options.foundingLevel,
      journalProblem: () => storage.checkWrites(),
      syncTimes: storage.syncTimes,
      mesh: options.mesh,
      ...(options.usage === undefined ? {} : { usage: options.usage }),
      ...(options.failpoint === undefined ? {} : { failpoint: options.failpoint }),
      runtime: node.runtime,
      coordinator,
      definitions: node.definitions,
      clock,
      random: random.fork('cluster'),
      transport: this.network.node(storage.peer, {
        kind,
        addresses: options.addresses ?? [`memory/${name}`],
      }),
      storage: { disk: storage.disk, folder: 'council' },
      book: new AddressBook(storage.files, 'peers'),
      seeds: seeds.map((seed) => ({ addresses: [`memory/${seed}`] })),
      founds,
      entityManager: node.entityManager,
      ...(store && { kind: 'trusted', openCouncil: store.openCouncil, seeds: [], founds: true }),
    })
    store?.attach(cluster)
    node.enter(cluster, liveServerOf)
    serveAdminCommands(node, cluster)
    if (hasApps) {
      const starting = processClock.run(clock, async () => {
        await node.apps.start()
        node.listedTypes?.enforce(node.entityManager.register.names)
      })
      await (options.startBlocked === undefined ? starting : Promise.race([starting, options.startBlocked]))
      this.#starting.push(starting.catch((error: unknown) => void this.thrown.push(error)))
    }
    const started = { name, label, node, clock, cluster, threads }
    this.#running.set(name, started)
    return started
  }

  #storageOf(name: string): NodeStorage {
    const storage = this.#storage.get(name) ?? new NodeStorage(name, this.#options.journal ?? 'memory')
    this.#storage.set(name, storage)
    return storage
  }
}
