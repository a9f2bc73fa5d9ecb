// Replication status of one actor's records on each node.
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Located } from '../../framework/dispatch/location.ts'
import type { CommandNode } from '../../framework/context.ts'

/** `home` owns the actor · `mirror` replicates the home · `former` neither, such as a previous home */
export type ReplicaRole = 'home' | 'mirror' | 'former'

export interface ReplicaRow extends Located {
  readonly part: ReplicaRole
  /** Last stored sequence number, or 0. A replica may number from a higher base. */
  readonly seq: number
  /** Records behind the home; null if the home did not respond. */
  readonly behind: number | null
  /** Whether it may take the actor over when its node is lost. */
  readonly isHeir: boolean
}

/** This node's replica status; undefined if it has no records and no role for the actor. */
export async function replicaStatus(
  { runtime }: Pick<CommandNode, 'runtime'>,
  { facts, member, mirrors }: Cluster,
  id: string,
): Promise<ReplicaRow | undefined> {
  const head = await runtime.host.durability?.journal.head(id)
  const top = facts.under(id)
  const { owner = 0, from = 0 } = top === undefined ? (facts.shardOf(id) ?? {}) : {}
  const home = top?.member ?? (from === 0 ? owner : from)
  const isMirror = facts.member(home)?.mirrors.includes(member) === true
  const part = home === member ? 'home' : isMirror ? 'mirror' : 'former'
  if (head === undefined && (top === undefined || part === 'former')) return undefined
  const isHeir = part !== 'home' && mirrors?.isInSync(mirrors.ownership.keyOf(id) ?? '', member) === true
  return { part, seq: head?.seq ?? 0, behind: part === 'home' ? 0 : null, isHeir }
}

/** Computes each replica's lag behind the home. */
export function withLags(lines: readonly ReplicaRow[]): ReplicaRow[] {
  const home = lines.find(({ part }) => part === 'home')
  if (home === undefined) return [...lines]
  const lag = ({ seq }: ReplicaRow): number => Math.max(0, (home.seq % numberingSpan) - (seq % numberingSpan))
  return lines.map((line) => ({ ...line, behind: lag(line) }))
}
