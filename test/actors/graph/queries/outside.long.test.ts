// The graph against other programs: NetworkX, Kùzu, two compilers and release 0.4.0.
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { loadWasm } from 'troupe/sandbox'
import { expect, test } from 'vitest'
import { condaBin, npmBin, pythonBin, releaseFolder } from '../../../support/programs.ts'
import { publicData } from '../../../support/public-data.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { contents, eventually, folderWith, open } from '../support.ts'

const guide = readFileSync(new URL('../../../../docs/apps/graph/graph-agents.md', import.meta.url), 'utf8')
const assemblyScript = () => npmBin('assemblyscript', '0.28')
const rust = () => condaBin('rust-wasm', ['rust', 'rust-std-wasm32-unknown-unknown'])

/** Builds with the guide's command. */
function compile(bin: string, program: string, file: string, source: string) {
  const cwd = folderWith({ [file]: source })
  execFileSync(join(bin, program), new RegExp(`\\b${program} (.*?)\``).exec(guide)![1]!.split(' '), { cwd })
  return readFileSync(join(cwd, 'agent.wasm'))
}

test('generated queries on air-routes agree with NetworkX', async ({ skip }) => {
  const folder = publicData('air-routes') ?? skip('it needs air-routes')
  const bin = pythonBin('networkx') ?? skip('it needs Python')
  const device = await open()
  expect(await device.import(folder)).toMatchObject({ added: 3_749, problems: [], notes: [] })
  const cases = JSON.parse(
    execFileSync(join(bin, 'python'), [join(import.meta.dirname, 'air_routes.py'), folder]).toString(),
  )
  expect(cases.length).toBeGreaterThan(160)
  for (const [query, rows] of cases)
    expect([query, (await device.queries.query(query, {})).rows.map(Object.values)]).toEqual([query, rows])
})

const sorted = (rows: unknown[]) => rows.map((row) => JSON.stringify(row)).toSorted()

test('generated queries with absent and optional edges agree with Kùzu, on the same files', async ({
  skip,
}) => {
  const python = join(pythonBin('kuzu') ?? skip('it needs Python'), 'python')
  const [device, folder] = [await open(), folderWith()]
  const printed = execFileSync(python, [join(import.meta.dirname, 'outer_edges.py'), folder], {
    maxBuffer: 2 ** 26,
  })
  const cases = JSON.parse(printed.toString())
  expect(await device.import(folder, undefined, { type: '{file}' })).toMatchObject({
    problems: [],
    notes: [],
  })
  expect(cases.filter(([, rows]) => rows.length > 0).length).toBeGreaterThan(160)
  for (const [query, rows] of cases)
    expect([query, sorted(device.graph.query(query).rows.map(Object.values))]).toEqual([query, sorted(rows)])
})

test.for([
  ['assemblyscript', assemblyScript, 'asc', 'agent.ts'],
  ['rust', rust, 'rustc', 'agent.rs'],
] as const)("the guide's agent in %s tags notes", async ([language, install, program, file], { skip }) => {
  const source = guide.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!
  const base64 = compile(install() ?? skip('it needs the compiler'), program, file, source).toString('base64')
  await using service = await serveInProcess({ apps: ['graph'] })
  const manifest = { abi: 1, permissions: { read: ['note'], write: ['note'] } }
  const id = 'счёт ","type":'
  await service.call('graph put', { id, text: 'An invoice' })
  await service.call('graph put', { id: 'other', text: 'A letter' })
  await service.call('graph agent install', {
    name: 'billing',
    module: { name: 'agent.wasm', base64 },
    manifest,
  })
  expect(await service.call('graph agent run', { name: 'billing' })).toMatchObject({ events: [] })
  expect(await service.call('graph list', { tag: 'billing' })).toMatchObject([{ id }])
})

test('an error of AssemblyScript fails the call with its message', async ({ skip }) => {
  const source =
    'export function alloc(n: i32): usize { return heap.alloc(n) }\nexport function fail(): void { throw new Error("no luck") }'
  const sandbox = await loadWasm(compile(assemblyScript() ?? skip('it needs npm'), 'asc', 'agent.ts', source))
  expect(() => sandbox.call('fail')).toThrow('no luck (agent.ts:2)')
})

test("a device of 0.4.0 syncs a hub, and each release opens the other's folder", async ({ skip }) => {
  const release = releaseFolder('5cc15380') ?? skip('it needs the history')
  const { openDevice } = createRequire(import.meta.url)(join(release, 'dist/actors/graph/index.js'))
  const folder = folderWith()
  await using old = await openDevice(folder)
  const current = await open()
  await old.sync.pair((await current.sync.invite()).code)
  const everything = (device: any) => [
    device.graph.index.size,
    contents(device).filter(({ id }) => id !== 'hub'),
    device.graph.edges({ limit: 999 }).map(JSON.stringify).toSorted(),
  ]
  const spokes = Array.from({ length: 400 }, (_, n) => `hub,n${n}\n`)
  await current.import(folderWith({ 'hub.csv': `source,target\n${spokes.join('')}` }))
  for (const [turn, writers] of [[], [old], [current], [old, current], [current], [old]].entries()) {
    for (const [index, { graph }] of writers.entries())
      graph.update([{ op: 'link', from: 'hub', type: `by ${index}`, to: `n${turn}` }])
    await eventually(() => JSON.stringify(everything(old)) === JSON.stringify(everything(current))).toBe(true)
  }
  const expected = everything(current)
  expect(expected[2]).toHaveLength(406)
  await Promise.all([old.close(), current.close()])
  await using rolledBack = await openDevice(current.dataFolder, { warn() {} })
  expect([everything(rolledBack), everything(await open('upgraded', { folder }))]).toEqual([
    expected,
    expected,
  ])
})

test('an import continues from the rows that 0.4.0 imported', async ({ skip }) => {
  const release = releaseFolder('5cc15380') ?? skip('it needs the history')
  const { openDevice } = createRequire(import.meta.url)(join(release, 'dist/actors/graph/index.js'))
  const rows = 'id,python,age\na,3.10,1\nb,3.9,2\nc,3.10,3\nd,3.10,4\n'
  const [folder, tables] = [folderWith(), folderWith({ 'n.csv': rows })]
  await using old = await openDevice(folder)
  await old.import(tables)
  old.graph.update([
    { op: 'put', id: 'b', properties: { python: 'none', age: 9 } },
    { op: 'delete', id: 'c' },
  ])
  await old.close()
  writeFileSync(join(tables, 'more.csv'), 'id,desk\na,7\n')
  writeFileSync(join(tables, 'n.csv'), rows.replace('d,3.10,4', 'd,3.10,'))
  const current = await open('upgraded', { folder })
  expect([(await current.import(tables)).problems, current.graph.conflicts()]).toEqual([[], []])
  expect(contents(current).map(({ properties }) => properties)).toEqual([
    { python: '3.10', age: 1, desk: 7 },
    { python: 'none', age: 9 },
    { python: '3.10' },
  ])
})
