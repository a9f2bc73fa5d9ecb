// Runs a project's image on PostgreSQL, and replaces the instance under load: node release-program.ts ENGINE PROJECT
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { launchChromium } from '../../support/browser.ts'
import { startPostgres } from '../../support/postgres.ts'
import { eventually } from '../../support/readiness.ts'
import { buildah, docker } from './engines.ts'

const token = 'test-administrator-token'

async function forward(host, target) {
  const server = createServer((socket) => void pipeline(socket, connect(target()), socket, () => {})).unref()
  await once(server.listen(0, host), 'listening')
  return `${host}:${server.address().port}`
}

const engine = { buildah, docker }[process.argv[2]](process.argv[3])
assert.equal(engine.user, '1000:1000')
assert.deepEqual(
  ['.env', 'troupe-data', 'package-lock.json', 'dist'].filter((name) => engine.files.includes(name)),
  ['package-lock.json', 'dist'],
)

await using server = await startPostgres()
using instances = new DisposableStack()
const database = await forward(engine.gateway, () => ({ host: '127.0.0.1', port: server.port }))
const variables = [
  'PORT=8080',
  `DATABASE_URL=postgres://postgres@${database}/postgres`,
  'TROUPE_CLUSTER_SECRET=a secret for tests only',
  `TROUPE_ADMIN_TOKEN=${token}`,
]

async function start(number) {
  const instance = instances.use(engine.start(number, variables))
  await eventually(async () => assert.ok((await fetch(`http://${instance.host}:8080/readyz`)).ok))
  return instance
}

let current = await start('2')
const url = `http://${await forward('127.0.0.1', () => ({ host: current.host, port: 8080 }))}`

async function ask(path, message, payload) {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const response = await fetch(`${url}/api/v1/actors/ask`, {
    method: 'POST',
    headers,
    body: JSON.stringify({ path, message, payload }),
  })
  const { reply, error } = await response.json()
  assert.equal(error, undefined)
  return reply
}

await using browser = await launchChromium()
const page = await browser.newPage()
await page.goto(url)
await page.getByLabel('Name').fill('visitor')
await page.getByLabel('Password').fill('correct horse')
await page.getByRole('button', { name: 'Create account' }).click()

async function order(item) {
  await page.getByLabel('Item').fill(item)
  await page.getByRole('button', { name: 'Order', exact: true }).click()
  await page.getByRole('listitem').filter({ hasText: item }).waitFor()
}
await order('before the release')

const released = new AbortController()
const load = Array.from({ length: 8 }, async (_, lane) => {
  const items = []
  for (; !released.signal.aborted; await sleep(50)) {
    items.push(`item ${items.length}`)
    await ask(`list/load${lane}`, 'order', items.at(-1))
  }
  assert.deepEqual(await ask(`list/load${lane}`, 'items'), items)
})
async function release() {
  const previous = current
  current = await start('3')
  assert.equal(await previous.stop(), 0)
  await order('after the release')
}
await Promise.all([...load, release().finally(() => released.abort())])
assert.equal(await page.getByRole('listitem').filter({ hasText: 'the release' }).count(), 2)
assert.equal(await current.stop(), 0)
