// What an index needs of a cache of results, where no cache follows the journal for it. `ResultCache` describes the methods.
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { Found } from '../plan/found.ts'
import type { QueryPlan } from '../plan/query-plan.ts'

export type TableResult = Found & { readonly shards: readonly number[] }

export interface TableResults {
  readonly isEmpty: boolean
  through(key: string, plan: QueryPlan, read: () => Promise<TableResult>): Promise<TableResult>
  during(write: () => Promise<void>): Promise<void>
  changed(
    id: string,
    versions: readonly [IndexFields | null, IndexFields | null],
    compared: readonly string[],
  ): void
  dropMatching(
    path: string,
    fields: IndexFields,
    compared: readonly string[],
    extend: (result: TableResult, plan: QueryPlan) => TableResult | undefined,
  ): void
  clear(): void
}
