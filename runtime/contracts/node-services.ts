// Interface through which handlers in any thread reach their node.
import type { Clock } from './clock.ts'
import type { HungItem, StoredAttempt, StuckFault, StuckReport } from './stuck.ts'
import type { ActorDefinition } from '../definitions/definition.ts'
import type { IndexUpdate } from './query.ts'
import type { LifecycleNotice, MoveDestination, Subscription } from '../definitions/handler-api.ts'

/** Between threads, a definition is replaced with its name. */
export type NodeRequest =
  /** Answers whether the actor is moving to a node that has the handler. */
  | {
      readonly type: 'seek-handler'
      readonly path: string
      readonly definition: string
      readonly message: string
      /** If false, it only answers whether there is such a node. */
      readonly moves: boolean
    }
  | { readonly type: 'entities'; readonly definition: string }
  | {
      readonly type: 'spawn'
      readonly definition: ActorDefinition | string
      readonly options: unknown
      readonly args: readonly unknown[]
    }
  | { readonly type: 'move'; readonly path: string; readonly to: MoveDestination }
  | { readonly type: 'admin'; readonly method: string; readonly args: readonly unknown[] }
  | { readonly type: 'join' | 'leave'; readonly group: string; readonly path: string }
  | { readonly type: 'query'; readonly definition: string; readonly query: unknown }
  | { readonly type: 'index'; readonly updates: readonly (readonly [update: IndexUpdate, version: number])[] }
  /** See `Indexer.locks`. */
  | { readonly type: 'locks'; readonly definition: string }
  /** Replaces what the node lists as an actor's stuck work. Without a report, returns those items. */
  | { readonly type: 'stuck'; readonly path: string; readonly report?: StuckReport }
  /** Answers whether the path looks like an entity's, although no running node has such a type or root. */
  | { readonly type: 'lacks-type'; readonly path: string }
  /** Answers whether the erasure of this tenant has begun. */
  | { readonly type: 'tenant-erased'; readonly tenant: string }
  /** Answers whether that app declares the schedule on some running node. */
  | { readonly type: 'is-declared'; readonly app: string; readonly path: string }
  | { readonly type: 'members'; readonly group: string }
  | {
      readonly type: 'subscribe'
      readonly path: string
      readonly name: string
      readonly subscription: Subscription
    }
  | { readonly type: 'hung'; readonly items: readonly HungItem[]; readonly ended: readonly string[] }
  | { readonly type: 'unsubscribe'; readonly path: string; readonly name: string }
  | { readonly type: 'lifecycle'; readonly notices: readonly LifecycleNotice[] }

export interface NodeServices {
  /** Registers an entity type ahead of any later message. @throws {Fault} `definition-unknown` `entity-taken` */
  registerEntity(definition: ActorDefinition, use: 'ref' | 'query'): void
  /** The definition that this thread has loaded under a name. */
  findDefinition(name: string): ActorDefinition | undefined
  /** The definition of the entity at this path, if this thread knows it. */
  findEntityType(path: string): ActorDefinition | undefined
  /** A value as another thread receives it. @throws {Fault} `payload-unencodable` `payload-too-large` `transfer-invalid` */
  readonly roundTrip: (value: unknown, attempt: string, transfer?: readonly ArrayBuffer[]) => unknown
  /** Takes a `Cell` and its `Durable`, and returns a `RoomContext`. Those types import this one. */
  openRoom(cell: never, durable: never): unknown
  /** Takes each `Cell` whose handler has returned a promise, also a read-only handler. */
  readonly hangs: { watchHandler(cell: never): void }
  /** In a worker: tells why stored work must not run in this thread. */
  readonly withheld?: { check(attempt: StoredAttempt): StuckFault | undefined }
  /** Runs a request on the main thread. */
  call(request: NodeRequest): Promise<unknown>
  /** Resolves when all code that only awaits settled promises has run. */
  drainMicrotasks(clock: Clock): Promise<void>
  /** Calls `report` instead of ending the thread if `error` is never caught. */
  tolerate(error: Error, report: () => void): void
}
