// Tests the disk contract and file-system edge cases.
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { SystemDisk } from '../../../node/platform/system/system-disk.ts'
import { testDisk } from '../../contracts/disk.ts'

const folders: string[] = []

async function open(): Promise<{ disk: SystemDisk; folder: string }> {
  const folder = await mkdtemp(join(tmpdir(), 'troupe-disk-'))
  folders.push(folder)
  return { disk: new SystemDisk(), folder }
}

afterEach(async () => {
  await Promise.all(folders.splice(0).map((folder) => rm(folder, { recursive: true })))
})

testDisk(open)

test('creates owner-only files and folders', async () => {
  const { disk, folder } = await open()
  await disk.append(join(folder, 'state', 'history'), 'a line\n')
  await disk.replace(join(folder, 'state', 'other'), 'a line\n')
  const modes = await Promise.all(
    ['state', 'state/history', 'state/other'].map(
      async (name) => (await stat(join(folder, name))).mode & 0o777,
    ),
  )
  expect(modes).toEqual([0o700, 0o600, 0o600])
})

test('replace leaves no temporary file', async () => {
  const { disk, folder } = await open()
  await disk.replace(join(folder, 'file'), '1')
  await disk.replace(join(folder, 'file'), '2')
  expect(await readdir(folder)).toEqual(['file'])
})

test('rejects an endless device', async () => {
  const { disk } = await open()
  await expect(disk.read('/dev/zero', 10)).rejects.toMatchObject({
    message: expect.stringContaining('it is not a regular file'),
  })
})

test('refuses invalid UTF-8', async () => {
  const { disk, folder } = await open()
  await writeFile(join(folder, 'bytes'), new Uint8Array([0x61, 0xff, 0x62]))
  await expect(disk.read(join(folder, 'bytes'), 10)).rejects.toMatchObject({ code: 'file-unreadable' })
})

test('reports the system code when a parent folder is a file', async () => {
  const { disk, folder } = await open()
  await disk.append(join(folder, 'file'), 'x')
  await expect(disk.append(join(folder, 'file', 'below'), 'y')).rejects.toMatchObject({
    code: 'file-unwritable',
    message: expect.stringMatching(/ENOTDIR|EEXIST/),
  })
  await expect(disk.read(join(folder, 'file', 'below'), 10)).rejects.toMatchObject({
    message: expect.stringContaining('ENOTDIR'),
  })
})
