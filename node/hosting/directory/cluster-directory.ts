// The interface through which a node locates remote roots and registers its own. Absent on a standalone node.
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { RootSpawnRequest } from './spawn-request.ts'
import type { HomeEntry } from './home-table.ts'

/** Epochs reserved for thread moves within one cluster epoch. */
export const threadEpochs: number = 2 ** 20

export interface ClusterDirectory {
  /**
   * Resolves a path to a remote home (negative thread number), or undefined if it is unknown or local. May call
   * back synchronously.
   */
  resolve(path: string, answer: (home: Home | undefined) => void): void
  /**
   * Like `resolve`, but reports absence only when it is certain, waiting out any partition.
   * @param claim also waits until this claim has been replicated to this node
   */
  seek(path: string, answer: (home: Home | undefined) => void, claim?: number): void
  /** Calls back once this node has applied all earlier cluster decisions, or has failed to catch up. */
  catchUp(run: () => void): void
  /** The epoch at which this node acquired the path's shard. */
  epochOf(path: string): number
  /** Whether this node is responsible for activating the entity. */
  keeps(path: string): boolean
  /** Whether this node owns the entity but has not loaded its definition. */
  lacks(path: string): boolean
  /**
   * Claims a name for this node. Must complete before the root starts.
   * @returns the epoch of its home
   * @throws {Fault} `name-taken` `place-split` `council-unreachable`
   */
  claim(order: Omit<RootSpawnRequest, 'epoch'>): Promise<number>
  /** Reports that a local root has ended or failed to start. */
  released(entry: HomeEntry): void
  /** The known claim number of the path's root. Moves preserve it; the next holder of the name gets a higher one. */
  claimOf(path: string): number | undefined
  /** The highest claim number known to this node. */
  lastClaim(): number
  /** Whether the cluster knows a root of that path. */
  hasHome(path: string): boolean
  /** Whether the root has failed over, or will, after the loss of its node. */
  outlives(path: string): boolean
  /** Notifies a remote watcher of an exit. Returns false if its location is unknown. */
  tellEnd(watcher: string, path: string, exit: Exit): boolean
}
