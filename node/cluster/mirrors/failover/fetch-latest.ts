// Fetches a durable root's latest records before it starts on a different node.
import { recordsUnavailable } from '../../../hosting/thread-rpc/unavailable.ts'
import { threadEpochs } from '../../../hosting/directory/cluster-directory.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Definitions } from '../../../platform/modules/definitions.ts'
import type { Mirrors } from '../mirrors.ts'
import type { RootSpawnRequest } from '../../../hosting/directory/spawn-request.ts'

export interface FetchLatestDeps {
  readonly definitions: Definitions
  readonly claims: {
    /** @returns the home epoch, scaled to thread epochs */
    claim(order: Omit<RootSpawnRequest, 'epoch'>): Promise<number>
    release(rootPath: string, epoch: number): void
  }
}

/**
 * Claims a root's name and, if it is durable, fetches its records.
 * @returns the claimed epoch
 * @throws {Fault} `name-taken` and other claim faults · `records-unavailable` `records-unreachable`
 */
export async function claimAndFetch(
  order: Omit<RootSpawnRequest, 'epoch'>,
  { mirrors, facts }: { readonly mirrors: Mirrors | undefined; readonly facts: ClusterFacts },
  { definitions, claims }: FetchLatestDeps,
): Promise<number> {
  const { path, definition } = order
  if (mirrors === undefined || definitions.find(definition)?.isDurable !== true)
    return await claims.claim(order)
  const unavailable = facts.home(path) === undefined ? recordsUnavailable(facts, path, path) : undefined
  if (unavailable !== undefined) throw unavailable
  const epoch = await claims.claim(order)
  try {
    await mirrors.fetcher.acquire(path)
  } catch (fault) {
    claims.release(path, epoch / threadEpochs)
    throw fault
  }
  return epoch
}
