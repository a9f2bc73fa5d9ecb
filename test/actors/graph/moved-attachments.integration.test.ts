// A link to a picture works in the note to which it is moved, whatever happens to the first note.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { expect, onTestFinished, test } from 'vitest'
import { linkedPair } from './linked.ts'
import { folderWith } from './support.ts'

const name = 'image a1.png'

async function notes(linked = false) {
  const node = await startNode({ apps: ['graph'], data: folderWith(), threads: 0 })
  onTestFinished(() => node.stop())
  const call = (command, input): Promise<any> => node.apps.call(`graph ${command}`, input)
  for (const id of ['day/Inbox', 'Other']) await call('put', { id, text: 'Text' })
  const { hash } = await call('attach', { id: 'day/Inbox', file: { name, text: 'one' }, linked })
  await call('put', { id: 'Garden', text: `![[${name}]]` })
  async function shown() {
    const { borrowed, targets } = await call('get', { id: 'Garden' })
    const file = targets[0] ? (await call('get', { id: targets[0][1] })).attachments[name] : borrowed?.[0][1]
    return file?.hash
  }
  const ids = async () => (await call('list', {})).map(({ id }) => id).toSorted()
  return { call, hash, shown, ids }
}

test("a note borrows another note's attachment, unless the name is ambiguous", async () => {
  const { call, hash, shown } = await notes()
  expect((await call('get', { id: 'day/Inbox' })).lent).toEqual([[name, 'Garden']])
  expect(await shown()).toBe(hash)
  await call('attach', { id: 'Other', file: { name, text: 'two' } })
  expect(await shown()).toBeUndefined()
})

const deletion = { op: 'delete', id: 'day/Inbox' }
test.for([
  [true, deletion],
  [false, deletion],
  [false, { op: 'put', id: 'day/Inbox', attachments: { [name]: null } }],
] as const)('a moved picture outlasts its first note (linked: %s, %j)', async ([linked, operation]) => {
  const { call, hash, shown, ids } = await notes(linked)
  const before = await ids()
  expect(before.includes(`day/${name}`)).toBe(linked)
  const { version } = await call('update', { operations: [operation] })
  expect(await shown()).toBe(hash)
  await call('undo', { version })
  expect([await shown(), await ids()]).toEqual([hash, before])
  await call('update', { operations: [operation] })
  expect(await shown()).toBe(hash)
  await call('delete', { id: `day/${name}` })
  expect(await shown()).toBeUndefined()
})

test('an attachment goes with the last note that shows it', async () => {
  const { call, ids } = await notes()
  await call('update', { operations: [deletion, { op: 'delete', id: 'Garden' }] })
  expect(await ids()).toEqual(['Other'])
})

test.for([true, false])("a moved picture outlasts its note's file (synced before: %s)", async (isSynced) => {
  const { a, b, left, converge } = await linkedPair({ 'Inbox.md': 'Text', 'Garden.md': `![[${name}]]` })
  const picture = a.graph.storeFile(Buffer.from([0, 1, 2]))
  a.graph.update([{ op: 'put', id: 'Inbox', attachments: { [name]: picture } }])
  if (isSynced) await converge()
  rmSync(join(left, 'Inbox.md'))
  expect(Object.keys(await converge())).toEqual(expect.arrayContaining(['Garden.md', name]))
  expect(b.graph.edges({ from: 'Garden' })).toMatchObject([{ to: name }])
  expect(b.graph.get(name).attachments).toEqual({ [name]: picture })
})
