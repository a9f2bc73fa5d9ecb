// Follows the tutorial in one shell, with the packed package in an empty folder, and keeps its page open in Chromium.
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, test } from 'vitest'
import { readText, root } from '../../scripts/source-tree.ts'
import { hasChromium, launchChromium } from '../support/browser.ts'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { freePort } from '../support/programs.ts'
import { blocksOf } from './page.ts'
import { userEnvironment } from './program.ts'
import { isTranscript } from './transcript.ts'

const path = 'docs/getting-started.md'
const endMark = 'end of block'
/** What the open page shows after the block with this line. */
const pageTexts = new Map([
  ['troupe shop buy o1 tea', '9 (live)'],
  ['kill -9 $n1', '14 (live)'],
])

test.skipIf(!hasChromium || postgresBin() === undefined)('the tutorial works as written', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-tutorial-'))
  await using database = await startPostgres({ fsync: 'off' })
  const packed = execFileSync(
    'npm',
    ['pack', '--silent', '--ignore-scripts', '--pack-destination', folder.path],
    { cwd: root },
  )
  let text = readText(path).replaceAll(/(74[01])\$1/g, '$(port $1$$1)')
  const ports = new Map<string, number>()
  for (const name of ['7401', '7402', '7403', '7411', '7412', '7413']) ports.set(name, await freePort())
  text = text.replaceAll(/\b74[01][1-3]\b/g, (name) => String(ports.get(name)))
  const shell = spawn('bash', ['-e'], {
    cwd: folder.path,
    detached: true,
    env: {
      ...userEnvironment(),
      PATH: `${dirname(process.execPath)}:${process.env['PATH']}`,
      PACKAGE: join(folder.path, String(packed).trim()),
      DATABASE_URL: database.url,
      npm_config_prefer_offline: 'true',
      npm_config_audit: 'false',
    },
  })
  using cleanup = new DisposableStack()
  cleanup.defer(() => void spawn('kill', ['-9', '--', `-${shell.pid}`], { stdio: 'ignore' }))
  let errors = ''
  shell.stderr.on('data', (chunk) => (errors += chunk))
  const output = createInterface({ input: shell.stdout })[Symbol.asyncIterator]()
  shell.stdin.write(
    `port() { case $1 in ${[...ports].map(([name, port]) => `${name}) echo ${port};;`).join(' ')} esac; }\n`,
  )
  shell.stdin.write("trap 'tail -n 20 ./*.log >&2; exec >&-' ERR\n")
  await using browser = await launchChromium()
  const page = await browser.newPage()

  for (const { note, lines, shows, place } of blocksOf(path, text)) {
    const [kind, file] = note.split(' ')
    if (kind !== 'tutorial') continue
    if (file !== undefined) {
      writeFileSync(join(folder.path, 'shop', file), `${lines.join('\n')}\n`)
      continue
    }
    const pageText = lines.map((line) => pageTexts.get(line)).find(Boolean)
    if (pageText !== undefined) {
      await page.goto(`http://127.0.0.1:${ports.get('7401')}`)
      await page.getByText('0 (live)').waitFor({ timeout: 60_000 })
    }
    shell.stdin.write(`{\n${lines.join('\n')}\n} < /dev/null\necho ${endMark}\n`)
    const printed: string[] = []
    for (let line = await output.next(); line.value !== endMark; line = await output.next()) {
      if (line.done === true) expect.fail(`${place}\n${printed.join('\n')}\n${errors}`)
      printed.push(line.value)
    }
    expect(shows === undefined || isTranscript(shows, printed), `${place}\n${printed.join('\n')}`).toBe(true)
    if (pageText !== undefined) await page.getByText(pageText).waitFor({ timeout: 60_000 })
  }
})
