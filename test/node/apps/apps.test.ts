// The app lifecycle, configuration and commands, without a server.
import { existsSync } from 'node:fs'
import { defineActor, defineApp, defineCommand, param, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { resultText } from '../../../node/commands/framework/format/default-view.ts'
import { commandGroups, programHelp } from '../../../node/service/program.ts'
import { Style } from '../../../node/commands/framework/format/style.ts'
import { firstWords } from '../../../node/commands/framework/names.ts'
import { consoleCommands as commands } from '../../../node/console/console-commands.ts'
import { app as shop } from '../../support/shop-app.ts'
import type { ShopState } from '../../support/shop-app.ts'

const shopFile = 'test/support/shop-app.ts'

test('starts required apps first and stops them last, even if a stop hook throws', async () => {
  const order: string[] = []
  const traced = (name: string, requires: string[]) =>
    defineApp({
      name,
      requires,
      start: () => void order.push(`start ${name}`),
      stop({ signal }) {
        order.push(`stop ${name} ${signal.aborted}`)
        throw new Error('broken hook')
      },
    })
  const node = await startTestNode({ apps: [traced('top', ['base']), traced('base', [])] })
  const { dataDir } = node.apps.get('top')
  expect(existsSync(dataDir)).toBe(true)
  await node.stop()
  expect(order).toEqual(['start base', 'start top', 'stop top true', 'stop base true'])
  expect(existsSync(dataDir)).toBe(false)
})

test('gives settings to workers that were running before the app was loaded, and to their replacements', async () => {
  await using node = await startTestNode({ threads: 1, config: { shop: { currency: 'CHF' } } })
  await node.load(shopFile)
  const clerk = node.apps.get('shop').ref('shop/clerk')
  const expected = { config: { currency: 'CHF', itemsMax: 10 }, nodeName: 'local' }
  expect(await node.admin.actor(clerk)).toMatchObject({ path: 'shop/clerk/local', thread: 1 })
  for (let round = 0; round < 3; round++) {
    expect(await clerk.ask('settings')).toMatchObject(expected)
    node.killThread(1)
    await node.advance(120_000)
  }
})

test('keeps the settings of two nodes in one thread apart', async () => {
  await using first = await startTestNode({ apps: [shop], config: { shop: { itemsMax: 1 } } })
  await using second = await startTestNode({ apps: [shop], config: { shop: { itemsMax: 2 } } })
  const settings = await Promise.all(
    [first, second].map((node) => node.find('shop/manager')!.ask('settings')),
  )
  expect(settings).toMatchObject([{ config: { itemsMax: 1 } }, { config: { itemsMax: 2 } }])
})

const command = defineCommand({ name: 'twice', summary: 'Run.', role: 'view', run: () => 1 })

test.each([
  [{ requires: ['absent'] }, /requires "absent", which is not loaded/],
  [{ requires: ['bad'] }, /requires itself/],
  [{ commands: [command, command] }, /"twice" is declared twice/],
  [{ actors: [defineActor('x', { on: {} }), defineActor('x', { on: {} })] }, /two definitions are named "x"/],
  [{ start: () => Promise.reject(new Error('no database')) }, /Cannot start the app "bad".*no database/],
  [{ config: { key: param.secret('key') } }, /"bad.key": it is required/],
  [{ config: async () => z.object({ db: z.object({ port: z.number() }) }) }, /"bad.db"/],
])('refuses a broken app and still starts the next: %#', async (spec, message) => {
  await using node = await startTestNode()
  await expect(node.apps.add(defineApp({ name: 'bad', ...spec }))).rejects.toThrow(message)
  await node.apps.add(shop)
  expect(node.apps.running.map(({ spec }) => spec.name)).toEqual(['shop'])
})

test('names mistakes in declarations', async () => {
  expect(() => defineApp({ name: 'a', entity: [] })).toThrow(/no option "entity"/)
  expect(() => defineCommand({ ...command, role: undefined })).toThrow(/no role/)
  expect(() => defineCommand({ ...command, http: { method: 'GET', path: '/a/:id' } })).toThrow(/":id"/)
  await expect(startNode({ apps: ['absent'] })).rejects.toMatchObject({ code: 'app-unknown' })
})

test('audits changes and refusals, without secrets or reads', async () => {
  await using node = await startTestNode({ apps: [shop] })
  const caller = { id: 'ada', roles: ['customer'], kind: 'user' } as const
  await node.apps.call('cart add', { id: 'a', item: 'tea', pin: 'hidden' }, { caller })
  await node.apps.call('cart show', { id: 'a' }, { caller })
  await expect(node.apps.call('kill', { actor: 'cart/a' }, { caller })).rejects.toThrow(/role "operate"/)
  await expect(node.apps.call('kill', { actor: 'absent' })).rejects.toThrow(/no such actor/)
  const { audited } = node.apps.get<unknown, ShopState>('shop').state
  expect(audited).toMatchObject([
    { caller: 'ada', action: 'cart add', outcome: 'ok', details: { input: { id: 'a', item: 'tea' } } },
    { caller: 'ada', action: 'kill', outcome: 'denied', resource: 'cart/a' },
    { caller: 'system', action: 'kill', outcome: 'failed', details: { fault: 'actor-unknown' } },
  ])
  expect(JSON.stringify(audited)).not.toContain('hidden')
})

test('lets the auth provider overrule a role either way', async () => {
  await using node = await startTestNode({ apps: [shop] })
  node.apps.access.provider = {
    authenticate: () => undefined,
    authorize: (_, { resource }) => resource === 'shop/manager',
  }
  const info = (actor: string, roles: string[]) =>
    node.apps.call('info', { actor }, { caller: { id: 'a', kind: 'user', roles } })
  expect(await info('shop/manager', [])).toMatchObject({ definition: 'clerk' })
  await expect(info('shop/clerk/local', ['admin'])).rejects.toThrow(/denied by a policy/)
})

test('decodes file contents and validates JSON values', async () => {
  await using node = await startTestNode({ apps: [shop] })
  const read = (list: unknown, options?: unknown) => node.apps.call('shop list read', { list, options })
  expect(await read('\uFEFFthé', { upper: true })).toBe('THÉ')
  expect(await read({ base64: Buffer.from('\uFEFFthé', 'utf16le').toString('base64') })).toBe('thé')
  await expect(read({ name: 'old.txt', bytes: Buffer.from('thé', 'latin1') })).rejects.toThrow(
    /old.txt.*not UTF-8/,
  )
  await expect(read('x', { upper: 1 })).rejects.toThrow(/options\.upper/)
})

test('leaves out the metrics of an app that fails', async () => {
  const broken = defineApp({ name: 'broken', metrics: () => Promise.reject(new Error('down')) })
  await using node = await startTestNode({ apps: [broken, shop] })
  expect(await node.apps.metrics()).toMatchObject([{ name: 'shop_streams' }])
})

test('renders results as pairs and tables, without control characters', () => {
  const style = new Style({ env: { LANG: 'C.UTF-8' }, isTerminal: true, color: false })
  expect(resultText({ total: 2n, rows: [{ userName: 'José', tags: ['a', 'b'] }] }, style)).toBe(
    'total  2\n\nrows\nUSER NAME  TAGS\nJosé       a, b',
  )
  for (const value of ['\u001B[2J', { '\u001B[2J': '\u001B[2J' }, [{ '\u001B[2J': '\u001B[2J' }]])
    expect(resultText(value, style)).not.toContain('\u001B')
})

test('--help fits a screen and names only real commands', () => {
  const lines = programHelp(new Style({ env: {}, isTerminal: false })).split('\n')
  expect(lines.length).toBeLessThanOrEqual(36)
  expect(lines.filter((line) => line.length > 80)).toEqual([])
  expect(firstWords(commands)).toEqual(
    expect.arrayContaining(Object.keys(commandGroups).join(' ').split(' ')),
  )
})
