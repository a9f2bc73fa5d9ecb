// Creates a project as the README says, and uses its live page in two tabs of Chromium.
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

test.skipIf(!hasChromium)('the first example compiles, and is live in every tab', async () => {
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
