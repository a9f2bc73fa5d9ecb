// Tests the first steps of a real worker.
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { expect, test } from 'vitest'

test.skipIf(process.platform !== 'linux')(
  'a thread gives its kernel id before it loads the runtime',
  async () => {
    const turns = new Int32Array(new SharedArrayBuffer(12))
    const entry = new URL('../../../../node/thread-entry.ts', import.meta.url)
    const untilFirstImport = `
    require('node:module').registerHooks({
      resolve: (name, context, next) => (name.startsWith('.') ? process.exit(7) : next(name, context)),
    })
    import(${JSON.stringify(entry)})`
    expect(await once(new Worker(untilFirstImport, { eval: true, workerData: { turns } }), 'exit')).toEqual([
      7,
    ])
    expect(turns[1]).toBeGreaterThan(0)
  },
)
