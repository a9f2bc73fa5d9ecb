// `troupe serve --store --nodes`, with TLS.
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { adminToken, runCli, serveProcesses } from '../../support/serve.ts'
import { secret } from '../stores/postgres/servers.ts'

const app = join(import.meta.dirname, '../features/queries/freshness/cards-app.ts')

/** An orphan that has ended can remain as a zombie. */
function isRunning(pid) {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}

test.skipIf(postgresBin() === undefined)(
  'the nodes share a port, are restarted, renew their certificate and end with their parent',
  async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-shared-port-'))
    const [cert, key] = ['cert.pem', 'key.pem'].map((name) => join(folder.path, name))
    const issue = () => {
      const line = 'req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1'
      execFileSync('openssl', [...line.split(' '), '-out', cert, '-keyout', key], { stdio: 'ignore' })
      return readFileSync(cert)
    }
    let ca = issue()
    await using server = await startPostgres()
    const check = async (...args) =>
      (await runCli(['check', '--app', app, '--from', server.url, ...args])).code
    expect([await check(), await check('--allow-empty')]).toEqual([1, 0])

    await using service = await serveProcesses({
      apps: [app],
      args: [`--store=${server.url}`, '--nodes=2', '--name=big', `--tls-cert=${cert}`, `--tls-key=${key}`],
      env: { TROUPE_CLUSTER_SECRET: secret, TROUPE_LOG: 'warn' },
    })
    const [parent] = service.nodes
    const send = (path, body) =>
      new Promise((resolve, reject) => {
        const headers = { authorization: `Bearer ${adminToken}`, 'content-type': 'application/json' }
        request(
          parent.url.replace('http', 'https') + path,
          { ca, agent: false, headers, method: body && 'POST' },
          (response) => resolve(text(response)),
        )
          .on('error', reject)
          .end(JSON.stringify(body))
      })
    const add = async () =>
      JSON.parse(await send('/api/v1/actors/ask', { path: 'meter/a', message: 'add' })).reply
    const serving = async () =>
      (await Promise.all([1, 2].map(() => send('/readyz')))).map((body) => JSON.parse(body).node).toSorted()
    const pids = () =>
      ['1', '2'].map(
        (number) => JSON.parse(readFileSync(join(parent.data, 'nodes', number, 'service.json'), 'utf8')).pid,
      )

    await expect.poll(serving).toEqual(['big-1', 'big-2'])
    expect([await add(), await add()]).toEqual([1, 2])
    for (const _ of [1, 2]) expect(await send('/metrics?node=big-2')).toContain('node="big-2"')

    process.kill(pids()[0], 'SIGKILL')
    await expect.poll(serving).toEqual(['big-2', 'big-2'])
    await expect.poll(serving).toEqual(['big-1', 'big-2'])
    expect(await add()).toBe(3)

    writeFileSync(cert, '')
    await expect.poll(parent.output).toContain('Keeping the previous certificate')
    expect([await add(), await add()]).toEqual([4, 5])
    ca = issue()
    await expect.poll(serving).toEqual(['big-1', 'big-2'])

    const drained = pids()
    const load = Array.from({ length: 8 }, async (_, key) => {
      const codes = []
      const ask = () =>
        send('/api/v1/actors/ask', { path: `meter/k${key}`, message: 'add' }).catch(() => undefined)
      for (let body = await ask(); body !== undefined; body = await ask())
        codes.push(JSON.parse(body).error?.code)
      return codes
    })
    await parent.stop()
    // A request is answered, or refused before it begins.
    expect((await Promise.all(load)).flat().filter((code) => code && code !== 'service-unavailable')).toEqual(
      [],
    )
    await parent.restart()
    expect([drained.some(isRunning), await add()]).toEqual([false, 6])
    const orphans = pids()
    await parent.kill()
    await expect.poll(() => orphans.some(isRunning)).toBe(false)
  },
)
