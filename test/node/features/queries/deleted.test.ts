// Deleted entities cost a query nothing.
import { DatabaseSync } from 'node:sqlite'
import { mkdtempDisposableSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { defineEntity, startNode } from '../../../../index.ts'

const order = defineEntity('order', {
  state: () => ({ total: 0 }),
  index: ({ total }) => ({ total }),
  on: { place: ({ state }) => ++state.total, remove: (self) => self.forget() },
})

test('the indexes that queries read hold only live entities', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-queries-'))
  await using node = await startNode({ journal: folder.path, threads: 0 })
  for (let key = 0; key < 10; key++) await node.entity(order, `${key}`).ask('place')
  for (let key = 1; key < 10; key++) await node.entity(order, `${key}`).ask('remove')
  expect((await node.query(order, { timeoutMs: 60_000 })).rows).toHaveLength(1)
  await node.stop()
  const files = readdirSync(folder.path, { recursive: true, encoding: 'utf8' })
  using database = new DatabaseSync(
    join(
      folder.path,
      files.find((name) => /\.(sqlite|db)$/.test(name))!,
    ),
  )
  const sizes = database
    .prepare("select ncell from dbstat where name glob '*_live' or name glob '*_f0'")
    .all()
  expect(sizes.map(({ ncell }) => ncell)).toEqual([1, 1])
})
