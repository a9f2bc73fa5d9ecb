// Backing up and restoring a single node on the real file system.
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startNode } from 'troupe'
import { openSnapshot } from '../../../../node/stores/backup/file-snapshot.ts'
import { restoreNode, verifyBackup } from '../../../../node/stores/backup/restore.ts'
import { backUpNode } from '../../../../node/stores/backup/write-backup.ts'
import { sealKey } from '../../../../node/stores/backup/identity-key.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { rootList } from '../../cluster/recovery/list-actors.ts'

const segment = 'log/0000000000000001.log'

async function setUp() {
  const folder = fs.mkdtempSync(join(tmpdir(), 'troupe-backup-'))
  const journal = join(folder, 'data')
  const backup = join(folder, 'backup')
  const restored = join(folder, 'restored')
  const node = await startNode({ journal })
  onTestFinished(async () => {
    await node.stop()
    fs.rmSync(folder, { recursive: true })
  })
  const list = await node.spawn(rootList, 'list')
  await list.ask('add', 0)
  const backUp = (from = journal) =>
    backUpNode({ journal: from, cluster: undefined }, { backup, clock: new SystemClock() })
  const restore = (to = restored) => restoreNode({ backup, journal: to, cluster: undefined })
  return { folder, journal, backup, restored, list, backUp, restore }
}

test('a backup during writes has a prefix with every earlier write', async () => {
  const { list, restored, backUp, restore } = await setUp()
  const writes = Array.from({ length: 60 }, (_, index) => list.ask('add', index + 1))
  await writes[19]
  await Promise.all([backUp(), ...writes])
  await restore()
  await using node = await startNode({ journal: restored })
  const numbers = await (await node.spawn(rootList, 'list')).ask('numbers')
  expect(numbers.length).toBeGreaterThan(20)
  expect(numbers).toEqual(numbers.map((_, index) => index))
})

test('a snapshot ignores later appends and outlives the deletion of a segment', async () => {
  const { journal, list } = await setUp()
  const before = fs.readFileSync(join(journal, segment))
  const snapshot = await openSnapshot(journal, 'journal')
  await list.ask('add', 1)
  fs.rmSync(join(journal, segment))
  expect(await snapshot.read(segment, 0)).toEqual(before)
  await snapshot.close()
})

test('never overwrites a backup or a journal, and refuses a folder that is no journal', async () => {
  const { folder, journal, backUp, restore } = await setUp()
  await expect(backUp(folder)).rejects.toMatchObject({ code: 'backup-failed' })
  await backUp()
  await expect(backUp()).rejects.toMatchObject({ code: 'folder-occupied' })
  await expect(restore(journal)).rejects.toMatchObject({ code: 'folder-occupied' })
})

function editManifest(edit: (text: string) => string) {
  return (backup: string) => {
    const path = join(backup, 'manifest.json')
    fs.writeFileSync(path, edit(fs.readFileSync(path, 'utf8')))
  }
}

test.each<[string, string, (backup: string) => void]>([
  [
    'a truncated file',
    'backup-damaged',
    (backup) => fs.truncateSync(`${backup}/nodes/local/journal/${segment}`, 70),
  ],
  ['a missing file', 'backup-damaged', (backup) => fs.rmSync(`${backup}/nodes/local/journal/${segment}`)],
  ['no manifest', 'file-unreadable', (backup) => fs.rmSync(`${backup}/manifest.json`)],
  ['a truncated manifest', 'backup-damaged', editManifest((text) => text.slice(0, 50))],
  [
    'a path outside the folder',
    'backup-damaged',
    editManifest((text) => text.replace('log/', '../journal/log/')),
  ],
  ['a newer format', 'backup-newer', editManifest((text) => text.replace('"format": 1', '"format": 4'))],
])('a backup with %s fails with %s and restores nothing', async (_, code, damage) => {
  const { backup, restored, backUp, restore } = await setUp()
  await backUp()
  damage(backup)
  await expect(verifyBackup(backup)).rejects.toMatchObject({ code })
  await expect(restore()).rejects.toMatchObject({ code })
  expect(fs.existsSync(restored)).toBe(false)
})

test('restores the identity key only with its passphrase', async () => {
  const { folder, journal, backup, restored } = await setUp()
  const [key, passphrase, file] = [
    'the key of all users\n',
    'a long passphrase',
    join(folder, 'apps/cluster.key'),
  ]
  const identityKey = await sealKey(key, passphrase)
  await backUpNode({ journal, cluster: undefined }, { backup, clock: new SystemClock(), identityKey })
  expect(fs.readFileSync(join(backup, 'manifest.json'), 'utf8')).not.toContain(key.trim())
  const restore = (given: string) =>
    restoreNode({ backup, journal: restored, cluster: undefined, identityKey: { file, passphrase: given } })
  await expect(restore('another passphrase')).rejects.toMatchObject({ code: 'passphrase-wrong' })
  expect(await restore(passphrase)).toMatchObject({ hasIdentityKey: true })
  expect(fs.readFileSync(file, 'utf8')).toBe(key)
})

test.each([10, 70, -3])('refuses to back up a log with a flipped bit at byte %i', async (at) => {
  const { journal, list, backup, backUp } = await setUp()
  await list.ask('add', 1)
  const bytes = fs.readFileSync(join(journal, segment))
  bytes[(at + bytes.length) % bytes.length]! ^= 1
  fs.writeFileSync(join(journal, segment), bytes)
  await expect(backUp()).rejects.toThrow('0000000000000001.log is damaged')
  expect(fs.existsSync(join(backup, 'manifest.json'))).toBe(false)
})
