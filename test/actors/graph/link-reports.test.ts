// Imports find the links of real vaults, and changes that do not rewrite links report them.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { noteView } from '../../../actors/graph/api/note-view.ts'
import { renameNode } from '../../../actors/graph/files/rename.ts'
import { deliver, folderWith, open, trio } from './support.ts'

const targetsOf = ({ graph }, from) => graph.edges({ from }).map(({ to }) => to)
const redirect = { from: 'Home', target: 'Goals', was: 'work/Goals', now: 'Goals' }

test('follows a Markdown link to a name with # or |, also through a rename', async () => {
  const device = await open()
  await device.import(
    folderWith({ 'Home.md': '[a](F%23.md#Pipes) [b](<a%7Cb.md>)', 'F#.md': '', 'a|b.md': '' }),
  )
  expect(targetsOf(device, 'Home').toSorted()).toEqual(['F#', 'a|b'])
  renameNode(device.graph, 'Home', 'x/')
  expect(device.graph.get('x/Home').text).toBe('[a](../F%23.md#Pipes) [b](<../a%7Cb.md>)')
})

test.each([
  ['dd.MM.yyyy', '09.03.2026'],
  ['EEEE, yyyy/MM/dd', 'Monday, 2026/03/09'],
  ['EEE, do MMMM yyyy', 'Mon, 9th March 2026'],
  ['yyyy年M月d日', '2026年3月9日'],
])("follows a link to a day in Logseq's format %s, until the format changes", async (format, title) => {
  const device = await open()
  const folder = folderWith({
    'logseq/config.edn': `{;; :journal/page-title-format "d MMM"\n :journal/page-title-format "${format}"}`,
    'journals/2026_03_09.md': '- Pruned',
    'pages/Garden.md': `- [[${title}]]`,
  })
  expect((await device.import(folder)).notes).toEqual([])
  expect(targetsOf(device, 'pages/Garden')).toEqual(['journals/2026_03_09'])
  writeFileSync(join(folder, 'logseq/config.edn'), '{}')
  await device.import(folder)
  expect(targetsOf(device, 'pages/Garden')).toEqual([])
})

test('an import counts missing links, and names those that it leads elsewhere', async () => {
  const device = await open()
  const first = await device.import(
    folderWith({ 'Home.md': '[[Goals]] [[No]] [[None]]', 'work/Goals.md': 'a' }),
  )
  expect(first.notes).toEqual([
    { file: 'Home', note: 'the link to "No" leads nowhere (2 such in all files)' },
  ])
  expect((await device.import(folderWith({ 'Goals.md': 'b' }))).notes).toEqual([
    { file: 'Home', note: 'the link to "Goals" now leads to "Goals" instead of "work/Goals"' },
  ])
})

test("an update reports a link that it leads elsewhere, and so does the link's note until it changes", async () => {
  const [a, b] = (await trio()).devices
  a.put('work/Goals')
  a.put('Home', '[[Goals]]')
  deliver(a, b)
  expect(b.graph.update([{ op: 'put', id: 'Goals' }]).redirected).toEqual([redirect])
  deliver(b, a)
  expect(noteView(a.graph, 'Home')).toMatchObject({ text: '[[Goals]]', redirected: [redirect] })
  a.put('Home', '[[Goals]]!')
  expect(noteView(a.graph, 'Home').redirected).toBeUndefined()
})

test('an index of the earlier format finds such links after its upgrade', async () => {
  const device = await open()
  await device.import(folderWith({ 'Home.md': '[a](F%23.md)', 'F#.md': '' }))
  device.graph.index.database.connection.exec(
    'DELETE FROM edges; DROP TABLE day_format; DROP TABLE redirects; PRAGMA user_version = 6',
  )
  await device.close()
  const upgraded = await open('laptop', { folder: device.dataFolder })
  expect([targetsOf(upgraded, 'Home'), upgraded.graph.index.size, upgraded.warnings]).toEqual([['F#'], 2, []])
})
