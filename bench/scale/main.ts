// The suite `scale`: messages, statements and CPU per operation, by the number of nodes. A cost that stays level means that
// more machines add capacity. `NODES=1,3` chooses the sizes, and `ROWS=ask,conduit` the rows. Real nodes need Linux and a build.
import { defineApp, workflowResult } from 'troupe'
import { app as shop, checkout } from '../../examples/tickets/app.ts'
import { wallet } from '../../examples/tickets/entities.ts'
import { queueLimits } from '../../node/features/patterns/queue.ts'
import { keyCount, operations } from './app.ts'
import { measureBaseline, measureNodes } from './processes.ts'
import { measureSharedPort } from './shared-port.ts'
import { SimulatedCluster } from './simulated.ts'
import type { Node } from 'troupe'
import type { Workloads } from '../standalone.ts'

const sizes = (usual: string): number[] => (process.env['NODES'] ?? usual).split(',').map(Number)

export const workloads: Workloads = {
  async postgres(report) {
    for (const count of sizes('1,3,6')) await measureNodes(count, true, report)
  },
  async embedded(report) {
    for (const count of sizes('1,3')) await measureNodes(count, false, report)
  },
  async port(report) {
    for (const count of sizes('8')) await measureSharedPort(count, report)
  },
  baseline: measureBaseline,
  async simulated(report) {
    const cluster = new SimulatedCluster()
    for (const count of sizes('3,12,25')) {
      const peer = `troupe-${count}`
      await cluster.growTo(count)
      for (const [metric, operation] of Object.entries(operations)) {
        if (process.env['ROWS']?.split(',').includes(metric) === false) continue
        await cluster.run(operation, metric.endsWith('ask') ? keyCount : count)
        report({ peer, metric, unit: 'messages', value: await cluster.messagesOf(operation) })
      }
      const { perSecond } = await cluster.measure(operations['queued-run'], 2_000, Math.ceil(300 / count))
      report({ peer, metric: 'one queue', unit: 'runs per simulated s', value: perSecond })
    }
  },
  /** The ticket shop with four buyers on each node, and a waiting room that admits them all. */
  async tickets(report) {
    const { entities = [], tenants } = shop.spec
    for (const type of entities) Object.assign(queueLimits.get(type) ?? {}, { concurrency: 10_000 })
    const apps = [defineApp({ name: 'shop', entities, ...(tenants && { tenants }) })]
    const cluster = new SimulatedCluster()
    for (const count of sizes('3,12,25')) {
      await cluster.growTo(count, apps)
      await cluster.run(buy, 200, 4)
      const { perSecond } = await cluster.measure(buy, 20 * count, 4)
      report({ peer: `troupe-${count}`, metric: 'checkouts', unit: 'per simulated s', value: perSecond })
    }
  },
}

async function buy(node: Node, serial: number): Promise<void> {
  const caller = `buyer${serial}`
  await node.entity(wallet, caller).ask('deposit', 1_000_000)
  const run = node.entity(checkout, `org${serial}/${caller}/1`)
  await run.ask('start', ['A1', 'A2'], { metadata: { caller } })
  await workflowResult(run)
}
