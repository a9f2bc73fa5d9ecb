// Declares an app: its actors, configuration, commands, routes, metrics and pages.
import { rulesOf } from './access-rules.ts'
import { compiled } from '../../runtime/definitions/definition.ts'
import { checkPath } from '../../runtime/contracts/path.ts'
import { appInvalid, LoadableApp } from '../platform/modules/loadable-app.ts'
import type { SchemasFit, SchemasPresent } from '../../runtime/definitions/schema-fit.ts'
import type { AppSettings } from '../hosting/threads/app-settings.ts'
import type { AppFolder } from '../stores/backup/app-folders.ts'
import type { AppMove } from '../platform/modules/loadable-app.ts'
import { socketProblem } from './app-socket.ts'
import { isTenantsSpec, placementIn } from './tenants/tenants-spec.ts'
import { tombstone } from '../features/tenants/tombstone.ts'
import type { AppSocket, EntitySocket } from './app-socket.ts'
import type { AccessRule, ExposedMessages, ExposedQuery, ExposedTopic, Rule } from './access-rules.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { FastifyInstance } from 'fastify'
import type { Definition } from '../../runtime/definitions/actor.ts'
import type { ActorDefinition } from '../../runtime/definitions/definition.ts'
import type { Role } from '../commands/framework/signature.ts'
import type { InputOf, ParameterTable } from '../commands/framework/parameters.ts'
import type { EntityOptions } from '../hosting/entities/entity-options.ts'
import type { RootOptions } from '../node-options.ts'
import type { AuditEvent, AuditIntent, AuthProvider, Caller, RoleSpec } from '../commands/framework/access.ts'
import type { AppCommand } from './app-command.ts'
import type { AppContext } from './app-context.ts'
import type { CronJob } from '../features/patterns/cron.ts'
import type { Sharing, TenantsSpec } from './tenants/tenants-spec.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** Anonymous if the request has no valid token. */
    caller: Caller
    /** In a service with tenants: the route's tenant, or empty if it runs in none or in all. */
    tenant: string
    /** In a service with tenants: the caller's roles in the route's tenant, with all that they include. */
    tenantRoles: readonly string[]
  }
  interface FastifyReply {
    /** Stores a token in the browser's session cookie. */
    startSession(token: string): void
  }
  interface FastifyContextConfig {
    /** The role that the route requires; default `admin`. */
    role?: Role
    /** As for a command. A route in a tenant takes it from `:tenant` in its path, or else from its query. */
    tenant?: 'any' | 'all'
    /** `false` exempts the route from the rate limit. */
    rateLimit?: false
  }
}

type AnyDefinition = Pick<Definition, 'name' | 'version'>

export interface EntityDeclaration extends EntityOptions {
  readonly definition: AnyDefinition
  /** In an app with `tenants`, makes the type shared. Its code then runs in no tenant, or reaches all. */
  readonly tenant?: Sharing
}

export interface RootDeclaration extends Omit<RootOptions, 'name' | 'isSingleton'> {
  readonly definition: AnyDefinition
  readonly args?: readonly unknown[]
  /** In an app with `tenants`, a root is shared. With `all`, its code reaches every tenant. Default `none`. */
  readonly tenant?: Sharing
}

/** A table of parameters, a Standard Schema, or a function that loads one on the main thread. */
export type ConfigSpec = ParameterTable | StandardSchemaV1 | (() => Promise<StandardSchemaV1>)

export type ConfigOf<C> = C extends StandardSchemaV1
  ? StandardSchemaV1.InferOutput<C>
  : C extends () => Promise<infer L extends StandardSchemaV1>
    ? StandardSchemaV1.InferOutput<L>
    : InputOf<C>

export interface AppMetric {
  readonly name: string
  readonly help: string
  readonly type: 'counter' | 'gauge'
  readonly values: readonly { readonly labels?: Readonly<Record<string, string>>; readonly value: number }[]
}

export interface AppPage {
  readonly id: string
  readonly title: string
  readonly role: Role
  /** The path data of an outline icon on a 24 × 24 grid. Default: the title's first letter. */
  readonly icon?: string
  /** Whether the navigation lists it for a caller with these roles, in any project. It does not restrict access. */
  isListed?(roles: ReadonlySet<string>): boolean
  /** The inspector opens on this page if no other app has one. */
  readonly isHome?: boolean
  /** The file URL of a browser module. Pages of built-in apps are part of the inspector's build and have none. */
  readonly module?: URL | string
}

export interface AppWeb {
  /** The file URL of the folder with `index.html`. All of its files are public. */
  readonly dir: URL | string
  /** Sources to add to the policy, such as `{ 'img-src': ['https://images.example.com'] }`. */
  readonly contentSecurityPolicy?: Readonly<Record<string, readonly string[]>>
}

export interface DeclaredSchedule extends CronJob {
  /** Made by `defineCron`. */
  readonly definition: AnyDefinition
  readonly key: string
}

/** `C` is the validated configuration, and `S` the result of `start`. */
export interface AppSpec<C = unknown, S = unknown, D = ConfigSpec> {
  /** Lower-case letters, digits and dashes. */
  readonly name: string
  readonly summary?: string
  /** Apps that start first. Built-in ones are loaded automatically. */
  readonly requires?: readonly string[]
  /** Definitions besides those in `entities`, `singletons` and `perNode`. */
  readonly actors?: readonly AnyDefinition[]
  readonly entities?: readonly (AnyDefinition | EntityDeclaration)[]
  /** Roots that run once per cluster, by path. */
  readonly singletons?: Readonly<Record<string, AnyDefinition | RootDeclaration>>
  /** Roots that run on every node, at `KEY/NODE`. */
  readonly perNode?: Readonly<Record<string, AnyDefinition | RootDeclaration>>
  /**
   * Cron jobs that each start sets. One takes over a stored schedule with its key, and ends once no running node
   * declares it. Each `definition` must be among the `entities`.
   */
  readonly schedules?: readonly DeclaredSchedule[]
  readonly config?: D
  readonly roles?: Readonly<Record<string, RoleSpec>>
  /** Makes every entity type and workflow belong to a tenant: the key up to its first slash. Code in a tenant reaches no other. */
  readonly tenants?: TenantsSpec
  /** Denies messages from untrusted nodes until the app sets or deletes the message filter of its own name. */
  readonly filtersMessages?: boolean
  /** Its users know each other by their ids, so a new service keeps login names as ids. @internal */
  readonly sharesByName?: boolean
  /** The command `trace` shows no payload, reply or state of the app's actors. */
  readonly isConfidential?: boolean
  /** Runs on the main thread once the app's actors have started. */
  start?(app: AppContext<C>): S | Promise<S>
  /** Folders of changing files, which backups include as a crash would leave them. @internal */
  folders?(settings: AppSettings<C>): readonly AppFolder[]
  /** The warnings of `troupe check` about a stored entity. `dataDirs` are the app's folders on the checked nodes. @internal */
  checkState?(
    type: string,
    state: unknown,
    place: { readonly config: Readonly<Record<string, unknown>>; readonly dataDirs: readonly string[] },
  ): Promise<readonly string[]>
  /** Runs before the node drains. */
  stop?(app: AppContext<C, NoInfer<S>>): unknown
  readonly commands?: readonly AppCommand[]
  /**
   * Adds routes to an encapsulated Fastify instance. A route requires `admin` unless its options say otherwise, as in
   * `{ config: { role: 'view' } }`. A `public` route may check credentials of its own, and `rateLimit: false` exempts
   * it from the rate limit. `request.caller` identifies the caller. Raw routes are not in the OpenAPI document.
   */
  routes?(http: FastifyInstance, app: AppContext<C, NoInfer<S>>): unknown
  /** WebSocket endpoints by URL path. A segment such as `:key` matches any text. */
  readonly sockets?: Readonly<Record<string, AppSocket<C, NoInfer<S>> | EntitySocket<C, NoInfer<S>>>>
  /** Who may do what with the entities or runs of a type, on every channel. Any one of a type's rules can allow. */
  readonly access?: Readonly<Record<string, AccessRule | readonly AccessRule[]>>
  /** Messages that clients may send without the role `operate`, and queries that they may run without `view`. */
  readonly expose?: readonly (ExposedMessages | ExposedQuery)[]
  /** Topics that clients may subscribe to without the role `operate`. */
  readonly topics?: readonly ExposedTopic[]
  /** Called on each scrape. */
  metrics?(app: AppContext<C, NoInfer<S>>): readonly AppMetric[] | Promise<readonly AppMetric[]>
  readonly pages?: readonly AppPage[]
  /** A built front end, served at `/`. The inspector is then at `/inspector/`. */
  readonly web?: AppWeb
  /**
   * Receives every audit event of this node. There is one for each high-risk command, each operator's message and each
   * refusal of a known caller. Events contain plain arguments, but no secrets, JSON values or files. The hook runs
   * after the action and is not awaited, so a crash can lose the last events.
   */
  audit?(event: AuditEvent, app: AppContext<C, NoInfer<S>>): unknown
  /** Awaited before a high-risk command runs on this node. If it throws, the command is refused. */
  auditIntent?(event: AuditIntent, app: AppContext<C, NoInfer<S>>): unknown
  /**
   * Erases the app's copies of an actor's data, and of its descendants' if `isSubtree`. It runs on the node that
   * runs `erase`, which fails if it throws, and again after a restore. Returns whether there were any.
   */
  erase?(
    actor: {
      readonly path: string
      readonly isSubtree: boolean
      /** Set if it is a tenant's own entity, which the erasure of that tenant removes last. */
      readonly tenant?: string
    },
    app: AppContext<C, NoInfer<S>>,
  ): boolean | Promise<boolean>
  /** The path of the actor that the built-in commands should use for a name that is no actor's path. */
  pathOf?(name: string, app: AppContext<C, NoInfer<S>>): string | undefined | Promise<string | undefined>
  /** Carries out the command `move` for a root that the app places itself. Returns false for others; throws to refuse. */
  move?(move: AppMove, app: AppContext<C, NoInfer<S>>): boolean | Promise<boolean>
  /**
   * Supplies the node's authentication, replacing that of an earlier app. `authenticate` returns `{ id, roles, kind }`
   * or undefined. `authorize` has the final say for every caller who is logged in, except the administrator token.
   */
  auth?(app: AppContext<C, NoInfer<S>>): AuthProvider | Promise<AuthProvider>
}

const specKeys: readonly string[] = [
  'name',
  'summary',
  'requires',
  'actors',
  'entities',
  'singletons',
  'schedules',
  'perNode',
  'access',
  'config',
  'roles',
  'tenants',
  'filtersMessages',
  'sharesByName',
  'isConfidential',
  'start',
  'folders',
  'checkState',
  'stop',
  'commands',
  'routes',
  'sockets',
  'expose',
  'topics',
  'metrics',
  'pages',
  'web',
  'audit',
  'auditIntent',
  'erase',
  'pathOf',
  'move',
  'auth',
] satisfies (keyof AppSpec)[]

/** The result of `defineApp`. */
export class App<E = unknown, K = unknown> extends LoadableApp {
  /** Phantom field for `connect<typeof app>`. */
  declare readonly types?: { readonly entities: E; readonly commands: K }
  readonly name: string
  readonly spec: AppSpec
  readonly entities: readonly EntityDeclaration[]
  readonly singletons: ReadonlyMap<string, RootDeclaration>
  readonly perNode: ReadonlyMap<string, RootDeclaration>
  readonly definitions: readonly ActorDefinition[]
  /** `access`, `expose` and `topics` in one form. @internal */
  readonly rules: readonly Rule[]

  constructor(spec: AppSpec) {
    super()
    this.name = spec.name
    this.spec = spec
    this.rules = rulesOf(spec)
    const listed = [...(spec.entities ?? []), ...(spec.tenants === undefined ? [] : [tombstone])]
    this.entities = listed.map((one) => ('definition' in one ? one : { definition: one }))
    for (const one of spec.tenants === undefined ? [] : this.entities)
      if (placementIn(one) === 'tenant') compiled(one.definition).belongsToTenants = true
    this.singletons = rootsOf(spec.singletons)
    this.perNode = rootsOf(spec.perNode)
    const declared = [...this.entities, ...this.singletons.values(), ...this.perNode.values()]
    const all = [...(spec.actors ?? []), ...declared.map(({ definition }) => definition)]
    this.definitions = all.map((definition) => compiled(definition))
  }

  /** @internal */
  samplePaths(): (readonly [string, ActorDefinition])[] {
    return [
      ...this.entities.map(({ definition }) => [`${definition.name}/sample`, compiled(definition)] as const),
      ...Array.from(this.singletons, ([path, { definition }]) => [path, compiled(definition)] as const),
    ]
  }
}

/**
 * Defines an app. Export it, and run the module with `troupe serve --app FILE`, `--load FILE` or `startNode`.
 * @throws {Fault} `app-invalid` `argument-invalid` `definition-invalid` `name-invalid`
 * @example
 * export const app = defineApp({ name: 'bank', entities: [account] })
 */
export function defineApp<
  D extends ConfigSpec = ParameterTable,
  S = undefined,
  E = never,
  K = never,
  const A = unknown,
  T = unknown,
>(
  given: Omit<AppSpec<ConfigOf<D>, S, D>, 'tenants'> & {
    readonly tenants?: TenantsSpec<T>
    readonly entities?: readonly E[]
    readonly commands?: readonly K[]
    readonly access?: A
  } & NoInfer<SchemasFit<E> & SchemasPresent<E, A>>,
): App<E, K> {
  const spec = given as AppSpec
  if (typeof spec.name !== 'string' || !/^[a-z][a-z\d-]{0,63}$/.test(spec.name))
    throw appInvalid(spec.name, 'the name must be lower-case letters, digits and dashes')
  const unknown = Object.keys(spec).find((key) => !specKeys.includes(key))
  if (unknown !== undefined)
    throw appInvalid(spec.name, `there is no option "${unknown}"`, `Use one of: ${specKeys.join(', ')}.`)
  for (const [path, endpoint] of Object.entries(spec.sockets ?? {})) {
    const problem = socketProblem(path, endpoint)
    if (problem !== undefined) throw appInvalid(spec.name, `the socket "${path}" ${problem}`)
  }
  const { tenants } = spec
  if (tenants !== undefined && !isTenantsSpec(tenants))
    throw appInvalid(
      spec.name,
      '"tenants" is not valid',
      'Give entity, roles and roleOf, and optionally sharedTopics.',
    )
  return new App(spec)
}

function rootsOf(table: AppSpec['singletons'] = {}): Map<string, RootDeclaration> {
  const roots = new Map<string, RootDeclaration>()
  for (const [path, one] of Object.entries(table)) {
    checkPath(path)
    roots.set(path, 'definition' in one ? one : { definition: one })
  }
  return roots
}

/** Restores the type of the loader's apps. */
export function loadedApps({ apps }: { readonly apps: ReadonlyMap<string, LoadableApp> }): App[] {
  return [...apps.values()].filter((app) => app instanceof App)
}
