// Reliable messages from many entities to one, and healthy writes beside stuck work.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineEntity, startNode } from '../../index.ts'
import type { Workloads } from '../standalone.ts'

const writers = 64
const scale = Number(process.env['SCALE'] ?? 1)
const patient = { timeoutMs: 120_000 }
const release = { isBroken: true }

const counter = defineEntity('counter', {
  state: () => ({ count: 0 }),
  on: {
    add: ({ state }, by: number) => (state.count += by),
    later: (self) => self.after(0, 'due', undefined, { durable: true }),
    due({ state }) {
      if (release.isBroken) throw new TypeError('planted')
      state.count++
    },
  },
})
const sender = defineEntity('sender', {
  state: () => ({}),
  on: { send: (self) => self.entity(counter, 'hot').tell('add', 1, { reliable: true }) },
})

/** Calls `work` with rising numbers from 64 writers. @returns how many calls there were */
export async function inParallel(
  goesOn: (next: number) => boolean,
  work: (index: number) => Promise<unknown>,
): Promise<number> {
  let next = 0
  const write = async (): Promise<void> => {
    while (goesOn(next)) await work(next++)
  }
  await Promise.all(Array.from({ length: writers }, write))
  return next
}

export const storedWork: Workloads = {
  async reliable(report) {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
    await using node = await startNode({ journal: join(folder.path, 'journal'), threads: 0, log: false })
    let syncs = 0
    node.runtime.host.durability?.journal.onTip(() => syncs++)
    const count = await inParallel(
      (next) => next < 5_000,
      (key) => node.entity(sender, `k${key}`).ask('send', undefined, patient),
    )
    while ((await node.entity(counter, 'hot').ask('add', 0, patient)) < count) await sleep(50)
    report({ peer: 'entity', metric: 'syncs per reliable message', value: syncs / count, unit: '', runs: 1 })
  },
  async stuck(report) {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
    await using node = await startNode({ journal: join(folder.path, 'journal'), threads: 0, log: false })
    const items = 100_000 * scale
    const measure = async (peer: string): Promise<void> => {
      const endMs = performance.now() + 10_000
      const writes = await inParallel(
        () => performance.now() < endMs,
        (index) => node.entity(counter, `h${index % writers}`).ask('add', 1, patient),
      )
      report({ peer, metric: 'healthy writes', value: writes / 10, unit: '/s', runs: 1 })
      report({ peer, metric: 'heap', value: process.memoryUsage().heapUsed / 2 ** 20, unit: 'MiB', runs: 1 })
    }
    node.entities(counter, { idleMs: 2_000 })
    await measure('nothing stuck')
    await inParallel(
      (next) => next < items,
      (key) => node.entity(counter, `s${key}`).ask('later', undefined, patient),
    )
    await sleep(5_000)
    await measure(`${node.entityManager.stuck.count} stuck`)
    release.isBroken = false
    const fixedMs = performance.now()
    await node.apps.call('stuck retry', {})
    while (node.entityManager.stuck.count > 0) await sleep(100)
    report({
      peer: 'after the fix',
      metric: 'all finished',
      value: performance.now() - fixedMs,
      unit: 'ms',
      runs: 1,
    })
  },
}
