// The context for journal administration, on a running node or offline.
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { JournalMaintenance } from './maintenance.ts'

export interface JournalAdminContext {
  readonly journal: Journal
  readonly codec: CommitCodec
  /** Undefined for journals without maintenance, such as the in-memory one. */
  readonly maintenance: JournalMaintenance | undefined
  readonly clock: Clock
  readonly node: string | undefined
  readonly cluster: string | undefined
  /** Makes a ref of a path. */
  readonly refAt: (path: string) => unknown
  /** Whether an actor is running at the path and may append. */
  isAlive(path: string): boolean
}
