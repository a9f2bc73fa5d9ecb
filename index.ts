// The public API of Troupe.
/// <reference lib="es2024.promise" preserve="true" />
export { defineActor } from './runtime/definitions/definition.ts'
export { defineEntity } from './runtime/definitions/entity.ts'
export type { Connection, ConnectionOptions, Disconnection } from './runtime/definitions/connections.ts'
export type { EntitySelf, EntitySpec, Immutable } from './runtime/definitions/entity.ts'
export { defineTypedActor } from './runtime/definitions/typed-actor.ts'
export { Fault } from './runtime/faults/fault-class.ts'
export { formatLevels, requireFormatLevel } from './runtime/contracts/format-level.ts'
export { isOutage } from './runtime/protocol/outage.ts'
export { Node } from './node/node.ts'
export { startNode } from './node/start-node.ts'
export { defineSupervisor } from './supervisors/define-supervisor.ts'
export type {
  ActorSpec,
  AnyProtocol,
  AskOptions,
  ClusterPlace,
  DeadlineOptions,
  Definition,
  DefinitionProtocol,
  GroupNotice,
  Groups,
  Handlers,
  HistoryOptions,
  HistoryPage,
  InterceptedCall,
  Interceptor,
  Log,
  MailboxOptions,
  MessageOptions,
  NodeAccess,
  OfferOptions,
  Overflow,
  Protocol,
  ProtocolOf,
  ProtocolShape,
  Ref,
  RefOf,
  RetryOptions,
  RootSpawnOptions,
  Self,
  SpawnOptions,
  StartOptions,
  StreamOptions,
  TellOptions,
  TimerOptions,
  Viewer,
} from './runtime/definitions/actor.ts'
export type {
  LifecycleNotice,
  MembershipNotice,
  MoveDestination,
  ReplyId,
  Subscription,
  TaskDone,
  TaskFailed,
  TaskOptions,
} from './runtime/definitions/handler-api.ts'
export type { Metadata } from './runtime/protocol/call-message.ts'
export type { HandlersOf, TypedSelf } from './runtime/definitions/typed-actor.ts'
export type { CatchUp } from './runtime/contracts/commit.ts'
export type { Account, Audit } from './runtime/cell/diagnostics/accounting.ts'
export type { Exit } from './runtime/protocol/exit.ts'
export type { FaultRecord } from './runtime/faults/fault-class.ts'
export type { EntityOptions } from './node/hosting/entities/entity-options.ts'
export type { LogLevel, LogRecord } from './node/platform/logging/log-record.ts'
export type { LogOptions } from './node/platform/logging/node-log.ts'
export type { NodeOptions, RootOptions } from './node/node-options.ts'
export type { ClusterOptions } from './node/cluster/cluster-options.ts'
export type { StoreOptions } from './node/store-options.ts'
export type { EventFilter } from './node/features/projections/event-filter.ts'
export type { EventOptions, EventStream } from './node/features/projections/event-stream.ts'
export type { Projection, ProjectionStatus } from './node/features/projections/projection.ts'
export type { ProjectionHandler, ProjectionSpec } from './node/features/projections/projection-spec.ts'
export type { RecordedEvent } from './node/features/projections/recorded-event.ts'
export type { Place } from './node/hosting/thread-placement/place.ts'
export type { SupervisorState, SupervisorTable } from './supervisors/define-supervisor.ts'
export type {
  AutoShutdown,
  Backoff,
  ChildOptions,
  ChildSpec,
  Directive,
  DirectiveRule,
  RestartType,
  Strategy,
  SupervisionSpec,
} from './runtime/definitions/supervision.ts'
export * from './node/apps/index.ts'
export { startService } from './node/service/start-service.ts'
export type { HttpOptions } from './node/server/http/http-options.ts'
export type { Mount, MountOptions } from './node/server/http/mount/mount-options.ts'
export type { Service, ServiceOptions } from './node/service/service-options.ts'
export * from './node/features/patterns/index.ts'
export type { DemoContext } from './node/inspector/demo-context.ts'
export type { ErasedTenant } from './node/commands/built-in/tenants/erase.ts'
export type { TenantLine } from './node/commands/built-in/tenants/export.ts'
export type { NodeAdmin } from './node/commands/node-admin.ts'
export type {
  ActorPage,
  ActorQuery,
  ActorStatistics,
  DefinitionTraffic,
  Hotspot,
  HotspotQuery,
  Hotspots,
  DefinitionLatency,
  NodeLatencies,
  NodeReport,
  NodeStatistics,
  OperationStatistics,
  ThreadStatistics,
  RouteLine,
} from './node/commands/admin/statistics/statistics.ts'
export {
  addHistogram,
  emptyHistogram,
  latencyBoundsMs,
  latencyQuantile,
} from './runtime/cell/diagnostics/handler-latency.ts'
export { isRegression } from './runtime/cell/diagnostics/regression.ts'
export type { Guard } from './node/commands/admin/repair/guards.ts'
export type { ThreadProfile } from './node/commands/admin/repair/profile.ts'
export type { RunningMessage } from './node/commands/admin/repair/running-message.ts'
export type { LatencyHistogram } from './runtime/cell/diagnostics/handler-latency.ts'
export type { Indexed } from './runtime/definitions/actor.ts'
export type {
  Comparison,
  IndexFields,
  IndexValue,
  Query,
  QueryGroup,
  QueryResult,
  QueryRow,
  Where,
} from './runtime/contracts/query.ts'
export { defineRead } from './node/apps/app-read.ts'
export type { Sql } from './runtime/contracts/sql.ts'
export type { ReadContext, ReadSpec } from './node/apps/app-read.ts'
export type { Enlisted, Transact, TransactOptions } from './runtime/definitions/actor.ts'
export type { AppMove } from './node/platform/modules/loadable-app.ts'
