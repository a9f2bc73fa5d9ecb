// An ask whose refusal was lost does not take effect after its client's later asks.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'troupe/client'
import { expect, test } from 'vitest'
import { freePort } from '../../support/programs.ts'
import { eventually } from '../../support/readiness.ts'
import { serveInProcess } from '../../support/serve.ts'
import { badLink } from './bad-link.ts'
import { app, gate } from './gates-app.ts'

const retry = { retry: true }
const refusals = [
  ['buggy', retry, 'handler-failed'],
  ['buggy', { ...retry, idempotencyKey: 'own' }, 'handler-failed'],
  ['checked', { ...retry, idempotencyKey: 'own' }, 'gate-closed'],
  ['guarded', retry, 'access-denied'],
  ['guarded', { ...retry, idempotencyKey: 'own' }, 'access-denied'],
]

test.each([
  { threads: 0, laterAsks: 1, restarts: false },
  { threads: 1, laterAsks: 100, restarts: true },
])('a retry gets the refusal that it has missed: %o', async ({ threads, laterAsks, restarts }) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-refusals-'))
  const http = { listen: `127.0.0.1:${await freePort()}` }
  const options = { apps: [`${import.meta.dirname}/gates-app.ts`], threads, data: folder.path, http }
  let service = await serveInProcess(options)
  await using _ = { [Symbol.asyncDispose]: () => service.stop() }
  using link = await badLink(service.url)
  using client = connect(link.url, { token: 'ada' })
  using other = connect(service.url, { token: 'bob' })
  const entity = client.entity('gate', 'a')
  const read = () => other.entity('gate', 'a').ask('read', undefined, retry)
  await entity.ask('read')
  link.isDeaf = true
  const faults = refusals.map(([name, how]) => entity.ask(name, undefined, how).catch((fault) => fault))
  const later = ['read', 'open', ...Array(laterAsks).fill('count')].map((name) =>
    entity.ask(name, undefined, retry),
  )
  await eventually(async () => expect((await read()).count).toBe(laterAsks))
  link.cut()
  if (restarts) {
    await service.stop()
    service = await serveInProcess(options)
  }
  link.isDeaf = false
  await Promise.all(later)
  expect((await Promise.all(faults)).map((fault) => fault?.code)).toEqual(refusals.map((row) => row[2]))
  expect((await faults[0]).message).not.toContain('TypeError')
  expect(await read()).toMatchObject({ label: '', count: laterAsks })

  // A new request may use the refused key.
  for (const [name, how] of refusals) {
    await entity.ask('label', '')
    await entity.ask(name, undefined, how)
    expect((await read()).label).toBe('passed')
  }
})

test('when a refused ask succeeds in its retry, the next ask runs again although it had changed nothing', async () => {
  await using service = await serveInProcess({ apps: [app] })
  using link = await badLink(service.url)
  using client = connect(link.url, { token: 'ada' })
  const [entity, direct] = [client.entity('gate', 'a'), service.node.entity(gate, 'a')]
  // Otherwise setting the label would create the entity, which is a change.
  await entity.ask('count')
  link.isDeaf = true
  const replies = [entity.ask('checked', undefined, retry), entity.ask('label', '', retry)]
  void entity.ask('open').catch(() => {})
  await eventually(async () => expect((await direct.ask('read')).opened).toBeDefined())
  link.cut()
  link.isDeaf = false
  await Promise.all(replies)
  expect((await direct.ask('read')).label).toBe('')
})

test('a retry does not undo a later change, although its reply may not be stored', async () => {
  await using service = await serveInProcess({ apps: [app] })
  using link = await badLink(service.url)
  using client = connect(link.url, { token: 'ada' })
  const [entity, direct] = [client.entity('gate', 'a'), service.node.entity(gate, 'a')]
  await entity.ask('count')
  link.isDeaf = true
  const replies = ['', 'new'].map((label) => entity.ask('relabel', label, retry))
  await eventually(async () => expect((await direct.ask('read')).label).toBe('new'))
  link.cut()
  link.isDeaf = false
  expect(await Promise.all(replies)).toEqual(['The label is ""', 'The label is "new"'])
  expect((await direct.ask('read')).label).toBe('new')
})
