// Finds the entities of a simulated cluster, and reads them on their owners.
import { journalSource, rebuildState } from '../../../runtime/durable/state/replay.ts'
import { pingName } from '../../../runtime/protocol/system-messages.ts'
import { decodeKey } from '../../../runtime/contracts/entity-key.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { Node } from '../../../node/node.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'
import type { Replay } from '../../../runtime/durable/state/replay.ts'
import type { Arena } from '../workloads/story.ts'

export interface StoredEntity extends Durability {
  readonly path: string
  readonly key: string
  readonly definition: ActorDefinition
  /** Its owner. */
  readonly node: Node
}

export function entityAt({ cluster: { running } }: Arena, path: string): StoredEntity | undefined {
  const node = running.find(({ cluster }) => cluster.facts.shardOf(path)?.owner === cluster.member)?.node
  const [, segment = '', child] = path.split('/')
  const [definition, key] = [node?.entityManager.register.find(path)?.definition, decodeKey(segment)]
  const durability = child === undefined ? node?.runtime.host.durability : undefined
  return node && definition && durability && key !== undefined
    ? { ...durability, path, key, definition, node }
    : undefined
}

export function storedEntities(arena: Arena): StoredEntity[] {
  const paths = new Set<string>()
  for (const line of arena.recorder.log)
    if (line.type === 'journal' && line.event.type === 'attempted') paths.add(line.event.id)
  return [...paths].flatMap((path) => entityAt(arena, path) ?? [])
}

/** Does not wake the entity, which would hide a lost timer. */
export function readStored({ path, key, definition, journal, codec }: StoredEntity): Promise<Replay> {
  return rebuildState(
    { definition, id: path, fresh: () => definition.spec.state?.(key) },
    codec,
    journalSource(journal, path),
  )
}

/** What the entity's handlers see. */
export async function readLive(entity: StoredEntity): Promise<unknown> {
  const { node, path } = entity
  await refAt(node.runtime.host, path).ask(pingName, undefined, { retry: true })
  // It may have passivated since its answer.
  return node.runtime.cellAt(path)?.state ?? (await readStored(entity)).state
}
