// Maps an entity to a worker, so that any thread knows where it starts.
import { shardCount } from '../../../runtime/cluster/placement/shard-of.ts'
import { textHash } from '../../../runtime/cluster/placement/text-hash.ts'

/** Uses other bits of the hash than the shard does, or a node's shards could all fall to the same worker. */
export function hashedThread<T>(path: string, threads: readonly T[]): T | undefined {
  return threads.length < 2 ? threads[0] : threads[Math.floor(textHash(path) / shardCount) % threads.length]
}
