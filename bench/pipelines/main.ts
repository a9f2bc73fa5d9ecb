// Pipelines against bare DuckDB, COPY, a bare replication client, Temporal and Airflow, and the accuracy of PII detection.
import { cursorRun } from './cursor.ts'
import { entityRuns, entitySink } from './entities.ts'
import { toParquet } from './files.ts'
import { taskOverhead } from './overhead.ts'
import { piiAccuracy } from './pii.ts'
import { pollockSurvey } from './pollock.ts'
import { changeCapture, postgresLoad } from './postgres.ts'
import { replicaSnapshot } from './snapshot.ts'
import { csvDialects } from './dialects.ts'
import { replicaApply, replicaMemory } from './replica.ts'
import { yearOfFiles } from './series.ts'
import type { Workloads } from '../standalone.ts'

export const workloads: Workloads = {
  csv: toParquet('in.csv', [2, 10]),
  jsonl: toParquet('in.jsonl', [5]),
  windows: toParquet('windows.csv', [5]),
  series: yearOfFiles,
  snapshot: replicaSnapshot,
  apply: replicaApply,
  transaction: replicaMemory,
  dialects: csvDialects,
  cursor: cursorRun,
  entities: entityRuns,
  sink: entitySink,
  load: postgresLoad,
  cdc: changeCapture,
  overhead: taskOverhead,
  pii: piiAccuracy,
  pollock: pollockSurvey,
}
