// The type of `node.admin`, and a facade that loads its implementation on first use.
import { checkAdminCall } from '../../runtime/cell/tenants/node-requests.ts'
import { inAllTenants, withScope } from '../../runtime/cell/tenants/scope.ts'
import { linesOfPages } from '../../runtime/durable/self-node.ts'
import type { Erased } from './built-in/entities/erase.ts'
import type {
  ActorPage,
  ActorQuery,
  ActorStatistics,
  HotspotQuery,
  Hotspots,
  NodeLatencies,
  NodeReport,
  NodeStatistics,
  RouteLine,
} from './admin/statistics/statistics.ts'
import type { Guard } from './admin/repair/guards.ts'
import type { ThreadProfile } from './admin/repair/profile.ts'
import type { RunningMessage } from './admin/repair/running-message.ts'
import type { ActorStatus } from '../../runtime/cell/diagnostics/inspect.ts'
import type { FaultRecord } from '../../runtime/faults/fault.ts'
import type { Moved } from './built-in/placement/move-result.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { ErasedTenant } from './built-in/tenants/erase.ts'
import type { TenantLine, TenantPage } from './built-in/tenants/export.ts'

/** A path or a ref. */
export type ActorTarget = string | { readonly path: string }

export interface ActorOutcome {
  readonly path: string
  readonly status: ActorStatus
}

export interface DrainOutcome {
  readonly moved: number
  /** The number of roots that remain, and the first few with the reason. */
  readonly roots: number
  readonly staying: readonly { readonly path: string; readonly fault: FaultRecord | null }[]
}

/** Statistics and operator actions for the whole cluster. Actions throw the faults of the commands of the same name. */
export interface NodeAdmin {
  /** Reads this node's counters, in time proportional to its number of actors. */
  statistics(): Promise<NodeStatistics>
  /** Reads this node's latency histograms and operation outcomes, in time proportional to its number of definitions. */
  latencies(): Promise<NodeLatencies>
  /** Reads every member's counters. Without a cluster the list has this node only. */
  nodes(): Promise<NodeReport[]>
  /** Lists running actors. @throws {Fault} `argument-invalid` `node-unknown` */
  actors(query?: ActorQuery): Promise<ActorPage>
  /** This node's actors that stand out in load, failures or state size since the previous call, and its pools. */
  hotspots(query?: HotspotQuery): Promise<Hotspots>
  /** Samples this node's threads for half a second. A thread that is blocked throughout is left out. */
  profile(kind: ThreadProfile['kind']): Promise<ThreadProfile>
  /**
   * Replaces this node's circuit breakers and concurrency limits. They end after `leaseMs` unless they are set again.
   * Returns the definitions whose messages were refused or delayed since the previous call.
   */
  guard(guards: readonly Guard[], leaseMs: number): Promise<string[]>
  /**
   * The message that an actor on this node is awaiting in a handler.
   * @param options `kill` is the `id` of an earlier result: if that message still runs, the actor is killed
   */
  runningMessage(
    actor: ActorTarget,
    options?: { readonly kill?: string },
  ): Promise<RunningMessage | undefined>
  /** Undefined if no responding node runs the actor. Does not activate an entity. */
  actor(actor: ActorTarget): Promise<ActorStatistics | undefined>
  /** Restarts an actor after its current message, so a handler must not await its own restart. */
  restart(actor: ActorTarget, options?: { readonly timeoutMs?: number }): Promise<ActorOutcome>
  /** Ends the current incarnation without waiting for its handler. Its supervisor decides what follows. */
  kill(actor: ActorTarget): Promise<void>
  /** Stops an actor permanently, after its queued messages. */
  stop(actor: ActorTarget): Promise<void>
  suspend(actor: ActorTarget): Promise<ActorOutcome>
  resume(actor: ActorTarget): Promise<ActorOutcome>
  /**
   * Moves a root to a node, or to a thread of its current node.
   * @param options with `keepsTasks`, a task that is not declared interruptible fails the move with `move-busy`
   */
  move(
    actor: ActorTarget,
    to: { readonly node: string } | { readonly thread: number },
    options?: { readonly timeoutMs?: number; readonly dryRun?: boolean; readonly keepsTasks?: boolean },
  ): Promise<Moved>
  /**
   * Kills an actor and removes its records, and those of its descendants, from every node or from the store.
   * @param options `status` only reports the last erasure; `retired` names former nodes whose disks are destroyed;
   * `timeoutMs` limits the wait for other nodes, default one minute
   * @throws {Fault} `actor-unknown` `records-unavailable` `erase-incomplete` `erasure-unknown` `journal-missing`
   */
  erase(
    actor: ActorTarget,
    options?: {
      readonly status?: boolean
      readonly children?: boolean
      readonly retired?: readonly string[]
      readonly timeoutMs?: number
    },
  ): Promise<Erased>
  /** The current states of a tenant's entities and runs. Code in a tenant may export only that tenant. */
  exportTenant(tenant: string): AsyncIterable<TenantLine>
  /** What `exportTenant` reads, also from another thread. @internal */
  exportTenantPage(tenant: string, after: string | undefined): Promise<TenantPage>
  /** Erases a tenant's entities, runs and tokens. It finishes through crashes. Code in a tenant may erase only that tenant. */
  eraseTenant(tenant: string): Promise<ErasedTenant>
  /** The path from this node to each other member. @throws {Fault} `cluster-missing` */
  routes(): Promise<readonly RouteLine[]>
  /** Moves all roots off a node and stops placing new ones there. `undo` makes it accept roots again, and with `untilRestart` its next start does. */
  drain(
    node: string,
    options?: {
      readonly undo?: boolean
      readonly noMove?: boolean
      readonly dryRun?: boolean
      readonly untilRestart?: boolean
    },
  ): Promise<DrainOutcome>
}

export function lazyAdmin(hostOf: () => Host, load: () => Promise<NodeAdmin>): NodeAdmin {
  let loading: Promise<NodeAdmin> | undefined
  const lazy =
    <M extends Exclude<keyof NodeAdmin, 'exportTenant'>>(method: M) =>
    async (...args: Parameters<NodeAdmin[M]>): Promise<never> => {
      const host = hostOf()
      if (host.tenancy !== undefined) checkAdminCall(host.tenancy, method, args)
      const admin = await (loading ??= load())
      return (await inAllTenants(host, () => Reflect.apply(admin[method], admin, args) as unknown)) as never
    }
  const exportTenantPage = lazy('exportTenantPage')
  return {
    statistics: lazy('statistics'),
    latencies: lazy('latencies'),
    nodes: lazy('nodes'),
    actors: lazy('actors'),
    hotspots: lazy('hotspots'),
    profile: lazy('profile'),
    guard: lazy('guard'),
    runningMessage: lazy('runningMessage'),
    actor: lazy('actor'),
    restart: lazy('restart'),
    kill: lazy('kill'),
    stop: lazy('stop'),
    suspend: lazy('suspend'),
    resume: lazy('resume'),
    move: lazy('move'),
    erase: lazy('erase'),
    eraseTenant: lazy('eraseTenant'),
    routes: lazy('routes'),
    drain: lazy('drain'),
    exportTenantPage,
    exportTenant(tenant) {
      // A generator runs in the context of its reader.
      const scope = hostOf().tenancy?.scope
      return linesOfPages((after) => withScope(scope, () => exportTenantPage(tenant, after)))
    },
  }
}

/** A simulation sets `createAdmin`, because even the import of a loaded module takes real time. */
export const preloadedAdmin: { createAdmin?: (node: never) => NodeAdmin } = {}
