// A link to an attachment works in the note to which it is moved.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { expect, test } from 'vitest'

test("a note borrows another note's picture, unless the name is ambiguous", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'troupe-graph-'))
  await using node = await startNode({ apps: ['graph'], data: folder.path, threads: 0 })
  const call = (name, input): Promise<any> => node.apps.call(`graph ${name}`, input)
  for (const id of ['Inbox', 'Other']) await call('put', { id, text: 'Text' })
  await call('attach', { id: 'Inbox', file: { name: 'image a1.png', text: 'one' } })
  await call('put', { id: 'Garden', text: '![[image a1.png]]' })
  const { attachments, lent } = await call('get', { id: 'Inbox' })
  expect(lent).toEqual([['image a1.png', 'Garden']])
  expect((await call('get', { id: 'Garden' })).borrowed).toEqual(Object.entries(attachments))
  await call('attach', { id: 'Other', file: { name: 'image a1.png', text: 'two' } })
  expect((await call('get', { id: 'Garden' })).borrowed).toBeUndefined()
})
