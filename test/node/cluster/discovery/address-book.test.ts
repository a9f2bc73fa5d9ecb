// Tests persistence and write coalescing of the address book.
import { expect, test } from 'vitest'
import { AddressBook, bookPeersMax } from '../../../../node/cluster/discovery/address-book.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { MemoryFiles } from '../../../../scenarios/testing/disk/memory-files.ts'

const entry = (peer: string): { peer: string; name: string; addresses: string[] } => ({
  peer,
  name: peer,
  addresses: [`memory/${peer}`],
})

async function read(files: MemoryFiles): Promise<AddressBook> {
  const book = new AddressBook(files, 'peers')
  await book.open()
  return book
}

/** The test completes each write manually. */
class SlowFiles extends MemoryFiles {
  readonly writes: { readonly text: string; readonly done: PromiseWithResolvers<void> }[] = []

  override async replace(path: string, text: string): Promise<void> {
    const done = Promise.withResolvers<void>()
    this.writes.push({ text, done })
    await done.promise
    await super.replace(path, text)
  }
}

test('persists entries across restarts', async () => {
  const files = new MemoryFiles()
  const book = await read(files)
  book.save([entry('a'), entry('b')])
  await book.settled()
  expect((await read(files)).entries).toEqual([entry('a'), entry('b')])
})

test('coalesces changes made during a write', async () => {
  const files = new SlowFiles()
  const book = await read(files)
  for (const names of ['a', 'ab', 'abc']) book.save([...names].map(entry))
  expect(files.writes).toHaveLength(1)
  const settled = book.settled()
  files.writes[0]!.done.resolve()
  while (files.writes.length < 2) await Promise.resolve()
  files.writes[1]!.done.resolve()
  await settled
  expect(files.writes).toHaveLength(2)
  expect((await read(files)).entries).toEqual([...'abc'].map(entry))
})

test('writes a change that follows an unchanged save', async () => {
  const files = new MemoryFiles()
  const book = await read(files)
  for (const names of ['a', 'a', 'ab']) {
    book.save([...names].map(entry))
    await book.settled()
  }
  expect((await read(files)).entries).toEqual([...'ab'].map(entry))
})

test('skips unchanged content', async () => {
  const files = new SlowFiles()
  const book = await read(files)
  book.save([entry('a')])
  files.writes[0]!.done.resolve()
  await book.settled()
  book.save([entry('a')])
  await book.settled()
  expect(files.writes).toHaveLength(1)
})

test('reports a failed write and writes the next change', async () => {
  const files = new SlowFiles()
  const failed: unknown[] = []
  const book = new AddressBook(files, 'peers', (fault) => failed.push(fault))
  await book.open()
  book.save([entry('a')])
  files.writes[0]!.done.reject(
    new Fault('file-unwritable', 'Cannot write: the disk is full', { hint: 'Wait.' }),
  )
  await book.settled()
  expect(book.entries).toEqual([entry('a')])
  expect(failed).toMatchObject([{ code: 'file-unwritable' }])
  book.save([entry('b')])
  files.writes[1]!.done.resolve()
  await book.settled()
  expect((await read(files)).entries).toEqual([entry('b')])
})

test('skips invalid entries and treats an invalid file as empty', async () => {
  const files = new MemoryFiles()
  await files.replace(
    'peers',
    JSON.stringify([entry('a'), null, { peer: 1 }, { ...entry('b'), addresses: [1, 'x'] }]),
  )
  expect((await read(files)).entries).toEqual([entry('a'), { ...entry('b'), addresses: ['x'] }])
  for (const text of ['{', '"a"', 'null']) {
    await files.replace('peers', text)
    expect((await read(files)).entries).toEqual([])
  }
})

test('truncates entries beyond the limit', async () => {
  const book = await read(new MemoryFiles())
  book.save(Array.from({ length: bookPeersMax + 1 }, (_, index) => entry(`n${index}`)))
  await book.settled()
  expect([book.entries.length, book.entries.at(-1)?.peer]).toEqual([bookPeersMax, `n${bookPeersMax - 1}`])
})
