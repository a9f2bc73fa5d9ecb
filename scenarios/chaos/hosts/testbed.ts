// The private hosts on which a chaos run starts its nodes.
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import type { DatabaseRelay } from './database-relay.ts'
import type { RunRecord } from './run-record.ts'

export interface Testbed extends AsyncDisposable {
  readonly count: number
  /** Resources are recorded here before they are created. */
  readonly record: RunRecord
  /** Set if the hosts cannot reach the run's database directly. */
  readonly databaseRelay?: DatabaseRelay | undefined
  /** Hosts are numbered from 1. */
  address(host: number): string
  port(host: number): number
  /** Runs a Node.js program on a host; `pid` is the program's, not a wrapper's. */
  run(
    host: number,
    args: readonly string[],
    variables?: Record<string, string>,
  ): ChildProcessWithoutNullStreams
}
