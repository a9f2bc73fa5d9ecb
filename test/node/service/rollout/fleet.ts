// Real nodes of the cafe, with default leases, that a test starts and stops one by one.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { connect } from 'troupe/client'
import { expect, vi } from 'vitest'
import { startPostgres } from '../../../support/postgres.ts'
import { freePort } from '../../../support/programs.ts'
import { adminToken, troupeArgs } from '../../../support/serve.ts'

export async function openFleet(store: string, size: number) {
  const cleanup = new AsyncDisposableStack()
  const { path: folder } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-fleet-')))
  const database = store === 'PostgreSQL' ? cleanup.use(await startPostgres()) : undefined
  const env = {
    ...process.env,
    CAFE_FOLDER: folder,
    TROUPE_LOG: 'info',
    TROUPE_ADMIN_TOKEN: adminToken,
    ...(database
      ? { TROUPE_STORE: database.url, TROUPE_CLUSTER_SECRET: adminToken }
      : { TROUPE_PASSPHRASE_FILE: join(folder, 'passphrase') }),
  }
  writeFileSync(join(folder, 'passphrase'), adminToken, { mode: 0o600 })
  for (const release of [1, 2]) {
    mkdirSync(join(folder, `web-${release}`))
    writeFileSync(join(folder, `web-${release}/index.html`), `/app-${release}.js`)
    writeFileSync(join(folder, `web-${release}/app-${release}.js`), `script ${release}`)
  }
  const nodes = []
  for (let index = 0; index < size; index++)
    nodes.push({
      name: `n${index}`,
      url: `http://127.0.0.1:${await freePort()}`,
      peerPort: await freePort(),
      log: '',
    })

  const cluster = async (...words) =>
    (
      await promisify(execFile)(process.execPath, [...troupeArgs, 'cluster', ...words], { cwd: folder, env })
    ).stdout.trim()

  function run(program, args, variables = {}) {
    const child = spawn(program, args, { cwd: folder, env: { ...env, ...variables } })
    const closed = once(child, 'close')
    cleanup.defer(async () => void (child.kill('SIGKILL'), await closed))
    return { child, closed }
  }

  async function start(index, release = 1) {
    const node = nodes[index]
    const { name, url, peerPort } = node
    if (!database && !node.child)
      await (index === 0 ? cluster('init', name) : cluster('join', name, await cluster('token', 'n0')))
    const flags = [
      `--app=${join(import.meta.dirname, 'cafe.ts')}`,
      `--http=${new URL(url).host}`,
      `--listen=127.0.0.1:${peerPort}`,
      '--stop-timeout=80s',
      ...(database ? [`--name=${name}`, `--data=${name}`] : [`--cluster=${name}`]),
    ]
    Object.assign(
      node,
      run(process.execPath, [...troupeArgs, 'serve', ...flags], { CAFE_RELEASE: String(release) }),
    )
    for (const stream of [node.child.stdout, node.child.stderr])
      stream.on('data', (text) => (node.log += text))
    await vi.waitUntil(async () => node.child.exitCode !== null || (await isReady(node)), 120_000)
    expect(node.child.exitCode, node.log).toBe(null)
  }

  async function stop(index) {
    nodes[index].child.kill('SIGTERM')
    expect(await nodes[index].closed, nodes[index].log).toEqual([0, null])
  }

  const client = (urls, options = {}) => cleanup.use(connect(urls, { token: adminToken, ...options }))
  return { folder, nodes, run, start, stop, client, [Symbol.asyncDispose]: () => cleanup.disposeAsync() }
}

export const isReady = ({ url }) =>
  fetch(`${url}/readyz`).then(
    ({ ok }) => ok,
    () => false,
  )

/** Resolves with the body of a successful response. With `body`, it is a POST. */
export async function request(url, body?) {
  const post = {
    method: 'POST',
    body: JSON.stringify(body),
    headers: { authorization: `Bearer ${adminToken}` },
  }
  const response = await fetch(url, body && post)
  const text = await response.text()
  if (!response.ok) throw new Error(`${response.status} ${text}`)
  return text
}
