// What a command receives besides its input, and the parts of a node that commands use.
import { OutboundHandler } from '../../../transports/routing/outbound.ts'
import type { WorkHold } from '../../features/work-hold.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { JournalMaintenance } from '../../journal/maintenance/maintenance.ts'
import type { Operator } from '../../features/operator.ts'
import type { LazyQueries } from '../../features/queries/index.ts'
import type { Projections } from '../../features/projections/projections.ts'
import type { Ref } from '../../../runtime/definitions/actor.ts'
import type { Disk, DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { EntityManager } from '../../hosting/entities/entity-manager.ts'
import type { RootOptions } from '../../node-options.ts'
import type { NodeAudit } from '../../hosting/threads/message-counters.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'
import type { AnySignature } from './signature.ts'
import type { AppMove, NameResolver } from '../../platform/modules/loadable-app.ts'
import type { LazySql } from '../../features/sql/index.ts'

export interface CommandContext {
  /** Aborted when the caller cancels. */
  readonly signal: AbortSignal
  readonly progress?: ((done: number, all: number) => void) | undefined
  /** The request came from another node and must not be forwarded. */
  readonly isRemote?: boolean
  /** Rejects unless the caller may use that actor, for a command that finds its actors itself. Default action: its own. */
  readonly authorizePath?: (path: string, action?: string) => Promise<void>
  /** For files that the command names; default the machine's disk. */
  readonly disk?: DurableDisk
}

export interface MainContext extends CommandContext {
  readonly node: CommandNode
}

/** For a command that is routed to threads. */
export interface RoutedContext extends CommandContext {
  readonly local: ThreadContext
}

export interface ConsoleContext extends CommandContext {
  readonly shell: Shell
}

/** What a command may use of the console that runs it. */
export interface Shell {
  readonly disk: Disk
  readonly commands: readonly AnySignature[]
  /** Runs the lines of a script up to the first that fails; returns how many ran. */
  runScript(file: string, lines: readonly string[], signal: AbortSignal): Promise<number>
  /** Makes the console end after this command. */
  leave(): void
}

/** The part of `Node` that commands use in the main thread. */
export interface CommandNode extends ThreadContext {
  readonly cluster: Cluster | undefined
  readonly coordinator: ThreadCoordinator | undefined
  readonly entityManager: EntityManager
  readonly queries: LazyQueries
  readonly sql: LazySql
  readonly projections: Projections
  readonly workHold: WorkHold | undefined
  readonly apps: {
    readonly beforeErasure: ((path: string) => Promise<void>) | undefined
    readonly tenants?:
      | { exists(tenant: string): Promise<boolean>; isErased(tenant: string): Promise<boolean> }
      | undefined
    readonly nameResolvers: readonly NameResolver[]
    moveOwn(move: AppMove): Promise<boolean>
    eraseCopies(path: string, isSubtree: boolean): Promise<boolean>
  }
  find(path: string): Ref | undefined
  load(file: string): Promise<string[]>
  auditAll(): Promise<NodeAudit>
  spawnRoot(request: {
    readonly definition: unknown
    readonly options: RootOptions
    readonly args: readonly unknown[]
  }): Promise<LocalRef>
}

/** One thread of a node. */
export interface ThreadContext {
  readonly name: string
  readonly runtime: Runtime
  readonly definitions: Definitions
  readonly operator: Operator
  /** Main thread only. */
  readonly projections?: Projections
  /** Main thread only. */
  readonly entityManager?: EntityManager
  /** Journal maintenance; undefined for in-memory journals and in worker threads. */
  readonly journalUpkeep?: JournalMaintenance | undefined
}

/** Whether an actor may exist at the path, or would be activated by a message. For a remote path only the root is checked. */
export async function mayExist({ runtime }: ThreadContext, path: string): Promise<boolean> {
  if ((runtime.cellAt(path) ?? runtime.host.services?.findEntityType(path)) !== undefined) return true
  const { remoting: elsewhere } = runtime.host
  if (!(elsewhere instanceof OutboundHandler)) return false
  return await new Promise((resolve) => elsewhere.router.resolve(path, (home) => resolve(home !== undefined)))
}
