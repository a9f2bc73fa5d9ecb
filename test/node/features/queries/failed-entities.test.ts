// An entity that cannot be indexed fails only the queries that might have returned it.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { defineEntity, startNode } from 'troupe'

const contactOf = (index) =>
  defineEntity('contact', {
    state: () => ({ owner: '', city: '', name: '' }),
    index,
    on: { write: (self, next) => void (self.state = next) },
  })

test('only a field that is a plain copy rules the entity out', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-failed-'))
  const data = folder.path
  {
    const before = contactOf((state) => state)
    await using node = await startNode({ data, threads: 0, log: false })
    await node.entity(before, 'c1').ask('write', { owner: 'ada', city: 'Oslo', name: 'Lin' })
    await node.entity(before, 'c2').ask('write', { owner: 'bob', city: 'Rome', name: null })
  }
  const contact = contactOf(({ owner, city, name }) => ({
    user: owner,
    city: city.toLowerCase(),
    name: name.toLowerCase(),
  }))
  await using node = await startNode({ data, threads: 0, log: false })
  const keysOf = (where) =>
    node.query(contact, { where }).then(
      ({ rows }) => rows.map(({ key }) => key),
      ({ code }) => code,
    )
  for (let round = 0; round < 3; round++) {
    expect(await keysOf({ user: 'ada' })).toEqual(['c1'])
    expect(await keysOf({ user: { in: ['ada', 'cy'] }, name: 'lin' })).toEqual(['c1'])
    for (const where of [{}, { user: 'bob' }, { user: { gt: 'ada' } }, { name: 'lin' }, { city: 'oslo' }])
      expect([where, await keysOf(where)]).toEqual([where, 'index-incomplete'])
  }
  await node.entity(contact, 'c2').ask('write', { owner: 'ada', city: 'Rome', name: 'Bo' })
  expect(await keysOf({ user: 'ada' })).toEqual(['c1', 'c2'])
})
