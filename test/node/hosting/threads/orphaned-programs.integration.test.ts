import { once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { serveProcesses } from '../../../support/serve.ts'

test.for([
  ['its thread', '1'],
  ['the process', '0'],
])("an actor's program ends when %s exits", async ([, threads]) => {
  await using witness = createServer()
  await once(witness.listen(0, '127.0.0.1'), 'listening')
  await using service = await serveProcesses({
    apps: [join(import.meta.dirname, 'program-app.ts')],
    env: { TROUPE_THREADS: threads, WITNESS_PORT: `${(witness.address() as any).port}` },
  })
  const converter = service.nodes[0].client().entity('converter', 'a')
  const [[connection]] = await Promise.all([once(witness, 'connection'), converter.ask('ping')])
  using _ = { [Symbol.dispose]: () => connection.destroy() }
  connection.on('error', () => {}).resume()
  converter.ask('exit').catch(() => {})
  await expect.poll(() => connection.destroyed, { timeout: 30_000 }).toBe(true)
})
