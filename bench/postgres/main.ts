// The PostgreSQL store: write throughput, failover time, node memory and database load.
import { databaseLoad } from './database-load.ts'
import { failover } from './failover.ts'
import { throughput } from './throughput.ts'
import type { Workloads } from '../standalone.ts'

export const workloads: Workloads = { throughput, failover, load: databaseLoad }
