// The calls that run a query on the owners of its shards.
// They stand apart from the code that uses them, which loads on demand.
import { definePeerCall } from '../../../cluster/peer-calls/peer-call.ts'
import type { PeerCall } from '../../../cluster/peer-calls/peer-call.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { ShardQuery } from '../plan/query-plan.ts'

/** A query for all shards that the caller believes to be settled on the receiver. */
export interface TenureQuery extends Omit<ShardQuery, 'shards'> {
  readonly tenure: string | undefined
}

export interface TenureMatches extends Matches {
  /** The end of the owner's journal. */
  readonly tip: number
}

export const queryCall: PeerCall<ShardQuery, Matches> = definePeerCall('query', { callers: 'trusted' })
export const tenureQueryCall: PeerCall<TenureQuery, TenureMatches | null> = definePeerCall('tenureQuery', {
  callers: 'trusted',
})
