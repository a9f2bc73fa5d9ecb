// Chooses a node for a new root, including singletons, and starts the root there.
import { Fault } from '../../../runtime/faults/fault.ts'
import { readPlace } from '../../hosting/thread-placement/place.ts'
import { checkPath } from '../../../runtime/contracts/path.ts'
import { isTrusted, isVisitor } from '../../../runtime/cluster/state/member.ts'
import { placeOn, placeOnFacts } from '../../../runtime/cluster/placement/place-on.ts'
import { readClusterPlace } from './cluster-place.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { ChildOptions } from '../../../runtime/definitions/supervision.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { ClusterPlacement } from '../../../runtime/cluster/placement/place-on.ts'
import type { LossPolicy, OnLoss } from '../../../runtime/cluster/state/home.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'
import type { RemoteSpawnRequest } from '../peer-calls/peer-rpc-handler.ts'
import type { Visit } from '../membership/visit.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

export interface ClusterSpawnRequest {
  readonly definition: ActorDefinition
  /** Not yet validated. */
  readonly place: unknown
  readonly onNodeLoss: LossPolicy | undefined
  /** Whether the records of a root that stops with this node are mirrored, if they can be. */
  readonly keepsRecords?: boolean | undefined
  /** Whether to return the existing instance if there is one. */
  readonly isSingleton?: boolean | undefined
  /** Path of a remote actor whose termination stops this root. */
  readonly owner?: string | undefined
  readonly options: ChildOptions & { readonly name?: string | undefined }
  readonly args: readonly unknown[]
}

export interface ClusterSpawnDeps {
  readonly coordinator: ThreadCoordinator
  readonly visit?: Visit | undefined
  facts(): ClusterFacts
  member(): number
  isDraining(): boolean
  catchUp(run: () => void): void
  /** Waits for the name of a root that has just ended. Resolves with whether it was released. */
  awaitRelease?(path: string): Promise<boolean>
  /** Returns the number of the member hosting an actor, if any. */
  ownerOf(path: string): number | undefined
  /**
   * Spawns a root on another node.
   * @returns its path @throws {Fault} `node-lost` and those of a spawn
   */
  spawnAt(member: number, placement: RemoteSpawnRequest): Promise<string>
  /** @throws {Fault} those of a move */
  move(path: string, node: string): Promise<unknown>
}

const losses: ReadonlySet<unknown> = new Set<LossPolicy>(['rehome', 'wait', 'stop'])

/**
 * Spawns a root on this or another node.
 * @throws {Fault} those of `node.spawn`, and `place-invalid` `node-unknown` `node-draining` `definition-unhosted`
 * `place-split` `node-lost`
 */
export async function spawnInCluster(
  deps: ClusterSpawnDeps,
  request: ClusterSpawnRequest,
): Promise<LocalRef> {
  const { name } = request.options
  const start = (): Promise<LocalRef> => spawnOne(deps, request)
  const spawn = (): Promise<LocalRef> => deps.visit?.track(name, start) ?? start()
  if (name === undefined) return await spawn()
  const release = deps.facts().home(name) === undefined ? undefined : deps.awaitRelease?.(name)
  if (request.isSingleton !== true)
    return await (release === undefined ? spawn() : spawnSuccessor(spawn, release))
  if (release !== undefined) await release
  const { host } = deps.coordinator.rootHost.endpoint.runtime
  return await spawnSingleton(name, { ...deps, host, spawn })
}

/** The first attempt does not wait for `release`, because the name may be free already. */
async function spawnSuccessor(spawn: () => Promise<LocalRef>, release: Promise<boolean>): Promise<LocalRef> {
  const isReleased = release.catch(() => false)
  try {
    return await spawn()
  } catch (fault) {
    if (!Fault.is(fault) || fault.code !== 'name-taken' || !(await isReleased)) throw fault
    return await spawn()
  }
}

async function spawnOne(deps: ClusterSpawnDeps, request: ClusterSpawnRequest): Promise<LocalRef> {
  const { coordinator } = deps
  const { definition, place, options, args, isSingleton, owner } = request
  const { name, ...rest } = options
  if (name !== undefined) checkPath(name)
  const placement = readClusterPlace(place)
  const target = placement === undefined ? deps.member() : memberFor(deps, placement, request)
  const isJournalShared = coordinator.rootHost.endpoint.runtime.host.durability?.journal.isShared === true
  const member = deps.facts().member(target)
  const onLoss = readOnLoss(request, member, isJournalShared)
  if (isJournalShared && definition.isDurable && member !== undefined && !isTrusted(member))
    return await spawnAndMove(deps, request, member)
  if (target !== deps.member()) {
    const { name: of, version } = definition
    const remoteRequest = { definition: of, version, name, args, options: rest, onLoss, isSingleton, owner }
    return refAt(coordinator.rootHost.endpoint.runtime.host, await deps.spawnAt(target, remoteRequest))
  }
  if (deps.isDraining()) throw draining(name ?? definition.name)
  const threads = placement === undefined ? readPlace(place) : 'auto'
  return await coordinator.spawn({
    definition,
    name,
    wish: threads,
    options: rest,
    args,
    onLoss: !isJournalShared && mirrorsRecords(request, member) ? 'stop-mirrored' : onLoss,
    isSingleton,
    owner,
  })
}

function mirrorsRecords(
  { keepsRecords, definition }: ClusterSpawnRequest,
  member: Member | undefined,
): boolean {
  if (keepsRecords !== true || definition.spec.durability === 'local') return false
  return member !== undefined && isTrusted(member)
}

/** In a shared journal, an untrusted node may use only the records of roots that a trusted node started. */
async function spawnAndMove(
  deps: ClusterSpawnDeps,
  request: ClusterSpawnRequest,
  target: Member,
): Promise<LocalRef> {
  const own = deps.facts().member(deps.member())
  if (own === undefined || !isTrusted(own) || request.definition.spec.moves !== 'anywhere')
    throw placeInvalid(
      request,
      `it is durable, and "${target.name}" is an untrusted node of a PostgreSQL cluster`,
      {
        hint: "Place it on a trusted node, or set moves: 'anywhere' in its definition and spawn it from a trusted node.",
      },
    )
  const ref = await spawnOne(deps, { ...request, place: undefined })
  try {
    await deps.move(ref.path, target.name)
    return ref
  } catch (fault) {
    ref.stop()
    throw fault
  }
}

function memberFor(
  deps: ClusterSpawnDeps,
  placement: ClusterPlacement,
  request: ClusterSpawnRequest,
): number {
  const { definition, options } = request
  const facts = placeOnFacts(deps.facts(), {
    path: options.name ?? definition.name,
    definition: `${definition.name}@${definition.version}`,
    near: typeof placement === 'object' && 'near' in placement ? deps.ownerOf(placement.near) : undefined,
  })
  const placed = placeOn(placement, facts)
  if (Fault.is(placed)) throw placed
  const target = deps.facts().member(placed.member)
  if (target !== undefined && isVisitor(target) && target.number !== deps.member())
    throw placeInvalid(request, `"${target.name}" is a visitor, and takes only the roots that it spawns`, {
      hint: 'Choose a node that is up; see "nodes".',
    })
  return placed.member
}

/**
 * Returns the requested node-loss policy or a safe default. A root on an untrusted node stops with that node,
 * unless its definition has `moves: 'anywhere'`.
 */
function readOnLoss(
  request: ClusterSpawnRequest,
  target: Member | undefined,
  isJournalShared: boolean,
): OnLoss {
  const { definition, onNodeLoss, options } = request
  if (target !== undefined && !isTrusted(target) && definition.spec.moves !== 'anywhere') {
    if (onNodeLoss === undefined || onNodeLoss === 'stop') return 'stop'
    throw placeInvalid(
      request,
      `"${target.name}" is of the kind "${target.kind}", and the definition is restricted to trusted nodes`,
      {
        hint: "Omit onNodeLoss, or set moves: 'anywhere' in the definition.",
      },
    )
  }
  if (onNodeLoss === undefined && (options.restart ?? definition.spec.child?.restart) === 'temporary')
    return 'stop'
  if (onNodeLoss === undefined || onNodeLoss === 'rehome') {
    if (!definition.isDurable || isJournalShared) return 'rehome'
    // Fail over to a node that has the records; any other would start with empty or stale state.
    return definition.spec.durability === 'local' ? 'wait' : 'follow'
  }
  if (losses.has(onNodeLoss)) return onNodeLoss
  throw placeInvalid(request, 'onNodeLoss is invalid', { hint: "Use 'rehome', 'wait' or 'stop'." })
}

function placeInvalid(
  { definition, options }: ClusterSpawnRequest,
  why: string,
  how: { readonly hint: string },
): Fault {
  return new Fault('place-invalid', `Cannot spawn "${options.name ?? definition.name}": ${why}`, how)
}

function draining(what: string): Fault {
  return new Fault('node-draining', `Cannot spawn "${what}" here: the node is draining`, {
    hint: "Place it 'anywhere', or on another node.",
  })
}

export interface SingletonDeps {
  readonly host: Host
  facts(): ClusterFacts
  /** Read barrier; see `AppliedIndex.catchUp`. */
  catchUp(run: () => void): void
  /** @throws {Fault} `name-taken` and others */
  spawn(): Promise<LocalRef>
}

/**
 * Spawns a singleton or returns the existing instance. @throws {Fault} spawn faults; `name-taken` if a
 * non-singleton has the name
 */
export async function spawnSingleton(path: string, deps: SingletonDeps): Promise<LocalRef> {
  const { host, facts, catchUp, spawn } = deps
  if (facts().home(path)?.isSingleton === true) return refAt(host, path)
  try {
    return await spawn()
  } catch (fault) {
    if (!Fault.is(fault) || fault.code !== 'name-taken') throw fault
    await new Promise<void>((resolve) => catchUp(resolve))
    if (facts().home(path)?.isSingleton !== true) throw fault
    return refAt(host, path)
  }
}
