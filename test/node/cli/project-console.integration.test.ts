// The console of a project, which starts its own node, and the help of commands that need none.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'

const args = ['--conditions=troupe-source', new URL('../../../troupe.ts', import.meta.url).pathname]
const hasScript = spawnSync('script', ['--version']).status === 0

test.skipIf(!hasScript)('completes with Tab, and says that "exit" stops its node', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-console-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const line = [process.execPath, ...args, '--data', join(folder, 'data')]
    .map((word) => `"${word}"`)
    .join(' ')
  const env = { ...process.env, NO_COLOR: '1', TERM: 'xterm', XDG_STATE_HOME: folder }
  const child = spawn('script', ['-qfec', `stty cols 100 rows 30; exec ${line}`, '/dev/null'], { env })
  onTestFinished(() => void child.kill())
  let screen = ''
  child.stdout.on('data', (text) => (screen += text))
  const see = (text: string) => vi.waitFor(() => expect(screen).toContain(text), { timeout: 60_000 })
  await see('> ')
  expect(screen).toContain('"exit" stops the node')
  screen = ''
  child.stdin.write('definit\t')
  await see('ions')
  child.stdin.write('\u0015exit\r')
  await once(child, 'exit')
})

test('"help" describes a command that needs no node', () => {
  const { stdout, status } = spawnSync(process.execPath, [...args, 'help', 'chaos', 'run'], {
    encoding: 'utf8',
  })
  expect([status, stdout]).toEqual([0, expect.stringContaining('troupe chaos run smoke')])
})
