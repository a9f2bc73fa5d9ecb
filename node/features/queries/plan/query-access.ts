// What a caller's query may return, and what a live query learns of its result.
import type { Place } from './query-plan.ts'

/** What a client's query may return. */
export interface QueryAccess {
  /** A second `where` that must hold too. */
  readonly scope?: unknown
  readonly mayShow?: ((path: string) => Promise<boolean>) | undefined
  /** Fields that the query may not use, and that its rows lack. */
  readonly hidden?: readonly string[] | undefined
  /** Leaves out all other entities. It is for Troupe's caches, whose rows keep the field of their tenant. */
  readonly paths?: readonly string[]
  /**
   * Gets the matching entities that the result depends on, unless it counts more than it has read. With `end`, no other
   * entity affects the result from a place after that one.
   */
  readonly dependsOn?: (paths: ReadonlySet<string>, end?: Place) => void
  /** With this, the query leaves out the entities that cannot be indexed instead of failing. It gets their first paths. */
  readonly skipped?: ((paths: readonly string[]) => void) | undefined
}

export function seesAllRows({ scope, mayShow }: QueryAccess): boolean {
  return mayShow === undefined && Object.keys(scope ?? {}).length === 0
}
