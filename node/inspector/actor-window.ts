// The rows of the actor tree that one viewer can see, with rates since the previous reading.
import type { ActorPage, ActorQuery, ActorStatistics } from '../commands/admin/statistics/statistics.ts'
import type { Node } from '../node.ts'

export interface ActorRow extends ActorStatistics {
  /** Messages per second and share of a thread; null until the actor has been read twice. */
  readonly rate: number | null
  readonly cpuShare: number | null
}

export interface ActorWindow extends ActorPage {
  readonly actors: readonly ActorRow[]
  readonly offset: number
}

export function actorWindow(node: Node, query: ActorQuery): () => Promise<ActorWindow> {
  let previous = new Map<string, ActorStatistics>()
  let previousMs = 0
  return async () => {
    const page = await node.admin.actors(query)
    const elapsedMs = performance.now() - previousMs
    const actors = page.actors.map((actor) => withRates(actor, previous.get(actor.path), elapsedMs))
    previous = new Map(actors.map((actor) => [actor.path, actor]))
    previousMs += elapsedMs
    return { ...page, actors, offset: query.offset ?? 0 }
  }
}

function withRates(now: ActorStatistics, before: ActorStatistics | undefined, elapsedMs: number): ActorRow {
  if (before === undefined || now.handled < before.handled) return { ...now, rate: null, cpuShare: null }
  return {
    ...now,
    rate: Math.round(((now.handled - before.handled) * 10_000) / elapsedMs) / 10,
    cpuShare: Math.min(1, Math.max(0, now.cpuMs - before.cpuMs) / elapsedMs),
  }
}
