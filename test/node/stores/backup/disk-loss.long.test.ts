// All disks of a cluster are deleted during transfers, and it is restored from SeaweedFS.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { servers } from '../../../actors/pipelines/servers.ts'
import { eventually } from '../../../support/readiness.ts'
import { runCli, serveProcesses } from '../../../support/serve.ts'
import { accountCount } from './bank-app.ts'

test(
  'a restore loses at most 30 seconds, and the money adds up',
  { timeout: 400_000 },
  async ({ skip, annotate }) => {
    await using s3 = await servers.s3()
    if (s3 === undefined) return skip('SeaweedFS cannot be installed')
    const { endpoint, accessKeyId, secretAccessKey } = s3.connection as Record<string, string>
    const env = {
      AWS_ENDPOINT_URL: endpoint,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    }
    const apps = [join(import.meta.dirname, 'bank-app.ts')]
    await using cluster = await serveProcesses({ count: 3, apps, env, args: ['--backup=s3://data/shop'] })
    const { nodes, folder } = cluster
    const { call } = nodes[0]!
    const ask = async (actor: string, message: string, payload?: unknown) =>
      (await call('ask', { actor, message, payload })).reply
    const user = { name: 'ada', password: 'a long password for ada' }
    await call('user create', user)
    await eventually(() => ask('account/gone', 'note', 'a secret'))
    await eventually(() => ask('account/copy', 'note', 'account/gone'))

    const acknowledged = new Map<number, number>()
    const load = { nextId: 0, isOver: false }
    async function transfer() {
      const id = load.nextId++
      await nodes[id % 3]!.call('bank transfer', { id })
      acknowledged.set(id, Date.now())
    }
    const clients = Array.from({ length: 6 }, async () => {
      while (!load.isOver) await transfer().catch(() => undefined)
    })
    const startMs = Date.now()
    await eventually(async () => {
      const [, age] = /^troupe_backup_age_seconds\S* (.+)/m.exec(
        await (await nodes[0]!.fetch('/metrics')).text(),
      )!
      expect(Date.now() - Number(age) * 1_000, nodes[0]!.output()).toBeGreaterThan(startMs + 12_000)
    })
    await call('erase', { actor: 'account/gone' })
    const lostMs = Date.now()
    load.isOver = true
    await Promise.all([...nodes.map((node) => node.kill()), ...clients])

    for (const { data } of nodes) rmSync(data, { recursive: true })
    const restores = nodes.map(async ({ name, data }) => {
      const line = `restore s3://data/shop --json --whole-cluster --node ${name} --cluster ${data} --journal ${data}/journal --passphrase-file ${folder}/passphrase`
      const { code, stdout, stderr } = await runCli(line.split(' '), { env })
      expect(code, stdout + stderr).toBe(0)
      return JSON.parse(stdout).data.at as string
    })
    const [at, ...others] = await Promise.all(restores)
    expect(others).toEqual([at, at])
    await Promise.all(nodes.map((node) => node.restart()))

    const settled = () =>
      eventually(async () => {
        const all = await Promise.all(
          Array.from({ length: accountCount }, (_, index) => ask(`account/a${index}`, 'get')),
        )
        const ids = (field: string): number[] => all.flatMap((one) => one[field]).toSorted((a, b) => a - b)
        expect(all.reduce((sum, { balance }) => sum + balance, 0)).toBe(accountCount * 100)
        expect(ids('received')).toEqual(ids('sent'))
        return new Set(ids('sent'))
      })
    const kept = await settled()
    const firstLostMs = Math.min(lostMs, ...[...acknowledged].flatMap(([id, ms]) => (kept.has(id) ? [] : ms)))
    await annotate(`kept ${kept.size} of ${acknowledged.size} transfers, lost ${lostMs - firstLostMs} ms`)
    expect(kept.size).toBeGreaterThan(20)
    expect(firstLostMs).toBeGreaterThan(Math.max(lostMs - 30_000, Date.parse(at!) - 5_000))
    for (let count = 0; count < 100; count++) await transfer()
    expect((await settled()).size).toBe(kept.size + 100)
    expect(await call('login', user)).toHaveProperty('token')
    expect(await ask('account/gone', 'get')).toMatchObject({ note: '' })
    expect(await ask('account/copy', 'get')).toMatchObject({ note: '' })
    await ask('account/gone', 'note', 'new')
    expect(await call('revert', { actor: 'account', at, dryRun: true })).toMatchObject({
      changed: accountCount + 1,
      failed: 1,
    })
  },
)
