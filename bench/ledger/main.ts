// Ledger appends against durable actors that persist the same entries in the same journal.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineActor, startNode } from 'troupe'
import { ledger } from 'troupe/ledger'
import type { Workloads } from '../standalone.ts'

const runs = 5
const runMs = 500
const entry = { kind: 'vote.cast', actor: 'ada', subject: 'proposal/17', data: { choice: 'yes', votes: 3 } }

const plain = defineActor('plain', {
  state: () => ({ count: 0 }),
  events: { recorded: ({ count }, _entry: object) => ({ count: count + 1 }) },
  on: { record: (self, payload: object) => self.persist('recorded', payload) },
})

async function rate(writers: readonly (() => Promise<unknown>)[]): Promise<number> {
  const startedMs = performance.now()
  let count = 0
  await Promise.all(
    writers.map(async (write) => {
      for (; performance.now() < startedMs + runMs; count++) await write()
    }),
  )
  return (count * 1_000) / (performance.now() - startedMs)
}

export const workloads: Workloads = {
  async append(report) {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
    await using node = await startNode({ apps: ['ledger'], data: folder.path })
    for (const length of [1, 64, 1_000]) {
      const actors = await Promise.all(
        Array.from({ length }, (_, index) => node.spawn(plain, `plain/${length}-${index}`)),
      )
      const rates = { troupe: [] as number[], journal: [] as number[] }
      for (let run = 0; run < runs; run++) {
        rates.troupe.push(await rate(actors.map(() => () => ledger(node).append(entry))))
        rates.journal.push(await rate(actors.map((actor) => () => actor.ask('record', entry))))
      }
      for (const [peer, values] of Object.entries(rates)) {
        const value = values.toSorted((a, b) => a - b)[runs >> 1] ?? 0
        report({ peer, metric: `${length} writers`, value, unit: 'entries/s', runs })
      }
    }
  },
}
