// Options for starting a node and spawning roots, and the node's injectable dependencies.
import type { ClusterPlace, SpawnOptions } from '../runtime/definitions/actor.ts'
import type { IndexDatabase } from './features/queries/index.ts'
import type { Journal } from '../runtime/contracts/journal.ts'
import type { JournalMaintenance } from './journal/maintenance/maintenance.ts'
import type { LogOptions } from './platform/logging/node-log.ts'
import type { Clock } from '../runtime/contracts/clock.ts'
import type { Random } from '../runtime/contracts/random.ts'
import type { Threads } from '../runtime/contracts/threads.ts'
import type { ClusterOptions } from './cluster/cluster-options.ts'
import type { LossPolicy } from '../runtime/cluster/state/home.ts'
import type { QuarantinePolicy } from './hosting/thread-placement/quarantine-policy.ts'
import type { MoveStep } from './hosting/root-moves/thread/mover.ts'
import type { Place } from './hosting/thread-placement/place.ts'
import type { StoreOptions } from './store-options.ts'
import type { VisitPolicy } from './hosting/visits/visit-policy.ts'

/** How to start a node. */
export interface NodeOptions {
  /** One path segment; default `local`, or a random name with `store`. Prefixes the paths of anonymous roots. */
  readonly name?: string
  /** Modules whose exported definitions can be spawned by name. */
  readonly load?: readonly string[]
  /** Apps to start: built-in names, module paths, or results of `defineApp`, which run on the main thread only. */
  readonly apps?: readonly (string | { readonly name: string; readonly spec: object })[]
  /** The configuration of each app, by its name. */
  readonly config?: Readonly<Record<string, unknown>>
  /** Where each dotted key of `config` was set, for error messages. */
  readonly configSources?: Readonly<Record<string, string>>
  /** Folder for the apps' files and, unless `journal` is given, the journal. */
  readonly data?: string
  /**
   * Validates, copies and freezes payloads, so that code that works locally also works across threads and hosts. Default
   * false. Consoles and test nodes turn it on.
   */
  readonly strict?: boolean
  /**
   * Starts no stored timer, schedule, step or reliable message, and refuses users' changes. Reads and operators' messages
   * are answered. The node connects only to nodes that hold their work too. Default false.
   */
  readonly holdWork?: boolean
  /**
   * How long the replaced states of entities without events are kept, for `revert` and their history. Default: not
   * kept. Expired states are deleted once an hour, without activating their entities. If you remove the option, an
   * entity on disk keeps its past states until it changes again.
   */
  readonly historyKeepMs?: number
  /** Time every handler for `admin.latencies()`, at two clock reads per message. Default false; true in a service. */
  readonly latencies?: boolean
  /**
   * Number of worker threads, 0 to 63, or `auto` for cores minus one (at least one). Default 0. Workers host the
   * definitions from `load`; all others run on the main thread. The memory between threads grows with the square of
   * their number.
   */
  readonly threads?: number | 'auto'
  /**
   * How long a thread may stall before it is replaced, in milliseconds; minimum 100, default 1,000. The minimum allows
   * for garbage collection, and the maximum is one day.
   */
  readonly threadStallMs?: number
  /**
   * How long `stop()` may take, in milliseconds. Running handlers, workflow steps and streams get that time to finish,
   * also when their shard moves. From one second to one hour. In a cluster the default is 25 s.
   * Otherwise each stage of a stop has a fixed limit of 4 to 10 s.
   */
  readonly stopTimeoutMs?: number
  /**
   * Live heap and buffer memory at which a thread is replaced, in MiB; minimum 64, default 2,048. It is capped by
   * `--max-old-space-size` and by the node's memory budget.
   */
  readonly threadHeapMiBMax?: number
  /**
   * Maximum active entities across all types, 1 to 10,000,000; default 1,000,000. The default needs 0.6 to 1.7 GB with
   * small states.
   */
  readonly residentMax?: number
  /** Journal folder, created if missing. Required for durable actors. */
  readonly journal?: string
  /**
   * When to move a CPU-heavy root to a quarantine thread; default never. `{ cpuShare, forMs }` is a share of a thread
   * from 0.1 to 1, and a time from one second to one day.
   */
  readonly quarantine?: QuarantinePolicy
  /** Level and sink of the log, or false for none. `startNode` logs to stderr by default; a test node is silent. */
  readonly log?: LogOptions | false
  /** The cluster to found, join or rejoin. If omitted, the node is standalone. */
  readonly cluster?: ClusterOptions
  /** A PostgreSQL database, or its URL, that holds the journal and coordinates the cluster. Replaces `journal` and `cluster`. */
  readonly store?: string | StoreOptions
}

/** Spawn options with placement and failover settings. */
export interface RootOptions extends SpawnOptions {
  /** Placement; default `auto`, the least loaded thread of this node. Children run with their root. */
  readonly place?: Place | ClusterPlace
  /**
   * Node-loss policy: `rehome` restarts it on another node · `wait` waits for a node of the same name · `stop`
   * releases its name. Default `rehome`, or `stop` for temporary roots. A durable root fails over to a node with
   * its records.
   */
  readonly onNodeLoss?: LossPolicy
  /** Makes it a cluster singleton: spawning it again returns the existing ref. Default false. */
  readonly isSingleton?: boolean
}

/** Platform dependencies, which tests and the simulator replace. */
export interface NodeContracts {
  readonly clock: Clock
  readonly random: Random
  /** Randomizes the scheduling order from a seed. */
  readonly shuffle?: Random
  /** Storage for durable actors. The node closes it on stop. */
  readonly journal?: Journal
  /** Maintenance operations on the journal. */
  readonly journalUpkeep?: JournalMaintenance
  /** Keeps earlier releases out of the journal. Returns whether one has written to it with other defaults. */
  upgradeJournal?(): Promise<boolean>
  /** Keeps a node without a cluster at this level, instead of the newest. */
  readonly formatLevel?: number
  /** See `IdSecret`. In a cluster, the cluster's replaces it. */
  readonly idSecret?: string
  /** Where a shared journal's indexes are. */
  readonly indexDatabase?: IndexDatabase
  /** The memory for the cached index rows of one type. Default 16 MiB. */
  readonly cachedRowBytesMax?: number | undefined
  /** The journal is reached through the trusted nodes, and so only after this node has joined them. */
  readonly isJournalRemote?: boolean
  /** See `AppSettings.clusterKey`. */
  readonly clusterKey?: string
  /** See `Node.storeEnvironment`. */
  readonly storeEnvironment?: Readonly<Record<string, string>>
  /** Called when the node begins to stop. */
  readonly onStopping?: () => void
  /** Creates worker threads. */
  readonly threads?: Threads
  /** For tests: called at each step of each move in the main thread. */
  readonly failpoint?: (thread: number, step: MoveStep, rootPath: string) => void
  /** Lets a simulation visit entities from its first ask. */
  readonly visitPolicy?: VisitPolicy | undefined
}
