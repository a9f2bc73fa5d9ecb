// The public API of Troupe.
/// <reference lib="es2024.promise" preserve="true" />
export { defineActor } from './runtime/definition.ts'
export { defineEntity } from './runtime/entity.ts'
export type { Connection, ConnectionOptions, Disconnection } from './runtime/connections.ts'
export type { EntitySelf, EntitySpec, Immutable } from './runtime/entity.ts'
export { defineTypedActor } from './runtime/typed-actor.ts'
export { Fault } from './runtime/faults/fault-class.ts'
export { formatLevels, requireFormatLevel } from './runtime/format-level.ts'
export { standaloneBehaviour } from './node/platform/compatibility-option.ts'
export type { Behaviour, Compatibility } from './runtime/compatibility.ts'
export { isOutage } from './runtime/messaging/outage.ts'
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
} from './runtime/actor.ts'
export type {
  LifecycleNotice,
  MembershipNotice,
  MoveDestination,
  ReplyId,
  Subscription,
  TaskDone,
  TaskFailed,
  TaskOptions,
} from './runtime/handler-api.ts'
export type { Metadata } from './runtime/messaging/call-message.ts'
export type { HandlersOf, TypedSelf } from './runtime/typed-actor.ts'
export type { CatchUp } from './runtime/contracts/commit.ts'
export type { Account, Audit } from './runtime/diagnostics/accounting.ts'
export type { Exit } from './runtime/lifecycle/exit.ts'
export type { FaultRecord } from './runtime/faults/fault-class.ts'
export type { EntityOptions } from './node/entities/entity-options.ts'
export type { LogLevel, LogRecord } from './node/logging/log-record.ts'
export type { LogOptions } from './node/logging/node-log.ts'
export type { NodeOptions, RootOptions } from './node/node-options.ts'
export type { StoreOptions } from './node/postgres/store-options.ts'
export type { EventFilter } from './node/projections/event-filter.ts'
export type { EventOptions, EventStream } from './node/projections/event-stream.ts'
export type { Projection, ProjectionStatus } from './node/projections/projection.ts'
export type { ProjectionHandler, ProjectionSpec } from './node/projections/projection-spec.ts'
export type { RecordedEvent } from './node/projections/recorded-event.ts'
export type { Place } from './node/threads/placement/place.ts'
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
} from './runtime/supervision.ts'
export * from './node/apps/index.ts'
export { startService } from './node/service/start-service.ts'
export type { HttpOptions } from './node/http/http-options.ts'
export type { Mount, MountOptions } from './node/http/mount/mount-options.ts'
export type { Service, ServiceOptions } from './node/service/service-options.ts'
export * from './node/patterns/index.ts'
export type { DemoContext } from './node/inspector/demo-context.ts'
export type { NodeAdmin } from './node/commands/api/node-admin.ts'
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
} from './node/commands/api/statistics.ts'
export {
  addHistogram,
  emptyHistogram,
  latencyBoundsMs,
  latencyQuantile,
} from './runtime/diagnostics/handler-latency.ts'
export { isRegression } from './runtime/diagnostics/regression.ts'
export type { Guard } from './node/commands/repair/guards.ts'
export type { ThreadProfile } from './node/commands/repair/profile.ts'
export type { RunningMessage } from './node/commands/repair/running-message.ts'
export type { LatencyHistogram } from './runtime/diagnostics/handler-latency.ts'
export type { Indexed } from './runtime/actor.ts'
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
export type { ReadContext, ReadSpec } from './node/apps/app-read.ts'
export type { Enlisted, Transact, TransactOptions } from './runtime/actor.ts'
export type { AppMove } from './node/modules/loadable-app.ts'
