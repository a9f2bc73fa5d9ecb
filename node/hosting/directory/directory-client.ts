// The node directory's interface, as used by every thread.
import type { DeadReason } from '../../../runtime/messaging/dead-letters.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { RemoteWatcher } from '../death-watch/watch-table.ts'

export interface DirectoryClient {
  /** Resolves a path; undefined if no root is a prefix of it. May call back synchronously. */
  resolve(path: string, answer: (home: Home | undefined) => void): void
  /**
   * Activates an entity, waiting up to `waitMs` for capacity. Yields its home, a failure reason, or undefined for
   * an unknown path.
   */
  awaken(path: string, waitMs: number, answer: (found: Home | DeadReason | undefined) => void): void
  watch(path: string, watcher: RemoteWatcher): void
  unwatch(path: string, watcher: RemoteWatcher): void
  /** Reports the exit of an observed actor. */
  ended(path: string, exit: Exit): void
  /** Delivers an exit to a watching actor, wherever it runs. */
  tellEnd(watcher: string, path: string, exit: Exit): void
  /** Reports that a root can receive messages. */
  placed(rootPath: string): void
  /** Reports that a moving root no longer accepts messages. */
  captured(home: Home): void
  /** A root has ended. */
  gone(home: Home, exit: Exit): void
}
