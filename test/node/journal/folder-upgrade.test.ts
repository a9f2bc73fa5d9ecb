// A lone node closes its folder to earlier releases only when it is about to write.
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, defineEntity, startNode } from 'troupe'
import { expect, test } from 'vitest'

test('an app that does not load leaves the folder to the previous release', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-upgrade-'))
  const file = join(folder.path, 'identity.json')
  const old = JSON.stringify({ format: 2, cluster: 'alone', node: 'local' })
  writeFileSync(file, old)
  const options = { journal: folder.path, log: false } as const
  await expect(startNode({ ...options, apps: [join(folder.path, 'missing.ts')] })).rejects.toThrow(
    'missing.ts',
  )
  expect(readFileSync(file, 'utf8')).toBe(old)
  await (await startNode(options)).stop()
  expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ format: 9 })
})

test('leaves an earlier folder as it is when the rules of an app are refused', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-upgrade-'))
  const data = folder.path
  await (await startNode({ data, threads: 0 })).stop()
  const file = join(data, 'journal/identity.json')
  const { idSecret: _, ...identity } = JSON.parse(readFileSync(file, 'utf8'))
  const earlier = JSON.stringify({ ...identity, format: identity.format - 1 })
  writeFileSync(file, earlier)
  const counter = defineEntity('counter', { state: () => ({}), on: { add: (_self, amount) => amount } })
  const app = defineApp({
    name: 'a',
    entities: [counter],
    access: { counter: { role: 'public', messages: ['add'] } },
  })
  await expect(startNode({ data, threads: 0, apps: [app] })).rejects.toMatchObject({ code: 'app-invalid' })
  expect(readFileSync(file, 'utf8')).toBe(earlier)
})
