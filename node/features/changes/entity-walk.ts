// Pages through the stored entities of one type in the whole cluster, by merging the pages of their owners.
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { storesConversions } from '../../../runtime/durable/state/stored-state.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import { retryOn } from '../../../runtime/messaging/retry.ts'
import { duePaths, entityKeyOf, headPage, headsAt, readEntity, storedEntity } from '../../journal/walk.ts'
import { allShards, shardOwners, whileServing } from './shard-owners.ts'
import { walkCall } from './change-calls.ts'
import { erasedAtMs } from '../../../runtime/durable/state/erasure-mark.ts'
import { findSharedObjects, restoreSharedObjects } from '../../../runtime/durable/state/shared-objects.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { JournalHead } from '../../../runtime/contracts/journal.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { EntityTypeRegistry } from '../../hosting/entities/entity-types.ts'
import type { WalkRequest, WalkedEntity, EntityPage, ShardWalk } from './change-calls.ts'

/** The size of a state is known only once it has been read, so a page begins with few, and reads more if they are small. */
const readAtOnce = { least: 2, most: 32 }
/** An owner's page ends before the state that would take it past this. */
const pageBytes = 4_194_304

export interface WalkDeps {
  readonly host: Host
  readonly types: EntityTypeRegistry
  cluster(): Cluster | undefined
}

export class EntityWalk {
  readonly #deps: WalkDeps

  constructor(deps: WalkDeps) {
    this.#deps = deps
  }

  /** Waits through a failover. @throws {Fault} `definition-unknown` `journal-missing` `service-unavailable` */
  page(request: WalkRequest): Promise<EntityPage> {
    return retryOn(this.#deps.host.clock, () => this.#mergedPage(request), {})
  }

  ownPage(request: ShardWalk): Promise<EntityPage> {
    const cluster = this.#deps.cluster()
    return whileServing(cluster, request, async () => {
      const page = await this.#localPage(request)
      await cluster?.mirrors?.reads.beforeShowing(request)
      if (request.withStates !== true) return page
      const entities = page.entities.map((one) =>
        Object.assign(one, { shared: findSharedObjects(one.state) }),
      )
      return { ...page, entities }
    })
  }

  async #mergedPage(request: WalkRequest): Promise<EntityPage> {
    const { host } = this.#deps
    const cluster = this.#deps.cluster()
    this.definitionOf(request.type)
    if (cluster === undefined || host.durability?.journal.isShared === true)
      return await this.#localPage({ ...request, shards: allShards })
    await cluster.councilClient.council.read()
    const pages = await Promise.all(
      shardOwners(cluster, request.type).map(([member, shards]) =>
        cluster.calls.ask(member, walkCall, { ...request, shards }),
      ),
    )
    // Only up to the earliest end has every owner listed its entities.
    const [next = null] = pages.flatMap((page) => page.next ?? []).toSorted()
    const entities = pages
      .flatMap((page) => page.entities)
      .filter(({ path }) => next === null || path <= next)
    for (const { state, shared } of entities) restoreSharedObjects(state, shared)
    return {
      entities: entities.toSorted((a, b) => (a.path < b.path ? -1 : 1)),
      next,
      versions: pages.flatMap(({ versions }) => versions),
    }
  }

  async #localPage(request: ShardWalk): Promise<EntityPage> {
    const definition = this.definitionOf(request.type)
    const { durability } = this.#deps.host
    if (durability === undefined)
      throw new Fault(
        'journal-missing',
        `Cannot list the entities of "${request.type}": this node has no journal`,
        {
          hint: 'Name the service with --url, or its folder with --data.',
        },
      )
    const { type, dueByMs } = request
    const paths =
      dueByMs === undefined ? request.paths : await duePaths(durability.journal, `${type}/`, dueByMs)
    const { heads, next } = await (paths === undefined
      ? headPage(durability.journal, `${request.type}/`, request.after)
      : headsAt(durability.journal, paths, request.after))
    const shards = new Set(request.shards)
    const own = heads.filter(({ id }) => entityKeyOf(id) !== undefined && shards.has(shardOf(id)))
    const [entities, versions] = [[] as WalkedEntity[], [definition.version]]
    if (request.onlyHeads === true) return { entities: own.map(listedOf), next, versions }
    let [bytes, count] = [0, readAtOnce.least]
    while (own.length > 0) {
      const read = await Promise.all(
        own.splice(0, count).map((head) => walked(durability, definition, head, request)),
      )
      for (const entity of read.flat()) {
        bytes += durability.codec.encode(
          {
            state: {
              version: 0,
              data: entity.state,
              shared: [],
              isChecked: definition.isAtomic && definition.keepsState,
            },
            timers: entity.timers ?? [],
          },
          `list "${entity.path}"`,
        ).byteLength
        const last = entities.at(-1)
        if (bytes > pageBytes && last !== undefined) return { entities, next: last.path, versions }
        entities.push(entity)
      }
      const fitting = Math.ceil(((pageBytes - bytes) * entities.length) / Math.max(1, bytes))
      count = Math.min(readAtOnce.most, 4 * count, Math.max(readAtOnce.least, fitting))
    }
    return { entities, next, versions }
  }

  definitionOf(type: string): ActorDefinition {
    const { types } = this.#deps
    // Registers a type that another node has announced.
    this.#deps.cluster()?.isEntity(`${type}/key`)
    const { definition } = types.get(type) ?? {}
    if (definition?.isDurable === true) return definition
    throw new Fault(
      'definition-unknown',
      `Cannot list the entities of "${escapeText(type, 64)}": this node has no durable entity type of that name`,
      {
        hint: `Name the service with --url, or give --data and --app. The types are: ${types.names.join(', ') || 'none'}.`,
      },
    )
  }
}

function listedOf({ id: path, seq, atMs }: JournalHead): WalkedEntity {
  return { path, key: entityKeyOf(path) ?? '', seq, atMs }
}

/** Empty for an entity that stores only keys or timers. */
async function walked(
  durability: Durability,
  definition: ActorDefinition,
  head: JournalHead,
  { withStates = false, withTimers = false, withPrepared = false, ignoresConversions = false }: WalkRequest,
): Promise<WalkedEntity[]> {
  const [path, listed] = [head.id, listedOf(head)]
  try {
    const replay = await readEntity(
      durability,
      { ...storedEntity(definition, path), ignoresConversions },
      head,
    )
    // A record can be read before the mirrors have it, and is lost if they never do.
    if ((await durability.journal.settled?.([path])) === false)
      throw new Fault('journal-unreachable', `Cannot read "${path}": its last records are not replicated`, {
        hint: 'Retry.',
      })
    const needsConversion = replay.conversion !== 'none' && storesConversions(definition)
    const prepared = withPrepared ? replay.deliveryState.prepared : undefined
    if (prepared !== undefined) {
      const { id } = prepared
      return [{ ...listed, seq: replay.seq, prepared: id, state: replay.state, hasNoState: !replay.hasData }]
    }
    const timers = withTimers ? [...replay.deliveryState.timers.values()] : []
    return replay.hasData || timers.length > 0
      ? [
          {
            ...listed,
            seq: replay.seq,
            needsConversion,
            ...(withStates && { state: replay.state, version: definition.version }),
            ...(withTimers && { timers, erasedAtMs: erasedAtMs(replay.deliveryState) }),
          },
        ]
      : []
  } catch (error) {
    if (Fault.is(error) && hasTrait(error, 'storage')) throw error
    return [{ ...listed, fault: Fault.wrap(error, 'start-failed', `Cannot read "${path}"`).toJSON() }]
  }
}
