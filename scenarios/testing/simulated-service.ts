// The part of a service that a shutdown needs, for the simulated nodes that have clients.
import type { Node } from '../../node/node.ts'
import type { StoppingService } from '../../node/cluster/shutdown/shutdown.ts'

export interface SimulatedService extends StoppingService {
  readonly sockets: Set<{ close(code: number): void }>
  /** Closes the sockets that remain. */
  close(): void
}

export const simulatedServices: WeakMap<Node, SimulatedService> = new WeakMap()
