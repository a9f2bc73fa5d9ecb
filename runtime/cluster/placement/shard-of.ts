// Maps an entity path to its shard. Must never change, or entities would be activated twice.
import { textHash } from './text-hash.ts'

export const shardCount = 256

export function shardOf(path: string): number {
  return textHash(path) % shardCount
}
