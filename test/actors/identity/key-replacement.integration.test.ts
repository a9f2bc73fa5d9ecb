// Replacing the identity key keeps users and secrets, wherever the key is kept and wherever the change is interrupted.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault } from 'troupe'
import { clusterKey, vault } from 'troupe/identity'
import { expect, onTestFinished, test } from 'vitest'
import { serveInProcess } from '../../support/serve.ts'

const user = { name: 'ada', password: 'a long password for ada' }
const [oldKey, newKey] = ['o'.repeat(32), 'n'.repeat(32)]

function setUp() {
  const data = mkdtempSync(join(tmpdir(), 'troupe-key-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  async function serve(key?: string, apps: string[] = []) {
    const service = await serveInProcess({
      data,
      apps,
      config: { identity: key === undefined ? {} : { key } },
      log: { level: 'silent' },
    })
    onTestFinished(service.stop)
    return service
  }
  return { serve, keyFile: join(data, 'apps/identity/cluster.key') }
}

test('keeps users, secrets, the ledger and the first key, and revokes tokens', async () => {
  const { serve, keyFile } = setUp()
  const { call, node, stop } = await serve(undefined, ['ledger'])
  await call('user create', user)
  await vault(node).set('bank', 'before')
  await call('secret rotate-key')
  await call('ledger checkpoint')
  const { token } = await call('login', user)
  await call('token list', {}, token)
  const [leaked, { id }] = [readFileSync(keyFile), clusterKey(node)]
  for (let round = 0; round < 2; round++) expect((await call('identity rotate-key')).key).not.toBe(id)
  await expect(call('token list', {}, token)).rejects.toMatchObject({ code: expect.stringMatching(/^auth-/) })
  expect(await call('token list', {}, (await call('login', user)).token)).toHaveLength(1)
  expect(await vault(node).get('bank')).toBe('before')
  expect(clusterKey(node).original.id).toBe(id)
  expect(await call('ledger status')).toMatchObject({ problems: [] })
  await stop()
  writeFileSync(keyFile, leaked)
  await expect(vault((await serve()).node).get('bank')).rejects.toMatchObject({ code: 'key-unavailable' })
})

test('replaces a configured key only if the setting says so', async () => {
  const { serve } = setUp()
  const first = await serve(oldKey)
  await vault(first.node).set('bank', 'before')
  await expect(first.call('identity rotate-key')).rejects.toMatchObject({ code: 'key-invalid' })
  await first.stop()
  const results: string[] = []
  for (const key of [newKey, `${newKey} replaces ${oldKey}`, oldKey, newKey]) {
    await using service = await serve(key)
    results.push(
      await vault(service.node)
        .get('bank')
        .catch(({ code }) => code),
    )
  }
  expect(results).toEqual(['key-unavailable', 'before', 'key-unavailable', 'before'])
})

test('the next start completes a change whose writes ended at any stage', async () => {
  const { serve, keyFile } = setUp()
  let service = await serve()
  const secrets = Array.from({ length: 20 }, (_, index) => `${index}`.padEnd(60_000, '.'))
  for (const [index, value] of secrets.entries()) await vault(service.node).set(`s${index}`, value)
  const stages = [
    (ids: string[]) => ids.length > 0,
    (ids: string[]) => ids.length > 5,
    (ids: string[]) => ids.includes('identity/store'),
    (ids: string[]) => ids.slice(0, -1).includes('identity/store'),
  ]
  for (const isKilled of stages) {
    const { id } = clusterKey(service.node)
    const { journal } = service.node.runtime.host.durability
    const append = journal.append.bind(journal)
    const [ids, killed] = [[] as string[], Promise.withResolvers<void>()]
    journal.append = (record, done) => {
      ids.push(record.id)
      if (!isKilled(ids)) return append(record, done)
      queueMicrotask(() => done(new Fault('journal-closed', 'killed', { hint: 'none' })))
      killed.resolve()
    }
    service.node.apps
      .get('service')
      .call('identity rotate-key')
      .catch(() => undefined)
    await killed.promise
    await service.stop()
    service = await serve()
    expect(clusterKey(service.node).previous?.id).toBe(id)
    for (const [index, value] of secrets.entries())
      expect(await vault(service.node).get(`s${index}`)).toBe(value)
  }
  expect(readFileSync(keyFile, 'utf8').split(' replaces ')).toHaveLength(5)
})
