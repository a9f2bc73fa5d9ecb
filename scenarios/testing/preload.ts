// Loads the parts that a node otherwise imports on first use.
import { LazyQueries } from '../../node/features/queries/index.ts'
import { NodeQueries } from '../../node/features/queries/node-queries.ts'

export function preload(): void {
  LazyQueries.preloaded = NodeQueries
}
