// What the stages and commands of one node share: extensions, the store and the other nodes.
import { Fault, appSettings } from 'troupe'
import * as v from 'valibot'
import { choice } from '../shared/schemas.ts'
import { parseSetting, settingInvalid, text } from '../shared/settings.ts'
import { Forecaster } from './analyze/forecaster.ts'
import { WorkerControl } from './loop-worker.ts'
import { StoreClient } from './knowledge/store-client.ts'
import { storePath } from './knowledge/store.ts'
import { findProvider, shareProvider } from './providers/remote.ts'
import type { AppContext, Guard, Node, Peers, Self, ThreadProfile } from 'troupe'
import type { Weights } from './analyze/forecaster.ts'
import type { Config } from './config.ts'
import type { Action, Loop } from './execute/action.ts'
import type { Analysis, Finding } from './finding.ts'
import type { MetricRule, Sensor } from './monitor/metric-rules.ts'
import type { NodeProvider } from './providers/provider.ts'

/** The loop depends on these apps, so it leaves their actors to their supervisors. */
const ownSubtrees = [
  'healing',
  'healing-message',
  'identity',
  'ledger',
  'ledger-tile',
  'governance',
  'governance-proposal',
  'governance-voter',
]
const warningIntervalMs = 60_000

/** Keyed by the configuration object, which an app shares with its actors on the main thread. */
const services = new WeakMap<Config, Service>()

/** Register extensions in the `start` hook of an app that requires `healing`, so that every node has them. */
export interface Healing {
  /** @throws {Fault} `setting-invalid` */
  addSensor(sensor: Sensor): void
  /** @throws {Fault} `setting-invalid` */
  addAction<A extends object, B>(action: Action<A, B>): void
  /** One node with a provider is enough. */
  setProvider(provider: NodeProvider): void
}

export class Service implements Healing, Loop {
  readonly app: AppContext<Config>
  readonly node: Node
  readonly config: Config
  readonly store: StoreClient
  readonly peers: Peers
  readonly excluded: readonly string[]
  readonly forecaster: Forecaster = new Forecaster()
  readonly worker: WorkerControl
  readonly sensors: Map<string, Sensor> = new Map()
  readonly actions: Map<string, Action> = new Map()
  /** The attempts that this process is executing. They outlive a restart of the executor. */
  readonly running: Map<string, AbortController> = new Map()
  provider: NodeProvider | undefined
  /** Set on the leader only. */
  latest: Analysis | undefined
  /** The problems for which the store has no room. */
  unrecorded: readonly Finding[] = []
  errorCount = 0
  readonly #warnedMs = new Map<string, number>()

  constructor(app: AppContext<Config>) {
    this.app = app
    this.node = app.node
    this.config = app.config
    this.excluded = [...ownSubtrees, ...app.config.ignore]
    this.store = new StoreClient(app)
    this.worker = new WorkerControl(app.node)
    this.peers = app.peers
    this.peers.provide('ping', () => true)
    this.peers.provide('analysis', () => this.latest)
    this.peers.provide('is-running', (attempt: string) => this.running.has(attempt))
    this.peers.provide('weights', () => this.forecaster.export())
    this.peers.provide('set-weights', (weights: Weights) => this.forecaster.import(weights))
    const { admin } = app.node
    const leaseMs = 10_000 + 3 * app.config.intervalMs
    this.peers.provide('guard', (guards: Guard[]) => admin.guard(guards, leaseMs))
    this.peers.provide('profile', (kind: ThreadProfile['kind']) => admin.profile(kind))
    this.peers.provide('running-message', ({ actor, ...options }: { actor: string; kill?: string }) =>
      admin.runningMessage(actor, options),
    )
    shareProvider(this.peers, () => this.provider)
    services.set(app.config, this)
  }

  /** The node that hosts the store and therefore runs the loop. */
  get leader(): string {
    return this.app.cluster.homeOf(storePath)?.node ?? this.node.name
  }

  get isLeader(): boolean {
    return this.leader === this.node.name && this.app.cluster.mayAct
  }

  get members(): string[] {
    return this.app.cluster.members().map(({ name }) => name)
  }

  get trustedNodes(): string[] {
    const { names } = this.peers
    return (this.app.cluster.isTrusted ? [this.node.name, ...names] : names).toSorted()
  }

  get rules(): MetricRule[] {
    return [
      ...this.config.rules,
      ...Array.from(this.sensors.values(), (sensor) => ({ ...sensor, metric: sensor.name })),
    ]
  }

  statusOf(name: string): string | undefined {
    return this.app.cluster.member(name)?.status
  }

  analysis(): Promise<Analysis | undefined> {
    return this.peers.call(this.leader, 'analysis')
  }

  async findProvider(): Promise<NodeProvider> {
    return this.provider ?? (await findProvider(this.peers, this.trustedNodes, this.app.signal))
  }

  action(name: string): Action {
    const action = this.actions.get(name)
    if (action !== undefined) return action
    throw new Fault('action-unknown', `Cannot find the action "${name}" on ${this.node.name}`, {
      hint: `Use one of: ${[...this.actions.keys()].join(', ')}.`,
    })
  }

  addSensor(sensor: Sensor): void {
    register('sensor', this.sensors, sensor, 'read')
  }

  addAction<A extends object, B>(action: Action<A, B>): void {
    parseSetting('action', v.object({ risk: choice(['low', 'high']) }, 'must be an object'), action)
    register('action', this.actions, action as unknown as Action, 'run')
  }

  setProvider(provider: NodeProvider): void {
    this.provider = provider
  }

  /** Counts a failure that will be retried, and logs each kind once a minute. */
  warn(what: string, reason: string): void {
    const nowMs = this.app.clock.now()
    this.errorCount++
    if (this.app.signal.aborted || nowMs - (this.#warnedMs.get(what) ?? -Infinity) < warningIntervalMs) return
    this.#warnedMs.set(what, nowMs)
    this.app.log.warn(`${what}: ${reason}`)
  }
}

export function healing(node: Node): Healing {
  return node.apps.stateOf('healing')
}

/** Undefined before the app has started and after it has stopped. */
export function serviceOf(self: Pick<Self, 'ref'>): Service | undefined {
  const service = services.get(appSettings<Config>(self, 'healing').config)
  return service?.app.signal.aborted === false ? service : undefined
}

export function stagePath(node: string, stage: string): string {
  return `healing/node/${node}/${stage}`
}

function register<T>(label: string, registry: Map<string, T>, item: T, method: keyof T & string): void {
  const schema = v.object({ name: text, [method]: v.function('must be a function') }, 'must be an object')
  const name = parseSetting(label, schema, item).name
  if (registry.has(name)) throw settingInvalid(label, `the name "${name}" is taken`)
  registry.set(name, item)
}
