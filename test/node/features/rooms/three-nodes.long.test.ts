// Rooms on three processes, through a restart of each node in turn, which moves every room, and a kill -9.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from 'graphql-ws'
import { connect } from 'troupe/client'
import { describe, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { WebsocketProvider } from 'y-websocket'
import * as Y from 'yjs'
import { root } from '../../../../scripts/source-tree.ts'
import { Snippets } from '../../../docs/snippets.ts'
import { hasChromium, launchChromium } from '../../../support/browser.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { publicData } from '../../../support/public-data.ts'
import { eventually } from '../../../support/readiness.ts'
import { serveProcesses } from '../../../support/serve.ts'
import { editsOf, recipeApp } from './recipes.ts'

const trace = publicData('editing-traces/friendsforever.json.gz')
const patiently = { timeout: 120_000, interval: 200 }

async function startNodes(cleanup, store, options) {
  if (store === 'embedded') return cleanup.use(await serveProcesses({ count: 3, ...options })).nodes
  const database = cleanup.use(await startPostgres())
  const env = {
    TROUPE_STORE: database.url,
    TROUPE_CLUSTER_SECRET: 'a secret that is only for this test of rooms',
  }
  const nodes = []
  for (const name of ['n1', 'n2', 'n3'])
    nodes.push({
      ...cleanup.use(await serveProcesses({ ...options, env, args: [`--name=${name}`] })).nodes[0],
      name,
    })
  return nodes
}

/** Each fault returns while its node is down, with that node. */
function faultsOf(nodes, store, actor) {
  const killOwner = async () => {
    // A node that has just returned is not yet a replica.
    if (store === 'embedded')
      await eventually(async () => {
        const { mirrors } = await nodes[0].call('mirrors')
        expect(
          mirrors.filter(({ mirror, held, roots }) => roots > 0 && (mirror === null || held < roots)),
        ).toEqual([])
      })
    const { node } = await eventually(() => nodes[0].call('info', { actor }))
    const owner = nodes.find(({ name }) => name === node)
    await owner.kill()
    return owner
  }
  return [killOwner, ...nodes.map((node) => () => node.stop().then(() => node))]
}

/** Runs in the page, and presses the arrow keys that lead to the coin. */
const chaseCoins = `setInterval(() => {
  const [me, coin] = [document.querySelector('.me'), document.querySelector('.coin')]
  if (!me || !coin) return
  const { e, f } = me.transform.baseVal[0].matrix
  const [x, y] = [coin.cx.baseVal.value - e, coin.cy.baseVal.value - f]
  for (const [key, distance] of [['Left', -x], ['Right', x], ['Up', -y], ['Down', y]])
    dispatchEvent(new KeyboardEvent(distance > 14 ? 'keydown' : 'keyup', { key: 'Arrow' + key }))
}, 50)`

describe.each(['embedded', 'postgres'])('on the %s store', (store) => {
  const lacksStore = store === 'postgres' && postgresBin() === undefined

  test.skipIf(lacksStore || !hasChromium)('two players in Chromium play on without reloading', async () => {
    await using cleanup = new AsyncDisposableStack()
    const cwd = join(root, 'examples/arena')
    execFileSync(process.execPath, [join(root, 'node_modules/vite/bin/vite.js'), 'build'], {
      cwd,
      env: { ...process.env, NODE_ENV: 'production' },
    })
    const nodes = await startNodes(cleanup, store, {
      apps: [join(cwd, 'app.ts')],
      config: { identity: { registration: 'user', ids: 'names' } },
    })
    const [browser, errors] = [cleanup.use(await launchChromium()), []]
    const visit = async (name, { url }) => {
      const page = await browser.newPage()
      page.on('pageerror', (error) => errors.push(error))
      await page.goto(url)
      await page.getByLabel('Name').fill(name)
      await page.getByLabel('Password').fill('a long run for a coin')
      await page.getByRole('button', { name: 'Create account' }).click()
      await page.evaluate(chaseCoins)
      return page
    }
    const [ada, bob] = [await visit('ada', nodes[0]), await visit('bob', nodes[1])]
    await ada.getByLabel('New match').fill('final')
    await ada.getByRole('button', { name: 'Start' }).click()
    await bob.getByRole('button', { name: 'Join final' }).click()
    await ada.getByText('bob has joined').waitFor()
    const seesScoring = async (page, name) => {
      const score = async () =>
        Number((await page.getByText(`${name}: `).allTextContents())[0]?.split(' ')[1] ?? 0)
      await expect.poll(score, patiently).toBeGreaterThan((await score()) + 1)
    }
    const bothScore = () => Promise.all([seesScoring(ada, 'bob'), seesScoring(bob, 'ada')])
    await bothScore()
    for (const fault of faultsOf(nodes, store, 'match/final')) {
      const node = await fault()
      await bothScore()
      await node.restart()
    }
    await bob.getByRole('button', { name: 'Leave' }).click()
    await ada.getByText('bob has left').waitFor()
    expect(errors).toEqual([])
  })

  test.skipIf(lacksStore)('graphql-ws subscribers carry on as nodes leave and join', async () => {
    await using cleanup = new AsyncDisposableStack()
    const nodes = await startNodes(cleanup, store, {
      apps: [recipeApp(cleanup.use(new Snippets()), 'graphql-subscriptions')],
    })
    const [keys, shown] = [['a', 'b', 'c', 'd', 'e', 'f'], []]
    for (const [index, key] of keys.entries()) {
      let attempts = index
      const client = createClient({
        url: () => `${nodes[attempts++ % 3].url}/feeds/${key}`,
        retryAttempts: Infinity,
        shouldRetry: () => true,
        retryWait: () => sleep(200),
      })
      const show = (value) => void (shown[index] = value)
      cleanup.defer(
        client.subscribe(
          { query: 'subscription { headline }' },
          { next: ({ data }) => show(data.headline), error: show, complete() {} },
        ),
      )
    }
    const publisher = cleanup.use(
      connect(
        nodes.map(({ url }) => url),
        { token: nodes[0].token },
      ),
    )
    async function allHear(text) {
      for (const key of keys) await publisher.entity('feed', key).ask('publish', text, { retry: true })
      await expect.poll(() => shown, patiently).toEqual(keys.map(() => text))
    }
    await allHear('first')
    for (const [index, fault] of faultsOf(nodes, store, 'feed/a').entries()) {
      const node = await fault()
      await allHear(`left ${index}`)
      await node.restart()
      await allHear(`joined ${index}`)
    }
  })

  test.skipIf(lacksStore || trace === undefined)(
    'Yjs clients that replay a trace end with its text',
    async () => {
      await using cleanup = new AsyncDisposableStack()
      const { edits, endContent } = editsOf(trace)
      const nodes = await startNodes(cleanup, store, {
        apps: [recipeApp(cleanup.use(new Snippets()), 'shared-editor')],
      })
      await nodes[0].call('ask', { actor: 'pad/trace', message: 'create' })
      let attempts = 0
      /** Stands for a load balancer. */
      class AnyNode extends WebSocket {
        constructor(url) {
          super(nodes[attempts++ % 3].url + new URL(url).pathname)
        }
      }
      const open = () => {
        const editor = new WebsocketProvider('ws://localhost/pads', 'trace', new Y.Doc(), {
          disableBc: true,
          WebSocketPolyfill: AnyNode,
        })
        cleanup.defer(() => (editor.destroy(), editor.doc.destroy()))
        return editor.doc
      }
      const docs = [open(), open()]
      const type = async (count) => {
        for (const [n, { agent, update, seen }] of edits.splice(0, count).entries()) {
          while (Y.getState(docs[agent].store, 2 - agent) < seen) await sleep(1)
          Y.applyUpdate(docs[agent], update)
          if (n % 10 === 0) await sleep(10)
        }
      }
      await type(1_000)
      for (const fault of faultsOf(nodes, store, 'pad/trace'))
        await Promise.all([type(6_000), fault().then((node) => node.restart())])
      await type(Infinity)
      for (const doc of [...docs, open()])
        await expect.poll(() => doc.getText().toJSON() === endContent, patiently).toBe(true)
    },
  )

  test.skipIf(lacksStore)(
    '2,000 clients that lose their node all return, and their hooks pair up',
    async () => {
      await using cleanup = new AsyncDisposableStack()
      const nodes = await startNodes(cleanup, store, { apps: [join(import.meta.dirname, 'hall-app.ts')] })
      const urls = nodes.map(({ url }) => url)
      const clients = Array.from({ length: 2_000 }, (_, n) =>
        cleanup.use(connect(urls, { token: `user ${n}`, sendsToOwner: false })),
      )
      const seats = clients.map((client, n) => client.entity('hall', `h${n % 100}`).presence())
      const allReturn = async (lost) =>
        await expect
          .poll(
            () => seats.filter((seat, n) => seat.isConnected && clients[n].url !== lost?.url).length,
            patiently,
          )
          .toBe(2_000)
      await allReturn()
      await nodes[0].kill()
      await allReturn(nodes[0])
      await nodes[0].restart()
      await nodes[1].stop()
      await allReturn(nodes[1])
      for (const client of clients) client.close()
      const admin = nodes[2].client()
      for (let n = 0; n < 100; n++)
        await eventually(async () => {
          const { log } = await admin.entity('hall', `h${n}`).ask('read')
          const histories = Array.from(Map.groupBy(log, ([id]) => id).values(), (entries) =>
            entries.map(([, , what]) => `${what} `).join(''),
          )
          expect(histories).toEqual(Array(20).fill(expect.stringMatching(/^(connected (left|lost) )+$/)))
        })
    },
  )
})
