// An uncontested edit stays in its file, and only what conflicts is a conflict.
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { edit, linkedPair, move, read, write } from './linked.ts'
import { deliver, filesIn, folderWith, open } from './support.ts'
import { hasTools, run } from './tools.ts'

const notes = (count: number, text: string) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`n${index}.md`, `${text} ${index}\n`]))

test.skipIf(!hasTools)(
  'a search and replace, and one note from a backup, are edits without a pause',
  async () => {
    const files = { ...notes(14, 'Text'), ...notes(3, 'Meier') }
    const { left, converge } = await linkedPair(files)
    const backup = folderWith()
    run(left, 'cp', '-p', 'n0.md', backup)
    run(left, 'sed', '-i', 's/Meier/Meyer/', ...Object.keys(files))
    const replaced = { ...files, ...notes(3, 'Meyer') }
    expect(await converge()).toEqual(replaced)
    run(left, 'cp', '-p', join(backup, 'n0.md'), '.')
    expect(await converge()).toEqual({ ...replaced, ...notes(1, 'Meier') })
  },
)

test.skipIf(!hasTools).each(['accept', 'restore'] as const)(
  'an old backup changes nothing until the choice %s',
  async (choice) => {
    const old = notes(12, 'Old')
    const { a, left, right, converge } = await linkedPair(old)
    const backup = folderWith()
    run(left, 'rsync', '-a', './', backup)
    for (const [file, text] of Object.entries({ ...notes(4, 'Newer'), 'z.md': 'z' })) write(right, file, text)
    const newer = await converge()
    const { version } = a.graph
    run(left, 'rsync', '-a', '--delete', `${backup}/`, './')
    expect((await a.folder.sync()).pending).toEqual([
      ...Object.keys(notes(4, '')).map((file) => ({ file, change: 'revert' })),
      { file: 'z.md', change: 'delete' },
    ])
    expect([a.graph.version, filesIn(left)]).toEqual([version, old])
    await a.folder.sync(choice)
    expect(await converge()).toEqual(choice === 'accept' ? old : newer)
  },
)

test.each(['accept', 'restore'] as const)(
  'a note that is renamed during a pause keeps its edits when its name is reused, after %s',
  async (choice) => {
    const meeting = (title: string) => `${title}\n\nAgenda\n\nDecisions\n`
    const { a, left, right, converge } = await linkedPair({ 'old.md': 'Old\n', 'meeting.md': meeting('May') })
    const backup = folderWith(filesIn(left))
    write(left, 'old.md', 'Newer\n')
    await converge()
    fs.rmSync(left, { recursive: true })
    fs.cpSync(backup, left, { recursive: true })
    expect((await a.folder.sync()).pending).toEqual([{ file: 'old.md', change: 'revert' }])

    edit(right, 'meeting.md', 'Decisions\n', 'Decisions\nHire\n')
    move(left, 'meeting.md', 'may.md')
    write(left, 'meeting.md', meeting('June'))
    await a.folder.sync(choice)
    expect(await converge()).toEqual({
      'old.md': choice === 'accept' ? 'Old\n' : 'Newer\n',
      'may.md': `${meeting('May')}Hire\n`,
      'meeting.md': meeting('June'),
    })
  },
)

test('new notes with one name merge if one is empty or both began alike', async () => {
  const { a, b, left, right, converge } = await linkedPair({})
  const written = notes(6, 'Written')
  for (const [file, text] of Object.entries(written)) {
    write(left, file, text)
    write(right, file, '')
  }
  const day = (hour: number, work = '', home = '') =>
    `---\nupdated: 2026-03-10T${hour}:00\n---\n## Work\n${work}\n## Home\n${home}`
  write(left, 'day.md', day(10))
  write(right, 'day.md', day(11))
  write(left, 'photo.jpg', '\0pixels')
  write(right, 'photo.jpg.md', 'In May')
  for (const root of [left, right]) write(root, 'blank.md', '')
  const scan = () => Promise.all([a.folder.sync(), b.folder.sync()])
  await scan()
  write(left, 'blank.md', 'one\n')
  write(right, 'blank.md', 'one\ntwo\n')
  edit(left, 'day.md', 'Work\n', 'Work\n- invoice\n')
  edit(right, 'day.md', 'Home\n', 'Home\n- buy milk\n')
  await scan()
  // One device merges the notes while the other goes on writing.
  deliver(b, a)
  edit(right, 'day.md', 'milk', 'tea')
  expect(await converge()).toEqual({
    ...written,
    'blank.md': 'one\ntwo\n',
    'day.md': day(11, '- invoice\n', '- buy tea\n'),
    'photo.jpg': '\0pixels',
    'photo.jpg.md': 'In May',
  })
  expect(b.graph.get('photo.jpg').type).toBe('file')
})

test('a rename keeps the inode, mode and time, also in a swap and when a file becomes a folder', async () => {
  const renames = { 'old/a.md': 'new/a.md', 'x.md': 'y.md', 'y.md': 'x.md', f: 'f/f', 'g/g': 'g' }
  const { left, right, converge } = await linkedPair(
    Object.fromEntries(Object.keys(renames).map((file) => [file, `I am ${file}`])),
  )
  fs.chmodSync(join(right, 'old'), 0o700)
  fs.chmodSync(join(right, 'old/a.md'), 0o600)
  const identify = (file: string) => {
    const { ino, mode, mtimeMs, birthtimeMs } = fs.statSync(join(right, file))
    return { ino, mode, mtimeMs, birthtimeMs, text: read(right, file) }
  }
  const [before, { mode }] = [Object.keys(renames).map(identify), fs.statSync(join(right, 'old'))]
  Object.keys(renames).forEach((file, index) => move(left, file, `.${index}`))
  fs.rmdirSync(join(left, 'g'))
  Object.values(renames).forEach((file, index) => move(left, `.${index}`, file))
  await converge()
  expect(Object.values(renames).map(identify)).toEqual(before)
  expect(fs.statSync(join(right, 'new')).mode).toBe(mode)
})

test.skipIf(process.platform === 'win32')(
  'a name that Windows forbids is reported there, and its note is never deleted',
  async () => {
    const { a, b, left, right } = await linkedPair({ 'Plan.md': 'plan', 'Keep.md': 'keep' })
    const names = ['Why?.md', '10:30.md', 'say "a".md', 'con.md', 'dot./a.md', 'a\\b.md']
    for (const name of names) write(left, name, name)
    move(left, 'Plan.md', 'Plan?.md')
    await a.folder.sync()
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
    onTestFinished(() => platform.mockRestore())
    deliver(a, b)
    const { problems } = await b.folder.sync()
    expect(problems.map(({ file }) => file).toSorted()).toEqual([...names, 'Plan?.md'].toSorted())
    for (const { problem } of problems) expect(problem).toMatch(/Windows forbids .*; rename it/)
    expect(filesIn(right)).toEqual({ 'Plan.md': 'plan', 'Keep.md': 'keep' })
    fs.rmSync(join(right, 'Plan.md'))
    await b.folder.sync('accept')
    expect(b.graph.index.size).toBe(names.length + 2)
  },
)

test('a folder is written where the creation time follows every change', async () => {
  Object.defineProperty(fs.Stats.prototype, 'birthtimeMs', {
    configurable: true,
    get() {
      return this.ctimeMs
    },
    set() {},
  })
  onTestFinished(() => void Reflect.deleteProperty(fs.Stats.prototype, 'birthtimeMs'))
  const [root, device] = [folderWith({ 'a.md': 'a' }), await open()]
  await device.folder.add(root)
  device.put('b', 'b')
  expect(await device.folder.sync()).toMatchObject({ pausedBecause: undefined, problems: [] })
  expect(filesIn(root)).toEqual({ 'a.md': 'a', 'b.md': 'b' })
})

test.skipIf(process.platform !== 'linux')(
  'where names ignore case, a folder is respelled, but never merged with another',
  async () => {
    const { a, b, left, right, converge } = await linkedPair({
      'Work/a.md': 'a',
      'Work/b.md': 'b',
      'c.md': 'c',
    })
    const actual = (path: string): string => {
      if (!path.startsWith(`${right}/`)) return path
      const [parent, name] = [actual(dirname(path)), basename(path)]
      const names = fs.existsSync(parent) ? fs.readdirSync(parent) : []
      return join(parent, names.find((each) => each.toLowerCase() === name.toLowerCase()) ?? name)
    }
    const { lstatSync } = fs
    vi.spyOn(fs, 'lstatSync').mockImplementation((path, options) => lstatSync(actual(String(path)), options))
    vi.spyOn(fs.realpathSync, 'native').mockImplementation((path) => actual(String(path)))
    syncBuiltinESMExports()
    onTestFinished(() => {
      vi.restoreAllMocks()
      syncBuiltinESMExports()
    })
    move(left, 'Work', 'work')
    move(left, 'c.md', 'C.md')
    expect(await converge()).toEqual({ 'work/a.md': 'a', 'work/b.md': 'b', 'C.md': 'c' })
    a.put('WORK/d', 'd')
    deliver(a, b)
    expect((await b.folder.sync()).problems).toEqual([
      { file: 'WORK/d.md', problem: expect.stringContaining('WORK beside work') },
    ])
  },
)

test.skipIf(!hasTools).each([
  ['cp', 1],
  ['rsync', 2],
])('a backup that %s -a restores pauses, although it reverts only %i of the files', async (tool, count) => {
  const { a, left, right, converge } = await linkedPair(notes(12, 'Old'))
  const backup = folderWith()
  run(left, 'cp', '-a', '.', backup)
  for (const [file, text] of Object.entries(notes(count, 'Newer'))) write(right, file, text)
  const newer = await converge()
  run(left, tool, '-a', `${backup}/.`, '.')
  expect((await a.folder.sync()).pending).toHaveLength(count)
  await a.folder.sync('restore')
  expect(await converge()).toEqual(newer)
})

test.skipIf(!hasTools)(
  'an edit follows a rename with sed -i and reuse of the name, but not a copy',
  async () => {
    const [plan, soup] = [
      'Meier will paint the fence and both doors in May\n',
      'Meier roasts six tomatoes with garlic, salt and oil\n',
    ]
    const { left, right, converge } = await linkedPair({ 'plan.md': plan, 'soup.md': soup })
    move(left, 'plan.md', 'archive.md')
    write(left, 'plan.md', 'Nothing yet\n')
    run(left, 'cp', 'soup.md', 'copy.md')
    run(left, 'sed', '-i', 's/Meier/Meyer/', 'archive.md', 'soup.md')
    for (const file of ['plan.md', 'soup.md']) edit(right, file, '\n', '\nDone\n')
    expect(await converge()).toEqual({
      'archive.md': `${plan.replace('Meier', 'Meyer')}Done\n`,
      'plan.md': 'Nothing yet\n',
      'soup.md': `${soup.replace('Meier', 'Meyer')}Done\n`,
      'copy.md': soup,
    })
  },
)
