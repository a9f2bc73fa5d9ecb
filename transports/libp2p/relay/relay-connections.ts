// Keeps relay circuits off the connections that carry Troupe streams.
import { isTroupeConnection } from '../components.ts'
import type { Connection } from '@libp2p/interface'
import type { Components, ConnectionManager } from '../components.ts'

/**
 * The connection manager as seen by libp2p's relay code. On a shared connection, a circuit would delay the relay's
 * own heartbeats and would close with the Troupe stream.
 */
export function relayConnections({ connectionManager }: Components): ConnectionManager {
  const view: Pick<ConnectionManager, 'getConnections' | 'openConnection'> = {
    getConnections: (peer) => free(connectionManager.getConnections(peer)),
    async openConnection(target, options) {
      const first = Array.isArray(target) ? target[0] : target
      const id =
        first === undefined || 'getComponents' in first
          ? first?.getComponents().at(-1)?.value
          : first.toString()
      const existing = free(connectionManager.getConnections()).find(
        ({ remotePeer }) => remotePeer.toString() === id,
      )
      return existing ?? (await connectionManager.openConnection(target, { ...options, force: true }))
    },
  }
  return Object.assign(Object.create(connectionManager) as ConnectionManager, view)
}

function free(connections: Connection[]): Connection[] {
  return connections.filter((one) => one.status === 'open' && one.direct && !isTroupeConnection(one))
}
