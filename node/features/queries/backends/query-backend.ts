// How a node answers queries: alone, from the owners of an embedded cluster, or from a shared store.
import type { Query, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { ChangeFollower, FollowedTypes } from '../cache/change-follower.ts'
import type { RecordDecoder } from '../indexes/record-writes.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { Indexes } from '../indexes/indexes.ts'
import type { QueryAccess } from '../plan/query-access.ts'
import type { QueryPlan, ShardQuery } from '../plan/query-plan.ts'
import type { RowBudget } from '../cache/row-budget.ts'

export interface QueryBackend {
  readonly follower: ChangeFollower
  /** Access rules apply to the cached rows, so only a query without any can reuse a finished answer. */
  query(type: string, query: Query, access: QueryAccess | undefined): Promise<QueryResult>
  /** Call after the type's table has changed without a record in the journal. */
  dropCached(type: string): void
}

/** What the backends share. */
export interface BackendContext {
  readonly host: Host
  readonly decoder: RecordDecoder
  readonly followed: FollowedTypes
  readonly budget: RowBudget
  readonly rowBytesMax: number | undefined
  /** Undefined on a node that stores no records. */
  readonly indexes: Indexes | undefined
  /** @throws {Fault} `index-unknown` */
  definitionOf(type: string): ActorDefinition
  /** Validates and plans a query, and makes its result from the parts that `read` finds. */
  run(
    type: string,
    query: Query,
    access: QueryAccess | undefined,
    read: (plan: QueryPlan) => Promise<readonly Matches[]>,
  ): Promise<QueryResult>
  /** Reads this node's table. See `IndexReader.read`. */
  readLocal(request: ShardQuery, isChecked?: boolean): Promise<Matches>
}
