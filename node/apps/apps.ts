// The apps of a node: configures, starts and stops them, and runs their commands.
import { runAsCaller } from './run-as-caller.ts'
import { AppClock } from '../platform/app-clock.ts'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { timeoutOf } from '../../runtime/protocol/ask-timeout.ts'
import { pause } from '../../runtime/time/pause.ts'
import { expired, within } from '../../runtime/time/timeout.ts'
import { Access, anonymous, rolesOf, tenantRolesOf } from '../commands/framework/access.ts'
import { misspelledApps, validateConfig } from './app-config.ts'
import { looseRules } from './closed-check.ts'
import { appRef } from './app-ref.ts'
import { respawnMissing, startRoots } from './app-roots.ts'
import { addSettings, appNotLoaded, settingsTable } from '../hosting/threads/app-settings.ts'
import { commandProblems, unknownMessage, unknownRole } from './exposure-check.ts'
import { App, loadedApps } from './app.ts'
import { CommandRunner } from '../commands/runner.ts'
import { familyModule, familyNames } from '../platform/modules/families.ts'
import { appInvalid } from '../platform/modules/loadable-app.ts'
import { ClusterView } from './toolkit/cluster-view.ts'
import { Peers } from './toolkit/peers.ts'
import { repeat } from './toolkit/timing.ts'
import { runCounted } from './counted-command.ts'
import { isReadOnly } from '../commands/framework/signature.ts'
import { changeRefused } from '../features/work-hold.ts'
import type { CommandMetadata } from '../commands/framework/signature.ts'
import { isCron } from '../features/patterns/cron.ts'
import { AppSchedules, isDeclaredElsewhere } from './app-schedules.ts'
import { CallClaims } from './call-claims.ts'
import { formatLevels, requireFormatLevel } from '../../runtime/contracts/format-level.ts'
import { tenantIn, withScope } from '../../runtime/cell/tenants/scope.ts'
import { tenantErased } from '../../runtime/cell/tenants/tenancy.ts'
import { checkTenantId } from '../../runtime/contracts/tenant-key.ts'
import { entityPath } from '../../runtime/contracts/entity-key.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { tenantBinding } from './tenants/tenant-command.ts'
import { Tenants } from './tenants/tenants.ts'
import { hasTenants, tenantTableOf } from './tenants/tenants-spec.ts'
import type { AppMove, NameResolver } from '../platform/modules/loadable-app.ts'
import type { ExposureProblem } from './exposure-check.ts'
import type { Log } from '../../runtime/definitions/actor.ts'
import type { AppNode } from './app-node.ts'
import type { NodeContracts, NodeOptions } from '../node-options.ts'
import type { AccessRequest, AuditEvent, Caller, Roles } from '../commands/framework/access.ts'
import type { BoundCommand, CallOptions } from '../commands/runner.ts'
import type { AppContext } from './app-context.ts'
import type { SettingsTable } from '../hosting/threads/app-settings.ts'
import type { AppMetric, AppPage, AppSpec } from './app.ts'

// A simulation blocks the functions of `fs` while it runs, but its apps still get their folders.
const { existsSync, mkdirSync, mkdtempSync, rmSync } = fs

/** How long an app's `stop` hook may delay the node's shutdown. */
const appStopMsMax = 15_000
/** How long an app may take to report its metrics. */
const appMetricsMsMax = 3_000
/** How long a start waits for the node to regain its lease. After that, `health` reports the state. */
const rejoinWaitMs = 60_000
const rejoinPollMs = 20

export interface RunningApp {
  readonly spec: AppSpec
  readonly context: AppContext
}

export class Apps {
  readonly roles: Roles
  /** @internal */
  readonly access: Access
  /** @internal */
  readonly runner: CommandRunner
  /** The access rules of the started apps. @internal */
  readonly rules: App['rules'][number][] = []
  /** Set if an app has tenants. @internal */
  tenants: Tenants | undefined = undefined
  readonly #node: AppNode
  readonly #options: NodeOptions
  readonly #isJournalRemote: boolean
  readonly #config: Map<string, unknown>
  readonly #sharedSettings: { readonly clusterKey?: string }
  readonly #settings: SettingsTable
  readonly #running = new Map<string, RunningApp & { readonly controller: AbortController }>()
  readonly #schedules = new Map<string, AppSchedules>()
  #starting: Promise<void> = Promise.resolve()
  #isStopped = false
  #temporaryDir: string | undefined

  constructor(node: AppNode, options: NodeOptions, { clusterKey, isJournalRemote = false }: NodeContracts) {
    const { host } = node.runtime
    this.#node = node
    this.#options = options
    this.#isJournalRemote = isJournalRemote
    this.#sharedSettings = clusterKey === undefined ? {} : { clusterKey }
    this.#config = new Map(Object.entries(options.config ?? {}))
    this.#settings = settingsTable(host)
    this.access = new Access(node.name, () => host.clock.wall())
    this.roles = rolesOf(this.access)
    this.runner = new CommandRunner(node, this.access)
  }

  /** What the running apps declare, in start order. */
  get specs(): AppSpec[] {
    return this.running.map(({ spec }) => spec)
  }

  /** In start order. @internal */
  get running(): RunningApp[] {
    return [...this.#running.values()]
  }

  /** The commands of the running apps. @internal */
  get commands(): BoundCommand[] {
    return this.runner.added
  }

  /** Throws to refuse an erasure that could not be completed. @internal */
  beforeErasure: ((path: string) => Promise<void>) | undefined = undefined

  /** @internal */
  get nameResolvers(): NameResolver[] {
    return this.running
      .filter(({ spec }) => spec.pathOf !== undefined)
      .map(
        ({ spec, context }) =>
          (name) =>
            spec.pathOf?.(name, context),
      )
  }

  /** Returns whether an app places that root itself. @internal */
  async moveOwn(move: AppMove): Promise<boolean> {
    for (const { spec, context } of this.running) if ((await spec.move?.(move, context)) === true) return true
    return false
  }

  /** Runs the apps' `erase` hooks. Returns whether any had a copy. @internal */
  async eraseCopies(path: string, isSubtree: boolean): Promise<boolean> {
    const hooks: Promise<boolean | undefined>[] = []
    const { tenancy } = this.#node.runtime.host
    const tenant = tenancy?.isTenantEntity(path) === true ? tenancy.tenantAt(path) : undefined
    // In start order, so that a backup records the erasure only after the other hooks have ended.
    for (const { spec, context } of this.running)
      hooks.push(
        Promise.allSettled(hooks).then(() =>
          spec.erase?.({ path, isSubtree, ...(tenant !== undefined && { tenant }) }, context),
        ),
      )
    return (await Promise.all(hooks)).includes(true)
  }

  /** @internal */
  get isStopped(): boolean {
    return this.#isStopped
  }

  has(name: string): boolean {
    return this.#running.has(name)
  }

  /** @throws {Fault} `app-unknown` */
  get<C = unknown, S = unknown>(name: string): AppContext<C, S> {
    const running = this.#running.get(name)
    if (running === undefined) throw appNotLoaded(name)
    return running.context as AppContext<C, S>
  }

  /** What an app's `start` hook returned. @throws {Fault} `app-unknown` */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller names the state's type
  stateOf<S = unknown>(name: string): AppContext<unknown, S>['state'] {
    return this.get<unknown, S>(name).state
  }

  /** Applies roles and policies, and audits a denial. @throws {Fault} `auth-required` `access-denied` */
  authorize(caller: Caller, request: AccessRequest): Promise<void> {
    return this.access.authorize(caller, request)
  }

  /**
   * Checks that a tenant exists, and that the running code may use it. Resolves with the names of the tenants' roles.
   * @throws {Fault} `tenant-denied` `tenant-unknown` `tenant-erased` `argument-invalid` `app-unknown`
   */
  async checkTenant(tenant: string): Promise<string[]> {
    const { tenancy } = this.#node.runtime.host
    if (this.tenants === undefined || tenancy === undefined)
      throw new Fault('app-unknown', 'Cannot use a tenant: no app has tenants', {
        hint: 'Add "tenants" to the app.',
      })
    tenancy.check('use', entityPath(this.tenants.spec.entity, checkTenantId(tenant, 'use a tenant')))
    const { status } = await this.tenants.enter(anonymous, tenant)
    if (status === 'exists') return Object.keys(this.tenants.spec.roles)
    throw status === 'erased' ? tenantErased(tenant) : tenancy.unknown(tenant)
  }

  /** A command's declaration. If `input` is given, it is validated. @throws {Fault} `command-unknown` `argument-invalid` */
  describe(name: string, input?: object): Promise<Pick<BoundCommand, 'role' | 'answers' | 'parameters'>> {
    return input === undefined ? this.runner.find(name) : this.runner.validate(name, input)
  }

  /** Runs a built-in or app command. @throws {Fault} `command-unknown` `access-denied` `argument-invalid` */
  async call<T = unknown>(name: string, input: object = {}, options: CallOptions = {}): Promise<T> {
    return (await this.runner.call(await this.runner.find(name), input, options)) as T
  }

  /** Runs a streaming command. @throws {Fault} as `call` */
  async *stream<T = unknown>(name: string, input: object = {}, options: CallOptions = {}): AsyncGenerator<T> {
    yield* (await this.runner.open(await this.runner.find(name), input, options)) as AsyncIterable<T>
  }

  pages(): (AppPage & { readonly app: string })[] {
    const pages = []
    for (const { spec } of this.running)
      for (const page of spec.pages ?? []) pages.push({ ...page, app: spec.name })
    return pages
  }

  /** Collects all apps' metrics. An app that fails or times out is logged and left out. */
  async metrics(): Promise<AppMetric[]> {
    const parts = this.running.map(({ spec, context }) =>
      this.#runHook(context, 'metrics', appMetricsMsMax, () => spec.metrics?.(context)),
    )
    return (await Promise.all(parts)).flatMap((metrics) => metrics ?? [])
  }

  /**
   * Starts an app on a running node. Its actors run on the main thread; use `node.load` to host them in workers.
   * @throws {Fault} `app-unknown` `app-invalid` `config-invalid` `start-failed`
   */
  async add(app: App, config?: unknown): Promise<AppContext> {
    if (config !== undefined) this.#config.set(app.name, config)
    await this.#node.definitions.addApp(app)
    await this.start()
    return this.get(app.name)
  }

  /** Loads the `apps` option and validates every app's rules and configuration. Runs before the threads start. @internal */
  async prepare(): Promise<void> {
    const { definitions } = this.#node
    for (const app of this.#options.apps ?? []) {
      if (app instanceof App) await definitions.addApp(app)
      else if (typeof app === 'string') await definitions.load(appModule(app))
      else throw appInvalid(app.name, 'it was not made by defineApp of this copy of Troupe')
    }
    for (const app of loadedApps(definitions)) this.#checkRules(app, loadedApps(definitions))
    await this.#configure()
    // An app may still be added later, so this is no reason to refuse.
    for (const { name, problem } of misspelledApps(this.#options.config ?? {}, loadedApps(definitions)))
      logOf(this.#node, 'apps').warn(`The setting "${name}" has no effect: ${problem}`)
  }

  /** On this node or on another. @throws {Fault} a node cannot be asked @internal */
  async declaresSchedule(app: string, path: string): Promise<boolean> {
    return (
      this.#schedules.get(app)?.declares(path) === true || (await isDeclaredElsewhere(this.#node, app, path))
    )
  }

  /** The paths of the schedules that an app's `start` has set in an earlier release, and no longer sets. @internal */
  leftOverSchedules(): string[] {
    return [...this.#schedules.values()].flatMap(({ leftOver }) => leftOver)
  }

  /** Starts the loaded apps that are not running yet, each after those it requires. */
  start(): Promise<void> {
    const started = this.#starting.then(() => this.#startPending())
    this.#starting = started.catch(() => undefined)
    return started
  }

  /**
   * Loading libraries can stall a starting node until the cluster removes it. This waits until the node may run actors
   * again, and restarts those that its apps have lost.
   * @internal
   */
  async untilServing(): Promise<void> {
    const { cluster, definitions, runtime } = this.#node
    if (cluster === undefined) return
    const { clock } = runtime.host
    const deadlineMs = clock.now() + rejoinWaitMs
    while (['frozen', 'joining'].includes(cluster.health.status)) {
      if (this.#isStopped || clock.now() > deadlineMs) return
      await pause(clock, rejoinPollMs)
    }
    for (const app of loadedApps(definitions))
      if (this.has(app.name)) await respawnMissing(app, this.get(app.name))
  }

  /** Runs the `stop` hooks in reverse order. After `untilMs` they are still called, but not awaited. @internal */
  async stop(untilMs: number = Infinity): Promise<void> {
    this.#isStopped = true
    for (const { spec, context, controller } of [...this.#running.values()].toReversed()) {
      controller.abort()
      const leftMs = Math.max(1, Math.round(untilMs - this.#node.runtime.host.clock.now()))
      await this.#runHook(context, 'stop', Math.min(appStopMsMax, leftMs), () => spec.stop?.(context))
      this.#running.delete(spec.name)
    }
  }

  /** Removes the temporary data folder, once no actor can use it. @internal */
  close(): void {
    if (this.#temporaryDir !== undefined) rmSync(this.#temporaryDir, { recursive: true, force: true })
  }

  async #configure(): Promise<void> {
    const { definitions, coordinator, name: nodeName } = this.#node
    const added = loadedApps(definitions).filter(({ name }) => !(name in this.#settings))
    for (const app of added) {
      const config = await validateConfig(
        app,
        this.#config.get(app.name) ?? {},
        this.#options.configSources ?? {},
      )
      const dataDir = join(this.#dataRoot(), app.name)
      mkdirSync(dataDir, { recursive: true, mode: 0o700 })
      this.#settings[app.name] = {
        config,
        dataDir,
        nodeName,
        ...this.#sharedSettings,
        ...(app.name === 'identity' && { isFreeOfNames: await this.#isFreeOfNames() }),
      }
    }
    if (added.length > 0) this.#placeInTenants()
    if (coordinator === undefined || added.length === 0) return
    // A call fails only if its thread is lost, and the replacement gets the settings when it starts.
    const workers = coordinator.workerPool.members.filter(({ isLost }) => !isLost)
    await Promise.allSettled(
      workers.map(({ id }) => coordinator.call(id, 'app-settings', { ...this.#settings })),
    )
  }

  /** Precedes the first actor of the apps that have been added. */
  #placeInTenants(): void {
    const apps = loadedApps(this.#node.definitions)
    const { name = '', spec: { tenants } = {} } = apps.find(hasTenants) ?? {}
    if (tenants === undefined) return
    if (this.tenants === undefined && this.#running.size > 0)
      throw appInvalid(
        name,
        'an app with tenants cannot be added to running apps',
        'Load it when the node starts.',
      )
    this.tenants ??= new Tenants(this.#node, this.access, tenants)
    addSettings(this.#node.runtime.host, {
      [name]: { ...this.#settings[name], tenantTable: tenantTableOf(tenants, apps) },
    })
  }

  async #isFreeOfNames(): Promise<boolean> {
    const { definitions, runtime } = this.#node
    if (this.#isJournalRemote) return false
    if (loadedApps(definitions).some(({ spec }) => spec.sharesByName === true)) return false
    return (await runtime.host.durability?.journal.heads(undefined, 1))?.length === 0
  }

  #dataRoot(): string {
    const { data, journal } = this.#options
    if (data !== undefined) return resolve(data, 'apps')
    if (journal !== undefined) return `${resolve(journal)}-apps`
    this.#temporaryDir ??= mkdtempSync(join(tmpdir(), 'troupe-apps-'))
    return this.#temporaryDir
  }

  async #startPending(): Promise<void> {
    const { apps } = this.#node.definitions
    const pending = loadedApps({ apps }).filter(({ name }) => !this.has(name))
    try {
      for (const app of pending)
        for (const { problem, hint } of this.#checkRules(app, loadedApps({ apps })))
          logOf(this.#node, app.name).warn(`Check the app: ${problem}. ${hint}`)
      await this.#configure()
      for (const app of pending) await this.#declareFolders(app)
      for (const { definition, tenant: _, ...options } of pending.flatMap(({ entities }) => entities))
        this.#node.entities(definition, options)
      if (this.#node.listedTypes !== undefined) this.#registerLoadedTypes()
      for (const app of pending) await this.#startWithRequired(app, [])
    } catch (error) {
      // Otherwise every later load would fail on the same app.
      for (const { name } of pending) if (!this.has(name)) apps.delete(name)
      throw error
    }
  }

  /** A module may export entity types and workflows that no app lists. A plain actor's paths may be those of roots. */
  #registerLoadedTypes(): void {
    const { definitions } = this.#node
    const roots = loadedApps(definitions).flatMap(({ singletons, perNode }) =>
      [singletons, perNode].flatMap((named) => Array.from(named.values())),
    )
    const rootNames = new Set(roots.map(({ definition }) => definition.name))
    for (const { definition } of definitions.list())
      if ((definition.ownsPayloads || isCron(definition)) && !rootNames.has(definition.name))
        this.#node.entities(definition)
  }

  /** Runs before any entity of the app can wake, because restored files must be in place by then. */
  async #declareFolders({ name, spec }: App): Promise<void> {
    const node = this.#node
    const upkeep = node.journalUpkeep
    const settings = this.#settings[name]
    if (spec.folders === undefined || settings === undefined || upkeep?.folder === undefined) return
    const { declareFolder } = await import('../stores/backup/app-folders.ts')
    for (const folder of spec.folders(settings))
      await declareFolder(resolve(upkeep.folder, 'files', name), folder, node)
  }

  /** @returns the problems that only deserve a warning @throws {Fault} `app-invalid` */
  #checkRules(app: App, apps: readonly App[]): ExposureProblem[] {
    const role = unknownRole(app, apps, this.access.roles)
    // An application's own authentication can grant roles that it has not declared.
    const hasOwnAuth = apps.some(({ name, spec }) => spec.auth !== undefined && name !== 'identity')
    const refused = unknownMessage(app, apps) ?? (hasOwnAuth ? undefined : role)
    const problems = refused === undefined ? [...looseRules(app, apps)] : [refused]
    if (problems.length > 0)
      throw appInvalid(
        app.name,
        problems.map(({ problem }) => problem).join('; '),
        problems.map(({ hint }) => hint).join(' '),
      )
    return [...(role ? [role] : []), ...commandProblems(app, apps, this.access.roles)]
  }

  async #startWithRequired(app: App, trail: readonly string[]): Promise<void> {
    if (this.has(app.name) || this.#isStopped) return
    const path = [...trail, app.name]
    if (trail.includes(app.name)) throw appInvalid(app.name, `it requires itself: ${path.join(' → ')}`)
    for (const name of app.spec.requires ?? []) {
      const required = this.#node.definitions.apps.get(name)
      if (!(required instanceof App)) throw appInvalid(app.name, `it requires "${name}", which is not loaded`)
      await this.#startWithRequired(required, path)
    }
    await this.#startApp(app)
    await this.untilServing()
  }

  async #startApp(app: App): Promise<void> {
    const { name, spec } = app
    const { commands = [], roles = {} } = spec
    const names = [...this.commands, ...commands].map((command) => command.name)
    const taken = names.find((one, index) => names.indexOf(one) < index)
    if (taken !== undefined)
      throw appInvalid(name, `the command "${taken}" is declared twice, by it or by another app`)
    if (hasTenants(app))
      requireFormatLevel(this.#node, formatLevels.tenants, `start "${name}", which has tenants,`)
    const { tenants } = this
    const controller = new AbortController()
    const context = this.#createContext(app, controller.signal)
    for (const [role, roleSpec] of Object.entries(roles)) this.access.defineRole(role, roleSpec)
    for (const command of commands)
      this.runner.add({
        ...command,
        ...(tenants && tenantBinding(tenants, this.access, name, command)),
        run: (input, call) => {
          invariant(
            tenants === undefined || call.scope !== undefined,
            'A command was run without its admission',
          )
          if (
            this.#node.isHoldingWork &&
            isChange(name, command) &&
            !this.access.hasRole(call.caller, 'operate')
          )
            throw changeRefused()
          const { idempotencyKey: key, caller } = call
          const claims =
            key === undefined || this.#node.formatLevel < formatLevels.keyedCalls
              ? undefined
              : new CallClaims(this.#node, { command: command.name, caller: caller.id, key, input })
          const { clock } = this.#node.runtime.host
          return runAsCaller(call, { isStream: command.answers === 'stream', claims, clock }, () =>
            runCounted(this.#node.runtime.host, command, input, {
              ...call,
              tenant: tenantIn(call.scope),
              tenantRoles: tenantRolesOf(caller),
              app: context,
              node: this.#node,
            }),
          )
        },
      })
    const { cluster } = this.#node
    const schedules = new AppSchedules(app, context)
    this.#schedules.set(name, schedules)
    if (cluster !== undefined) cluster.startingApps++
    try {
      await startRoots(app, context)
      Object.assign(context, { state: await schedules.start(() => spec.start?.(context)) })
      if (spec.auth !== undefined) this.access.provider = await spec.auth(context)
    } catch (error) {
      controller.abort()
      this.#schedules.delete(name)
      for (const command of commands) this.runner.remove(command.name)
      throw Fault.wrap(error, 'start-failed', `Cannot start the app "${name}"`)
    } finally {
      if (cluster !== undefined) cluster.startingApps--
    }
    if (spec.audit !== undefined) {
      const remove = this.access.onAudit((event) => void deliverAudit({ spec, context }, event))
      controller.signal.addEventListener('abort', remove)
    }
    if (spec.auditIntent !== undefined) {
      const remove = this.access.onIntent((event) => spec.auditIntent?.(event, context))
      controller.signal.addEventListener('abort', remove)
    }
    this.#running.set(name, { spec, context, controller })
    void schedules.reconcile()
    this.rules.push(...app.rules)
    // The node was stopped while this app was starting.
    if (this.#isStopped) await this.stop()
  }

  #createContext({ name, perNode }: App, signal: AbortSignal): AppContext {
    const node = this.#node
    const settings = this.#settings[name]
    if (settings === undefined) throw appNotLoaded(name)
    const { host } = node.runtime
    const log = logOf(node, name)
    const clock = new AppClock(node.runtime.host.clock)
    const upkeep: AppContext['every'] = (timeoutMs, what, work, until) => {
      const stopped = until === undefined ? signal : AbortSignal.any([signal, until])
      const scope = host.tenancy?.scope
      repeat({ clock, log, signal: stopped }, timeoutOf({ timeoutMs }), what, () => withScope(scope, work))
    }
    const { journalUpkeep } = node
    return {
      ...settings,
      name,
      node,
      signal,
      state: undefined,
      log,
      clock,
      cluster: new ClusterView(node),
      peers: new Peers(node, name, signal),
      roles: this.roles,
      journal: journalUpkeep && {
        eraseDeleted: async () => void (await journalUpkeep.compact({ erases: true })),
        filesDir:
          journalUpkeep.folder === undefined ? undefined : resolve(journalUpkeep.folder, 'files', name),
      },
      stateOf: (other) => this.stateOf(other),
      every: node.isHoldingWork ? (timeoutMs) => void timeoutOf({ timeoutMs }) : upkeep,
      upkeep,
      ref: (path) => appRef(node, perNode.has(path) ? `${path}/${node.name}` : path) as never,
      call: (command, input, options) => this.call(command, input, options),
      stream: (command, input, options) => this.stream(command, input, options),
      audit: (entry) => this.access.audit(entry),
      authorize: (caller, request) => this.access.authorize(caller, request),
    }
  }

  /** Logs a failure or timeout instead of throwing. */
  async #runHook<T>(
    { log }: AppContext,
    hook: string,
    ms: number,
    run: () => T,
  ): Promise<Awaited<T> | undefined> {
    try {
      const limit = { ms, signal: new AbortController().signal }
      const result = await within(this.#node.runtime.host.clock, limit, Promise.resolve(run()))
      if (result !== expired) return result
      log.warn(`The ${hook} hook timed out after ${ms} ms`)
    } catch (error) {
      log.warn(`The ${hook} hook failed: ${String(error)}`)
    }
    return undefined
  }
}

/** Users must be able to log in to read. The service's commands run other commands, which are checked themselves. */
function isChange(app: string, command: CommandMetadata & { readonly name: string }): boolean {
  const isLogin = app === 'identity' && ['login', 'logout'].includes(command.name)
  return !isLogin && app !== 'service' && !isReadOnly(command)
}

async function deliverAudit({ spec, context }: RunningApp, event: AuditEvent): Promise<void> {
  try {
    await spec.audit?.(event, context)
  } catch (error) {
    context.log.error(`Cannot record an audit event: ${String(error)}`, event)
  }
}

/** Writes to the node's log under a name that is not an actor's. */
export function logOf(node: AppNode, path: string): Log {
  const writer = (level: string) => (message: string, details?: unknown) =>
    node.runtime.host.events.emit(
      'log',
      { path },
      { level, message, ...(details === undefined ? {} : { details }) },
    )
  return { debug: writer('debug'), info: writer('info'), warn: writer('warn'), error: writer('error') }
}

/** Resolves `--app NAME_OR_FILE`. @throws {Fault} `app-unknown` */
export function appModule(nameOrFile: string): string {
  const builtIn = familyModule(nameOrFile)
  if (builtIn !== undefined) return builtIn
  if (/[./\\]/.test(nameOrFile) || existsSync(nameOrFile)) return nameOrFile
  throw new Fault('app-unknown', `Cannot load the app "${nameOrFile}": there is no such built-in app`, {
    hint: `Pass the path of a module, or one of: ${familyNames().join(', ')}.`,
  })
}
