// The part of a node that live data uses, and the faults that its modules share.
import { AppClock } from '../../platform/app-clock.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { EntityManager } from '../../hosting/entities/entity-manager.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'
import type { Runtime } from '../../../runtime/runtime.ts'

export interface LiveNode {
  readonly runtime: Runtime
  readonly entityManager: EntityManager
  readonly cluster: Cluster | undefined
}

/** @throws {Fault} `journal-missing` */
export function durabilityOf({ runtime }: LiveNode): Durability {
  if (runtime.host.durability !== undefined) return runtime.host.durability
  throw new Fault('journal-missing', 'Cannot read live data: this node has no journal', {
    hint: 'Connect to a trusted node that has a journal.',
  })
}

export function liveUnavailable(path: string, reason: string): Fault {
  return new Fault('live-unavailable', `Cannot read "${path}": ${reason}`, {
    hint: 'A watch continues by itself, and a single read can be repeated. If this lasts, check "nodes" and "mirrors".',
  })
}

export function clockOf({ runtime }: LiveNode): AppClock {
  return new AppClock(runtime.host.clock)
}
