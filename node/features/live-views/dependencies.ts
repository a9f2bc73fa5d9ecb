// Tracks the queries and entities that a live value was computed from, and wakes it when a write can affect them.
import { PlanMatcher } from '../queries/index.ts'
import { tenantOfPath } from '../../../runtime/contracts/tenant-key.ts'
import type { QueryResult } from '../../../runtime/contracts/query.ts'
import type { QueryAccess, QueryPlan } from '../queries/index.ts'
import type { LiveQuery } from './query-waker.ts'

/** Each returns a function that removes the listener. */
export interface ChangeSources {
  listenToQuery(type: string, query: LiveQuery, wake: () => void): () => void
  listenToEntity(path: string, wake: (changed?: readonly string[]) => void): () => void
}

export class Dependencies {
  wake: () => void = () => {}
  /** The value has been computed before. */
  isRecomputed = false
  readonly #sources: ChangeSources
  /** Undefined once the value has no watchers. */
  #removers: (() => void)[] | undefined = []

  constructor(sources: ChangeSources) {
    this.#sources = sources
  }

  /** The previous dependencies stay until the new ones are known, so that no write is missed in between. */
  async recompute<T>(compute: () => Promise<T>): Promise<T> {
    const previous = this.#removers?.length ?? 0
    try {
      return await compute()
    } finally {
      this.isRecomputed = true
      for (const remove of this.#removers?.splice(0, previous) ?? []) remove()
    }
  }

  async query(
    type: string,
    plan: QueryPlan,
    run: (dependsOn: NonNullable<QueryAccess['dependsOn']>) => Promise<QueryResult>,
  ): Promise<QueryResult> {
    const missed: ReadonlySet<string>[] = []
    const query: LiveQuery = { matcher: new PlanMatcher(plan), paths: undefined, missed }
    this.#removers?.push(this.#sources.listenToQuery(type, query, () => this.wake()))
    const result = await run((paths, end) => Object.assign(query, { paths, end })).finally(
      () => (query.missed = undefined),
    )
    if (missed.some((changed) => query.paths?.isDisjointFrom(changed) !== true)) this.wake()
    return result
  }

  /** Call before reading. @param path that of an entity, or a type for all of its entities */
  entity(path: string): void {
    this.#removers?.push(this.#sources.listenToEntity(path, () => this.wake()))
  }

  /** Like `entity` for a type, of which only one tenant's entities are read. */
  typeInTenant(type: string, tenant: string): void {
    const wakeIfOwn = (changed?: readonly string[]): void => {
      if (changed?.some((path) => tenantOfPath(path) === tenant) !== false) this.wake()
    }
    this.#removers?.push(this.#sources.listenToEntity(type, wakeIfOwn))
  }

  close(): void {
    for (const remove of this.#removers ?? []) remove()
    this.#removers = undefined
  }
}
