// Pipelines against bare DuckDB, COPY, a bare replication client, Temporal and Airflow, and the accuracy of PII detection.
import { csvToParquet } from './csv.ts'
import { taskOverhead } from './overhead.ts'
import { piiAccuracy } from './pii.ts'
import { changeCapture, postgresLoad } from './postgres.ts'
import type { Workloads } from '../standalone.ts'

export const workloads: Workloads = {
  csv: csvToParquet,
  load: postgresLoad,
  cdc: changeCapture,
  overhead: taskOverhead,
  pii: piiAccuracy,
}
