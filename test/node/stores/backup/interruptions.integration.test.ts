// Recovery tools that are interrupted, or whose folders are not as expected, do not succeed with wrong data.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { BackupLink } from '../../../../node/stores/backup/continuous/backup-link.ts'
import { download } from '../../../../node/stores/backup/continuous/download.ts'
import { restoreNode } from '../../../../node/stores/backup/restore.ts'
import { segmentName } from '../../../../node/journal/log/layout.ts'
import { PastStates } from '../../../../node/service/recovery/revert/past-states.ts'
import { account, tally } from './bank-app.ts'
import { openSite } from './site.ts'

test('a cut leaves out the segment of a rotation that failed on a full disk', async () => {
  const site = openSite()
  const service = await site.serve()
  await service.save('first')
  fs.writeFileSync(join(service.data, 'journal/log', segmentName(2)), '')
  await service.save('second')
  expect(await site.restoredNotes()).toMatchObject({ ada: 'second' })
})

test('a location that has become empty gets a new backup only on request', async () => {
  const site = openSite()
  const first = await site.serve()
  await first.save('first')
  await first.stop()
  fs.renameSync(site.to, `${site.to}.away`)
  const second = await site.serve(first.data)
  await expect(second.call('erase', { actor: 'account/ada' })).rejects.toThrow('is empty')
  await second.call('service take-backup')
  expect(await site.restoredNotes()).toMatchObject({ ada: 'first' })
})

test('a service that stops before its first check stores a lost header again', async () => {
  const site = openSite()
  const service = await site.serve()
  await service.save('first')
  await site.store.remove('backup.json')
  await service.stop()
  expect(await site.restoredNotes()).toMatchObject({ ada: 'first' })
})

test("an interrupted restore does not get the writer's token", async () => {
  const site = openSite()
  const service = await site.serve()
  await service.save('first')
  const { clock } = service.node.runtime.host
  await using cut = await download(await service.backup.archive(), { atMs: Infinity, clock })
  const journal = site.newPath()
  const options = { backup: cut.folder, journal, cluster: undefined, signal: AbortSignal.abort() }
  await expect(restoreNode(options, cut)).rejects.toBeInstanceOf(Error)
  expect(await new BackupLink(journal).position()).toEqual({ tokens: [] })
})

test('a restore refuses a head that is older than the cuts, except for the times that it reaches', async () => {
  const site = openSite()
  const { save } = await site.serve()
  const at = await save('first')
  const old = await site.store.get('latest')
  await save('second')
  await save('third')
  await site.store.put('latest', old!.bytes)
  await expect(site.restore()).rejects.toThrow(`reaches only --at ${at}`)
  expect(await site.restoredNotes(at)).toMatchObject({ ada: 'first' })
})

test('a node does not start empty in a journal folder, or beside an unfinished import or migration', async () => {
  const site = openSite()
  const data = site.newPath()
  const node = await site.open(data)
  await node.entity(account, 'ada').ask('note', 'stored')
  await node.stop()
  await expect(site.open(join(data, 'journal'))).rejects.toThrow('it is a journal folder')
  fs.writeFileSync(join(data, 'journal/import.unfinished'), '')
  await expect(site.open(data)).rejects.toThrow('an import into it has not finished')
  fs.renameSync(join(data, 'journal'), join(data, 'journal.unfinished'))
  await expect(site.open(data)).rejects.toThrow('has not finished')
})

test.each([
  ['before', 'nothing was changed'],
  ['after', 'the states are written'],
])('a revert fails if a transaction runs %s its first check', async (order, consequence) => {
  const { node, call } = await openSite().serve()
  const [a, b] = [node.entity(tally, 'a'), node.entity(tally, 'b')]
  const transfer = () =>
    node.transact([a, b], (from, to) => Promise.all([from.ask('add', -1), to.ask('add', 1)]))
  await transfer()
  await sleep(3)
  const at = await sleep(3, new Date().toISOString())
  await a.ask('add', 10)
  const check = vi.spyOn(PastStates.prototype, 'hasTransactionAfter')
  check.mockResolvedValueOnce(false).mockImplementationOnce(async function (this: PastStates, path, seq) {
    await transfer()
    return order === 'before' && (await this.hasTransactionAfter(path, seq))
  })
  await expect(call('revert', { actor: 'tally', at })).rejects.toThrow(consequence)
  expect(await a.ask('sum')).toBe(order === 'before' ? 8 : -1)
  await call('revert', { actor: 'tally', at })
  expect([await a.ask('sum'), await b.ask('sum')]).toEqual([-1, 1])
})

test('a revert says when its time is before the backup', async () => {
  const { save, call } = await openSite().serve()
  await save('first')
  await save('second')
  await expect(call('revert', { actor: 'account/ada', at: '1h' })).rejects.toThrow("backup's oldest cut")
})
