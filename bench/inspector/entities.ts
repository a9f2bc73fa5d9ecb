// What the diagnostics cost a write, and how the entity list depends on the number of entities.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, defineEntity, startService } from 'troupe'
import type { Node } from 'troupe'
import type { Report } from '../standalone.ts'

const wallet = defineEntity('wallet', {
  state: () => ({ balance: 0 }),
  on: { add: ({ state }) => ++state.balance },
})

async function withService(run: (node: Node) => Promise<void>): Promise<void> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'troupe-inspector-'))
  const apps = [defineApp({ name: 'bank', entities: [wallet] })]
  await using service = await startService({
    apps,
    data: folder.path,
    threads: 0,
    residentMax: 50_000,
    http: { listen: '127.0.0.1:0' },
  })
  await run(service.node)
}

async function write(node: Node, from: number, to: number, keys: number): Promise<void> {
  let next = from
  const writer = async (_: unknown, index: number): Promise<void> => {
    const options = { metadata: { caller: `user-${index}` }, retry: true }
    while (next < to) await node.entity(wallet, `k${next++ % keys}`).ask('add', undefined, options)
  }
  await Promise.all(Array.from({ length: 64 }, writer))
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0
}

/** Alternates rounds with and without the count of callers and the timing of operations, on the same node. */
export function writeCost(report: Report): Promise<void> {
  return withService(async (node) => {
    const { operations } = node.runtime.host
    const { load, clock } = operations
    const cpuWith = async (meters: object): Promise<number> => {
      Object.assign(operations, meters)
      const before = process.threadCpuUsage()
      await write(node, 0, 5_000, 1_000)
      const { user, system } = process.threadCpuUsage(before)
      return user + system
    }
    const ratios: number[] = []
    await write(node, 0, 10_000, 1_000)
    const [on, off] = [
      { load, clock },
      { load: undefined, clock: undefined },
    ]
    for (let round = 0; round < 21; round++) {
      // Each case goes first once, so that the order favours neither.
      const [first, second, third, fourth] = [
        await cpuWith(on),
        await cpuWith(off),
        await cpuWith(off),
        await cpuWith(on),
      ]
      ratios.push((first + fourth) / (second + third))
    }
    report({ peer: 'troupe', metric: 'added CPU time', value: 100 * (median(ratios) - 1), unit: '%' })
  })
}

export function entityList(report: Report, count: number = 1_000_000): Promise<void> {
  return withService(async (node) => {
    for (const [from, to] of [
      [0, 1_000],
      [1_000, count],
    ] as const) {
      await write(node, from, to, to)
      const timesMs: number[] = []
      for (let round = 0; round < 21; round++) {
        const startMs = performance.now()
        await node.apps.call('inspector entities', { type: 'wallet' })
        timesMs.push(performance.now() - startMs)
      }
      report({ peer: 'troupe', metric: `first page of ${to}`, value: median(timesMs), unit: 'ms' })
    }
  })
}
