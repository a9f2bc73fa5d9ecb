// The public API for apps.
export { defineApp } from './app.ts'
export { defineCliCommand, defineCommand } from './app-command.ts'
export { appSettings } from './app-settings.ts'
export * as param from './param.ts'
export type { HttpBinding, Role } from '../admin/command.ts'
export type { FileContent, InputOf, Parameter } from '../admin/parameter.ts'
export type { AccessRequest, AuditEntry, AuditEvent, AuthProvider, Caller, RoleSpec } from './access.ts'
export type {
  App,
  AppMetric,
  AppPage,
  AppSocket,
  AppSpec,
  ConfigOf,
  ExposedMessages,
  ExposedTopic,
} from './app.ts'
export type { AppCommand, AppCommandContext, CliCommand, CliContext } from './app-command.ts'
export type { AppContext, CallOptions } from './app-context.ts'
export type { AppSettings } from './app-settings.ts'
export { startService } from '../service/start-service.ts'
export type { HttpOptions } from '../http/http-options.ts'
export type { Service, ServiceOptions } from '../service/service-options.ts'
