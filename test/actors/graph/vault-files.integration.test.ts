// A file keeps its identity, its bytes and every version that could not be merged.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { renameNode } from '../../../actors/graph/files/rename.ts'
import { edit, linkedPair, move, read, write } from './linked.ts'
import { filesIn, folderWith, open, trio } from './support.ts'

const versionsOf = (files: Record<string, string>, name: string) =>
  Object.entries(files)
    .flatMap(([file, text]) => (file.replace(/ \(conflict \w+\)/, '') === name ? text : []))
    .toSorted()

test('merges any text file, and keeps both versions where that fails', async () => {
  const merging = {
    'list.md': [
      '---\nl:\n  - a\n  - b\n---\n',
      '---\nl:\n  - b\n---\n',
      '---\nl:\n  - a\n  - b\n  - c\n---\n',
      '---\nl:\n  - b\n  - c\n---\n',
    ],
    'a.canvas': ['[\n1,\n2,\n3\n]', '[\n0,\n1,\n2,\n3\n]', '[\n1,\n2,\n3,\n4\n]', '[\n0,\n1,\n2,\n3,\n4\n]'],
    'a.csv': ['a\r\nb\r\n', 'A\r\nb\r\n', 'a\r\nB\r\n', 'A\r\nB\r\n'],
  }
  const contested = {
    'dose.md': ['---\nmg: 10\n---\n', '---\nmg: 15\n---\n', '---\nmg: 20\n---\n'],
    'key.md': ['---\na: 1\n---\n', '---\na: 1\nb: 2\n---\n', '---\nb: 3\na: 1\n---\n'],
    'comma.json': ['[\n]\n', '[\n1\n]\n', '[\n2\n]\n'],
    'key.json': ['{\n"a":1,\n"z":0}', '{\n"a":1,\n"b":2,\n"z":0}', '{\n"b":3,\n"a":1,\n"z":0}'],
    'a.png': ['\0a', '\0b', '\0c'],
    'mixed.dat': ['a', '\0b', 'c'],
  }
  const all = Object.entries({ ...merging, ...contested })
  const { a, left, right, converge } = await linkedPair(
    Object.fromEntries(all.map(([file, [base]]) => [file, base!])),
  )
  a.put('made', '', { properties: { n: 1 } })
  await converge()
  for (const [file, [, ours, theirs]] of all) {
    write(left, file, ours!)
    write(right, file, theirs!)
  }
  a.put('made', '', { properties: { n: 2 } })
  edit(right, 'made.md', '1', '3')
  const files = await converge()
  for (const [file, texts] of all)
    expect(versionsOf(files, file)).toEqual(texts.slice(file in merging ? 3 : 1))
  expect(versionsOf(files, 'made.md')).toEqual(['---\nn: 2\n---\n', '---\nn: 3\n---\n'])
  expect(a.folder.status?.warnings).toHaveLength(7)
})

test('edits and history follow files that swap their names, and a stale save follows a rename', async () => {
  const { a, left, right, converge } = await linkedPair({ 'x.md': 'one\n', 'y.md': 'two\n' })
  move(left, 'x.md', 't.md')
  move(left, 'y.md', 'x.md')
  move(left, 't.md', 'y.md')
  write(right, 'x.md', 'one\nmore\n')
  expect(await converge()).toEqual({ 'y.md': 'one\nmore\n', 'x.md': 'two\n' })
  expect(a.graph.history('y').map(({ version }) => a.graph.get('y', version).text)).toEqual([
    'one\nmore\n',
    'one\n',
    'one\n',
  ])
  const base = a.graph.get('x').version
  const { version } = renameNode(a.graph, 'x', 'z')
  a.put('x', 'another\n')
  a.put('x', 'two\nlate\n', { base })
  expect(await converge()).toMatchObject({ 'x.md': 'another\n', 'z.md': 'two\nlate\n' })
  a.graph.update([{ op: 'delete', id: 'x' }])
  a.graph.undo(version)
  expect(await converge()).toEqual({ 'y.md': 'one\nmore\n', 'x.md': 'two\nlate\n' })
})

test.each([true, false])(
  'a copy over the same folder reverts nothing (times kept: %s), but an undo in an editor counts',
  async (preserveTimestamps) => {
    const { a, left, right, converge } = await linkedPair({ 'a.md': 'a\n', 'b.md': 'b\n', 'c.md': 'c\n' })
    const backup = folderWith()
    fs.cpSync(left, backup, { recursive: true, preserveTimestamps })
    write(right, 'a.md', 'a\nwork\n')
    move(right, 'b.md', 'moved.md')
    const expected = await converge()
    fs.cpSync(backup, left, { recursive: true, preserveTimestamps })
    expect((await a.folder.sync()).pausedBecause).toBe('2 of its files have returned to earlier contents')
    await a.folder.sync('restore')
    expect(await converge()).toEqual(expected)
    write(left, 'a.md', 'a\n')
    expect(await converge()).toEqual({ ...expected, 'a.md': 'a\n' })
  },
)

test('a mistyped choice for missing files deletes nothing', async () => {
  const { a, left, converge } = await linkedPair({ 'a.md': 'a' })
  fs.rmSync(join(left, 'a.md'))
  await expect(a.folder.sync({ missing: 'restore' } as never)).rejects.toMatchObject({
    code: 'argument-invalid',
  })
  await a.folder.sync('restore')
  expect(await converge()).toEqual({ 'a.md': 'a' })
})

test('keeps a PDF with a remark and the times of files, and writes an attached photo', async () => {
  const { a, b, left, right, converge } = await linkedPair({ 'trip/Day.md': 'day' })
  const time = new Date('2020-02-03T04:05:06Z')
  write(left, 'a.pdf', '%PDF')
  fs.utimesSync(join(left, 'a.pdf'), time, time)
  await converge()
  a.put('a.pdf', 'Signed', { tags: ['legal'] })
  b.put('trip/Day', undefined, { attachments: { 'sea.jpg': b.graph.storeFile(Buffer.from('\0sea')) } })
  expect(await converge()).toEqual({ 'a.pdf': '%PDF', 'trip/Day.md': 'day', 'trip/sea.jpg': '\0sea' })
  expect([fs.statSync(join(right, 'a.pdf')).mtime, b.graph.get('a.pdf').text]).toEqual([time, 'Signed'])
  b.graph.update([
    { op: 'delete', id: 'trip/sea.jpg' },
    { op: 'put', id: 'trip/Day', text: 'night' },
  ])
  expect(await converge()).toEqual({ 'a.pdf': '%PDF', 'trip/Day.md': 'night' })
  const [exported, again, copy] = [folderWith(), folderWith(), await open()]
  await b.export(exported)
  expect((await copy.import(exported)).problems).toEqual([])
  await copy.export(again)
  expect([read(exported, 'a.pdf'), filesIn(again), copy.graph.get('a.pdf').text]).toEqual([
    '%PDF',
    filesIn(exported),
    'Signed',
  ])
})

test('a rename updates canvases, nested properties, footnotes and reference links', async () => {
  const filesFor = (name: string) => ({
    [`${name}.md`]: 'x',
    'a.canvas': `{"nodes":[\n\t{"file":"${name}.md"},\n\t{"text":"see\\n[[${name}]]"}, {"file":"Older.md"}]}`,
    'b.md': `---\nsee:\n  also: "[[${name}]]"\n---\n`,
    'd.md': `[a] [b] [c]( ${name}.md ) [d](\t<${name}.md>)\n\n[a]:\t${name}.md\t"T"\t\n[b]:\t\n\t<${name}.md>\n\n\t[code]:\tOld.md\n`,
    'e.md': `[only]:\t${name}.md\n`,
    'c.md': `[^1]: [[${name}]]\n\n[unused]:  ${name}.md "Title"\n\n%%[[${name}]]%%\n`,
  })
  const { a, converge } = await linkedPair(filesFor('Old'))
  renameNode(a.graph, 'Old', 'New')
  expect(await converge()).toEqual(filesFor('New'))
})

test('a copy that was linked before pairing adds no duplicates', async () => {
  const {
    devices: [a, b],
    settle,
  } = await trio()
  const [left, right] = [folderWith(), folderWith({ 'a.md': 'old', 'b.md': 'same' })]
  for (const [id, text] of [
    ['a', 'old'],
    ['a', 'new'],
    ['b', 'same'],
  ])
    a.put(id!, text)
  for (let round = 0; round < 3; round++) {
    await Promise.all([a.folder.add(left), b.folder.add(right)])
    settle()
  }
  for (const root of [left, right]) expect(filesIn(root)).toEqual({ 'a.md': 'new', 'b.md': 'same' })
})

test('ignored paths are neither read, written nor deleted', async () => {
  const root = folderWith({ 'a.md': 'a', 'Private/known.md': 'known' })
  const first = await open()
  await first.folder.add(root)
  await first.close()
  write(root, 'deep/film.mp4', 'film')
  write(root, 'Private/known.md', 'edited')
  const second = await open('laptop', { folder: first.dataFolder, ignore: ['/Private/', '*.mp4'] })
  second.put('Private/new', 'new')
  expect(await second.folder.sync()).toMatchObject({ problems: [], skipped: ['Private', 'deep/film.mp4'] })
  expect(Array.from(second.graph.index.nodes(), ({ text }) => text)).toEqual(['known', 'new', 'a'])
  expect(fs.readdirSync(join(root, 'Private'))).toEqual(['known.md'])
  await second.close()
  const third = await open('laptop', { folder: first.dataFolder })
  await third.folder.sync()
  expect([third.graph.get('Private/known').text, read(root, 'Private/new.md')]).toEqual(['edited', 'new'])
})

test('an edit during a pause stays in its file when the graph is kept', async () => {
  const { a, left, right, converge } = await linkedPair({ 'a.md': 'a\n', 'b.md': 'b\n', 'c.md': 'c\n' })
  const backup = folderWith()
  fs.cpSync(left, backup, { recursive: true })
  for (const file of ['a.md', 'b.md']) write(right, file, `work on ${file}\n`)
  const expected = await converge()
  fs.cpSync(backup, left, { recursive: true })
  expect((await a.folder.sync()).pending).toHaveLength(2)
  write(left, 'c.md', 'rewritten\n')
  // The file system's clock may be a few milliseconds behind.
  fs.utimesSync(join(left, 'c.md'), new Date(), new Date(Date.now() + 1))
  await a.folder.sync('restore')
  expect(await converge()).toEqual({ ...expected, 'c.md': 'rewritten\n' })
})

test("another device's edit does not follow a backup copy with a prefix", async () => {
  const text = 'teh first line of this long note\n\nand then its second part follows here\n'
  const { left, right, converge } = await linkedPair({ 'a.md': text })
  move(left, 'a.md', 'old_a.md')
  write(left, 'a.md', text.replace('teh', 'the'))
  write(right, 'a.md', `${text}more\n`)
  expect(await converge()).toEqual({ 'a.md': `${text.replace('teh', 'the')}more\n`, 'old_a.md': text })
})
