// The entity sink against direct keyed asks, and the cost of a run after 100 changes as the entities grow tenfold.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { defineApp, defineEntity, startService } from 'troupe'
import { cpuMs, median, runTasks, scale, scratch, timeMs } from './support.ts'
import type { RunView } from 'troupe/pipelines'
import type { Report } from '../standalone.ts'

const runs = 5

const order = defineEntity('order', {
  state: () => ({ total: 0 }),
  on: { add: ({ state }, { amount }: { amount: number }) => (state.total += amount) },
})

function serve(folder: string): ReturnType<typeof startService> {
  return startService({
    apps: [defineApp({ name: 'shop', entities: [order] })],
    data: join(folder, 'data'),
    http: { listen: '127.0.0.1:0' },
    threads: 0,
  })
}

export async function entitySink(report: Report): Promise<void> {
  const loads = [
    ['client', 30_000],
    ['sink', 30_000],
    ['sink', 120_000],
  ] as const
  for (const [peer, size] of loads) {
    using folder = scratch()
    await using service = await serve(folder.path)
    const count = Math.round(size * scale)
    const args = [join(import.meta.dirname, 'entity-sender.ts'), peer, service.url, service.token, count].map(
      String,
    )
    const { stdout } = await promisify(execFile)(process.execPath, [...process.execArgv, ...args])
    for (const [metric, value, unit] of JSON.parse(stdout) as [string, number, string][]) {
      if (metric === 'run')
        report({ peer, metric: `${count} rows`, value: (1000 * count) / value, unit: 'rows/s' })
      if (metric === 'peak memory') report({ peer, metric: `${count} rows ${metric}`, value, unit })
    }
  }
}

export async function entityRuns(report: Report): Promise<void> {
  using folder = scratch()
  await using service = await serve(folder.path)
  async function change(from: number, to: number): Promise<void> {
    let next = from
    async function send(): Promise<void> {
      while (next < to)
        await service.node.entity(order, `a${next++}`).ask('add', { amount: 1 }, { timeoutMs: 120_000 })
    }
    await Promise.all(Array.from({ length: 512 }, send))
  }
  const copy = (project: string): Promise<RunView> =>
    runTasks(project, {
      a: { read: { connector: 'entities', url: service.url, token: service.token, type: 'order' } },
      b: { inputs: ['a'], write: { path: 'w.duckdb', table: 't', mode: 'upsert', key: ['_key'] } },
    })
  let created = 0
  for (const count of [1e5, 1e6].map((size) => Math.round(size * scale))) {
    using project = scratch()
    const peer = `${count} entities`
    const startMs = cpuMs()
    await change(created, count)
    created = count
    const createdMs = cpuMs()
    report({ peer, metric: 'CPU of creating them', value: createdMs - startMs, unit: 'ms' })
    await copy(project.path)
    const copiedMs = cpuMs()
    report({ peer, metric: 'CPU of copying them', value: copiedMs - createdMs, unit: 'ms' })
    const times = []
    for (let run = 0; run < runs; run++) {
      await change(100 * run, 100 * (run + 1))
      times.push(await timeMs(async () => assert.equal((await copy(project.path)).rowsWritten, 100)))
    }
    const range = [Math.min(...times), Math.max(...times)] as const
    report({ peer, metric: 'a run after 100 changes', value: median(times), unit: 'ms', runs, range })
    report({
      peer,
      metric: 'CPU of 100 changes and a run',
      value: (cpuMs() - copiedMs) / runs,
      unit: 'ms',
      runs,
    })
  }
}
