// An embedded cluster in simulated time, with links of 1 ms, instant disks and free CPU. Its counts are the same on any machine.
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'
import { median } from '../quantile.ts'
import { app } from './app.ts'
import { messagesSent } from './message-count.ts'
import type { App, Node } from 'troupe'

const idleMs = 250

export interface SimulatedCost {
  /** Per operation, less those of an idle cluster. */
  readonly messages: number
  readonly perSecond: number
}

export class SimulatedCluster extends TestCluster {
  #serial = 0

  async growTo(count: number, apps: readonly App[] = [app]): Promise<void> {
    while (this.running.length < count) {
      const seeds = this.running.slice(0, 1).map(({ name }) => name)
      await this.start(`n${this.names.length + 1}`, { apps, strict: false, seeds })
    }
    await this.settle()
  }

  async settle(): Promise<void> {
    const { facts } = this.node('n1').cluster
    await this.until(() => facts.shards().every(({ target, from }) => target === undefined && from === 0))
    await this.advance(1_000)
  }

  /** Runs an operation `total` times, with `width` in flight on each node. */
  async run(
    operation: (node: Node, serial: number) => Promise<unknown>,
    total: number,
    width = 1,
  ): Promise<void> {
    const end = this.#serial + total
    const lanes = Array.from({ length: width }).flatMap(() => this.running)
    await this.through(
      Promise.all(
        lanes.map(async ({ node }) => {
          while (this.#serial < end) await operation(node, this.#serial++)
        }),
      ),
    )
  }

  /** The median of three runs, because every node reports its journal's position to the council every few seconds. */
  async messagesOf(operation: Parameters<SimulatedCluster['run']>[0]): Promise<number> {
    const counts: number[] = []
    while (counts.length < 3)
      counts.push((await this.measure(operation, 4 * this.running.length + 50)).messages)
    return median(counts)
  }

  async measure(...work: Parameters<SimulatedCluster['run']>): Promise<SimulatedCost> {
    const { node } = this.node('n1')
    const [, total] = work
    await this.advance(idleMs)
    const beforeIdle = messagesSent(node)
    await this.advance(idleMs)
    const [before, startMs] = [messagesSent(node), this.clock.now()]
    await this.run(...work)
    const elapsedMs = this.clock.now() - startMs
    const idle = ((before - beforeIdle) * elapsedMs) / idleMs
    return { messages: (messagesSent(node) - before - idle) / total, perSecond: (1_000 * total) / elapsedMs }
  }
}
