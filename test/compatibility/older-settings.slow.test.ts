// Data that 0.8.0 has stored under its older settings means the same today.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startNode, workflowResult } from 'troupe'
import { expect, test } from 'vitest'
import { folderWith, open } from '../actors/graph/support.ts'
import { loadFixture, unpackFiles } from './fixture-files.ts'
import { catcher, order, quote, register, wallet } from './older-settings-program.ts'

const { files, caught } = loadFixture('c106c6e4-older-settings.json.br')

function unpacked(name: string): string {
  const folder = folderWith()
  unpackFiles(files, folder)
  return join(folder, 'data', name)
}

const start = (journal: string, threads = 0) => startNode({ name: 'a', threads, log: false, journal })

test('a Map with two refs to one path keeps both entries, in a reply and in its next record', async () => {
  const journal = unpacked('0.4')
  for (const expected of [
    [5, 7],
    [5, 7, 1],
  ]) {
    await using node = await start(journal)
    const warnings: string[] = []
    node.runtime.host.events.follow(({ kind, detail }) => kind === 'log' && warnings.push(detail.message))
    const entity = node.entity(register, 'twice')
    expect([...(await entity.ask('shares')).values()]).toEqual(expected)
    expect(warnings).toEqual([expect.stringContaining('several entries for refs to "holder/ada"')])
    await entity.ask('give', ['bo', 1])
  }
})

test.for([
  ['0.2', 'paused', 90],
  ['0.4', 'failed', 100],
] as const)('a run of %s that calls its child again is %s', async ([setting, status, cents]) => {
  await using node = await start(unpacked(setting))
  for (const definition of [quote, wallet]) node.entities(definition)
  const run = node.entity(order, 'twice')
  await run.ask('signal', { name: 'shipped' })
  await expect.poll(async () => (await run.ask('status')).status, { timeout: 30_000 }).toBe(status)
  expect(await node.entity(wallet, 'twice').ask('add', 0)).toBe(cents)
  if (status === 'failed') return
  await run.ask('resume', { result: 7 })
  expect(await workflowResult(run)).toBe(14)
})

test.for(Object.keys(caught))('failures that runs of %s have caught replay unchanged', async (setting) => {
  await using node = await start(unpacked(setting))
  const outcomes = {}
  for (const kind of Object.keys(caught[setting])) {
    await node.entity(catcher, kind).ask('signal', { name: 'shipped' })
    outcomes[kind] = await workflowResult(node.entity(catcher, kind))
  }
  expect(Object.keys(outcomes)).toEqual(expect.arrayContaining(['delay', 'error']))
  expect(outcomes).toEqual(caught[setting])
})

test("a graph takes the values that an earlier table had emptied, and keeps a user's edits", async () => {
  const device = await open('laptop', { folder: unpacked('graph') })
  const tables = folderWith()
  const load = async (name: string) => {
    writeFileSync(join(tables, name), 'id,city,tags\na,Bern,x;y\nb,Graz,x\nc,Bern,x\n')
    await device.import(join(tables, name))
    return ['a', 'b', 'c'].map((id) => device.graph.get(id).properties.city)
  }
  expect(device.graph.get('a').tags).toEqual(['x'])
  expect(await load('staff-3.csv')).toEqual(['Bern', 'Graz', undefined])
  expect(device.graph.get('a').tags).toEqual(['x', 'y'])
  device.graph.update([{ op: 'put', id: 'a', properties: { city: null } }])
  expect(await load('staff-4.csv')).toEqual([undefined, 'Graz', undefined])
})
