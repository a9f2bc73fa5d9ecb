// A command line with a mistake creates nothing, and its error names the command and the missing folder.
import { mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runProgram } from '../program-run.ts'

function scratch() {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-mistakes-'))
  const run = (line: string) => runProgram(line.split(' '), '', {}, folder.path)
  return Object.assign(folder, { run })
}

test.each([
  ['lss --data typo', 2, /^command-unknown[^]*data folder .*typo does not exist/],
  ['--data typo -e lss -e ls', 1, /^data-missing.*typo does not exist/],
  ['spawn --data typo', 2, /^argument-missing[^]*typo does not exist/],
  ['events --data typo', 1, /^data-missing.*typo does not exist/],
  ['stuck ls --data typo', 1, /^data-missing.*typo does not exist/],
  ['export user --data typo', 1, /^data-missing.*typo does not exist/],
  ['migrate user --data typo', 1, /^data-missing.*typo does not exist/],
  ['erase user/ada --data typo', 1, /^data-missing.*typo does not exist/],
  ['cluster spread', 2, /"cluster spread" needs a running service/],
  ['ls --help --data typo', 0, /^$/],
  ['--journal typo ls', 1, /^data-missing.*journal folder typo does not exist/],
  ['--journal typo journal verify', 1, /^data-missing.*typo does not exist/],
  ['--journal typo lss', 2, /^command-unknown/],
  ['--journal typo ledger list', 1, /^data-missing.*typo does not exist/],
])('"%s" creates no folder', async (line, code, err) => {
  using folder = scratch()
  expect(await folder.run(line)).toMatchObject({ code, err: expect.stringMatching(err) })
  expect(readdirSync(folder.path)).toEqual([])
})

test('a mistyped app is an error in the settings', async () => {
  using folder = scratch()
  const ended = await folder.run('serve --app ledgr --http 127.0.0.1:0')
  expect(ended).toMatchObject({ code: 2, err: expect.stringContaining('app-unknown') })
})

test("an unknown command points to the project's configuration, unless that was given", async () => {
  using folder = scratch()
  writeFileSync(join(folder.path, 'troupe.yaml'), 'apps: []\n')
  expect((await folder.run('counter add visits')).err).toContain('need "--config troupe.yaml"')
  expect((await folder.run('counter add visits --config troupe.yaml')).err).toMatch(/^command-unknown/)
})

test('a command in a project says when it runs on an empty node', async () => {
  using folder = scratch()
  writeFileSync(join(folder.path, 'troupe.yaml'), 'apps: []\n')
  expect((await folder.run('workflow ls')).err).toMatch(/empty node.*--config troupe.yaml/)
})

test.each(['workflow ls', 'workflow ls --step pay', 'schedule ls'])(
  '"%s" without the app does not claim that the data has none',
  async (line) => {
    using folder = scratch()
    expect(await folder.run(`${line} --data .`)).toMatchObject({
      code: 0,
      out: expect.stringMatching(/is registered.*--app/),
    })
  },
)

test('a change creates a journal, which can then be read, unlike another folder', async () => {
  using folder = scratch()
  expect(await folder.run('--journal kept spawn counter c')).toMatchObject({ code: 0 })
  expect(await folder.run('--journal kept ls')).toMatchObject({ code: 0, err: '' })
  expect((await folder.run('--journal . ls')).err).toMatch(/^data-missing.*is not a journal/)
  expect(readdirSync(folder.path)).toEqual(['kept'])
})

test("the console runs a loaded app's change on a new journal, and reports a misspelled setting", async () => {
  using folder = scratch()
  const app = `import { defineApp, defineCommand } from 'troupe'
const add = defineCommand({ name: 'cart add', summary: 'Add.', role: 'operate', run: () => 'added' })
const show = defineCommand({ name: 'cart show', summary: 'Show.', role: 'view', run: () => 'shown' })
export const app = defineApp({ name: 'shop', commands: [add, show] })`
  writeFileSync(join(folder.path, 'app.ts'), app)
  const refused = await folder.run('--load app.ts --journal kept cart show --json')
  expect(JSON.parse(refused.out)).toMatchObject({ command: 'cart show', error: { code: 'data-missing' } })
  expect(await folder.run('--load app.ts --journal kept --set shpo.a=1 cart add')).toEqual({
    code: 0,
    out: expect.stringContaining('added'),
    err: expect.stringMatching(/"shpo" has no effect.*"shop"/),
  })
})

test.each([
  ['workflow show nothing', 'workflow show'],
  ['workflow list --wrong', 'workflow ls'],
  ['ledger list --wrong', 'ledger list'],
  ['journal ls --data typo', 'journal ls'],
  ['nonsense word', 'nonsense'],
])('the JSON error of "%s" names "%s"', async (line, command) => {
  using folder = scratch()
  expect(JSON.parse((await folder.run(`${line} --json`)).out)).toMatchObject({ command, status: 'error' })
})

test("a service says when it does not read the project's configuration", async () => {
  using folder = scratch()
  writeFileSync(join(folder.path, 'troupe.yaml'), 'apps: []\n')
  const line = 'serve --app ledgr --http 127.0.0.1:0'
  expect((await folder.run(line)).err).toContain('troupe.yaml is not read')
  expect((await folder.run(`${line} --config troupe.yaml`)).err).not.toContain('is not read')
})
