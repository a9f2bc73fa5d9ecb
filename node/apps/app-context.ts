// What an app's hooks, routes and commands receive on the main thread.
import type { AppClock } from '../platform/app-clock.ts'
import type { Log, Ref, RefOf } from '../../runtime/definitions/actor.ts'
import type { AppNode } from './app-node.ts'
import type { AccessRequest, AuditEntry, Caller, Roles } from '../commands/framework/access.ts'
import type { AppSettings } from '../hosting/threads/app-settings.ts'
import type { ClusterView } from './toolkit/cluster-view.ts'
import type { Peers } from './toolkit/peers.ts'
import type { CallOptions } from '../commands/runner.ts'

export interface AppJournal {
  /** Rewrites this node's journal so that deleted and replaced records are no longer in its files. */
  eraseDeleted(): Promise<void>
  /**
   * A folder, which the app creates, for files that never change. Backups include those with hexadecimal names; mirrors
   * and exports do not. Undefined if the journal has no folder.
   */
  readonly filesDir?: string | undefined
}

export interface AppContext<C = unknown, S = unknown> extends AppSettings<C> {
  readonly name: string
  readonly node: AppNode
  /** What `start` returned. */
  readonly state: S
  readonly log: Log
  /** The node's clock, which is virtual on a test node. */
  readonly clock: AppClock
  /** Aborts when the app stops. */
  readonly signal: AbortSignal
  readonly cluster: ClusterView
  readonly peers: Peers
  readonly roles: Roles
  /** Undefined unless this node has a journal on its disk. */
  readonly journal: AppJournal | undefined
  /** What the `start` hook of another app returned. List that app in `requires`. @throws {Fault} `app-unknown` */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller names the state's type
  stateOf<T = unknown>(name: string): AppContext<unknown, T>['state']
  /**
   * Runs `work` after each pause of `intervalMs`, until the app stops or `signal` aborts. Runs never overlap. A
   * failure is logged as "Cannot WHAT", once until it changes.
   * A node that holds its work does not run it.
   * @throws {Fault} `timeout-invalid`
   */
  every(intervalMs: number, what: string, work: () => unknown, signal?: AbortSignal): void
  /** Like `every`, but also while the node holds its work. It is for work without outside effects, such as refreshing a cache. */
  upkeep(intervalMs: number, what: string, work: () => unknown, signal?: AbortSignal): void
  /** The ref of a path, typed by a definition. A key of `perNode` gives this node's actor. */
  ref<D = undefined>(path: string): D extends undefined ? Ref : RefOf<D>
  /** Runs a built-in command or one of any app. */
  call<T = unknown>(name: string, input?: object, options?: CallOptions): Promise<T>
  stream<T = unknown>(name: string, input?: object, options?: CallOptions): AsyncIterable<T>
  audit(entry: AuditEntry): void
  /** @throws {Fault} `auth-required` `access-denied` */
  authorize(caller: Caller, request: AccessRequest): Promise<void>
}
