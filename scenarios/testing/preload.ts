// Loads the parts that a node otherwise imports on first use.
import { LazyQueries } from '../../node/features/queries/index.ts'
import { NodeQueries } from '../../node/features/queries/node-queries.ts'
import { LazySql } from '../../node/features/sql/index.ts'
import { NodeSql } from '../../node/features/sql/node-sql.ts'
import { startSimulatedEngine } from './sql-thread.ts'

export function preload(): void {
  LazyQueries.preloaded = NodeQueries
  LazySql.simulated = { NodeSql, startEngine: startSimulatedEngine }
}
