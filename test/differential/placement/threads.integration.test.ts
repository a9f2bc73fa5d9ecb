import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { test } from 'vitest'
import { startService } from 'troupe'
import { connect } from 'troupe/client'
import { expectConformance, load, reload } from './run.ts'

test.each([
  { name: 'one thread', threads: 0, differences: ['L1'] },
  { name: 'one thread in strict mode', threads: 0, strict: true, differences: ['L2'] },
  { name: 'one thread, with reloads', threads: 0, reloads: true, differences: ['L1', 'L5'] },
  { name: 'real workers', threads: 2, differences: [] },
  { name: 'real workers, with moves and reloads', threads: 2, reloads: true, differences: ['L4', 'L5'] },
])('$name', async ({ threads, strict = false, reloads, differences }) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-placement-'))
  await using service = await startService({
    temporary: true,
    load,
    threads,
    strict,
    journal: folder.path,
    http: { listen: '127.0.0.1:0' },
  })
  using client = connect(service.url, { token: service.token })
  const { node } = service
  async function disrupt({ roots, entities }, round) {
    if (threads > 0) await Promise.all(roots.map((root) => node.move(root, { thread: 1 + (round % 2) })))
    await reload(entities)
  }
  await expectConformance({
    node,
    client,
    sleep,
    differences,
    ...(threads > 0 && { place: { thread: 1 } }),
    ...(reloads && { disrupt }),
  })
})
