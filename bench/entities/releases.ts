// The CPU time and memory of an index rebuild, a check and an export. SCALE=10 gives a million entities.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { defineApp, defineEntity, startNode } from '../../index.ts'
import { checkRelease } from '../../node/apps/release-check/check-release.ts'
import { inParallel } from './stored-work.ts'
import type { Durability } from '../../runtime/durable/durable-context.ts'
import type { Workloads } from '../standalone.ts'

const count = 100_000 * Number(process.env['SCALE'] ?? 1)
const everything = { count: true, limit: 0, timeoutMs: 3_600_000 }

const userOf = (indexVersion: number) =>
  defineEntity('user', {
    state: (name: string) => ({ name, credits: 0 }),
    index: (state) => state,
    indexVersion,
    on: { add: ({ state }) => ++state.credits },
  })

export const releases: Workloads = {
  async release(report) {
    setFlagsFromString('--expose-gc')
    const collect = runInNewContext('gc') as () => void
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
    const options = {
      journal: join(folder.path, 'journal'),
      threads: 0,
      log: false,
      residentMax: 10_000,
    } as const
    const [before, after] = [userOf(1), userOf(2)]
    {
      await using writer = await startNode(options)
      await inParallel(
        (next) => next < count,
        (key) => writer.entity(before, `k${key}`).ask('add', undefined, { timeoutMs: 60_000 }),
      )
      await writer.query(before, everything)
    }
    await using node = await startNode({
      ...options,
      apps: [defineApp({ name: 'users', entities: [after] })],
    })
    const { durability, clock } = node.runtime.host
    const tasks = {
      rebuild: () => node.query(after, everything),
      check: () => checkRelease(node.definitions, [durability as Durability], { clock }),
      async export() {
        for await (const line of node.apps.stream('export', { type: 'user' })) JSON.stringify(line)
      },
    }
    for (const [peer, task] of Object.entries(tasks)) {
      let heapBytes = 0
      const sample = (): void => {
        collect()
        heapBytes = Math.max(heapBytes, process.memoryUsage().heapUsed)
      }
      const [start, sampler] = [process.cpuUsage(), setInterval(sample, 5_000)]
      await task()
      const { user, system } = process.cpuUsage(start)
      clearInterval(sampler)
      sample()
      report({ peer, metric: 'CPU per entity', value: (user + system) / count, unit: 'µs', runs: 1 })
      report({ peer, metric: 'largest live heap', value: heapBytes / 2 ** 20, unit: 'MiB', runs: 1 })
    }
  },
}
