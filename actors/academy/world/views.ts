// Read-only descriptions of the world, for scripts and the API.
import { hourlyRent, toCredits } from './accounts.ts'
import { exitsOf, findEntity } from './entities.ts'
import { inventoryOf } from './items.ts'
import { hostOf } from './nodes.ts'
import type { View } from '../avatar/protocol.ts'
import type { Avatar, NodeRecord } from './records.ts'
import type { World } from './world.ts'

/** Avatars, and kinds of item, that `look` lists. */
export const viewNamesMax = 30

export interface AvatarSummary extends Pick<Avatar, 'name' | 'owner' | 'location' | 'version'> {
  /** Where its actor is now. */
  readonly node: string | null
  readonly status: string
  readonly rent: number
  readonly inventory: readonly string[]
}

/** Its price is in credits. */
export interface NodeSummary extends Omit<NodeRecord, 'lastSeenMs'> {
  readonly lastSeen: string
  readonly isOnline: boolean
  readonly avatars: number
}

export interface WorldMap {
  readonly nodes: readonly Pick<NodeSummary, 'id' | 'name' | 'kind' | 'isOnline'>[]
  readonly locations: readonly { id: string; name: string; node: string | null; exits: string[] }[]
  readonly avatars: readonly Pick<AvatarSummary, 'name' | 'owner' | 'location' | 'node' | 'status'>[]
}

export function viewOf(world: World, avatar: Avatar): View {
  const here = `location ${avatar.location}`
  return {
    me: avatar.name,
    node: hostOf(world, avatar)?.name ?? '',
    location: avatar.location,
    exits: exitsOf(world, findEntity(world, '', avatar.location)).map(({ name }) => name),
    avatars: world.avatars
      .group(here, viewNamesMax)
      .filter(({ id }) => id !== avatar.id)
      .map(({ name }) => name),
    items: [...new Set(world.items.group(here).map(({ name }) => name))].slice(0, viewNamesMax),
  }
}

export function summarizeAvatar(world: World, avatar: Avatar): AvatarSummary {
  const { name, owner, location, version } = avatar
  const host = hostOf(world, avatar)
  const rent = host === undefined ? 0 : toCredits(hourlyRent(avatar, host))
  return {
    name,
    owner,
    location,
    node: host?.name ?? null,
    status: world.runtime.status(avatar),
    version,
    rent,
    inventory: inventoryOf(world, avatar),
  }
}

export function summarizeNode(world: World, { lastSeenMs, ...node }: NodeRecord): NodeSummary {
  return {
    ...node,
    price: toCredits(node.price),
    lastSeen: new Date(lastSeenMs).toISOString(),
    isOnline: world.runtime.isOnline(node.id),
    avatars: world.avatars.count(`node ${node.id}`),
  }
}

export function mapOf(world: World): WorldMap {
  return {
    nodes: world.nodes
      .all()
      .map(({ id, name, kind }) => ({ id, name, kind, isOnline: world.runtime.isOnline(id) })),
    locations: world.entities.group('location').map((location) => ({
      id: location.id,
      name: location.spec.name,
      node: location.spec.node ?? null,
      exits: exitsOf(world, location).map(({ to }) => to.id),
    })),
    avatars: world.avatars.all().map((avatar) => {
      const { name, owner, location, node, status } = summarizeAvatar(world, avatar)
      return { name, owner, location, node, status }
    }),
  }
}
