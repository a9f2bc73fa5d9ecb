// Cancellation of commands that query every node.
import { expect, test } from 'vitest'
import { clusterRollback } from '../../../../../../node/commands/built-in/cluster/releases/cluster-rollback.ts'
import { clusterUpgrade } from '../../../../../../node/commands/built-in/cluster/releases/cluster-upgrade.ts'
import { execute } from '../../../../../../node/commands/framework/dispatch/execute.ts'
import { TestCluster } from '../../../../../../scenarios/testing/test-cluster.ts'
import type { Node } from '../../../../../../node/node.ts'
import type { CommandContext } from '../../../../../../node/commands/framework/context.ts'

const request = { definition: undefined, label: undefined, dryRun: false }

test.each([
  [
    'upgrade',
    (node: Node, context: CommandContext) =>
      execute(node, clusterUpgrade, { ...request, percent: 100, watch: 0 }, context),
  ],
  ['rollback', (node: Node, context: CommandContext) => execute(node, clusterRollback, request, context)],
])('cancels cluster %s immediately despite an unresponsive node', async (_, begin) => {
  await using cluster = new TestCluster()
  const [a] = await cluster.startAll(['a', 'b'])
  await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
  cluster.freeze('b')
  const asking = new AbortController()
  const ends: unknown[] = []
  Promise.resolve(begin(a!.node, { signal: asking.signal })).catch((fault: unknown) => ends.push(fault))
  await cluster.advance(1)
  expect(ends).toEqual([])
  asking.abort()
  await cluster.advance(1)
  expect(ends).toEqual([expect.objectContaining({ code: 'command-cancelled' })])
})
