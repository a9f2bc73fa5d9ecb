// Erasing a tenant removes all of it from the files, keeps its id unused, and leaves the others alone.
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { job, org, probe, queued, slots, ticket, wait } from './desk.ts'
import { codeOf, serveDesk } from './served-desk.ts'
import { runCli } from '../../../support/serve.ts'

const suffixes = ['', '/1', '/a/b', `/${'é'.repeat(100)}`]
const eventually = (check) => vi.waitFor(check, { timeout: 20_000, interval: 10 })

function filesWith(folder: string, text: string): string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  const paths = files.map(({ parentPath, name }) => join(parentPath, name))
  return paths.filter((path) =>
    (['utf8', 'utf16le'] as const).some((encoding) => readFileSync(path).includes(text, 0, encoding)),
  )
}

test.each([0, 1])('with %i threads, nothing of the tenant stays or returns', async (threads) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-tenants-'))
  {
    await using desk = await serveDesk({ data: folder.path, threads })
    const { node } = desk
    for (const tenant of ['acme', 'acme2']) {
      await desk.found(tenant, { ann: 'owner' })
      for (const suffix of suffixes)
        await node.entity(ticket, tenant + suffix).ask('write', `secret-${tenant}-text`)
    }
    for (const key of ['acme/1', 'acme/2']) await node.entity(wait, key).ask('start')
    await node.entity(probe, 'acme/active').ask('outcome')
    const ann = desk.user('ann').client
    const { request } = desk.withToken(await desk.tokenOf('acme', 'agent'))
    using list = ann.watchRead('search', { tenant: 'acme' })
    await list.caughtUp()
    const other = await Array.fromAsync(node.admin.exportTenant('acme2'))
    await eventually(async () =>
      expect(await node.entity(slots, 'all').ask('status')).toEqual({ running: 1, waiting: 1 }),
    )
    expect(filesWith(folder.path, 'secret-acme-text')).not.toEqual([])

    // Its own run erases it, and is erased too.
    await ann.entity('job', 'acme/bye').ask('start', { way: 'erase own tenant', key: '' })
    await eventually(async () =>
      expect((await node.apps.call('state', { actor: 'troupe.erased-tenant/acme' })).state.phase).toBe(
        'erased',
      ),
    )

    await eventually(() => expect(list.state.error?.code).toBe('access-denied'))
    expect((await request('/orgs/acme/ticket?key=acme/1')).status).toBe(401)
    expect(await node.entity(slots, 'all').ask('status')).toEqual({ running: 0, waiting: 0 })
    expect(await codeOf(node.entity(probe, 'acme/active').ask('timer', { way: 'ask', key: 'acme/1' }))).toBe(
      'tenant-erased',
    )
    expect(await Array.fromAsync(node.admin.exportTenant('acme2'))).toEqual(other)
    expect((await ann.call('search', { tenant: 'acme2' })).length).toBe(suffixes.length)
    expect(await ann.call('sql all', { text: 'select distinct _tenant from ticket' })).toEqual([
      { _tenant: 'acme2' },
    ])
    expect(await node.admin.eraseTenant('acme')).toMatchObject({ tenant: 'acme', isComplete: true })
  }
  expect(filesWith(folder.path, 'secret-acme-text')).toEqual([])
  expect(filesWith(folder.path, 'secret-acme2-text')).not.toEqual([])

  await using desk = await serveDesk({ data: folder.path, threads })
  const { node } = desk
  const attempts = [
    node.entity(org, 'acme').ask('found'),
    node.entity(ticket, 'acme/1').ask('write', 'again', { idempotencyKey: 'k' }),
    node.entity(job, 'acme/new').ask('start', { way: 'tenant', key: '' }),
    node.transact([node.entity(ticket, 'acme/2')], (one) => one.ask('write', 'again')),
    desk.user('eve').client.call('found', { tenant: 'acme' }),
    desk.tokenOf('acme', 'agent'),
  ]
  expect(await Promise.all(attempts.map(codeOf))).toEqual(attempts.map(() => 'tenant-erased'))
  expect(await Array.fromAsync(node.admin.exportTenant('acme'))).toEqual([])
  const exported = (tenant) => codeOf(Array.fromAsync(node.apps.stream('tenant export', { tenant })))
  expect([await exported('acme'), await exported('typo')]).toEqual(['tenant-erased', 'tenant-unknown'])
  expect(await codeOf(node.admin.eraseTenant('typo'))).toBe('tenant-unknown')
  const printed = await runCli(['tenant', 'erase', 'acme2', '--url', desk.url, '--token', desk.token])
  expect(printed).toMatchObject({ code: 0 })
  expect(JSON.stringify(printed)).toContain('The erasure is complete')
})

test.each([0, 1])('with %i threads, nothing that has quoted the tenant keeps its text', async (threads) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-tenants-'))
  const options = { data: folder.path, threads, log: { sink() {} } }
  const marks = { acme: 'ZEBRA', acme2: 'OTTER' }
  {
    await using desk = await serveDesk(options)
    const { node } = desk
    const shown = async () => ({
      stuck: JSON.stringify(await node.apps.call('stuck ls')),
      dead: JSON.stringify(await node.apps.call('dead')),
      logs: JSON.stringify(await node.apps.stateOf('inspector').log.read({})),
    })
    for (const [tenant, mark] of Object.entries(marks)) {
      await desk.found(tenant, { ann: 'owner' })
      await node.entity(ticket, `${tenant}/1`).ask('write', `${mark} subject`)
      const ann = desk.user('ann').client
      const text = 'select text::int from ticket'
      expect(await codeOf(ann.call('sql', { tenant, text }))).not.toBe('ok')
      await ann.entity('job', `${tenant}/paused`).ask('start', { way: 'flow.ask', key: `else/${mark}` })
      await ann
        .entity('job', `${tenant}/single`)
        .ask('start', { way: 'flow.ask', key: `else/LEMUR-${tenant}` })
      node.entity(ticket, `${tenant}/1`).tell(`unknown ${mark}`)
      for (const number of [1, 2]) await node.entity(queued, `${tenant}/${number}`).ask('start', mark)
    }
    await eventually(async () => {
      const { stuck, dead, logs } = await shown()
      for (const text of [stuck, dead, logs]) expect(text).toMatch(/(?=.*ZEBRA)(?=.*OTTER)/)
      for (const text of [stuck, logs]) expect(text).toContain('LEMUR-acme2')
      expect(logs).toContain('ZEBRA subject')
      expect(await node.entity(slots, 'all').ask('status')).toEqual({ running: 2, waiting: 2 })
    })
    await node.admin.erase('job/acme2%2Fsingle')
    expect(JSON.stringify(await shown())).not.toContain('LEMUR-acme2')
    expect(filesWith(folder.path, 'LEMUR-acme2')).toEqual([])
    expect(filesWith(folder.path, 'ZEBRA')).toContainEqual(expect.stringContaining('logs.json'))

    // Its own entity, a ticket and four runs.
    expect(await node.admin.eraseTenant('acme')).toEqual({ tenant: 'acme', entities: 6, isComplete: true })
    for (const text of Object.values(await shown())) {
      expect(text).not.toMatch(/ZEBRA|LEMUR/)
      expect(text).toContain('OTTER')
    }
    expect(JSON.stringify(node.runtime.host.events.recent().map(({ subject }) => subject.path))).not.toMatch(
      /(ticket|job|wait)\/acme%2F/,
    )
    expect(filesWith(folder.path, 'ZEBRA')).toEqual([])
    expect(await node.admin.eraseTenant('acme')).toEqual({ tenant: 'acme', entities: 0, isComplete: true })
    expect(await node.entity(slots, 'all').ask('status')).toEqual({ running: 1, waiting: 1 })
  }
  for (const text of ['ZEBRA', 'LEMUR']) expect(filesWith(folder.path, text)).toEqual([])
  await using desk = await serveDesk(options)
  // The interrupted step asks for a slot again once its run has resumed. Its old slot may still linger.
  await expect
    .poll(() => desk.node.entity(slots, 'all').ask('status'))
    .toEqual({ running: 1, waiting: expect.toBeOneOf([1, 2]) })
})
