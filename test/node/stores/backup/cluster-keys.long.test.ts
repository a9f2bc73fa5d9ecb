// A cluster's backup goes on after a failover, and after the runbook for leaked keys.
import { readdirSync, mkdtempDisposableSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { eventually } from '../../../support/readiness.ts'
import { runCli, serveProcesses } from '../../../support/serve.ts'

async function must(...words: string[]) {
  const { code, stdout, stderr } = await runCli(words)
  expect(code, stdout + stderr).toBe(0)
  return stdout.trim()
}

test('keeps data, users and restore points when every key is replaced', { timeout: 900_000 }, async () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'troupe-keys-'))
  const [bucket, leaked, next] = ['bucket', 'leaked', 'next'].map((name) => join(scratch.path, name)) as [
    string,
    string,
    string,
  ]
  const args = [`--backup=${bucket}`, '--threads=0']
  await using cluster = await serveProcesses({
    count: 3,
    apps: [join(import.meta.dirname, 'bank-app.ts')],
    args,
  })
  const { nodes } = cluster
  const [first, second, third] = [nodes[0]!, nodes[1]!, nodes[2]!]
  const passphrase = join(cluster.folder, 'passphrase')
  const withPassphrase = (...words: string[]) => must(...words, `--passphrase-file=${passphrase}`)
  const ask = (message: string, payload?: number) =>
    third.call('ask', { actor: 'account/ada', message, payload })
  async function backedUp() {
    const sinceMs = Date.now()
    await expect
      .poll(
        async () => {
          const [, age] = /^troupe_backup_age_seconds\S* (.+)/m.exec(
            await (await third.fetch('/metrics')).text(),
          )!
          return (
            Date.now() - Number(age) * 1_000 > sinceMs + 1_000 ||
            nodes.map((node) => node.output()).join('\n')
          )
        },
        { timeout: 150_000, interval: 500 },
      )
      .toBe(true)
  }
  const user = { name: 'ada', password: 'a long password for ada' }
  await first.call('user create', user)
  await eventually(() => ask('get'))
  await ask('deposit', 1)
  await backedUp()
  const at = new Date().toISOString()
  // An idle cluster stops taking cuts.
  await eventually(async () => {
    const cuts = readdirSync(join(bucket, 'cuts'))
    await backedUp()
    expect(readdirSync(join(bucket, 'cuts'))).toEqual(cuts)
  })

  await first.kill()
  await backedUp()
  await second.call('identity rotate-key')
  await first.restart()
  for (const node of nodes) await eventually(() => node.call('login', user))

  await Promise.all(nodes.map((node) => node.kill()))
  writeFileSync(next, 'the passphrase after the leak', { mode: 0o600 })
  // As after a kill between the two renames of an earlier attempt.
  renameSync(join(third.data, 'trust'), join(third.data, 'trust.replaced'))
  for (const { data } of nodes)
    await withPassphrase('cluster', 'rotate', data, `--new-passphrase-file=${next}`)
  renameSync(passphrase, leaked)
  renameSync(next, passphrase)
  args.push(`--backup-previous-passphrase-file=${leaked}`)
  await withPassphrase('cluster', 'rotate', second.data, '--leaked')
  const started = second.restart()
  const joins = [first, third].map(async (node) => {
    await eventually(async () =>
      withPassphrase('cluster', 'join', node.data, await withPassphrase('cluster', 'token', second.data)),
    )
    await node.restart()
  })
  await Promise.all([started, ...joins])

  expect(await eventually(() => ask('get'))).toMatchObject({ reply: { balance: 101 } })
  expect(await first.call('login', user)).toHaveProperty('token')
  await backedUp()
  await withPassphrase('restore', bucket, '--check', `--at=${at}`)
  await withPassphrase('restore', bucket, '--check')
  expect((await runCli(['restore', bucket, '--check', `--passphrase-file=${leaked}`])).stderr).toContain(
    'passphrase is wrong',
  )
})
