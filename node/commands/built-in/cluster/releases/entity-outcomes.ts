// Reports which entity types of a node can roll back.
import { isReversible } from '../../../../hosting/shard-handoff/shard-downgrade.ts'
import type { NodeQuery } from '../../../admin/statistics/node-query.ts'

export interface EntityOutcomes {
  readonly type: string
  /** Whether its entities can return to older code. */
  readonly isReversible: boolean
}

export const nodeEntityOutcomes: NodeQuery<EntityOutcomes[]> = {
  name: 'node-entity-outcomes',
  async run(node) {
    const types = node.cluster?.facts.shardGroups
    return node.definitions.list().flatMap(({ definition }) => {
      const { name: type } = definition
      if (types?.has(type) !== true) return []
      return [{ type, isReversible: isReversible(definition) }]
    })
  },
}
