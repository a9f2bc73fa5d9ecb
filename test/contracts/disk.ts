// Contract tests for every `Disk` implementation.
import { expect, test } from 'vitest'
import type { Disk } from '../../runtime/contracts/disk.ts'

/** @param open returns a disk and a private empty folder */
export function testDisk(open: () => Promise<{ readonly disk: Disk; readonly folder: string }>): void {
  test('appends in order and creates parent folders', async () => {
    const { disk, folder } = await open()
    await disk.append(`${folder}/a/b/lines`, 'one\n')
    await disk.append(`${folder}/a/b/lines`, 'zwei ü\n')
    expect(await disk.read(`${folder}/a/b/lines`, 100)).toBe('one\nzwei ü\n')
  })

  test('a file that is replaced keeps nothing of the old one', async () => {
    const { disk, folder } = await open()
    await disk.append(`${folder}/file`, 'a long text')
    await disk.replace(`${folder}/file`, 'short')
    expect(await disk.read(`${folder}/file`, 100)).toBe('short')
    expect(await disk.list(folder)).toEqual(['file'])
  })

  test('enforces the read size limit', async () => {
    const { disk, folder } = await open()
    await disk.append(`${folder}/file`, 'äbc')
    expect(await disk.read(`${folder}/file`, 4)).toBe('äbc')
    await expect(disk.read(`${folder}/file`, 3)).rejects.toMatchObject({
      code: 'file-unreadable',
      message: expect.stringContaining('more than 3 bytes'),
    })
  })

  test('rejects reads of missing paths and non-files', async () => {
    const { disk, folder } = await open()
    await disk.append(`${folder}/sub/file`, 'x')
    await expect(disk.read(`${folder}/none`, 10)).rejects.toMatchObject({
      code: 'file-unreadable',
      message: expect.stringContaining('does not exist'),
    })
    await expect(disk.read(`${folder}/sub`, 10)).rejects.toMatchObject({
      code: 'file-unreadable',
      message: expect.stringContaining('not a regular file'),
    })
  })

  test('a folder cannot be written as a file', async () => {
    const { disk, folder } = await open()
    await disk.append(`${folder}/sub/file`, 'x')
    await expect(disk.append(`${folder}/sub`, 'y')).rejects.toMatchObject({ code: 'file-unwritable' })
    await expect(disk.replace(`${folder}/sub`, 'y')).rejects.toMatchObject({ code: 'file-unwritable' })
  })

  test('lists sorted names, marks folders, and returns nothing for a missing folder', async () => {
    const { disk, folder } = await open()
    await disk.append(`${folder}/b`, '')
    await disk.append(`${folder}/c/d`, '')
    await disk.append(`${folder}/a`, '')
    expect(await disk.list(folder)).toEqual(['a', 'b', 'c/'])
    expect(await disk.list(`${folder}/`)).toEqual(['a', 'b', 'c/'])
    expect(await disk.list(`${folder}/none`)).toEqual([])
  })
}
