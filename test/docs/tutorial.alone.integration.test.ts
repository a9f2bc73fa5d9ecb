// Follows the tutorial in one shell, with the packed package in an empty folder, and keeps its page open in Chromium.
import type { Page } from 'playwright-core'
import { spawn } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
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

const paths = ['docs/getting-started.md', 'docs/getting-started-cluster.md']
const endMark = 'end of block'
const pageShows = (page: Page, text: string) => page.getByText(text).waitFor({ timeout: 120_000 })

/** What the reader does in the browser and the editor while `troupe dev` runs. */
async function buyAndMakeMistake(page: Page, file: string, printed: (text: string) => Promise<void>) {
  await pageShows(page, '10 (live)')
  await page.getByText('Buy').click()
  await pageShows(page, '9 (live)')
  const source = readFileSync(file, 'utf8')
  writeFileSync(file, source.replace('change(', 'adjust('))
  await printed('Reloaded')
  await page.reload()
  await pageShows(page, '9 (live)')
  await page.getByText('Buy').click()
  await printed('is stuck')
  writeFileSync(file, source)
  await pageShows(page, '8 (live)')
}

test.skipIf(!hasChromium || postgresBin() === undefined)('the tutorial works as written', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-tutorial-'))
  await using database = await startPostgres({ fsync: 'off' })
  const project = join(folder.path, 'shop')
  const ports = new Map<string, number>()
  for (const name of ['7401', '7402', '7403', '7411', '7412', '7413']) ports.set(name, await freePort())
  const blocks = paths.flatMap((path) =>
    blocksOf(
      path,
      readText(path)
        .replaceAll('../shop', project)
        .replaceAll(/(74[01])\$1/g, '$(port $1$$1)')
        .replaceAll(/\b74[01][1-3]\b/g, (name) => String(ports.get(name))),
    ),
  )
  const url = `http://127.0.0.1:${ports.get('7401')}`
  const shell = spawn('bash', ['-e'], {
    cwd: root,
    detached: true,
    env: {
      ...userEnvironment(),
      PATH: `${dirname(process.execPath)}:${process.env['PATH']}`,
      TROUPE_LOG: 'info',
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

  for (const { note, lines, shows, place } of blocks) {
    const [kind, file] = note.split(' ')
    if (kind !== 'tutorial') continue
    if (file !== undefined) {
      writeFileSync(join(project, file), `${lines.join('\n')}\n`)
      continue
    }
    if (lines[0]?.startsWith('npx troupe dev')) {
      const log = join(project, 'dev.log')
      const logged = async (text: string) =>
        await expect.poll(() => readFileSync(log, 'utf8')).toContain(text)
      // Without npx in between, the signal below reaches Troupe as Ctrl+C would.
      shell.stdin.write(`${lines[0].replace('npx ', 'node_modules/.bin/')} > dev.log 2>&1 & dev=$!\n`)
      await logged('Listening on')
      await page.goto(url)
      await buyAndMakeMistake(page, join(project, 'stock.ts'), logged)
      shell.stdin.write('kill $dev; wait $dev\n')
      continue
    }
    const isFailover = lines.includes('kill -9 $n1')
    if (isFailover) {
      await page.goto(url)
      await pageShows(page, '10 (live)')
    }
    shell.stdin.write(`{\n${lines.join('\n')}\n} < /dev/null\necho ${endMark}\n`)
    const printed: string[] = []
    for (let line = await output.next(); line.value !== endMark; line = await output.next()) {
      if (line.done === true) expect.fail(`${place}\n${printed.join('\n')}\n${errors}`)
      printed.push(line.value)
    }
    expect(shows === undefined || isTranscript(shows, printed), `${place}\n${printed.join('\n')}`).toBe(true)
    if (isFailover) await pageShows(page, '8 (live)')
  }
})
