// A revert keeps each transaction whole, wherever the past states come from, and names what crosses its selection.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { deleteObsoleteRecords } from '../../../../node/stores/postgres/housekeeping.ts'
import { openDatabase } from '../../../../node/stores/postgres/schema.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { eventually } from '../../../support/readiness.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { account, app, tally } from './bank-app.ts'
import { openSite } from './site.ts'

type Service = Awaited<ReturnType<typeof serveInProcess>>

const keys = ['a', 'b', 'c']

async function now() {
  await sleep(3)
  return await sleep(3, new Date().toISOString())
}

/** Moves one unit between two accounts, and counts that in a tally. */
function transfer({ node }: Service, id: number) {
  const [from, to] = [0, 1].map((step) => node.entity(account, keys[(id + step) % 3]!))
  return node.transact(
    [from!, to!, node.entity(tally, keys[id % 2]!)],
    (a, b, count) => Promise.all([a.ask('withdraw', { id }), b.ask('deposit', id), count.ask('add', 1)]),
    { retry: true },
  )
}

/** Each entity's records are dated by a clock of its own, as on different nodes. */
async function expectWholeTransfers(service: Service) {
  const { node, call } = service
  const { journal } = node.runtime.host.durability
  const append = journal.append.bind(journal)
  const behindMs = { 'account/b': 15, 'tally/a': 40 }
  const times: number[] = []
  await sleep(50)
  const skew = vi.spyOn(journal, 'append').mockImplementation((record: any, ...rest) => {
    times.push(record.atMs - (behindMs[record.id] ?? 0))
    append({ ...record, atMs: times.at(-1) }, ...rest)
  })
  await Promise.all(Array.from({ length: 40 }, (_, id) => transfer(service, id)))
  skew.mockRestore()
  await now()
  const counts = new Set()
  for (const atMs of times.filter((_, index) => index % 23 === 3)) {
    const result = await call('revert', {
      actor: 'account',
      with: ['tally'],
      at: new Date(atMs).toISOString(),
    })
    expect(result).toMatchObject({ matched: 5, failed: 0, crossed: 0 })
    const states = await Promise.all(keys.map((key) => node.entity(account, key).ask('get')))
    const sums = await Promise.all(['a', 'b'].map((key) => node.entity(tally, key).ask('sum')))
    const sent = new Set(states.flatMap((state) => state.sent))
    expect(new Set(states.flatMap((state) => state.received))).toEqual(sent)
    expect(sums[0]! + sums[1]!).toBe(sent.size)
    counts.add(sent.size)
  }
  expect(counts.size).toBeGreaterThan(3)
}

test('keeps transactions whole between states from the backup and events from the journal', async () => {
  const service = await openSite().serve()
  await service.backup.cut()
  await expectWholeTransfers(service)
})

test('keeps transactions whole with past states on disk, and no backup', async () => {
  await using service = await serveInProcess({ apps: [app], historyKeepMs: 86_400_000 })
  await expectWholeTransfers(service)
})

test('completes a transaction that a cut has caught between its commits', async () => {
  const site = openSite()
  const service = await site.serve()
  const { journal } = service.node.runtime.host.durability
  const append = journal.append.bind(journal)
  const held = Promise.withResolvers<() => void>()
  journal.append = (record, done) => {
    if (record.id !== 'account/b' || record.seq !== 2) return append(record, done)
    const copy = { ...record, body: new Uint8Array(record.body) }
    held.resolve(() => append(copy, done))
  }
  const first = transfer(service, 0)
  const release = await held.promise
  const at = await service.save('cut')
  release()
  await first
  await transfer(service, 6)
  await service.call('revert', { actor: 'account', at })
  const states = await Promise.all(['a', 'b'].map((key) => service.node.entity(account, key).ask('get')))
  expect(states).toMatchObject([{ sent: [0] }, { received: [0] }])
})

test('names what crosses the selection, and leaves the partners of an entity that cannot be reverted', async () => {
  await using service = await serveInProcess({ apps: [app], historyKeepMs: 86_400_000 })
  const { node, call } = service
  const at = await now()
  await transfer(service, 0)
  await node.entity(account, 'a').ask('withdraw', { id: 1, to: node.entity(account, 'c') as any })
  await eventually(async () =>
    expect(await node.entity(account, 'c').ask('get')).toMatchObject({ received: [1] }),
  )
  expect(
    (await call('revert', { actor: 'account', except: ['account/c'], at, dryRun: true })).crossings,
  ).toMatchObject([
    { kind: 'transaction', undoneIn: 'account/a', staysIn: 'tally/a' },
    { kind: 'message', name: 'deposit', undoneIn: 'account/a', staysIn: 'account/c' },
  ])
  expect((await call('revert', { actor: 'account/c', at, dryRun: true })).crossings).toMatchObject([
    { kind: 'message', undoneIn: 'account/c', staysIn: 'account/a' },
  ])
  await call('erase', { actor: 'account/b' })
  const all = { actor: 'account', with: ['tally'], at }
  expect(await call('revert', all)).toMatchObject({ changed: 1, failed: 3 })
  expect(await node.entity(tally, 'a').ask('sum')).toBe(1)
  expect(await call('revert', { ...all, except: ['account/b'] })).toMatchObject({
    changed: 2,
    failed: 0,
    crossed: 1,
  })
})

test.skipIf(postgresBin() === undefined)('PostgreSQL keeps past states for the declared time', async () => {
  await using postgres = await startPostgres()
  const store = {
    url: postgres.url,
    secret: 'a cluster secret that is only for this test',
  }
  await using service = await serveInProcess({ apps: [app], store, historyKeepMs: 86_400_000 })
  await expectWholeTransfers(service)
  const database = await openDatabase(postgres.url)
  onTestFinished(() => database.close())
  const ada = service.node.entity(account, 'ada')
  const at = await ada.ask('note', 'early').then(now)
  await ada.ask('note', 'late')
  async function revertAfter(hours: number) {
    await database.query(`update ${database.schema}.obsolete set since = since - interval '${hours} hours'`)
    await deleteObsoleteRecords(database)
    return await service.call('revert', { actor: ada.path, at, dryRun: true })
  }
  expect(await revertAfter(23)).toMatchObject({ changed: 1 })
  await expect(revertAfter(1)).rejects.toThrow('no longer kept')
  await service.call('kill', { actor: ada.path })
  expect(await ada.ask('get', undefined, { retry: true })).toMatchObject({ note: 'late' })
})

test('refuses to undo one side of a transaction, unless --except names the other', async () => {
  await using service = await serveInProcess({ apps: [app], historyKeepMs: 86_400_000 })
  const { node, call } = service
  const at = await now()
  await transfer(service, 0)
  const before = await node.entity(account, 'a').ask('get')
  await expect(call('revert', { actor: 'account', at })).rejects.toThrow('would stay in tally/a')
  await expect(call('revert', { actor: 'account/b', at })).rejects.toThrow('would stay in account/a')
  await expect(call('revert', { actor: 'account', except: ['taly'], at })).rejects.toThrow('Cannot leave out')
  expect(await node.entity(account, 'a').ask('get')).toEqual(before)
  expect(await call('revert', { actor: 'account', except: ['tally'], at })).toMatchObject({
    changed: 2,
    crossed: 1,
  })
})
