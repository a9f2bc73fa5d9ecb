// Asks the nodes which entity types could not return to older code.
import { nodeEntityOutcomes } from './entity-outcomes.ts'
import { queryNodes } from '../../../admin/statistics/node-query.ts'
import type { ShardShift } from '../../../../../runtime/cluster/placement/shard-rollout.ts'
import type { Member } from '../../../../../runtime/cluster/state/member.ts'
import type { EntityOutcomes } from './entity-outcomes.ts'
import type { CommandNode } from '../../../framework/context.ts'

/** By node name. A node that did not respond is missing. */
export type Outcomes = ReadonlyMap<string, readonly EntityOutcomes[]>

export async function readOutcomes(node: CommandNode, shifts: readonly ShardShift[]): Promise<Outcomes> {
  const answers = shifts.length === 0 ? [] : await queryNodes(node, nodeEntityOutcomes, null)
  return new Map(
    answers.flatMap(({ node: name, data }) => (data === undefined ? [] : [[name, data] as const])),
  )
}

/** The types whose version on these members has no way back. */
export function irreversibleTypes(
  outcomes: Outcomes,
  members: readonly Member[],
  types: readonly string[],
): string[] {
  const rows = members.flatMap(({ name }) => outcomes.get(name) ?? [])
  return types.filter((type) => rows.some((row) => row.type === type && !row.isReversible))
}
