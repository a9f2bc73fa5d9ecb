// Types and helpers for the components that libp2p injects into services.
import type { Connection, Stream } from '@libp2p/interface'
import type { ServiceFactoryMap } from 'libp2p'

export type Components = Parameters<ServiceFactoryMap[string]>[0]
export type ConnectionManager = Components['connectionManager']

/** Overrides components by inheritance: the original is a Proxy without enumerable keys and cannot be spread. */
export function withOverrides(components: Components, overrides: Partial<Components>): Components {
  const names = Object.keys(overrides)
  const own = names.map((name) => [name, { value: overrides[name] as unknown, enumerable: true }] as const)
  return Object.create(components, Object.fromEntries(own)) as Components
}

const ownProtocols = '/troupe/'

/** Whether the connection carries, or is claimed for, a Troupe stream. Such connections are not used for relaying. */
export function isTroupeConnection(connection: Connection): boolean {
  return claimed.has(connection) || connection.streams.some((stream) => isOwnStream(stream))
}

/** Marks a connection as dialled for a Troupe stream. */
export function claim(connection: Connection): void {
  claimed.add(connection)
}

const claimed = new WeakSet<Connection>()

function isOwnStream({ protocol }: Stream): boolean {
  return protocol.startsWith(ownProtocols)
}
