// Answers the requests of nodes that have watchers: what has changed, an entity's records, and who is present here.
import { durabilityOf, liveUnavailable } from './live-node.ts'
import { ChangeLog, presenceKey } from './change-log.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { readCommitted } from '../../cluster/commit-feed/committed-records.ts'
import type { LiveNode } from './live-node.ts'
import type { LiveRequest } from './live-call.ts'

/** Clients of one node that are present at one entity. */
export const presentMax = 1_000

export interface Presence {
  readonly id: string
  readonly caller: string
  data: unknown
  readonly joinedMs: number
}

const servers = new WeakMap<LiveNode, LiveServer>()

export function liveServerOf(node: LiveNode): LiveServer {
  const server = servers.get(node) ?? new LiveServer(node)
  servers.set(node, server)
  return server
}

export class LiveServer {
  readonly #node: LiveNode
  readonly #log: ChangeLog
  readonly #present = new Map<string, Set<Presence>>()

  constructor(node: LiveNode) {
    this.#node = node
    this.#log = new ChangeLog(node)
  }

  async serve(request: LiveRequest): Promise<unknown> {
    if (request.type === 'changes') return await this.#log.poll(request.after, request.topics)
    if (request.type === 'presence') return [...(this.#present.get(request.path) ?? [])]
    const [{ cluster }, { journal }] = [this.#node, durabilityOf(this.#node)]
    // A successor can write before this node has learned that its handoff has ended.
    if (
      cluster !== undefined &&
      journal.isShared !== true &&
      cluster.facts.shardOf(request.path)?.from === cluster.member
    )
      await cluster.councilClient.council.read()
    const [page] = (await readCommitted(journal, cluster, [request])) ?? []
    if (page === undefined) throw liveUnavailable(request.path, 'its owner is changing')
    return page
  }

  /** @throws {Fault} `presence-too-large` */
  join(path: string, presence: Presence): { update(data: unknown): void; leave(): void } {
    const present = this.#present.get(path) ?? new Set()
    if (present.size >= presentMax) {
      throw new Fault(
        'presence-too-large',
        `Cannot join "${path}": ${presentMax} clients of this node have`,
        {
          hint: 'Spread the clients over several entities.',
        },
      )
    }
    const changed = (): void => this.#log.add([presenceKey(path)])
    this.#present.set(path, present.add(presence))
    changed()
    return {
      update(data) {
        presence.data = data
        changed()
      },
      leave: () => {
        if (present.delete(presence) && present.size === 0) this.#present.delete(path)
        changed()
      },
    }
  }
}
