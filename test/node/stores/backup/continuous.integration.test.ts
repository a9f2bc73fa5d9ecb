// A service with a continuous backup in a folder: restore, erasure, retention, repair and revert.
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { restoreTask } from '../../../../node/commands/built-in/backup/backup-tasks.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { eventually } from '../../../support/readiness.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { account, app, branch, leaf, plan, tally, tree } from './bank-app.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { Writer } from '../../../../node/stores/backup/continuous/writer.ts'
import type { Recovery } from '../../../../node/service/recovery/recovery.ts'

const filesIn = (folder: string) =>
  fs
    .readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => fs.statSync(join(folder, name)).isFile())
const holding = (folder: string, text: string) =>
  filesIn(folder).filter((name) => fs.readFileSync(join(folder, name)).includes(text))

async function now() {
  const ms = Date.now()
  await eventually(() => expect(Date.now()).toBeGreaterThan(ms + 4))
  return new Date(ms + 2).toISOString()
}

async function setUp() {
  const folder = fs.mkdtempSync(join(tmpdir(), 'troupe-continuous-'))
  onTestFinished(() => fs.rmSync(folder, { recursive: true }))
  const [bucket, passphraseFile] = [join(folder, 'bucket'), join(folder, 'passphrase')]
  fs.writeFileSync(passphraseFile, 'a passphrase for tests', { mode: 0o600 })
  async function serve(name: string, keepMs?: number) {
    const service = await serveInProcess({
      apps: [app],
      data: join(folder, name),
      backup: { to: bucket, keepMs, passphraseFile },
    })
    onTestFinished(service.stop)
    const { backup, scrubber } = service.node.apps.stateOf<Recovery>('service')
    const ada = service.node.entity(account, 'ada')
    const save = (note: string) =>
      ada
        .ask('note', note)
        .then(() => backup!.cut())
        .then(now)
    return { ...service, backup: backup!, scrubber: scrubber!, ada, save }
  }
  const restore = (name: string, input = {}) =>
    (restoreTask as any).run(
      { backup: bucket, passphraseFile, journal: join(folder, name, 'journal'), ...input },
      { clock: new SystemClock(), signal: new AbortController().signal },
    )
  return { folder, bucket, serve, restore, first: await serve('first') }
}

test('restores a time with its logins and without erased data, and continues the backup', async () => {
  const { folder, bucket, first, serve, restore } = await setUp()
  const user = { name: 'ada', password: 'a long password for ada' }
  await first.call('user create', user)
  await first.node.entity(account, 'bob').ask('note', 'a secret of bob')
  const at = await first.save('early')
  await first.save('late')
  await first.call('erase', { actor: 'account/bob' })
  await first.stop()
  expect(holding(bucket, 'account/')).toEqual([])
  const empty = await serve('empty')
  await expect(empty.save('nothing')).rejects.toThrow('this data does not continue')
  await empty.stop()
  await restore('second', { at })
  expect(holding(join(folder, 'second'), 'a secret of bob')).toEqual([])
  const second = await serve('second', 1)
  expect(await second.ada.ask('get')).toMatchObject({ note: 'early' })
  expect(await second.call('login', user)).toHaveProperty('token')
  await second.node.entity(account, 'bob').ask('note', 'bob is back')
  await second.save('again')
  await second.save('and again')
  const before = filesIn(bucket)
  await (await second.backup.archive()).prune()
  expect(before.filter((name) => name.startsWith('data') && !fs.existsSync(join(bucket, name)))).not.toEqual(
    [],
  )
  await expect(restore('third', { at })).rejects.toThrow('the backup begins at')
  await restore('third')
  expect(holding(join(folder, 'third'), 'bob is back')).not.toEqual([])
})

test('names each missing or altered object before it writes anything', async () => {
  const { folder, bucket, first, restore } = await setUp()
  const at = await first.save('early')
  const needed = [...filesIn(bucket), 'erasures/1']
  await first.call('erase', { actor: 'account/ada' })
  await first.save('late')
  await first.stop()
  for (const name of needed) {
    const bytes = fs.readFileSync(join(bucket, name))
    fs.writeFileSync(join(bucket, name), bytes.with(0, bytes[0]! ^ 1))
    await expect(restore('second', { at })).rejects.toThrow(`${name} was altered`)
    fs.rmSync(join(bucket, name))
    await expect(restore('second', { at })).rejects.toThrow(`${name.replace(/-\d+$/, '-*')} is missing`)
    fs.writeFileSync(join(bucket, name), bytes)
  }
  expect(fs.existsSync(join(folder, 'second'))).toBe(false)
})

test('catches up after an outage, and repairs damage instead of shipping it', async () => {
  const { folder, bucket, first, restore } = await setUp()
  const flip = (text: string) => {
    const log = join(first.data, 'journal/log')
    const file = join(log, holding(log, text)[0]!)
    const handle = fs.openSync(file, 'r+')
    fs.writeSync(handle, '#', fs.readFileSync(file).indexOf(text))
    fs.closeSync(handle)
  }
  await first.save('early')
  fs.renameSync(bucket, `${bucket}.away`)
  await expect(first.save('during the outage')).rejects.toThrow('backup')
  flip('during the outage')
  fs.renameSync(`${bucket}.away`, bucket)
  await eventually(() => first.backup.cut())
  await restore('second', { check: true })
  await restore('second')
  expect(holding(join(folder, 'second'), 'during the outage')).not.toEqual([])
  flip('during the outage')
  await first.scrubber.pass()
  await eventually(async () =>
    expect(await (await first.fetch('/metrics')).text()).toMatch(
      /troupe_journal_repairs_total\S* 2\n[^]*troupe_backup_age_seconds/,
    ),
  )
  expect(await first.call('journal verify')).toMatchObject({ isWhole: true })
})

test('every reader follows a revert, and keys stay used', async () => {
  const { first, serve } = await setUp()
  const { node, call } = first
  const one = node.entity(tally, 'one')
  await one.ask('add', 5)
  const at = await now()
  await one.ask('add', 7, { idempotencyKey: 'seven' })
  await node.entity(tally, 'new').ask('add', 1)
  const remote = first.client().entity('tally', 'one')
  const watch = remote.watch()
  await eventually(() => expect(watch.state).toMatchObject({ value: 12 }))
  expect((await node.query(tally, { where: { sum: 12 } })).rows).toHaveLength(1)
  expect(await call('revert', { actor: 'tally/one', at: '1', dryRun: true })).toMatchObject({
    entities: [{ differences: ['state.sum: 12 → 5'] }],
  })
  expect(await call('revert', { actor: 'tally', at })).toMatchObject({ matched: 2, changed: 2, failed: 0 })
  await eventually(() => expect(watch.state).toMatchObject({ value: 5 }))
  expect((await node.query(tally, { where: { sum: 5 } })).rows).toHaveLength(1)
  await one.ask('add', 7, { idempotencyKey: 'seven' })
  await one.ask('add', 1)
  const payloads = [5, 7, { seq: 1 }, 1]
  expect((await one.ask('history')).events.map(({ payload }) => payload)).toEqual(payloads.toReversed())
  const fed: unknown[] = []
  for await (const { payload } of remote.events()) if (fed.push(payload) === 4) break
  expect(fed).toEqual(payloads)
  const projected = await Array.fromAsync(node.events({ actor: 'tally/one' }))
  expect(projected[2]).toMatchObject({ event: '$reverted', payload: { seq: 1, state: { sum: 5 } } })
  expect((await call('replay', { actor: 'tally/one' })).map(({ state }) => state.sum)).toEqual([5, 12, 5, 6])
  await expect(call('revert', { actor: 'tally/one', at: '99' })).rejects.toThrow('Cannot revert')
  await expect(call('revert', { actor: 'tree', at })).rejects.toThrow('workflow')
  await first.stop()
  const again = (await serve('first')).node
  expect(await Promise.all(['one', 'new'].map((key) => again.entity(tally, key).ask('sum')))).toEqual([6, 0])
})

test('reverts a saved state from the backup, but not an erased one', async () => {
  const { call, save, ada } = (await setUp()).first
  const at = await save('early')
  await save('late')
  await expect(call('revert', { actor: 'account/ada', at: '1h' })).rejects.toThrow('no longer kept')
  await call('revert', { actor: 'account/ada', at })
  expect(await ada.ask('get')).toMatchObject({ note: 'early' })
  await call('erase', { actor: 'account/ada' })
  expect(await call('revert', { actor: 'account', at })).toMatchObject({ changed: 0, failed: 1 })
})

test('reverts a saved state to any time between two cuts, or names a time that is kept', async () => {
  const { call, save, ada, node } = (await setUp()).first
  await save('at the cut')
  await ada.ask('note', 'compacted')
  const gone = await now()
  await ada.ask('note', 'replaced')
  await node.journalUpkeep!.compact({ erases: true })
  const times = new Map<string, string>()
  const refusal = await call('revert', { actor: ada.path, at: gone }).catch((error) => error.message)
  times.set('at the cut', /no longer kept; the backup has that of (\S+Z)/.exec(refusal)![1]!)
  expect(await ada.ask('get')).toMatchObject({ note: 'replaced' })
  for (const note of ['one', 'two', 'three']) times.set(note, await ada.ask('note', note).then(now))
  for (const [note, at] of times) {
    await call('revert', { actor: 'account', at })
    expect(await ada.ask('get')).toMatchObject({ note })
  }
  await expect(call('revert', { actor: 'account', at: '2999-01-01' })).rejects.toThrow('in the future')
})

test('a restore completes a transaction whose decider was erased after the cut', async () => {
  const { folder, first, serve, restore } = await setUp()
  const [ada, bob, cyd] = ['ada', 'bob', 'cyd'].map((key) => first.node.entity(account, key))
  const { journal } = first.node.runtime.host.durability
  const append = journal.append.bind(journal)
  const held = Promise.withResolvers<() => void>()
  journal.append = (record, done) => {
    if (record.id !== cyd.path || record.seq !== 2) return append(record, done)
    const copy = { ...record, body: new Uint8Array(record.body) }
    held.resolve(() => append(copy, done))
  }
  const transfer = first.node.transact([ada, bob, cyd], (decider, from, to) =>
    Promise.all([
      decider.ask('note', 'a secret of ada'),
      from.ask('withdraw', { id: 1 }),
      to.ask('deposit', 1),
    ]),
  )
  const release = await held.promise
  expect(await bob.ask('get')).toMatchObject({ balance: 99 })
  const at = await first.backup.cut().then(now)
  release()
  await transfer
  await first.call('erase', { actor: ada.path })
  await first.stop()
  await restore('second', { at })
  expect(holding(join(folder, 'second'), 'a secret of ada')).toEqual([])
  const { node } = await serve('second')
  const states = await Promise.all(['cyd', 'bob', 'ada'].map((key) => node.entity(account, key).ask('get')))
  expect(states).toMatchObject([{ balance: 101 }, { balance: 99 }, { note: '' }])
})

test('erases a run with the runs that it started', async () => {
  const { node, call, data } = (await setUp()).first
  await node.entity(leaf, 'shared').ask('start', 'public')
  await node.entity(tree, 't').ask('start', 'a private input')
  await eventually(async () =>
    expect(await node.entity(tree, 't').ask('status')).toMatchObject({ status: 'completed' }),
  )
  expect(await call('erase', { actor: 'tree/t', children: true })).toMatchObject({
    children: { length: 2 },
    kept: ['leaf/shared'],
  })
  expect(holding(join(data, 'journal'), 'a private input')).toEqual([])
  expect(await node.entity(leaf, 'shared').ask('status')).toMatchObject({ result: 'public' })
})

test.each(['child', 'run', 'child and run'])('erases the descendants of a deleted %s', async (deleted) => {
  const { node, call, data } = (await setUp()).first
  const run = node.entity(tree, 't')
  await node.entity(leaf, 'shared').ask('start', 'public')
  await run.ask('start', 'a private input')
  await eventually(async () => expect(await run.ask('status')).toMatchObject({ status: 'completed' }))
  if (deleted.includes('child')) await node.entity(branch, 'own').ask('delete')
  if (deleted.includes('run')) await run.ask('delete')
  const { children } = await call('erase', { actor: run.path, children: true })
  expect(children.toSorted()).toEqual(['branch/own', node.entity(leaf, 'own leaf').path])
  expect(holding(join(data, 'journal'), 'a private input')).toEqual([])
})

test('erases the children from before continueAsNew', async () => {
  const { node, call, data } = (await setUp()).first
  for (const key of ['own', 'other']) {
    await node.entity(plan, key).ask('start', [`${key} input`, 'second', 'third'])
    await eventually(async () =>
      expect(await node.entity(plan, key).ask('status')).toMatchObject({ result: 'done' }),
    )
  }
  const { children } = await call('erase', { actor: 'plan/own', children: true })
  expect(children.toSorted()).toEqual(['leaf/own-0', 'leaf/own-1', 'leaf/own-2'])
  expect(holding(join(data, 'journal'), 'own input')).toEqual([])
})

test('the erasures of a whole type share one probe of the backup', async () => {
  const { node, call } = (await setUp()).first
  for (let key = 0; key < 20; key++) await node.entity(account, `k${key}`).ask('note', 'private')
  const { count } = (await call('erase', { actor: 'account', all: true })).entities
  using probes = vi.spyOn(Writer.prototype, 'renew')
  expect(await call('erase', { actor: 'account', all: true, expect: count })).toMatchObject({
    isComplete: true,
  })
  expect(probes).toHaveBeenCalledOnce()
})

test('a restored service runs the erase hooks once, and a stop ships the last writes', async () => {
  const { bucket, first, serve, restore } = await setUp()
  const copyOf = ({ node }: typeof first) => node.entity(account, 'copy')
  await copyOf(first).ask('note', 'account/ada')
  const at = await first.save('early')
  fs.renameSync(bucket, `${bucket}.away`)
  await expect(first.call('erase', { actor: 'account/ada' })).rejects.toThrow('the backup is unavailable')
  expect(await first.ada.ask('get')).toMatchObject({ note: 'early' })
  expect(await copyOf(first).ask('get')).toMatchObject({ note: 'account/ada' })
  fs.renameSync(`${bucket}.away`, bucket)
  await first.call('erase', { actor: 'account/ada' })
  await first.stop()
  await restore('second', { at })
  const second = await serve('second')
  expect(await copyOf(second).ask('get')).toMatchObject({ note: '' })
  await copyOf(second).ask('note', 'account/ada')
  await second.stop()
  await restore('third')
  for (const name of ['second', 'third']) {
    const service = await serve(name)
    expect(await copyOf(service).ask('get')).toMatchObject({ note: 'account/ada' })
    await service.stop()
  }
})

test.skipIf(postgresBin() === undefined)('reverts on PostgreSQL, and says when a state is gone', async () => {
  await using database = await startPostgres()
  await using service = await serveInProcess({
    apps: [app],
    store: { url: database.url, secret: 'a cluster secret that is only for this test' },
  })
  const [one, ada] = [service.node.entity(tally, 'one'), service.node.entity(account, 'ada')]
  const write = (amount: number) =>
    Promise.all([one.ask('add', amount, { retry: true }), ada.ask('note', `${amount}`, { retry: true })])
  const at = await write(5).then(now)
  await write(7)
  expect(await service.call('revert', { actor: 'tally', at })).toMatchObject({ changed: 1, failed: 0 })
  expect(await one.ask('sum')).toBe(5)
  await service.call('erase', { actor: ada.path })
  await write(9)
  await expect(service.call('revert', { actor: 'account/ada', at })).rejects.toThrow('no longer kept')
})
