// The directory interface that routing uses to locate roots and watch remote actors.
import type { Watcher } from '../../runtime/contracts/remoting.ts'
import type { DeadReason } from '../../runtime/messaging/dead-letters.ts'
import type { Exit } from '../../runtime/protocol/exit.ts'
import type { Home } from '../link/record.ts'

export interface Resolver {
  /** Resolves a path to its root's home, synchronously or later. Yields undefined if no root contains the path. */
  resolve(path: string, answer: (home: Home | undefined) => void): void
  /**
   * Like `resolve`, but activates a passivated entity, or yields the reason it cannot. Waits up to `waitMs` for
   * capacity. Absent if there are no entities.
   */
  awaken?(path: string, waitMs: number, answer: (found: Home | DeadReason | undefined) => void): void
  watch(path: string, watcher: Watcher): () => void
  ended(path: string, exit: Exit): void
}
