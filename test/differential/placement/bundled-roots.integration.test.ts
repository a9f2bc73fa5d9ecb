import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { shop } from '../../../scenarios/demo/shop.ts'

const families = [
  'academy',
  'agents',
  'gateway',
  'governance',
  'graph',
  'healing',
  'identity',
  'ledger',
  'pipelines',
]
const files = [...families.map((name) => `actors/${name}/index.ts`), 'scenarios/demo/app-entry.ts']

test('each root of the bundled apps and of the demo moves, unless its definition says otherwise', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-roots-'))
  const load = files.map((file) => join(import.meta.dirname, '../../..', file))
  await using node = await startNode({
    load,
    threads: 1,
    journal: folder.path,
    strict: true,
  })
  await node.spawn(shop, 'shop')
  const outcomes = {}
  for (const { top } of Array.from(node.coordinator.directory.homes.entries())) {
    if (node.entityManager.register.find(top) !== undefined) continue
    const move = (thread) => node.move(node.lookup(top), { thread, deadlineMs: 60_000 })
    outcomes[top] = await move(0)
      .then(() => move(1))
      .then(
        () => 'moved',
        (fault) => fault.message,
      )
  }
  expect(outcomes).toMatchObject({ shop: 'moved' })
  expect(Object.values(outcomes).filter((text) => !/^moved$|which does not move$/.test(text))).toEqual([])
})
