// Lists the entities that have prepared a transaction and wait for its decision.
import { participantOf } from '../../../../runtime/durable/transaction/participant.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { queryNodes, threadTimeoutMs } from './node-query.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { NodeQuery } from './node-query.ts'

export interface PreparedTransaction {
  readonly id: string
  readonly entity: string
  readonly decider: string
}

export const preparedProbe: Probe<null, PreparedTransaction[]> = {
  name: 'thread-prepared',
  run: ({ runtime }) =>
    runtime
      .cells()
      .flatMap((cell) => {
        const prepared = cell.participant && participantOf(cell)?.prepared
        return prepared === undefined
          ? []
          : [{ id: prepared.id, entity: cell.path, decider: prepared.decider }]
      })
      .toArray(),
}

export const nodePrepared: NodeQuery<PreparedTransaction[]> = {
  name: 'node-prepared',
  async run(node, _, signal) {
    const { parts } = await gather(node, preparedProbe, { input: null, signal, ms: threadTimeoutMs })
    return parts.flatMap(({ data }) => data)
  },
}

export async function preparedTransactions(node: CommandNode): Promise<PreparedTransaction[]> {
  return (await queryNodes(node, nodePrepared, {})).flatMap(({ data }) => data ?? [])
}
