// The web template in Chromium, and the reference model, on one cluster of three processes.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { hasChromium, launchChromium } from '../../../support/browser.ts'
import { freePort } from '../../../support/programs.ts'
import { eventually } from '../../../support/readiness.ts'
import { runCli, serveProcesses, troupeArgs } from '../../../support/serve.ts'
import { runModel } from './model-run.ts'
import type { Browser, Page } from 'playwright-core'

const root = fileURLToPath(new URL('../../../..', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'troupe-web-'))
const cleanup = new AsyncDisposableStack()
const errors: string[] = []
let browser: Browser

beforeAll(async () => {
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }))
  expect(await runCli(['init', folder, '--template', 'web'])).toMatchObject({ code: 0 })
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  for (const name of Object.keys({ ...dependencies, ...devDependencies })) {
    const link = join(folder, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(name === 'troupe' ? root : join(root, 'node_modules', name), link)
  }
  if (hasChromium) browser = cleanup.adopt(await launchChromium(), (one) => one.close())
})
afterAll(() => cleanup.disposeAsync())

/** A browser of its own, with a new account. */
async function visit(url: string, name: string) {
  const page = await browser.newPage()
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => errors.push(error.message))
  await page.goto(url)
  await page.getByLabel('Name').fill(name)
  await page.getByLabel('Password').fill('correct horse')
  await page.getByRole('button', { name: 'Create account' }).click()
  await page.getByRole('button', { name: `Log out ${name}` }).waitFor()
  return page
}

async function order(page: Page, item: string) {
  await page.getByLabel('Item').fill(item)
  await page.getByRole('button', { name: 'Order', exact: true }).click()
}

async function allShow(pages: readonly Page[], items: readonly string[], present: readonly string[]) {
  for (const page of pages) {
    await eventually(async () => {
      expect(await page.locator('li span').allTextContents()).toEqual(items)
      const [status = ''] = await page.getByRole('status').allTextContents()
      expect(status.replace('Here now: ', '').split(', ').toSorted()).toEqual(present)
    })
  }
}

function edit(name: string, from: string, to: string) {
  writeFileSync(join(folder, name), readFileSync(join(folder, name), 'utf8').replace(from, to))
}

test.skipIf(!hasChromium)(
  'two browsers share a list under troupe dev, and keep data and logins through edits',
  async () => {
    const host = `127.0.0.1:${await freePort()}`
    const args = [...troupeArgs, 'dev', '--config', 'troupe.yaml', '--http', host]
    const dev = spawn(process.execPath, args, { cwd: folder, stdio: 'ignore' })
    await using stopping = new AsyncDisposableStack()
    stopping.defer(async () => void (dev.kill() && (await once(dev, 'exit'))))
    await eventually(async () => expect((await fetch(`http://${host}/readyz`)).ok).toBe(true))
    const pages = [await visit(`http://${host}`, 'ada'), await visit(`http://${host}`, 'bob')] as const
    for (const page of pages) stopping.defer(() => page.close())
    await order(pages[0], '<b>tea</b>')
    await allShow(pages, ['<b>tea</b>'], ['ada', 'bob'])

    await pages[0].getByRole('checkbox').click({ clickCount: 3 })
    await pages[0].getByText('Saving…').waitFor({ state: 'hidden' })
    for (const page of pages) await page.getByRole('checkbox', { checked: true }).waitFor()

    edit('app.ts', 'me: viewer.id', 'me: viewer.id.toUpperCase()')
    await pages[1].getByRole('button', { name: 'Log out BOB', exact: true }).waitFor()
    edit('app.ts', '.toUpperCase()', '')
    await pages[1].getByRole('button', { name: 'Log out bob', exact: true }).waitFor()
    edit('src/orders.tsx', 'Clear done', 'Tidy up')
    for (const page of pages) await page.getByRole('button', { name: 'Tidy up' }).waitFor()
    await pages[1].reload()
    await order(pages[1], 'milk')
    await allShow(pages, ['<b>tea</b>', 'milk'], ['ada', 'bob'])

    await pages[1].getByRole('button', { name: 'Log out' }).click()
    await pages[1].getByRole('button', { name: 'Log in' }).waitFor()
    await allShow([pages[0]], ['<b>tea</b>', 'milk'], ['ada'])
    expect(errors).toEqual([])
  },
)

describe('on three nodes', () => {
  let nodes: Awaited<ReturnType<typeof serveProcesses>>['nodes']

  beforeAll(async () => {
    await promisify(execFile)(process.execPath, [join(root, 'node_modules/vite/bin/vite.js'), 'build'], {
      cwd: folder,
      env: { ...process.env, NODE_ENV: 'production' },
    })
    const apps = [join(folder, 'app.ts'), fileURLToPath(new URL('board-app.ts', import.meta.url))]
    const config = { identity: { registration: 'shopper', ids: 'names' } }
    const env = { TROUPE_THREADS: '0' }
    ;({ nodes } = cleanup.use(await serveProcesses({ count: 3, apps, config, env, sharesOrigins: false })))
    // A node's shards get their replicas with its first durable entity, and `replicated` expects them on every node.
    const client = nodes[0]!.client()
    for (let key = 0; key < 30; key++) await client.entity('draft', `first${key}`).ask('save', key)
  }, 180_000)

  const ownerOf = async (actor: string) => {
    const { node } = await nodes[0]!.call('info', { actor })
    return nodes.find(({ name }) => name === node)!
  }
  /** A second failure loses nothing only once every replica has caught up. */
  const replicated = () =>
    eventually(async () => {
      const { mirrors } = await nodes[0]!.call<{
        mirrors: { mirror: string | null; held: number; roots: number }[]
      }>('mirrors')
      expect(
        mirrors.filter(({ mirror, held, roots }) => mirror !== null && roots > 0 && held === roots),
      ).toHaveLength(3)
    })

  test('watches, feeds and queries follow the model through moves and a failover', async () => {
    const [first, second, third] = nodes
    const restart = async (node = second!, end = () => node.stop()) => {
      await replicated()
      await end()
      await node.restart()
    }
    // A stopping node moves its clients, so only the kill of the first node is sure to interrupt an observer.
    const kills = [first!, third!].map((node) => () => restart(node, () => node.kill()))
    const faults = [() => restart(), ...kills]
    const { interruptions } = await runModel(
      nodes.map(({ url }) => url),
      faults,
      40,
    )
    expect(interruptions).toBeGreaterThan(0)
  })

  test.skipIf(!hasChromium)(
    'browsers converge after their own node and the entity’s node are killed',
    async () => {
      await nodes[0]!.client().entity('list', 'main').ask('order', 'tea', { timeoutMs: 60_000 })
      const owner = await ownerOf('list/main')
      const [home, survivor] = nodes.filter((node) => node !== owner) as [typeof owner, typeof owner]
      const pages = [await visit(home.url, 'ada'), await visit(home.url, 'bob')] as const
      const items = ['tea']
      const add = async (item: string, through = survivor) => {
        const list = through.client().entity('list', 'main')
        await eventually(() => list.ask('order', item, { idempotencyKey: item }))
        items.push(item)
      }
      // This client knows only the node that dies, so it leaves.
      const bound = home.client()
      bound.entity('list', 'main').presence()
      await allShow(pages, items, ['ada', 'admin', 'bob'])

      await replicated()
      await home.kill()
      bound.close()
      await add('milk')
      await allShow(pages, items, ['ada', 'bob'])
      await home.restart()
      await replicated()

      const next = await ownerOf('list/main')
      await next.kill()
      await add(
        'bread',
        nodes.find((node) => node !== next),
      )
      await allShow(pages, items, ['ada', 'bob'])
      await order(pages[0], 'jam')
      await allShow(pages, [...items, 'jam'], ['ada', 'bob'])
      expect(errors).toEqual([])
    },
  )
})
