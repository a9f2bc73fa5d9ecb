// Tests resource cleanup after completed and crashed runs.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { spawn } from 'node:child_process'
import { expect, test } from 'vitest'
import { processOf } from '../../../node/platform/process-identity.ts'
import { RunRecord } from '../../../scenarios/chaos/hosts/run-record.ts'

const sleeper = async () => {
  const child = spawn('sleep', ['60'])
  const ended = new Promise((resolve) => child.on('exit', (_, signal) => resolve(signal)))
  return { ended, process: await processOf(child.pid!) }
}

test('removes recorded resources and the run folder', async () => {
  const record = await RunRecord.begin()
  writeFileSync(`${record.folder}/file`, 'x')
  const { ended, process } = await sleeper()
  await record.note({ made: 'process', process })
  await record.clear()
  expect(await ended).toBe('SIGKILL')
  expect([existsSync(record.folder), existsSync(`${record.folder}.json`)]).toEqual([false, false])
})

test('cleans up crashed runs but not live ones', async () => {
  const record = await RunRecord.begin()
  const { ended, process } = await sleeper()
  await record.note({ made: 'process', process })
  await RunRecord.reap()
  expect(existsSync(record.folder)).toBe(true)

  const file = `${record.folder}.json`
  const kept = JSON.parse(readFileSync(file, 'utf8')) as { owner: object }
  writeFileSync(file, JSON.stringify({ ...kept, owner: { ...kept.owner, startTime: '1' } }))
  expect(await RunRecord.reap()).toBeGreaterThanOrEqual(1)
  expect(await ended).toBe('SIGKILL')
  expect(existsSync(record.folder)).toBe(false)
})

test('does not kill a process that reuses a recorded pid', async () => {
  const record = await RunRecord.begin()
  const { ended, process: own } = await sleeper()
  await record.note({ made: 'process', process: { ...own, startTime: '1' } })
  await record.clear()
  process.kill(own.pid, 'SIGTERM')
  expect(await ended).toBe('SIGTERM')
})
