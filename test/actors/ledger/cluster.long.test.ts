// Identity and the ledger on real processes, through HTTP and the CLI, with SIGKILL.
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runCli, serveProcesses } from '../../support/serve.ts'

const patience = { timeout: 90_000, interval: 250 }

test('keeps logins and acknowledged entries when their node is killed', async () => {
  await using cluster = await serveProcesses({ count: 4, kinds: { n4: 'local' }, apps: ['ledger'] })
  const [first, second, third, untrusted] = cluster.nodes
  const ada = { name: 'ada', password: 'correct horse' }
  await first.call('user create', { ...ada, id: 'ada', role: ['operate'] })
  await Promise.all(
    [first, second, third].map((node) => node.call('secret set', { name: node.name, value: 'x' })),
  )
  const { token } = await second.call('login', ada)
  await expect(third.call('user list', {}, token)).rejects.toMatchObject({ code: 'access-denied' })
  await expect(untrusted.call('ledger note', { text: 'x' })).rejects.toMatchObject({
    code: 'ledger-forbidden',
  })
  expect(existsSync(join(untrusted.data, 'apps/identity/cluster.key'))).toBe(false)
  await untrusted.stop()

  const acknowledged = new Map()
  const write = async (node, prefix, count) => {
    for (let n = 0; n < count; n++) {
      const text = `${prefix} ${n}`
      acknowledged.set(text, (await node.call('ledger note', { text }, token)).index)
    }
  }
  await Promise.all(Array.from({ length: 20 }, (_, n) => write(cluster.nodes[n % 3], `before ${n}`, 28)))
  const witnesses = async (node) => (await node.call('ledger status')).witnesses.map(({ name }) => name)
  await expect.poll(() => witnesses(third), patience).toEqual(['n1', 'n2', 'n3'])
  const known = join(cluster.folder, 'checkpoint.json')
  writeFileSync(known, JSON.stringify(await third.call('ledger checkpoint')))

  const { homes } = await first.call('homes')
  const host = cluster.nodes.find(({ name }) => name === homes.find(({ path }) => path === 'ledger/log').node)
  const [writer, reader] = [first, second, third].filter((node) => node !== host)
  await Promise.all([
    write(writer, 'during a', 20),
    write(reader, 'during b', 20),
    write(reader, 'last', 3).then(host.kill),
  ])
  expect(await reader.call('secret list')).toHaveLength(3)
  const notes = await writer.call('ledger list', { kind: 'note', actor: 'ada', limit: 1_000 })
  expect(notes).toHaveLength(acknowledged.size)
  expect(new Map(notes.map(({ data, index }) => [data.text, index]))).toEqual(acknowledged)

  await writer.call('user ban', { name: 'ada' })
  await expect
    .poll(() => reader.call('token list', {}, token).catch(({ code }) => code), patience)
    .toBe('auth-required')
  await host.restart()
  await expect.poll(() => witnesses(host), patience).toEqual(['n1', 'n2', 'n3'])

  const exported = await runCli(['ledger', 'export', '--url', host.url, '--token', host.token])
  expect(exported.stdout).toContain('"kind":"login","actor":"ada"')
  const verify = (input) => runCli(['ledger', 'verify', '-', '--checkpoint', known], { input })
  expect(await verify(exported.stdout)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^Verified 6\d\d entries/),
  })
  const overHttp = await (await reader.fetch('/api/v1/ledger/export')).text()
  expect(await verify(overHttp.replace('last 1', 'lost 1'))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('edited'),
  })
})
