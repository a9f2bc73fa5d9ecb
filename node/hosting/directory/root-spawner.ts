// Spawns new and failed-over roots on this node, and cleans up after failed starts.
import { Fault } from '../../../runtime/faults/fault.ts'
import { nameTaken } from './home-table.ts'
import { newName, spawnRequestOf, respawnRequestOf, keptPlace } from './spawn-request.ts'
import { NODE_LOST } from '../../../runtime/protocol/exit.ts'
import { hashedThread } from '../thread-placement/entity-hash.ts'
import { place } from '../thread-placement/place.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { EntityType } from '../entities/entity-types.ts'
import type { HomeEntry } from './home-table.ts'
import type { ModuleLoader } from '../threads/module-loader.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { PoolWorker } from '../threads/worker-pool.ts'
import type { RootHost } from '../root-host.ts'
import type { RespawnerDeps } from '../thread-recovery/respawner.ts'
import type { RootRequest } from '../threads/coordinator-types.ts'
import type { RootSpawnRequest } from './spawn-request.ts'
import type { ThreadFacts } from '../thread-placement/place.ts'

export interface RootSpawnerDeps extends RespawnerDeps {
  readonly rootHost: RootHost
  readonly loading: ModuleLoader
}

export class RootSpawner {
  readonly #deps: RootSpawnerDeps

  constructor(deps: RootSpawnerDeps) {
    this.#deps = deps
  }

  /** Starts a new root. @throws {Fault} those of `node.spawn` */
  async spawn(request: RootRequest): Promise<LocalRef> {
    const { host, directory } = this.#deps
    const { definition, name, generated, wish, ...rest } = request
    const { homes, clusterDirectory, pendingClaims } = directory
    const isTaken = (path: string): boolean => clusterDirectory?.hasHome(path) === true
    const { path, number } =
      name === undefined ? (generated ?? newName(host, definition, isTaken)) : { path: name }
    if (homes.get(path) !== undefined) throw nameTaken(path)
    const thread = this.placeFor(path, request)
    const order = { ...rest, path, number, definition, place: keptPlace(wish) }
    const begin = (epoch: number): HomeEntry => homes.claim(spawnRequestOf({ ...order, epoch }), thread)
    const isClaimed = clusterDirectory !== undefined && name !== undefined
    const entry = isClaimed
      ? await pendingClaims.during(path, async () =>
          begin(await clusterDirectory.claim(spawnRequestOf({ ...order, epoch: 0 }))),
        )
      : begin(homes.nextEpoch)
    return await this.#begin(entry, definition)
  }

  /**
   * Starts a root that has failed over from a lost node.
   * @throws {Fault} those of a spawn
   */
  async takeOver(order: RootSpawnRequest): Promise<LocalRef> {
    const { rootHost, directory } = this.#deps
    const definition = rootHost.definitions.get(order.definition)
    const thread = this.placeAgain(order, definition)
    // The lost node may have run another version of the definition.
    const entry = directory.homes.claim({ ...order, version: definition.version }, thread)
    entry.isInherited = true
    entry.respawnAttempt = { exit: undefined }
    try {
      const ref = await this.#begin(entry, definition)
      // If it ended with its thread before the start was acknowledged, its name still has to be released.
      if (directory.homes.get(order.path) !== entry) directory.homes.ended(entry)
      return ref
    } finally {
      // If its thread was lost, a new respawn attempt owns the entry.
      if (entry.epoch === order.epoch) directory.finishRespawn(entry)
    }
  }

  async #begin(entry: HomeEntry, definition: ActorDefinition): Promise<LocalRef> {
    const { host, directory, rootHost, spawn, wasLost } = this.#deps
    const { thread } = entry
    const order = entry.isInherited ? respawnRequestOf(entry.order, entry.epoch) : entry.order
    const { path, options } = order
    entry.restart = options.restart ?? definition.spec.child?.restart ?? entry.restart
    try {
      if (thread === 0) await rootHost.spawn(order, definition)
      else await spawn(thread, order)
    } catch (fault) {
      const isLost = wasLost(thread, fault)
      // Either its supervisor restarts it or its thread reports the exit.
      const isAbandoned = Fault.is(fault) && fault.code === 'start-abandoned'
      const hasMoved = entry.move !== undefined || entry.thread !== thread
      // Ignore the fault if the root has moved, which implies it started, or is inherited and will be respawned.
      if (!hasMoved && !(entry.isInherited && (isLost || isAbandoned))) {
        if (isLost) directory.abandon(entry, NODE_LOST)
        else if (isAbandoned) entry.hasStarted = true
        else directory.homes.release(entry)
        throw fault
      }
    }
    entry.hasStarted = true
    return refAt(host, path)
  }

  /**
   * Chooses the thread for a root, starting a dedicated one if requested.
   * @throws {Fault} those of `place`
   */
  placeFor(path: string, { definition, wish }: Pick<RootRequest, 'definition' | 'wish'>): number {
    const { workerPool, loading, directory } = this.#deps
    const { homes } = directory
    const near = typeof wish === 'object' && 'near' in wish ? homes.under(wish.near) : undefined
    const placement = place(wish, {
      path,
      isHosted: loading.isHosted(definition.name, definition),
      threads: workerPool.serving.map((member) => this.#factsOf(member)),
      kin: homes.colocatedWith(path).map((kin) => ({ path: kin.top, slot: workerPool.slotOf(kin.thread) })),
      ...(near === undefined ? {} : { nearSlot: workerPool.slotOf(near.thread) }),
    })
    if (Fault.is(placement)) throw placement
    if ('slot' in placement) return placement.slot === 0 ? 0 : (workerPool.inSlot(placement.slot)?.id ?? 0)
    return (workerPool.reuseVacated() ?? workerPool.add('dedicated')).id
  }

  /**
   * Chooses the thread for a root that comes from another node or an earlier process. A root that cannot get its own
   * place runs anywhere, because that is better than not running.
   * @throws {Fault} those of `place`
   */
  placeAgain({ path, place: stored }: RootSpawnRequest, definition: ActorDefinition): number {
    const { host, rootHost } = this.#deps
    const apps = [...rootHost.definitions.apps.values()]
    const declared = apps.map((app) => app.singletons.get(path)).find((root) => root !== undefined)
    const wish = keptPlace(declared === undefined ? stored : declared.place)
    try {
      if (wish !== undefined) return this.placeFor(path, { definition, wish })
    } catch (error) {
      if (!Fault.is(error)) throw error
      const message = `The actor shares a thread, although its place is '${wish}'. ${error.message}`
      host.events.log('warn', { path }, message)
    }
    return this.placeFor(path, { definition, wish: 'auto' })
  }

  /** The workers that entities of this type hash to; none if the type has a placement of its own. */
  hashedThreads({ definition, rules }: EntityType): number[] {
    const { workerPool, loading } = this.#deps
    if (rules.place !== 'auto' || !loading.isHosted(definition.name, definition)) return []
    return workerPool.serving.filter(({ kind }) => kind === 'shared').map(({ id }) => id)
  }

  /** Undefined if that thread is not running, or the entity has to share the thread of another root. */
  hashedThread(path: string, kind: EntityType): number | undefined {
    const { workerPool, directory } = this.#deps
    const thread = hashedThread(path, this.hashedThreads(kind))
    if (thread === undefined || workerPool.member(thread)?.status !== 'up') return undefined
    return directory.homes.hasColocated(path) ? undefined : thread
  }

  #factsOf({ slot, status, loadShare, id }: PoolWorker): ThreadFacts {
    const roots = this.#deps.directory.homes.countOn(id)
    return { slot, status: status === 'spare' ? 'up' : status, loadShare, roots }
  }
}
