// `graph get` looks up every unresolved link that resembles a file name, so that lookup must not read all nodes.
import { expect, test, vi } from 'vitest'
import { noteView } from '../../../actors/graph/api/note-view.ts'
import { attachmentsNamed } from '../../../actors/graph/store/attachment-names.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { open } from './support.ts'

const names = ['a.png', 'b.png', 'c "1".pdf']

test.for([undefined, 'a long enough passphrase'])(
  'the lookup agrees with the nodes after random changes (passphrase: %s)',
  async (passphrase) => {
    const { graph } = await open('laptop', { ...(passphrase && { passphrase }) })
    const random = seededRandom('attachment names')
    const files = ['one', 'two'].map((text) => graph.storeFile(Buffer.from(text)))
    const sorted = (pairs) => pairs.map(([name, { hash }]) => `${name} ${hash}`).toSorted()
    let found = 0
    for (let step = 0; step < 150; step++) {
      const [id, name] = [`note ${random.integer(5)}`, names[random.integer(3)]]
      const attachments = { [name]: files[random.integer(3)] ?? null }
      const isDeleted = graph.index.typeOf(id) !== undefined && random.integer(5) === 0
      graph.update([isDeleted ? { op: 'delete', id } : { op: 'put', id, attachments }])
      // The first lookup meets nodes that exist already.
      if (step < 10) continue
      const all = [...graph.index.nodes()].flatMap((node) => Object.entries(node.attachments))
      const wanted = all.filter(([each]) => each !== names[0])
      expect(sorted(attachmentsNamed(graph.index.database, names.slice(1)))).toEqual(sorted(wanted))
      found += wanted.length
    }
    expect(found).toBeGreaterThan(100)
  },
)

test('showing a note with a dangling link scans no table of the graph', async () => {
  const { graph, put } = await open()
  const { database } = graph.index
  put('Tools', 'I use [[Node.js]].')
  noteView(graph, 'Tools')
  const column = vi.spyOn(database, 'column')
  noteView(graph, 'Tools')
  const steps = column.mock.calls.flatMap(([sql, ...values]) =>
    database.all<{ detail: string }>(`EXPLAIN QUERY PLAN ${sql}`, ...values).map(({ detail }) => detail),
  )
  expect(steps).toContainEqual(expect.stringMatching(/^SEARCH named /))
  expect(steps.filter((step) => /^SCAN (nodes|named)\b|nodes_by_type/.test(step))).toEqual([])
})
