// Reports which entity types of a node can roll back, with the totals by which version 0.2.0 judges a canary.
import { isReversible } from '../../../../hosting/shard-handoff/shard-downgrade.ts'
import { tallyOfRows } from './canary-policy.ts'
import { nodeLatencies } from '../../../admin/statistics/latencies.ts'
import type { Tally } from '../../../../../runtime/diagnostics/accounting.ts'
import type { NodeQuery } from '../../../admin/statistics/node-query.ts'

/** Since the node started. */
export interface EntityOutcomes extends Tally {
  readonly type: string
  /** Whether its entities can return to older code. */
  readonly isReversible: boolean
}

export const nodeEntityOutcomes: NodeQuery<EntityOutcomes[]> = {
  name: 'node-entity-outcomes',
  async run(node, _input, signal) {
    const { operations = [] } = await nodeLatencies.run(node, null, signal)
    const types = node.cluster?.facts.shardGroups
    return node.definitions.list().flatMap(({ definition }) => {
      const { name: type } = definition
      if (types?.has(type) !== true) return []
      const tally = tallyOfRows(operations.filter((row) => row.subject === type && row.node === node.name))
      return [{ type, ...tally, isReversible: isReversible(definition) }]
    })
  },
}
