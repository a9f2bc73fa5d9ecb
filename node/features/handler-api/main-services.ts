// Serves the node requests of handlers in all threads.
import { decisionsOf } from '../../../runtime/durable/transaction/decisions.ts'
import { versionIn } from '../../../runtime/cluster/placement/hosting.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { GroupsApi } from '../../cluster/groups-api.ts'
import { containStrayErrors, tolerateUncaught } from '../../platform/stray-errors.ts'
import { SubscriptionHub } from './subscription-hub.ts'
import { drainMicrotasks } from '../../platform/drain-microtasks.ts'
import { openRoom } from '../rooms/room.ts'
import { hangMonitorOf } from '../../hosting/entities/hang-monitor.ts'
import { createRoundTrip } from '../../../transports/codec/round-trip.ts'
import type { NodeRequest, NodeServices } from '../../../runtime/contracts/node-services.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { MoveDestination } from '../../../runtime/definitions/handler-api.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { EntityManager } from '../../hosting/entities/entity-manager.ts'
import type { ListedTypes } from '../../hosting/entities/listed-types.ts'
import type { LazyQueries } from '../queries/index.ts'
import type { Query } from '../../../runtime/contracts/query.ts'
import type { EventSources } from './subscription-hub.ts'

/** The part of `Node` that handlers reach. */
export interface ServedNode extends EventSources {
  readonly definitions: Definitions
  readonly entityManager: EntityManager
  readonly admin: object
  readonly apps: {
    readonly tenants: { isErased(tenant: string): Promise<boolean> } | undefined
    declaresSchedule(app: string, path: string): Promise<boolean>
  }
  readonly queries: LazyQueries
  readonly listedTypes: ListedTypes | undefined
  registerType(definition: ActorDefinition): void
  spawnRoot(request: { definition: unknown; options: unknown; args: readonly unknown[] }): Promise<unknown>
  move(ref: { readonly path: string }, to: MoveDestination): Promise<void>
}

export class MainServices implements NodeServices {
  readonly openRoom: NodeServices['openRoom'] = openRoom
  readonly tolerate: NodeServices['tolerate'] = tolerateUncaught
  readonly drainMicrotasks: NodeServices['drainMicrotasks'] = drainMicrotasks
  readonly roundTrip: NodeServices['roundTrip']
  readonly hangs: NodeServices['hangs']
  readonly #node: ServedNode
  readonly #hub: SubscriptionHub
  #localGroups: GroupsApi | undefined

  constructor(node: ServedNode) {
    containStrayErrors()
    this.#node = node
    this.roundTrip = createRoundTrip(node.runtime.host)
    this.hangs = hangMonitorOf(node.runtime.host)
    this.#hub = new SubscriptionHub(node, () => this.#groups)
  }

  findDefinition(name: string): ActorDefinition | undefined {
    return this.#node.definitions.find(name)
  }

  findEntityType(path: string): ActorDefinition | undefined {
    return this.#node.entityManager.register.find(path)?.definition
  }

  registerEntity(definition: ActorDefinition, use: 'ref' | 'query'): void {
    if (use === 'ref') this.#node.listedTypes?.check(definition)
    this.#node.registerType(definition)
  }

  /** Starts synchronously, so that the requests of one worker take effect in order. */
  async call(request: NodeRequest): Promise<unknown> {
    const node = this.#node
    switch (request.type) {
      case 'entities':
        if (node.entityManager.register.has(request.definition)) return undefined
        return node.registerType(node.definitions.get(request.definition))
      case 'spawn': {
        const { definition: given, options, args } = request
        const definition = typeof given === 'string' ? node.definitions.get(given) : given
        return await node.spawnRoot({ definition, options, args })
      }
      case 'move':
        return await node.move(request, request.to)
      case 'seek-handler':
        return (await node.cluster?.handlerSearch.seek(request)) ?? false
      case 'admin':
        return await this.#admin(request.method, request.args)
      case 'query':
        return await node.queries.query(request.definition, request.query as Query)
      case 'index':
        for (const [update, version] of request.updates) node.queries.update(update, version)
        return undefined
      case 'locks':
        return void decisionsOf(node.runtime.host).typesOfWorkers.add(request.definition)
      case 'stuck':
        if (request.report === undefined) return node.entityManager.stuck.itemsOf(request.path)
        return node.entityManager.stuck.report(request.path, request.report)
      case 'lacks-type':
        return this.#lacksType(request.path)
      case 'tenant-erased':
        return await node.apps.tenants?.isErased(request.tenant)
      case 'is-declared':
        return await node.apps.declaresSchedule(request.app, request.path)
      case 'hung':
        return node.entityManager.hung.report(request.items, request.ended)
      case 'join':
        return this.#groups.join(request.group, request)
      case 'leave':
        return this.#groups.leave(request.group, request)
      case 'members': {
        const catchingUp = this.#groups.caughtUp()
        if (catchingUp !== undefined) await catchingUp
        return this.#groups.members(request.group)
      }
      case 'subscribe':
        return await this.#hub.subscribe(request.path, request.name, request.subscription)
      case 'unsubscribe':
        return this.#hub.unsubscribe(request.path, request.name)
      case 'lifecycle':
        return this.#hub.publish(request.notices)
    }
  }

  close(): void {
    this.#localGroups?.close()
    hangMonitorOf(this.#node.runtime.host).close()
  }

  /** A standalone node has the groups of a cluster with no peers. */
  get #groups(): GroupsApi {
    const { cluster, runtime } = this.#node
    if (cluster !== undefined) return cluster.groups
    const { host } = runtime
    this.#localGroups ??= new GroupsApi({
      host,
      clock: host.clock,
      random: host.random,
      send: () => undefined,
      survivingOwnerOf: () => undefined,
      entityEpochOf: (path) => (this.findEntityType(path) === undefined ? undefined : 0),
      overfull: () => undefined,
    })
    return this.#localGroups
  }

  #lacksType(path: string): boolean {
    const { cluster, runtime, coordinator } = this.#node
    const [type = '', ...key] = path.split('/')
    if (
      key.length !== 1 ||
      this.findDefinition(type) !== undefined ||
      this.findEntityType(path) !== undefined
    )
      return false
    const isRoot =
      (runtime.cellAt(path) ?? coordinator?.directory.homes.under(path) ?? cluster?.facts.under(path)) !==
      undefined
    return !isRoot && ![...(cluster?.facts.members() ?? [])].some(({ hosts }) => versionIn(hosts, type) > 0)
  }

  #admin(method: string, args: readonly unknown[]): unknown {
    const { admin } = this.#node
    const run: unknown = method in Object.prototype ? undefined : Reflect.get(admin, method)
    if (typeof run === 'function') return Reflect.apply(run, admin, args)
    throw new Fault('call-unknown', `Cannot call node.admin.${method}: there is no such method`, {
      hint: 'See docs/reference/api/troupe.md for the methods of node.admin.',
    })
  }
}
