// `troupe demo` in Chromium, and what it leaves behind.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdirSync, mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { connect } from 'troupe/client'
import { expect, onTestFinished, test } from 'vitest'
import { hasChromium, openInspector } from '../support/browser.ts'

const program = ['--conditions=troupe-source', resolve('troupe.ts')]

async function runDemo(temporary: string, ...args: string[]) {
  const demo = spawn(process.execPath, [...program, 'demo', ...args], {
    env: { ...process.env, TMPDIR: temporary },
  })
  onTestFinished(() => void demo.kill())
  let output = ''
  for (const stream of [demo.stdout, demo.stderr]) stream.on('data', (chunk) => (output += chunk))
  await expect
    .poll(() => output.match(/is ready|seeding failed/g) ?? output)
    .toHaveLength(globSync('actors/*/demo.ts').length)
  expect(output).not.toContain('seeding failed')
  const url = /http:\/\/127\.0\.0\.1:\d+/.exec(output)![0]
  async function stop() {
    demo.kill('SIGINT')
    expect(await once(demo, 'exit')).toEqual([0, null])
    expect(() => process.kill(Number(/process (\d+)/.exec(output)![1]), 0)).toThrow('ESRCH')
  }
  return { url, token: /the token (\S+)/.exec(output)![1], stop }
}

test.skipIf(!hasChromium)('leads to each system, replays the recording, and deletes its data', async () => {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'troupe-'))
  const demo = await runDemo(temporary.path)
  await using ui = await openInspector(demo, 'tour')
  const { page } = ui
  expect(await ui.axe()).toEqual([])
  for (const name of [
    'Open the overview',
    'See incidents and repairs',
    'Program an avatar',
    'Explore the notes',
    'Run a pipeline',
  ]) {
    await ui.goto('tour')
    await ui.goto((await page.getByRole('link', { name }).getAttribute('href'))!.slice(2))
    expect(ui.errors, name).toEqual([])
  }
  await ui.goto('tour')
  await page.getByRole('button', { name: 'Replay the recording' }).click()
  await page.getByText('The request has started').waitFor()
  await page.getByRole('link', { name: 'Show requests' }).click()
  await page.getByRole('link', { name: 'monthly revenue by country' }).click()
  await page.getByText('This reply is a recording').first().waitFor()
  await page
    .getByRole('row', { name: /2025-01 France 120/ })
    .first()
    .waitFor()

  await using client = connect(demo.url, demo)
  const { id } = await client.call('agents start', { request: 'the largest invoice', source: 'invoices.csv' })
  await expect
    .poll(async () => (await client.call('agents show', { id })).error)
    .toContain('only a recording')
  await demo.stop()
  expect(readdirSync(temporary.path).filter((name) => name.startsWith('troupe-demo'))).toEqual([])
})

test('keeps a given folder, and what the visitor has changed in it', async () => {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'troupe-'))
  const folder = join(temporary.path, 'my demo')
  const first = await runDemo(temporary.path, '--folder', folder)
  await using before = connect(first.url, first)
  await before.call('graph put', { id: 'Start here', text: 'Edited' })
  await first.stop()
  const second = await runDemo(temporary.path, '--folder', folder)
  await using after = connect(second.url, second)
  expect(JSON.stringify(await after.call('graph get', { id: 'Start here' }))).toContain('Edited')
  await second.stop()
})

test("refuses a folder with other files, and leaves an app's own command to the app", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-'))
  const troupe = (...args: string[]) =>
    spawnSync(process.execPath, [...program, ...args], { encoding: 'utf8' })
  mkdirSync(join(folder.path, 'photos'))
  expect(troupe('demo', '--folder', folder.path).stderr).toContain('it has other files')
  expect(readdirSync(folder.path)).toEqual(['photos'])
  const app = join(folder.path, 'app.mjs')
  writeFileSync(
    app,
    `import { defineApp, defineCommand } from ${JSON.stringify(import.meta.resolve('troupe'))}
    const demo = defineCommand({ name: 'demo', summary: 'Its own.', role: 'admin', run: () => ({ is: 'ours' }) })
    export const app = defineApp({ name: 'own', commands: [demo] })`,
  )
  expect(troupe('demo', '--app', app, '--data', join(folder.path, 'data')).stdout).toContain('ours')
})
