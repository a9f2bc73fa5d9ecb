// Fetches a durable root's latest records before it starts on a different node.
import { Fault } from '../../../runtime/fault.ts'
import { nameTaken } from '../../threads/directory/home-table.ts'
import { threadEpochs } from '../../threads/directory/cluster-directory.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Call } from './replica-query.ts'
import type { Definitions } from '../../definitions.ts'
import type { Mirrors } from '../mirrors.ts'
import type { RootSpawnRequest } from '../../threads/directory/spawn-request.ts'

/** Attempts to find a source and fetch from it. */
export const fetchAttemptsMax = 3

/** The cluster services needed to fetch records. */
export interface FetchContext {
  /** Undefined on a node without a journal. */
  readonly mirrors: Mirrors | undefined
  readonly facts: ClusterFacts
  /** This node's number. */
  readonly member: number
  readonly call: Call
}

export interface FetchLatestDeps {
  readonly definitions: Definitions
  readonly claims: {
    /** @returns the home epoch, scaled to thread epochs */
    claim(order: Omit<RootSpawnRequest, 'epoch'>): Promise<number>
    release(rootPath: string, epoch: number): void
  }
}

/**
 * Claims a root's name and, if it is durable, fetches its records. It is not reported as in sync before then.
 * @returns the claimed epoch
 * @throws {Fault} `name-taken` and other claim faults · `records-unreachable` newer records cannot be fetched
 */
export async function claimAndFetch(
  order: Omit<RootSpawnRequest, 'epoch'>,
  context: FetchContext,
  { definitions, claims }: FetchLatestDeps,
): Promise<number> {
  const { mirrors } = context
  const { path: rootPath, definition } = order
  if (mirrors === undefined || definitions.find(definition)?.isDurable !== true)
    return await claims.claim(order)
  // A concurrent local spawn is in progress.
  if (mirrors.retained.isInbound(rootPath)) throw nameTaken(rootPath)
  return await expecting(rootPath, mirrors, async () => {
    const epoch = await claims.claim(order)
    try {
      await fetchWithRetry(rootPath, context, mirrors)
    } catch (fault) {
      claims.release(rootPath, epoch / threadEpochs)
      throw fault
    }
    return epoch
  })
}

/**
 * Fetches the latest records of a root that this node already owns.
 * @throws {Fault} `records-unreachable`
 */
export async function fetchLatest(rootPath: string, context: FetchContext): Promise<void> {
  const { mirrors } = context
  if (mirrors !== undefined)
    await expecting(rootPath, mirrors, () => fetchWithRetry(rootPath, context, mirrors))
}

/** Keeps the root from being reported as in sync until `run` finishes. */
async function expecting<T>(rootPath: string, mirrors: Mirrors, run: () => Promise<T>): Promise<T> {
  mirrors.retained.expect(rootPath)
  try {
    return await run()
  } finally {
    mirrors.onFetched(rootPath)
  }
}

async function fetchWithRetry(rootPath: string, context: FetchContext, mirrors: Mirrors): Promise<void> {
  for (let tries = 1; ; tries++) {
    const from = await mirrors.replicaQuery.findLatest(rootPath, (...asked) => context.call(...asked))
    if (from === undefined) return
    mirrors.retained.expect(rootPath, from)
    try {
      await context.call(from, 'move-bequeath', rootPath)
      return
    } catch (fault) {
      if (tries === fetchAttemptsMax) throw unreachable(rootPath, context.facts.member(from)?.name, fault)
    } finally {
      mirrors.server.release(from, rootPath)
    }
  }
}

function unreachable(rootPath: string, node: string | undefined, cause: unknown): Fault {
  return new Fault(
    'records-unreachable',
    `Cannot spawn "${rootPath}": node "${node ?? 'that is gone'}" has its newest records, but the transfer failed`,
    {
      hint: 'Run "mirrors" with the root\'s name to find its records, and spawn it on that node.',
      cause,
    },
  )
}
