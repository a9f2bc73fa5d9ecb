// Generated tables, imports, edits and lost folders, against a model in which an import applies what has changed in
// each table since that table was last imported.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { startNode } from 'troupe'
import { app } from 'troupe/graph'
import { expect, onTestFinished, test } from 'vitest'
import { folderWith } from './support.ts'

const ids = ['a', 'b', 'c']
const pairs = ids.flatMap((from) => ids.map((to) => `${from},${to}`))
const folders = ['jan', 'feb', 'feb/late']
const kinds = ['nodes', 'edges', 'payments'] as const

const steps = fc.record({
  action: fc.oneof(
    { arbitrary: fc.constantFrom('save', 'save', 'import', 'import', 'edit'), weight: 24 },
    { arbitrary: fc.constant('restart'), weight: 1 },
  ),
  kind: fc.constantFrom(...kinds),
  table: fc.nat(2),
  path: fc.constantFrom('file', 'folder', 'root'),
  rows: fc.array(fc.record({ key: fc.nat(8), value: fc.nat(2) }), { minLength: 1, maxLength: 5 }),
})

/** A value of 0 is an empty cell. The payments in `jan` have IDs, and the others are known by their values. */
function tableOf(kind: string, table: number, rows: { key: number; value: number }[]) {
  const cells = new Map<string, string>()
  for (const [index, { key, value }] of rows.entries()) {
    const payment = `${pairs[key % 4]},${value + 1}`
    const earlier = [...cells.values()].filter((each) => each === payment).length
    if (kind === 'nodes') cells.set(ids[key % 3]!, String(value || ''))
    else if (kind === 'edges') cells.set(pairs[key]!, String(value + 1))
    else cells.set(table === 0 ? String(index) : `${payment} ${earlier}`, payment)
  }
  const header =
    { nodes: `id,p${table}`, edges: 'from,to,km,type' }[kind] ?? `${table === 0 ? 'id,' : ''}from,to,amount`
  const lines = [...cells].map(([key, cell]) =>
    kind === 'payments' && table > 0 ? cell : `${key},${cell}${kind === 'edges' ? `,t${table}` : ''}`,
  )
  return { cells, text: `${header}\n${lines.join('\n')}\n` }
}

test.each([1, 2, 3, 4])('imports agree with the model, seed %i', async (seed) => {
  const data = folderWith()
  const start = () => startNode({ data, threads: 0, apps: [app] })
  let node = await start()
  onTestFinished(() => node.stop())
  const call = (command: string, input?: object) => node.apps.call<any>(`graph ${command}`, input)
  const rowsOf = async (query: object) => (await call('query', { query: { ...query, limit: 999 } })).rows
  const root = folderWith(
    Object.fromEntries(kinds.flatMap((kind) => folders.map((name) => [`${kind}/${name}/.keep`, '']))),
  )
  await call('update', { operations: ids.map((id) => ({ op: 'put', id })) })

  const saved = new Map<string, Map<string, string>>()
  const [lastImported, expected] = [new Map<string, string>(), new Map<string, string>()]
  const apply = (cell: string, value: string) => {
    const before = lastImported.get(cell) ?? ''
    lastImported.set(cell, value)
    if (value !== before && value !== '') expected.set(cell, value)
    else if (value !== before && expected.get(cell) === before) expected.delete(cell)
  }

  for (const [index, { action, kind, table, path, rows }] of fc
    .sample(steps, { seed, numRuns: 150 })
    .entries()) {
    const file = join(root, kind, folders[table]!, 'table.csv')
    if (action === 'save') {
      const { cells, text } = tableOf(kind, table, rows)
      writeFileSync(file, text)
      saved.set(file, cells)
    } else if (action === 'restart') {
      await node.stop()
      rmSync(join(data, 'apps/graph'), { recursive: true })
      node = await start()
    } else if (action === 'edit' && kind !== 'payments') {
      const { key, value } = rows[0]!
      const [id, [from, to], edited] = [
        ids[key % 3],
        pairs[key]!.split(','),
        value === 0 ? null : 100 + index,
      ]
      const edge = {
        op: edited === null ? 'unlink' : 'link',
        from,
        type: `t${table}`,
        to,
        properties: { km: edited },
      }
      await call('update', {
        operations: [kind === 'nodes' ? { op: 'put', id, properties: { [`p${table}`]: edited } } : edge],
      })
      const cell = `${kind} ${table} ${kind === 'nodes' ? id : pairs[key]}`
      if (edited === null) expected.delete(cell)
      else expected.set(cell, String(edited))
    } else if (action === 'import' && saved.has(file)) {
      const target = { file, folder: join(file, '..'), root: join(root, kind) }[path]
      expect((await call('import', { path: target, edgesAsNodes: kind === 'payments' })).problems).toEqual([])
      for (const [each, name] of folders.entries()) {
        const other = join(root, kind, name, 'table.csv')
        if (!other.startsWith(target)) continue
        for (const [key, value] of saved.get(other) ?? []) apply(`${kind} ${each} ${key}`, value)
      }
      // A cell that both sides changed is a conflict, which the user settles for the value that is shown.
      for (const { id } of await call('conflicts')) {
        const { properties } = await call('get', { id })
        await call('update', { operations: [{ op: 'put', id, properties }] })
      }
    }
    const nodes = await rowsOf({ match: [{ node: 'n', type: 'note' }], select: ['n', 'n.properties'] })
    const edges = await rowsOf({
      match: [{ from: 'a', to: 'b', as: 'e' }],
      where: [['e.km', 'exists', true]],
      select: ['a', 'b', 'e', 'e.km'],
    })
    const payments = await rowsOf({
      match: [
        { node: 'p', type: 'related' },
        { from: 'a', to: 'p' },
        { from: 'p', to: 'b' },
      ],
      select: ['a', 'b', 'p.amount'],
    })
    const found = [
      ...nodes.flatMap((row: any) =>
        Object.entries(row['n.properties']).map(
          ([name, value]) => `nodes ${name[1]} ${row.n} ${String(value)}`,
        ),
      ),
      ...edges.map((row: any) => `edges ${row.e[1]} ${row.a},${row.b} ${row['e.km']}`),
      ...payments.map((row: any) => Object.values(row).join()),
    ]
    const wanted = [...expected].map(([cell, value]) =>
      cell.startsWith('payments') ? value : `${cell} ${value}`,
    )
    expect(found.toSorted(), `step ${index}: ${action} ${kind}`).toEqual(wanted.toSorted())
  }
})
