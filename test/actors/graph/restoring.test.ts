// A deleted note stays restorable, and comes back with the links that it had.
import { expect, test } from 'vitest'
import { renameNode } from '../../../actors/graph/files/rename.ts'
import { open } from './support.ts'

test('a new note with the name of a deleted one leaves that one among the deleted', async () => {
  const { graph, put } = await open()
  const version = put('Meeting', 'Monday')
  graph.update([{ op: 'delete', id: 'Meeting' }])
  put('Meeting', 'Friday')
  expect(graph.index.deleted({})).toMatchObject([{ id: 'Meeting', version }])
  graph.restore('Meeting', version)
  expect(['Meeting', 'Meeting (restored)'].map((id) => graph.get(id).text)).toEqual(['Friday', 'Monday'])
})

const links = ['[[Plan]]', '[[work/Plan]]', '[[./Plan]]', '[[plan#Goals|goals]]', '[the plan](Plan.md)']
const cases = ['restore', 'undo'].flatMap((way) =>
  ['work/Roadmap', 'archive/Plan'].flatMap((to) => [true, false].map((isTaken) => ({ way, to, isTaken }))),
)

test.each(cases)(
  '$way keeps every link after a rename to $to; the name is taken: $isTaken',
  async ({ way, to, isTaken }) => {
    const { graph, put } = await open()
    put('work/Plan', 'the plan')
    const ids = links.map((_, index) => `work/Note ${index}`)
    const versions = ids.map((id, index) => put(id, `See ${links[index]} and [[Nothing]].`))
    const deletions = ids.map((id) => graph.update([{ op: 'delete', id }]).version)
    renameNode(graph, 'work/Plan', to)
    if (isTaken) put('work/Plan', 'another')
    else expect(() => graph.get('work/Plan')).toThrow(expect.objectContaining({ details: { renamedTo: to } }))
    for (const [index, id] of ids.entries()) {
      if (way === 'undo') graph.undo(deletions[index]!)
      else graph.restore(id, versions[index]!)
      expect(
        graph.edges({ from: id }).map((edge) => edge.to),
        graph.get(id).text,
      ).toEqual([to])
      expect(graph.get(id).text).toContain('[[Nothing]]')
    }
  },
)

test('[[C#]] leads to the page C#, and follows its rename', async () => {
  const { graph, put } = await open()
  for (const id of ['C', 'C#']) put(id, '')
  put('Languages', '[[C#]] and [[C#Pointers]]')
  renameNode(graph, 'C#', 'CSharp')
  expect(graph.get('Languages').text).toBe('[[CSharp]] and [[C#Pointers]]')
})
