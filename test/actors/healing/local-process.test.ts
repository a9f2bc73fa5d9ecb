// How the local provider recognizes its processes.
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mkdtempSync, rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { isAlive, startTroupe, stopProcess } from '../../../actors/healing/providers/local-process.ts'
import { AppClock } from '../../../node/platform/app-clock.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'

test('a child is alive until it exits, even if its command line is not visible', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-provider-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const args = ['serve', `--data=${folder}`, '--http=127.0.0.1:0']
  const pid = startTroupe(args, join(folder, 'output.log'), true)
  expect(await isAlive(pid, '--absent')).toBe(true)
  await stopProcess(new AppClock(new SystemClock()), pid, '--absent', false)
  expect(await isAlive(pid, '--absent')).toBe(false)
  expect(() => process.kill(pid!, 0)).toThrow('ESRCH')
})

test('a reused process ID is not mistaken for a node', async () => {
  expect(await isAlive(process.pid, '--data=/absent')).toBe(false)
})
