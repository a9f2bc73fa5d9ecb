// A backup has one writer, checks itself, and does not depend on the time of day.
import { renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { BackupLink } from '../../../../node/stores/backup/continuous/backup-link.ts'
import { Lineage } from '../../../../node/stores/backup/continuous/lineage.ts'
import { BackupHealth } from '../../../../node/service/recovery/backup-health.ts'
import { linkToBackup } from '../../../../node/service/recovery/recovery.ts'
import { startMockS3 } from './mock-s3.ts'
import { playSlips } from './operator-slips.ts'
import { openSite } from './site.ts'

const hourMs = 3_600_000

test("restores are right or refused after an operator's slips", () =>
  playSlips(openSite(), Number(process.env['TEST_SEED'] ?? 1), 1))

test('a refused service serves and names the remedy, which replaces the writer', async () => {
  const site = openSite()
  const first = await site.serve()
  const at = await first.save('first')
  const second = await site.serve()
  await second.note('ada', 'second')
  expect(second.backup.status.problems[0]!.hint).toContain('service take-backup')
  expect(await (await second.fetch('/metrics')).text()).toMatch(/troupe_backup_problem\S*"refused"\S* 1/)
  await second.call('service take-backup')
  await expect(first.save('too late')).rejects.toThrow('does not continue')
  expect([first.problems(), second.problems()]).toEqual([['refused'], []])
  expect([await site.restoredNotes(at), await site.restoredNotes()]).toMatchObject([
    { ada: 'first' },
    { ada: 'second' },
  ])
})

test('a folder that was copied while its service was stopped continues only when the operator says so', async () => {
  const site = openSite()
  const original = await site.serve()
  await original.save('first')
  await original.stop()
  const moved = await site.serve(site.copy(original.data))
  await moved.note('ada', 'moved')
  await site.runFor(130_000, moved)
  expect(moved.problems()).toEqual(['refused'])
  expect(await site.restoredNotes()).toMatchObject({ ada: 'first' })
  await moved.call('service take-backup')
  expect(await site.restoredNotes()).toMatchObject({ ada: 'moved' })
})

test('a copy of a stopped cluster is refused, whichever of its nodes wrote last', async () => {
  const site = openSite()
  const head = { atMs: 1, token: '1-a', leaseMs: 7, holder: { folder: 'of another node' } }
  const cluster = { settings: { get: () => head.token }, councilClient: { council: { read() {} } } }
  async function start(folder: string) {
    const link = new BackupLink(folder)
    const lineage = new Lineage(link, cluster as any)
    const holder = { name: 'n1', run: crypto.randomUUID(), boot: 'any', folder }
    await lineage.noteFolder(holder)
    return await lineage.waitMs(undefined as any, head as any, holder)
  }
  const original = site.newPath()
  expect(await start(original)).toBe(7)
  const copy = site.copy(original)
  expect([await start(copy), await start(copy), await start(original)]).toEqual([undefined, undefined, 7])
  head.token = '1-after-a-takeover'
  expect(await start(copy)).toBe(7)
})

test('only its own data continues a backup without tokens, as version 0.3.0 wrote it', async () => {
  const site = openSite()
  const old = await site.serve()
  await old.save('old')
  await old.stop()
  const archive = await old.backup.archive()
  await archive.put('latest', JSON.stringify(await archive.latest(), ['atMs', 'erasures', 'expiredMs']))
  for (const name of ['position', 'location']) rmSync(join(old.data, `journal/backup-${name}.json`))
  for (const data of [undefined, site.copy(old.data)])
    expect((await site.serve(data)).problems()).toEqual(['refused'])
  const node = await site.open(old.data)
  await linkToBackup(node, { to: site.to, passphraseFile: site.passphrases[0] })
  await node.admin.erase('account/ada')
  await node.stop()
  expect(await site.restoredNotes()).toMatchObject({ ada: '' })
  await (await site.serve(old.data)).save('new')
  expect(await site.restoredNotes()).toMatchObject({ ada: 'new' })
})

test('uploads lost data again for all its times, and reports a lost cut', async () => {
  const site = openSite()
  const service = await site.serve()
  const at = await service.save('early')
  await service.save('late')
  for (const name of [...(await site.store.list('data/')).keys(), 'backup.json', 'latest'])
    await site.store.remove(name)
  await site.runFor(10_000, service)
  expect(service.problems()).toEqual([])
  expect(await site.restoredNotes(at)).toMatchObject({ ada: 'early' })
  for (const name of (await site.store.list('data/')).keys())
    await site.store.put(name, Buffer.from('altered'))
  await service.backup.check()
  expect(await site.restoredNotes()).toMatchObject({ ada: 'late' })
  await site.store.remove(`cuts/${Date.parse(at)}`)
  await service.backup.check()
  expect(service.backup.status.problems).toMatchObject([
    { kind: 'damaged', message: expect.stringContaining(at) },
  ])
})

test('a wrong clock expires nothing, and its correction restores the times and the age', async () => {
  const site = openSite()
  const service = await site.serve(undefined, hourMs)
  const justAfter = (at: string) => new Date(Date.parse(at) + 1).toISOString()
  const before = await service.save('before')
  site.time.wrongByMs = 10_000 * hourMs
  await service.save('ahead')
  await service.backup.check()
  site.time.wrongByMs = 0
  const after = await service.save('corrected')
  expect(Date.parse(after)).toBeLessThanOrEqual(Date.now())
  expect(await site.restoredNotes(justAfter(before))).toMatchObject({ ada: 'before' })
  expect(await site.restoredNotes(justAfter(after))).toMatchObject({ ada: 'corrected' })
  site.time.wrongByMs = -hourMs
  await service.save('behind')
  await expect(site.restoredNotes(justAfter(before))).rejects.toThrow(`it may mean the cut of ${before}`)
  await site.store.remove(`cuts/${Date.parse(before)}`)
  await expect(site.restoredNotes(before)).rejects.toThrow('a clock was set back')
  renameSync(site.to, `${site.to}.away`)
  await site.runFor(200_000, service)
  expect(service.backup.status.ageMs).toBeGreaterThan(180_000)
})

test('an erasure that cannot reach the backup says so, and is recorded at the next start', async () => {
  const site = openSite()
  const service = await site.serve()
  const at = await service.save('private')
  await service.stop()
  renameSync(site.to, `${site.to}.away`)
  const node = await site.open(service.data)
  await expect(node.admin.erase('account/ada')).rejects.toMatchObject({ code: 'erase-incomplete' })
  await node.stop()
  renameSync(`${site.to}.away`, site.to)
  await (await site.serve(service.data)).save('new')
  expect([await site.restoredNotes(at), await site.restoredNotes()]).toMatchObject([
    { ada: '' },
    { ada: 'new' },
  ])
})

test('the replaced passphrase reads nothing new, even with the old header', async () => {
  const site = openSite()
  const service = await site.serve()
  await service.save('old')
  const leaked = await service.backup.archive()
  await service.stop()
  site.changePassphrase()
  const at = await (await site.serve(service.data)).save('new')
  await expect(site.restore({ passphraseFile: site.passphrases[1] })).rejects.toMatchObject({
    code: 'passphrase-wrong',
  })
  await expect(leaked.cut(Date.parse(at))).rejects.toThrow('was altered')
})

test('an idle service makes at most 2,000 requests a day, and its backup stays current', async ({
  annotate,
}) => {
  const { env, state } = await startMockS3()
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  onTestFinished(() => void vi.unstubAllEnvs())
  const site = openSite('s3://bucket/shop')
  const service = await site.serve()
  for (const note of ['one', 'two', 'three']) await service.save(note)
  await site.runFor(60_000, service)
  state.requests = 0
  await site.runFor(hourMs, service)
  await annotate(`${24 * state.requests} requests a day`)
  expect(24 * state.requests).toBeLessThanOrEqual(2_000)
  expect(service.backup.status.ageMs).toBeLessThan(20_000)
})

test('names the node that a cut is waiting for', async () => {
  const [after, warn] = [
    vi.fn<(ms: number, run: () => void) => object>(() => ({ cancel() {} })),
    vi.fn<() => void>(),
  ]
  const health = new BackupHealth({ clock: { now: () => 0, after }, log: { warn } } as any)
  const upload = Promise.withResolvers<void>()
  const waiting = health.waitFor('berlin', upload.promise)
  after.mock.calls[0]![1]()
  expect(health.status.problems).toMatchObject([{ kind: 'slow' }])
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('"berlin"'))
  upload.resolve()
  await waiting
  expect(health.status.problems).toEqual([])
})

test('a takeover by an older copy names the erasures that it lacks', async () => {
  const site = openSite()
  const original = await site.serve()
  await original.save('secret')
  const data = site.copy(original.data)
  await original.call('erase', { actor: 'account/ada' })
  await original.stop()
  const copy = await site.serve(data)
  await expect(copy.call('service take-backup')).rejects.toThrow('older than the erasure of account/ada')
  await copy.call('erase', { actor: 'account/ada' })
  expect((await site.restoredNotes()).ada).not.toBe('secret')
})
