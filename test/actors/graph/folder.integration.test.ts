// Linked folders, judged by the files that they end with.
import * as fs from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { renameNode } from '../../../actors/graph/files/rename.ts'
import { DeviceProcess } from '../../../scenarios/stories/graph-sync/device-process.ts'
import { edit, linkedPair, move, read, write } from './linked.ts'
import {
  deliver,
  eventually,
  fault,
  filesContaining,
  filesIn,
  folderWith,
  open,
  trio,
  vault,
} from './support.ts'

const seed = Number(process.env['TEST_SEED'] ?? 1)

function generatedVault(count: number) {
  const matter = fc.constantFrom(
    '',
    '---\n# comment\ntags: [a,  b]\nempty:\nwhen: {{date}}\nzip: 0123\n---\n',
    '---\nbroken: [\n---\n',
    '\ufeff---\ntitle: "Quoted"\n---\n\n',
    'alias:: x\n\n',
  )
  const note = fc.tuple(matter, fc.string({ unit: 'grapheme' }), fc.constantFrom('\n', '\r\n'))
  const notes = fc.sample(note, { seed, numRuns: count }).map(([head, words, ending], index) => {
    const text = `${head}first ${index}\n\n${words.replace(/\p{Cc}/gu, '')}\n\nlast ${index}\n`
    return [`d${index % 5}/n${index}.md`, text.replaceAll('\n', ending)]
  })
  const blobs = fc
    .sample(fc.uint8Array(), { seed, numRuns: 5 })
    .map((bytes, index) => [`f${index}.bin`, bytes])
  const names = [
    'Case.md',
    'case.md',
    'caf\u00e9.md',
    'cafe\u0301.md',
    'two.md',
    'two.markdown',
    'two',
    'Why?.md',
  ]
  return {
    ...vault,
    ...Object.fromEntries([...notes, ...blobs, ...names.map((name) => [name, `I am ${encodeURI(name)}`])]),
    'binary.md': Buffer.from([1, 0, 2]),
    'table.csv': 'id,x\n1,2\n',
    'large.pdf': Buffer.alloc(2_500_000, 'abc'),
  }
}

test('a vault reaches a second process byte for byte, through offline edits, renames and kill -9', async () => {
  const [data, left, right] = [folderWith(), folderWith(generatedVault(150)), folderWith()]
  const original = filesIn(left)
  const expected = folderWith(generatedVault(150))
  const [a, b] = [new DeviceProcess('a', data), new DeviceProcess('b', data)]
  onTestFinished(async () => void (await Promise.all([a.kill(), b.kill()])))
  await Promise.all([a.start(), b.start()])
  await b.call('pair', { code: (await a.call<{ code: string }>('invite')).code })
  await b.call('folder add', { path: right })
  const adding = a.call('folder add', { path: left }).catch(() => {})
  await eventually(() => fs.readdirSync(right).length).toBeGreaterThan(0)
  await Promise.all([a.kill(), b.kill(), adding])
  await Promise.all([a.start(), b.start()])
  await eventually(() => filesIn(right)).toEqual(original)
  expect(filesIn(left)).toEqual(original)

  await Promise.all([a.kill(), b.kill()])
  const both = (root: string, change: (root: string) => void) => [root, expected].forEach(change)
  for (let index = 0; index < 20; index++) {
    const file = `d${index % 5}/n${index}.md`
    both(left, (root) => edit(root, file, 'first', 'left'))
    both(right, (root) => edit(root, file, 'last', 'right'))
  }
  both(right, (root) => write(root, 'f1.bin', 'replaced'))
  both(left, (root) => move(root, 'f1.bin', 'files/moved.bin'))
  both(left, (root) => move(root, 'd0', 'archive/2025'))
  both(right, (root) => move(root, 'd1/n1.md', 'Renamed.md'))
  both(right, (root) => fs.rmSync(join(root, 'd2/n52.md')))
  both(left, (root) => write(root, 'New.md', 'new'))
  await Promise.all([a.start(), b.start()])
  for (const root of [left, right]) await eventually(() => filesIn(root)).toEqual(filesIn(expected))
  expect(await a.call('folder status')).toMatchObject({
    problems: [],
    conflicts: [],
    skipped: ['.obsidian'],
  })

  write(left, '.New.md.tmp', 'saved atomically')
  move(left, '.New.md.tmp', 'New.md')
  await eventually(() => read(right, 'New.md')).toBe('saved atomically')
})

test('keeps both sides of overlapping edits, comments in front matter, and an edit of a deleted file', async () => {
  const { a, left, right, converge } = await linkedPair({
    'Dose.md': 'Take 10 mg\n',
    'Wine.md': '---\r\nscore: 1\r\n\r\nyear: 2020\r\n---\r\nDry\r\n',
    'Kept.md': 'kept\n',
    'Gone.md': 'gone\n',
  })
  edit(left, 'Dose.md', '10', '20')
  edit(right, 'Dose.md', '10', '15')
  edit(left, 'Wine.md', 'score: 1', 'score: 1 # of 5')
  edit(right, 'Wine.md', '2020\r\n---\r\nDry', '2021\r\n---\r\nSweet')
  for (const file of ['Kept.md', 'Gone.md']) fs.rmSync(join(left, file))
  edit(right, 'Kept.md', 'kept', 'edited')
  expect(await converge()).toEqual({
    'Dose.md': expect.stringMatching(/^<{7} conflict\nTake (20|15) mg\n={7} or\nTake (20|15) mg\n>{7}/),
    'Wine.md': '---\r\nscore: 1 # of 5\r\n\r\nyear: 2021\r\n---\r\nSweet\r\n',
    'Kept.md': 'edited\n',
  })
  write(right, 'Dose.md', 'Take 15 mg\n')
  const [deleted] = a.graph.index.deleted({})
  a.graph.restore(deleted!.id, deleted!.version)
  expect(await converge()).toMatchObject({ 'Dose.md': 'Take 15 mg\n', 'Gone.md': 'gone\n' })
  expect(a.graph.conflicts()).toEqual([])
  const { version } = a.graph
  await converge()
  expect(a.graph.version).toBe(version)
})

test('renames a note with its file and the links to it, except in code', async () => {
  const { a, converge } = await linkedPair({
    'a/Old.md': '---\naliases: [Other]\n---\n[up](../Home.md)\n',
    'Home.md':
      '---\nsee: "[[Old]]"\n---\n[[old#H|x]] ![[a/Old]] [[Other]] [y](a/Old.md#H) `[[Old]]` [[Older]]\n',
  })
  renameNode(a.graph, 'a/Old', 'b/c/New name')
  expect(await converge()).toEqual({
    'b/c/New name.md': '---\naliases: [Other]\n---\n[up](../../Home.md)\n',
    'Home.md':
      '---\nsee: "[[New name]]"\n---\n[[New name#H|x]] ![[b/c/New name]] [[Other]] [y](b/c/New%20name.md#H) `[[Old]]` [[Older]]\n',
  })
  expect(() => renameNode(a.graph, 'Home', 'b/c/New name')).toThrow(fault('version-conflict'))
})

test('an empty or missing folder pauses and deletes nothing', async () => {
  const device = await open()
  const files = { 'a.md': 'one', 'sub/b.md': 'two' }
  const root = join(folderWith(), 'vault')
  fs.renameSync(folderWith(files), root)
  await device.folder.add(root)
  fs.renameSync(root, `${root}-away`)
  expect((await device.folder.sync()).pausedBecause).toBe('the folder is missing')
  fs.mkdirSync(root)
  device.put('c', 'three')
  expect((await device.folder.sync()).pausedBecause).toBe('2 of its 2 files have disappeared')
  expect([device.graph.index.size, fs.readdirSync(root)]).toEqual([3, []])
  expect((await device.folder.sync('restore')).pausedBecause).toBeUndefined()
  expect(filesIn(root)).toEqual({ ...files, 'c.md': 'three' })
  for (const name of fs.readdirSync(root)) fs.rmSync(join(root, name), { recursive: true })
  await device.folder.sync('delete')
  expect(device.graph.index.size).toBe(0)
})

test('a disk that disappears while notes arrive loses none of them', async () => {
  const device = await open()
  const root = join(folderWith(), 'vault')
  const old = Object.fromEntries(Array.from({ length: 120 }, (_, index) => [`o${index}.md`, `old ${index}`]))
  fs.renameSync(folderWith(old), root)
  await device.folder.add(root)
  for (let index = 0; index < 100; index++) device.put(`n${index}`, `new ${index}`)
  while (!fs.existsSync(join(root, 'n0.md'))) await new Promise(setImmediate)
  fs.renameSync(root, `${root}-away`)
  fs.mkdirSync(root)
  expect((await device.folder.sync()).pausedBecause).toMatch(/disappeared/)
  expect(fs.readdirSync(root)).toEqual([])
  fs.renameSync(`${root}-away`, root)
  expect(await device.folder.sync()).toMatchObject({ pausedBecause: undefined, problems: [], files: 220 })
  expect([device.graph.index.size, Object.keys(filesIn(root)).length]).toEqual([220, 220])
})

test('an edit never lands in another note from the same template, and aliases add up', async () => {
  const form = (name: string) => `# ${name}\n\n## Medication\nNone recorded so far.\n\n## Allergies\n`
  const { left, right, converge } = await linkedPair({
    'Al.md': form('Al'),
    'x.md': '---\naliases: [x]\n---\n',
  })
  write(left, 'Bo.md', form('Bo'))
  fs.rmSync(join(left, 'Al.md'))
  write(right, 'Al.md', `${form('Al')}Penicillin\n`)
  edit(left, 'x.md', '[x]', '[x, a]')
  edit(right, 'x.md', '[x]', '[x, b]')
  expect(await converge()).toEqual({
    'Al.md': `${form('Al')}Penicillin\n`,
    'Bo.md': form('Bo'),
    'x.md': expect.stringMatching(/x\W+(a\W+b|b\W+a)\W+$/),
  })
})

test('a rename changes nothing but the links, in any code page', async () => {
  const russian = (name: string) => Buffer.from(`\xcc\xee\xf1\xea\xe2\xe0 [[${name}]]\n`, 'latin1')
  const listed = (name: string) =>
    `---\nl:\n  - "[[${name}]]" # keep this\n---\n[it][ref]\n\n[ref]: ${name}.md\n`
  const { a, right, converge } = await linkedPair(
    {
      'Old.md': 'x',
      'ru.md': russian('Old'),
      'l.md': listed('Old'),
    },
    'windows-1251',
  )
  renameNode(a.graph, 'Old', 'New')
  expect(await converge()).toMatchObject({ 'l.md': listed('New') })
  expect(fs.readFileSync(join(right, 'ru.md'))).toEqual(russian('New'))
})

test('reports a note that does not decode, keeps its node, and reads it once it has an encoding', async () => {
  const { a, b, left, converge } = await linkedPair({ 'old.md': 'Fine\n', 'moved.md': 'Also fine\n' })
  // М and Ж, which the stored bytes alone would give as Ì and Æ.
  const [short, long] = [Buffer.from('cc3bc60a', 'hex'), Buffer.from('cceef1eae2e00a', 'hex')]
  write(left, 'old.md', short)
  write(left, 'new.md', long)
  move(left, 'moved.md', 'there.md')
  write(left, 'there.md', long)
  const texts = (device) =>
    ['old', 'new', 'moved', 'there'].map((id) =>
      device.graph.index.typeOf(id) === undefined ? undefined : device.graph.get(id).text,
    )
  for (let pass = 0; pass < 2; pass++) {
    const { problems } = await a.folder.sync()
    const refused = problems.filter(({ problem }) => /not UTF-8.*encoding/.test(problem))
    expect(refused.map(({ file }) => file).toSorted()).toEqual(['new.md', 'old.md', 'there.md'])
    expect(texts(a)).toEqual(['Fine\n', undefined, 'Also fine\n', undefined])
  }
  expect(fs.readFileSync(join(left, 'old.md'))).toEqual(short)
  await a.folder.add(left, { encoding: 'windows-1251' })
  await converge()
  for (const device of [a, b]) expect(texts(device)).toEqual(['М;Ж\n', 'Москва\n', undefined, 'Москва\n'])
  expect([read(left, 'old.md'), fs.readFileSync(join(left, 'new.md'))]).toEqual(['М;Ж\n', long])
})

test('a note that is stored in a code page can be edited on a device without an encoding', async () => {
  const bytes = Buffer.from('cceef1eae2e00a', 'hex')
  const { a, right, converge } = await linkedPair({ 'a.md': bytes }, 'windows-1251')
  write(right, 'a.md', Buffer.concat([bytes, bytes]))
  await converge()
  expect(a.graph.get('a').text).toBe('Москва\nМосква\n')
})

test('writes nothing outside the folder, and refuses a second folder and the data folder', async () => {
  const device = await open()
  const parent = folderWith({ 'outside/keep.md': 'keep' })
  const root = join(parent, 'vault')
  await expect(device.folder.add(device.dataFolder)).rejects.toEqual(fault('graph-folder-invalid'))
  await device.folder.add(root)
  await expect(device.folder.add(parent)).rejects.toEqual(fault('graph-folder-invalid'))
  fs.symlinkSync(join(parent, 'outside'), join(root, 'link'))
  for (const id of ['../escape', '/root', '.obsidian/app', 'link/note', 'node_modules/x'])
    device.put(id, 'secret')
  expect((await device.folder.sync()).problems.map(({ file }) => file)).toEqual(['link', 'link/note.md'])
  expect(Object.keys(filesIn(parent)).filter((file) => !file.startsWith('vault/'))).toEqual([
    'outside/keep.md',
  ])
  expect(filesContaining(root, 'secret')).toHaveLength(4)
  await device.folder.sync()
  expect(device.graph.index.size).toBe(5)
})

test('linking an older copy updates it, and linking an imported folder continues from the import', async () => {
  const device = await open()
  const [root, copy] = [folderWith({ 'a.md': 'one\ntwo\n' }), folderWith({ 'a.md': 'one\ntwo\n' })]
  await device.import(root)
  device.put('a', 'one\n2\n')
  write(root, 'a.md', '1\ntwo\n')
  for (const folder of [root, copy]) {
    await device.folder.add(folder)
    expect(filesIn(folder)).toEqual({ 'a.md': '1\n2\n' })
    await device.folder.remove()
  }
  await device.folder.add(root)
  device.put('a', 'written at close')
  await device.close()
  expect(filesIn(root)).toEqual({ 'a.md': 'written at close' })
})

test('after random edits and renames on two devices, both folders have every typed word once', async () => {
  const step = fc.record({
    kind: fc.constantFrom('edit', 'edit', 'edit', 'graph', 'rename', 'create', 'scan', 'send'),
    side: fc.nat(1),
    place: fc.nat(99),
  })
  const scripts = fc.array(step, { minLength: 40, maxLength: 40 })
  for (const script of fc.sample(scripts, { seed, numRuns: Number(process.env['TEST_RUNS'] ?? 3) })) {
    const note = (name: string) =>
      ['one', 'two', 'three', 'four'].map((line) => `${name}${line} ${line}${name}\n`).join('\n')
    const { a, b, left, right, converge } = await linkedPair({ 'x.md': note('x'), 'y.md': note('y') })
    const typed: string[] = []
    for (const [index, { kind, side, place }] of script.entries()) {
      const [device, other, root] = side === 0 ? [a, b, left] : [b, a, right]
      const files = Object.keys(filesIn(root)).toSorted()
      const file = files[place % files.length]!
      const word = `w${index}w`
      const insert = (text: string) => {
        typed.push(word)
        const lines = text.split('\n')
        return lines.toSpliced(place % lines.length, 0, word).join('\n')
      }
      if (kind === 'rename') move(root, file, `d${index}/r${index}.md`)
      if (kind === 'edit') write(root, file, insert(read(root, file)))
      if (kind === 'create') write(root, `n${index}.md`, insert(note(`n${index}`)))
      if (kind === 'graph') {
        const { id, text } = device.graph.get(device.graph.list()[0]!.id)
        device.put(id, insert(text))
      }
      if (kind === 'send') deliver(device, other)
      if (kind === 'scan' || kind === 'rename') await device.folder.sync()
    }
    const texts = Object.values(await converge())
    const words = texts.join(' ').match(/w\d+w/g) ?? []
    const isContested = texts.some((text) => text.includes('<<<<<<<'))
    expect((isContested ? [...new Set(words)] : words).toSorted(), JSON.stringify([script, texts])).toEqual(
      typed.toSorted(),
    )
    expect(texts).toHaveLength(2 + script.filter(({ kind }) => kind === 'create').length)
  }
})

test('copies that were linked before pairing stay as they are, and follow equal renames and a file that becomes a folder', async () => {
  const { devices, settle } = await trio()
  const files = generatedVault(5)
  const roots = [folderWith(files), folderWith(files), folderWith(files)] as const
  const converge = async () => {
    for (let round = 0; round < 2; round++) {
      await Promise.all([devices[0].folder.add(roots[0]), devices[1].folder.add(roots[1])])
      settle()
    }
    for (const root of roots) expect(filesIn(root)).toEqual(filesIn(roots[2]))
    expect(devices[0].graph.conflicts()).toEqual([])
  }
  await converge()
  for (const root of roots) move(root, 'd1/n1.md', 'Same.md')
  for (const root of [roots[1], roots[2]]) {
    edit(root, 'Same.md', 'last', 'final')
    fs.rmSync(join(root, 'f0.bin'))
    write(root, 'f0.bin/inside.md', 'inside')
  }
  await converge()
})
