// A command that is mistyped or only reads leaves a stopped folder usable by the release that runs there.
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadFixture, unpackFiles } from '../../compatibility/fixture-files.ts'
import { previous } from '../../compatibility/releases.ts'
import { runCli } from '../../support/serve.ts'

function folderOf(release: string) {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-kept-'))
  unpackFiles(loadFixture(`${release}-apps.json.br`).disk.files, folder.path)
  const data = join(folder.path, 'data')
  const run = (line: string, place = ['--data', data]) =>
    runCli([...place, '--name', 'released', ...line.split(' ')])
  return Object.assign(folder, {
    data,
    run,
    identity: () => readFileSync(join(data, 'journal/identity.json'), 'utf8'),
  })
}

test("keeps the previous release's format, until a command changes something", async () => {
  using folder = folderOf(previous)
  const before = folder.identity()
  expect(await folder.run('chekc')).toMatchObject({ code: 2 })
  expect(await folder.run('workflow ls')).toMatchObject({ code: 0 })
  expect(await folder.run('tree', ['--journal', join(folder.data, 'journal')])).toMatchObject({ code: 0 })
  expect(await folder.run('doctor')).toMatchObject({ stdout: expect.stringMatching(/warning +backup/) })
  expect(folder.identity()).toBe(before)
  expect(await folder.run('journal compact')).toMatchObject({ code: 0 })
  expect(folder.identity()).not.toBe(before)
})

test('refuses to read an older folder, and names the way on', async () => {
  using folder = folderOf('c106c6e4')
  const before = folder.identity()
  expect(await folder.run('workflow ls')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('"troupe serve"'),
  })
  expect(folder.identity()).toBe(before)
})
