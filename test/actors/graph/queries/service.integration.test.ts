// Queries, imports and agents beside the other work of a node.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../../support/browser.ts'
import { serveInProcess, serveProcesses, troupeArgs } from '../../../support/serve.ts'
import { eventually, fault, folderWith, open } from '../support.ts'

const chain = (length: number) =>
  folderWith({
    'chain.csv': `source,target\n${Array.from({ length }, (_, n) => `station ${n},station ${n + 1}\n`).join('')}`,
  })
const endless = { match: ['a', 'b', 'c', 'd', 'e', 'f'].map((node) => ({ node })), select: ['count(*)'] }
const count = { match: [{ node: 'a' }], select: ['count(*)'] }

test.each([undefined, 'a long passphrase'])(
  'writes and queries pass a long query, which can be cancelled; passphrase %s',
  async (passphrase) => {
    const device = await open('laptop', { passphrase })
    await device.import(chain(99))
    const cancel = new AbortController()
    const long = device.queries.query(endless, {
      signal: cancel.signal,
      limits: { steps: Infinity, ms: 60_000 },
    })
    for (const size of [101, 102]) {
      device.put(`extra ${size}`)
      expect((await device.queries.query(count, {})).rows).toEqual([{ 'count(*)': size }])
    }
    cancel.abort()
    await expect(long).rejects.toEqual(fault('command-cancelled'))
  },
)

test('a graph with a passphrase aggregates properties', async () => {
  const device = await open('laptop', { passphrase: 'a long passphrase' })
  await device.import(folderWith({ 'e.csv': 'from,to,km\na,b,1\nb,a,2\n' }))
  const query = { match: [{ from: 'a', to: 'b', as: 'e' }], select: ['sum(e.km)', 'max(e.km)', 'count(e)'] }
  for (const { rows } of [device.graph.query(query), await device.queries.query(query, {})])
    expect(rows.map(Object.values)).toEqual([[3, 2, 2]])
})

test('an agent does not overwrite an edit that is made during its call', async () => {
  await using service = await serveInProcess({ apps: ['graph'] })
  await service.call('graph import', { path: chain(99) })
  const text = `export function on_change({ id, text }) {
    try { query(${JSON.stringify(endless)}) } catch {}
    if (!text.endsWith('!')) update([{ op: 'put', id, text: text + '!' }])
  }`
  const manifest = { abi: 1, permissions: { read: ['*'], write: ['note'] } }
  await service.call('graph agent install', { name: 'loud', module: { name: 'loud.js', text }, manifest })
  for (let edit = 1; edit <= 20; edit++) await service.call('graph put', { id: 'a', text: `edit ${edit}` })
  await eventually(() => service.call('graph get', { id: 'a' })).toMatchObject({ text: 'edit 20!' })
})

test('a killed import is repeated without duplicates', async () => {
  await using service = await serveProcesses({ apps: ['graph'] })
  const [node, input] = [service.nodes[0]!, { path: chain(2_000), edgesAsNodes: true }]
  const first = node.call('graph import', input).catch(() => 'killed')
  // The 2,001 stations come before the rows.
  await eventually(async () => (await node.call('graph status')).nodes).toBeGreaterThan(2_001)
  await node.kill()
  expect(await first).toBe('killed')
  await node.restart()
  const stored = (await node.call('graph status')).nodes - 2_001
  expect(stored).toBeGreaterThan(0)
  const expected = { unchanged: stored, added: 2_000 - stored, problems: [] }
  expect(await node.call('graph import', input)).toMatchObject(expected)
  const query = { match: [{ from: 'a', to: 'b' }], select: ['count(*)'] }
  expect([(await node.call('graph status')).nodes, (await node.call('graph query', { query })).rows]).toEqual(
    [4_001, [{ 'count(*)': 4_000 }]],
  )
})

test.skipIf(!hasChromium)('the page counts, finds a path and cancels', async () => {
  await using service = await serveProcesses({ apps: ['graph'] })
  await service.nodes[0]!.call('graph import', { path: chain(99) })
  await using ui = await openInspector(service.nodes[0]!, 'graph?tab=query')
  const { page } = ui
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click()
  const editor = page.getByLabel('Query as JSON')
  await click('Run')
  await page.getByRole('row', { name: 'vertex 100' }).waitFor()
  await editor.fill(JSON.stringify({ ...endless, select: ['max(f.text)'] }))
  await click('Run')
  await click('Cancel')
  await page.getByLabel('Example').selectOption('Shortest path')
  await editor.fill((await editor.inputValue()).replace('Start', 'station 3').replace('End', 'station 1'))
  await click('Run')
  await page.getByRole('row', { name: 'station 3 → station 2 → station 1 2' }).waitFor()
  expect(await ui.axe()).toEqual([])
  if (process.env['SCREENSHOTS']) await ui.screenshot(join(process.env['SCREENSHOTS'], 'query.png'))
})

test('Ctrl-C stops a served import', async () => {
  await using service = await serveProcesses({ apps: ['graph'] })
  const node = service.nodes[0]!
  const size = async (): Promise<number> => (await node.call('graph status')).nodes
  const cli = spawn(process.execPath, [...troupeArgs, 'graph', 'import', chain(50_000), '--data', node.data])
  await eventually(size).toBeGreaterThan(0)
  cli.kill('SIGINT')
  await once(cli, 'close')
  const sizeStays = async () => {
    const before = await size()
    await delay(1_000)
    return before === (await size())
  }
  await eventually(sizeStays).toBe(true)
  expect(await size()).toBeLessThan(50_000)
})
