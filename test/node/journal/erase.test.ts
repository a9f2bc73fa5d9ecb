// Erasure and disk use on one node, judged by the bytes in its files.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { defineActor, startNode } from '../../../index.ts'
import { fill, profile } from '../cluster/mirrors/profile.ts'

const secret = 'Zq7Xv9Kw3Jp5'

function setUp() {
  const journal = mkdtempSync(join(tmpdir(), 'troupe-erase-'))
  onTestFinished(() => rmSync(journal, { recursive: true }))
  const files = (folder = '') =>
    readdirSync(join(journal, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !/lock/i.test(entry.name))
      .map((entry) => join(entry.parentPath, entry.name))
  return { journal, files, holders: () => files().filter((file) => readFileSync(file).includes(secret)) }
}

test.each([0, 1, 2])('no file holds an erased entity after %i restarts', async (restarts) => {
  const { journal, holders } = setUp()
  let node = await startNode({ journal })
  await fill(node.entity(profile, 'ada'), secret)
  await fill(node.entity(profile, 'adam'), 'kept', 2)
  for (let count = 0; count < restarts; count++) {
    await node.stop()
    node = await startNode({ journal })
    node.entities(profile)
  }
  expect(holders()).not.toEqual([])
  expect(await node.admin.erase('profile/ada')).toMatchObject({ isComplete: true })
  expect(holders()).toEqual([])
  expect(await node.entity(profile, 'ada').ask('notes')).toEqual([])
  await node.stop()
  rmSync(join(journal, 'index'), { recursive: true })
  await using next = await startNode({ journal })
  expect(await next.entity(profile, 'adam').ask('notes')).toEqual(['kept', 'kept'])
  await fill(next.entity(profile, 'ada'), secret, 1)
  expect(await next.entity(profile, 'ada').ask('notes')).toEqual([secret])
})

test.each(['profile', 'profile/nobody', 'nothing', '$erasures'])('refuses to erase "%s"', async (path) => {
  await using node = await startNode({ journal: setUp().journal })
  await fill(node.entity(profile, 'ada'), 'kept', 1)
  await expect(node.admin.erase(path)).rejects.toMatchObject({
    code: expect.stringMatching(/^(actor-unknown|argument-invalid)$/),
  })
  expect(await node.entity(profile, 'ada').ask('notes')).toEqual(['kept'])
})

test('the log stays small while a large state is overwritten', async () => {
  const { journal, files } = setUp()
  const blob = defineActor('blob', {
    durable: 'state',
    state: () => ({ bytes: new Uint8Array() }),
    on: {
      async fill(self, value: number) {
        self.state.bytes = new Uint8Array(1_000_000).fill(value)
        await self.save()
      },
    },
  })
  await using node = await startNode({ journal })
  for (let value = 0; value < 60; value++)
    await node.entity(blob, 'a').ask('fill', value, { timeoutMs: 60_000 })
  const bytes = () =>
    files('log').reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0)
  await expect.poll(bytes, { timeout: 30_000 }).toBeLessThan(16_000_000)
})
