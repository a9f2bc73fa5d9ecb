// Follows the README: types its session at the console, and uses its live page in two tabs of Chromium.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { readText, root } from '../../scripts/source-tree.ts'
import { hasChromium, launchChromium } from '../support/browser.ts'
import { freePort } from '../support/programs.ts'
import { blocksOf } from './page.ts'
import { userEnvironment } from './program.ts'
import { linesOf, missingLine } from './transcript.ts'

test('the session at the console kills an actor, moves it, and outlasts its node', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-readme-'))
  const text = readText('README.md')
  const blocks = blocksOf('README.md', text)
  const module = blocks.find(({ note }) => note === 'tutorial shop.ts')
  writeFileSync(join(folder.path, 'shop.ts'), module.lines.join('\n'))
  const session = blocks.find(({ lines }) => lines[0].startsWith('> ')).lines
  const args = /`troupe (--load .*?)`/.exec(text)[1].split(' ')

  const shell = spawn('troupe', args, { cwd: folder.path, env: userEnvironment() })
  const closed = once(shell, 'close')
  let output = ''
  for (const stream of [shell.stdout, shell.stderr]) stream.on('data', (chunk) => (output += chunk))
  try {
    for (const line of session.filter((one) => one.startsWith('> '))) {
      shell.stdin.write(`${line.slice(2)}\n`)
      if (!line.startsWith('> local kill')) continue
      // The README says to wait for the takeover. The console is a node too, and may be chosen.
      await expect.poll(() => output, { timeout: 150_000 }).toContain('is killed')
      const homes = () => (shell.stdin.write('homes\n'), output.split('is killed')[1])
      await expect.poll(homes, { interval: 1_000, timeout: 60_000 }).toMatch(/^shop +(n1|n3|console) +\d/m)
    }
  } finally {
    shell.stdin.end()
    await closed
  }
  const expected = session.filter((line) => !line.startsWith('> '))
  expect(missingLine(expected, linesOf(output)), output).toBeUndefined()
}, 240_000)

test.skipIf(!hasChromium)('the app with an entity compiles, and is live in every tab', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-readme-'))
  const project = join(folder.path, 'shop')
  const env = { ...userEnvironment(), npm_config_prefer_offline: 'true', npm_config_audit: 'false' }
  const shell = (script: string, cwd: string) => promisify(execFile)('bash', ['-ec', script], { cwd, env })
  const blocks = blocksOf('README.md', readText('README.md').replaceAll('../shop', project))
  await shell(blocks.find(({ note }) => note === 'tutorial')!.lines.join('\n'), root)
  for (const { note, lines } of blocks)
    if (note.startsWith('tutorial ')) writeFileSync(join(project, note.split(' ')[1]!), lines.join('\n'))
  await shell('npm run check', project)

  const url = `127.0.0.1:${await freePort()}`
  const dev = spawn('npm', ['run', 'dev', '--', '--http', url], { cwd: project, env, detached: true })
  let output = ''
  for (const stream of [dev.stdout, dev.stderr]) stream.on('data', (chunk) => (output += chunk))
  try {
    await expect.poll(() => output).toContain('Listening on')
    await using browser = await launchChromium()
    const tabs = [await browser.newPage(), await browser.newPage()]
    for (const tab of tabs) await tab.goto(`http://${url}`)
    await tabs[0].getByText('Buy one of 10').click({ timeout: 120_000 })
    for (const tab of tabs) await tab.getByText('Buy one of 9').waitFor({ timeout: 120_000 })
  } finally {
    process.kill(-dev.pid!, 'SIGKILL')
    await once(dev, 'close')
  }
})
