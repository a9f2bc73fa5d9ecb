import { existsSync, readdirSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { chunkBytes } from '../../../actors/graph/attachments/chunk-store.ts'
import { graphBinMsMax } from '../../../actors/graph/attachments/transfers.ts'
import {
  deliver,
  eventually,
  fault,
  filesContaining,
  filesIn,
  folderWith,
  open,
  shareChunks,
} from './support.ts'
import type { DeviceOptions } from 'troupe/graph'

const bytes = Buffer.alloc(chunkBytes * 4 + 5, '\0zucchini')

async function withFilm(options: DeviceOptions = {}) {
  const [a, b] = [await open('a'), await open('b', options)]
  const seniority = [a.roster.self.id, b.roster.self.id]
  a.roster.putDevice(b.roster.self, seniority)
  b.roster.putDevice(a.roster.self, seniority)
  await a.import(folderWith({ 'film.mp4': bytes, 'note.md': 'note' }))
  deliver(a, b)
  return { a, b, film: a.graph.get('film.mp4').attachments['film.mp4']! }
}

test('notes arrive first, and a transfer resumes after a restart without the altered chunk', async () => {
  const { a, b, film } = await withFilm()
  const root = folderWith()
  expect((await b.folder.add(root)).problems).toMatchObject([{ file: 'film.mp4' }])
  expect(filesIn(root)).toEqual({ 'note.md': 'note' })
  let sent = 0
  const connect = ({ graph }: typeof b, limit: number) =>
    graph.attachments.transfers.add({
      keepsCopies: () => false,
      async ask(request) {
        if (request.op === 'get' && sent === limit) return { isStored: true, box: new Uint8Array(99) }
        if (request.op === 'get') sent++
        return a.graph.attachments.chunks.respond(request)
      },
    })
  connect(b, 3)
  expect(await b.graph.fetchFile(film.hash)).toBe(false)
  await b.close()
  const again = await open('b', { folder: b.dataFolder })
  connect(again, Infinity)
  await again.graph.fetchFile(film.hash)
  await again.folder.sync()
  expect([
    sent,
    filesIn(root)['film.mp4'] === bytes.toString(),
    filesContaining(b.dataFolder, 'zucchini'),
  ]).toEqual([5, true, []])
})

test('fetches on demand, and again after damage', async () => {
  const { a, b, film } = await withFilm({ attachments: 'on-demand' })
  shareChunks(a, b)
  expect(await b.folder.add(folderWith())).toMatchObject({
    files: 1,
    problems: [],
    warnings: [{ file: 'film.mp4' }],
  })
  await b.graph.fetchFile(film.hash)
  expect(await b.folder.sync()).toMatchObject({ files: 2, warnings: [] })
  const folder = join(b.dataFolder, 'chunks-1')
  writeFileSync(join(folder, readdirSync(folder)[0]!), 'damaged')
  expect(() => b.graph.readFile(film.hash)).toThrow(fault('attachment-unknown'))
  await b.graph.fetchFile(film.hash)
  expect(b.graph.readFile(film.hash).equals(bytes)).toBe(true)
})

test('stores content once, and frees it when its last use has been in the bin long enough', async () => {
  const { a } = await withFilm()
  const { chunks, transfers } = a.graph.attachments
  const storedAfter = async (ms: number) => {
    await transfers.run(Date.now() + ms)
    return chunks.bytes / bytes.length
  }
  a.put('note', undefined, { attachments: { copy: a.graph.storeFile(bytes) } })
  a.graph.update([{ op: 'delete', id: 'film.mp4' }])
  expect(await storedAfter(graphBinMsMax * 2)).toBeCloseTo(1)
  a.graph.update([{ op: 'delete', id: 'note' }])
  expect(await storedAfter(graphBinMsMax * 0.99)).toBeCloseTo(1)
  expect(await storedAfter(graphBinMsMax * 1.01)).toBe(0)
})

test('a note passes a large file that is still being read', async () => {
  const { a, b } = await withFilm()
  shareChunks(a, b)
  const [left, right] = [folderWith(), folderWith()]
  await Promise.all([a.folder.add(left), b.folder.add(right)])
  const { attachments } = a.graph
  const [storeFrom, slowDisk] = [attachments.storeFrom.bind(attachments), Promise.withResolvers<void>()]
  attachments.storeFrom = (...values) => slowDisk.promise.then(() => storeFrom(...values))
  writeFileSync(join(left, 'large.mp4'), Buffer.alloc(9_000_000))
  await eventually(() => a.folder.status?.problems).toEqual([
    { file: 'large.mp4', problem: 'it is being read' },
  ])
  writeFileSync(join(left, 'note.md'), 'edited')
  await eventually(() => a.graph.get('note').text).toBe('edited')
  slowDisk.resolve()
  expect((await a.folder.sync()).problems).toEqual([])
  deliver(a, b)
  await eventually(() => existsSync(join(right, 'large.mp4'))).toBe(true)
  expect([(await b.folder.sync()).problems, statSync(join(right, 'large.mp4')).size]).toEqual([[], 9_000_000])
})

test('a large file that has been written is put in place, also after passes that ended early', async () => {
  const { graph, folder, put } = await open()
  const [root, away] = [folderWith({ 'a.md': 'a', 'b.md': 'b' }), folderWith()]
  await folder.add(root)
  const moveNotes = (from: string, to: string) =>
    ['a.md', 'b.md'].forEach((file) => renameSync(join(from, file), join(to, file)))
  const read = graph.attachments.read.bind(graph.attachments)
  const reads = vi.spyOn(graph.attachments, 'read').mockImplementationOnce((hash) => {
    moveNotes(root, away)
    return read(hash)
  })
  put('film.mp4', '', { type: 'file', attachments: { 'film.mp4': graph.storeFile(Buffer.alloc(9_000_000)) } })
  expect((await folder.sync()).pausedBecause).toMatch(/disappeared/)
  moveNotes(away, root)
  await folder.sync()
  expect([statSync(join(root, 'film.mp4')).size, reads.mock.calls.length]).toEqual([9_000_000, 1])
})
