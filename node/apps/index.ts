// The public API for apps.
export { defineApp } from './app.ts'
export { defineCliCommand, defineCommand } from './app-command.ts'
export { appSettings } from '../hosting/threads/app-settings.ts'
export { withRetry, withTimeout } from './toolkit/timing.ts'
export { Mutex } from '../../runtime/base/mutex.ts'
export { RateLimiter } from '../platform/rate-limiter.ts'
export { replaceFile } from '../platform/replace-file.ts'
export { S3Client } from '../platform/s3/client.ts'
export type { S3Options } from '../platform/s3/client.ts'
export type { RateLimit } from '../platform/rate-limiter.ts'
export * as param from '../commands/framework/param.ts'
export type { HttpBinding, Role } from '../commands/framework/signature.ts'
export type { FileContent, InputOf, Parameter } from '../commands/framework/parameters.ts'
export type {
  AccessRequest,
  AuditEntry,
  AuditEvent,
  AuthProvider,
  Caller,
  Roles,
  RoleSpec,
} from '../commands/framework/access.ts'
export type { App, AppMetric, AppPage, AppSpec, AppWeb, ConfigOf, DeclaredSchedule } from './app.ts'
export type { AppCommand, AppCommandContext, CliCommand } from './app-command.ts'
export type { CliContext } from '../commands/framework/offline-context.ts'
export type { AppContext, AppJournal } from './app-context.ts'
export type { CallOptions } from '../commands/runner.ts'
export type { ClusterMember, ClusterView, Enrolment, RootHome } from './toolkit/cluster-view.ts'
export type { PeerHandler, Peers } from './toolkit/peers.ts'
export type { AppSettings } from '../hosting/threads/app-settings.ts'
export type { AppClock } from '../platform/app-clock.ts'
export type {
  AccessContext,
  AccessRule,
  AccessAttempt,
  ExposedMessages,
  ExposedQuery,
  ExposedTopic,
  QueryContext,
} from './access-rules.ts'
export type { TenantsSpec } from './tenants/tenants-spec.ts'
export type { AppSocket, EntitySocket } from './app-socket.ts'
