// Prints the CPU share and memory of a node with 1,000 actors and the app that the argument names.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor, startNode } from 'troupe'

const durationMs = 30_000
const counter = defineActor('counter', {
  state: () => ({ count: 0 }),
  on: { add: (self) => ++self.state.count },
})

await using folder = await mkdtempDisposable(join(tmpdir(), 'troupe-healing-'))
await using node = await startNode({
  apps: process.argv.slice(2),
  data: folder.path,
  threads: 1,
  threadStallMs: 30_000,
  log: false,
})
const refs = await Promise.all(Array.from({ length: 1_000 }, (_, index) => node.spawn(counter, `c${index}`)))
using _ = setInterval(() => refs.map((ref) => ref.tell('add')), 1_000)
await sleep(durationMs)
const before = process.cpuUsage()
await sleep(durationMs)
const { user, system } = process.cpuUsage(before)
console.log(
  JSON.stringify({
    cpuPercent: (user + system) / durationMs / 10,
    rssMiB: process.memoryUsage.rss() / 2 ** 20,
  }),
)
