// An audit event is synced before its request is answered, on a disk that takes 30 ms for it.
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { EventFile } from '../../../actors/ledger/event-file.ts'
import { temporaryFolder } from './support.ts'

test('syncs each event at once, and a flood in the background', async () => {
  const disk = { nowMs: 0, syncedBytes: 0 }
  vi.spyOn(performance, 'now').mockImplementation(() => disk.nowMs)
  vi.spyOn(fs, 'fsyncSync').mockImplementation((descriptor) => {
    const stats = fs.fstatSync(descriptor)
    if (stats.isFile()) Object.assign(disk, { nowMs: disk.nowMs + 30, syncedBytes: stats.size })
  })
  vi.spyOn(fs, 'fsync').mockImplementation((descriptor, done) => {
    const { size } = fs.fstatSync(descriptor)
    setImmediate(() => {
      disk.syncedBytes = size
      done(null)
    })
  })
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
  const path = join(temporaryFolder(), 'events')
  const file = new EventFile(path, 0)
  const kept = []
  for (let count = 1; count <= 100; count++) {
    kept.push(file.keep('{}', Promise.resolve()))
    expect(disk.syncedBytes).toBe(3 * Math.min(count, 4))
    // What is written survives a killed process.
    expect(fs.statSync(path).size).toBe(3 * count)
  }
  file.close()
  await Promise.all(kept)
  expect(disk).toEqual({ nowMs: 120, syncedBytes: 300 })
})
