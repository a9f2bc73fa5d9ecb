// Folder locks whose holder is not visible by its pid, as in another container.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openLevelTable } from '../../../../node/journal/index/level-table.ts'
import { lockFolder } from '../../../../node/platform/lock/folder-lock.ts'
import { runningService, writeServiceFile } from '../../../../node/service/service-file.ts'
import { freePort } from '../../../support/programs.ts'

function makeFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-anti-corruption-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

test('a holder that looks dead keeps the folder until it is killed', async () => {
  const folder = makeFolder()
  const holder = spawn(process.execPath, [join(import.meta.dirname, '../lock-holder.ts'), folder])
  onTestFinished(() => void holder.kill('SIGKILL'))
  await once(holder.stdout, 'data')
  writeFileSync(
    join(folder, 'lock'),
    JSON.stringify({ pid: 2 ** 30, startTime: '1', bootId: 'other', token: 'a' }),
  )
  await expect(lockFolder(folder)).rejects.toMatchObject({ code: 'folder-locked' })
  holder.kill('SIGKILL')
  await once(holder, 'exit')
  await (await lockFolder(folder)).release()
})

test('a locked index is not reported as damaged because of its folder name', async () => {
  const folder = makeFolder()
  const table = await openLevelTable(folder)
  await expect(openLevelTable(folder)).rejects.toMatchObject({ code: 'index-failed' })
  await table.close()
})

test('without /proc, a live process ID keeps the folder only for a release that takes no OS lock', async () => {
  const folder = makeFolder()
  const file = join(folder, 'lock')
  const first = await lockFolder(folder)
  const claim = { ...JSON.parse(readFileSync(file, 'utf8')), pid: process.ppid, startTime: '', bootId: '' }
  await first.release()
  writeFileSync(file, JSON.stringify({ ...claim, hasOsLock: undefined }))
  await expect(lockFolder(folder)).rejects.toMatchObject({ code: 'folder-locked' })
  writeFileSync(file, JSON.stringify(claim))
  await (await lockFolder(folder)).release()
})

test('a service file whose process ID was reused names no running service', async () => {
  const folder = makeFolder()
  await writeServiceFile(folder, {
    url: `http://127.0.0.1:${await freePort()}`,
    pid: process.ppid,
    token: 't',
  })
  expect(await runningService(folder)).toBeUndefined()
})
