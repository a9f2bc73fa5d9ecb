// What only real workers show: who is blamed for a loop or a leak, and which code their replacements run.
import { mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { serveProcesses } from '../../../support/serve.ts'

const line = expect.stringMatching(/^plans-app/)

test.each([
  ['loop', { code: 'thread-stalled', line }],
  ['leak', { code: 'thread-memory-full', line }],
  ['slow leak', { code: 'thread-memory-full' }],
])('a timer with a %s is stuck, and its entity still answers', async (how, fault) => {
  const args = [how === 'loop' ? '--thread-stall=500ms' : '--thread-heap=150']
  await using service = await serveProcesses({ apps: [join(import.meta.dirname, 'plans-app.ts')], args })
  const [node] = service.nodes
  const plan = node.client().entity('plan', 'a')
  await plan.ask('begin', how, { retry: true })
  await expect
    .poll(() => node.call('stuck ls'), { interval: 500 })
    .toMatchObject({ items: [{ path: 'plan/a', message: 'renew', ...fault }] })
  expect(await node.call('stuck discard', { path: 'plan/a' })).toMatchObject({ count: 1 })
  expect(await plan.ask('count', undefined, { retry: true })).toBe(0)
  expect(node.output()).not.toContain('is blamed')
})

test('a replacement runs the files as they were, and refuses to start without one', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-losses-'))
  const release = (price) => {
    const files = {
      'compiled.ts': `export enum Price { tea = ${price} }`,
      'stripped.ts': `export const stripped: number = ${price}`,
      'common.cjs': `module.exports = [${price}, require('./data.json')]`,
      'data.json': String(price),
      'app.ts': `import { isMainThread } from 'node:worker_threads'
        import { defineActor } from 'troupe'
        import { Price } from './compiled.ts'
        import { stripped } from './stripped.ts'
        import common from './common.cjs'
        export const till = defineActor('till', { on: { prices: () => [isMainThread, ${price}, Price.tea, stripped, ...common] } })`,
    }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder.path, name), text)
  }
  release(3)
  await using node = await startNode({ load: [join(folder.path, 'app.ts')], threads: 1 })
  const { workerPool } = node.coordinator
  const prices = (key) =>
    node.entity(node.definitions.get('till'), key).ask('prices', undefined, { retry: true })
  async function replace() {
    await workerPool.inSlot(1).ready.promise
    await workerPool.inSlot(1).thread.terminate()
  }
  release(300)
  await replace()
  expect(await prices('a')).toEqual([false, 3, 3, 3, 3, 3])

  rmSync(join(folder.path, 'stripped.ts'))
  await replace()
  await expect(workerPool.inSlot(1).ready.promise).rejects.toThrow('stripped.ts has changed or is gone')
  expect((await prices('b')).slice(1)).toEqual([3, 3, 3, 3, 3])
})

test('the spare and later replacements import a lazy module as the lost worker did', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-losses-'))
  const write = (name, text) => writeFileSync(join(folder.path, name), text)
  const release = (price) => {
    write('tax.mjs', `export default ${price}`)
    write(
      'lazy.ts',
      `import tax from './tax.mjs'; enum Price { tea = ${price} }; export default [Price.tea, tax]`,
    )
  }
  release(3)
  write(
    'app.ts',
    `import { threadId } from 'node:worker_threads'
    import { defineActor } from 'troupe'
    enum Names { till = 'till' }
    export const till = defineActor(Names.till, { on: { prices: async () => [threadId > 0, ...(await import('./lazy.ts')).default] } })`,
  )
  await using node = await startNode({ load: [join(folder.path, 'app.ts')], threads: 1 })
  const { workerPool } = node.coordinator
  for (const key of ['first', 'spare', 'later']) {
    await Promise.all(workerPool.members.map(({ ready }) => ready.promise))
    const till = node.entity(node.definitions.get('till'), key)
    expect(await till.ask('prices', undefined, { retry: true })).toEqual([true, 3, 3])
    release(300)
    await workerPool.inSlot(1).thread.terminate()
  }
})
