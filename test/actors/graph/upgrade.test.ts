// Graphs and linked folders of release 0.2.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { edit, move } from './linked.ts'
import { deliver, filesIn, folderWith, open } from './support.ts'

test('opens with its history and IDs, and merges its edits with later ones', async () => {
  const packed = brotliDecompressSync(readFileSync(join(import.meta.dirname, 'fixtures/format-2.json.br')))
  const files: [string, string][] = JSON.parse(packed.toString())
  const root = folderWith(Object.fromEntries(files.map(([file, hex]) => [file, Buffer.from(hex, 'hex')])))
  const [a, b] = [await open('a', { folder: join(root, 'a') }), await open('b', { folder: join(root, 'b') })]
  const [left, right] = [join(root, 'a-vault'), join(root, 'b-vault')]
  expect(Array.from(a.graph.index.nodes(), ({ id }) => id)).toEqual([
    'New',
    'Wine',
    'a.canvas',
    'a.pdf',
    'a.png',
  ])
  expect(a.graph.history('Wine').map(({ version }) => a.graph.get('Wine', version).properties)).toEqual([
    { year: 2020, score: 1 },
    { year: 2020 },
  ])
  expect([a.graph.history('Old').length, a.graph.index.deleted({})]).toEqual([2, []])
  edit(left, 'Wine.md', 'one', 'first')
  await a.folder.add(left)
  move(left, 'Wine.md', 'Red.md')
  move(left, 'a.canvas', 'b.canvas')
  for (let round = 0; round < 3; round++) {
    await Promise.all([a.folder.add(left), b.folder.add(right)])
    deliver(a, b)
    deliver(b, a)
  }
  for (const vault of [left, right])
    expect(filesIn(vault)).toEqual({
      'Red.md': '---\r\nyear: 2020 # dry\r\nscore: 1\r\n---\r\nfirst\r\n\r\ntwo\r\nthree\r\n',
      'New.md': 'moved',
      'b.canvas': '[1]',
      'a.png': '\0',
      'a.pdf': '%PDF',
    })
  expect([b.graph.get('a.pdf').text, a.warnings, b.warnings]).toEqual(['Signed', [], []])
})
