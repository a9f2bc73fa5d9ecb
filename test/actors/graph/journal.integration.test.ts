// The graph's copy in the journal of one node: backups, lost folders and the passphrase.
import { cpSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { app } from 'troupe/graph'
import { expect, onTestFinished, test } from 'vitest'
import { chunkOf } from '../../../actors/graph/attachments/manifest.ts'
import { backUpNode } from '../../../node/stores/backup/write-backup.ts'
import { restoreNode } from '../../../node/stores/backup/restore.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { contents, eventually, fault, filesContaining, filesIn, folderWith, open } from './support.ts'
import type { Device } from 'troupe/graph'

async function start(data = folderWith(), config = {}) {
  const node = await startNode({
    data,
    threads: 0,
    apps: [app],
    config: { graph: { name: 'desk', ...config } },
  })
  onTestFinished(() => node.stop())
  return {
    data,
    folder: join(data, 'apps/graph'),
    stop: () => node.stop(),
    call: (command: string, input?: object) => node.apps.call<any>(`graph ${command}`, input),
    device: () => node.apps.get<unknown, { device: Device }>('graph').state.device,
  }
}

/** Returns a new data folder, made as `troupe backup` and `troupe restore` do. */
async function restoredCopy(data: string) {
  const [backup, restored] = [folderWith(), folderWith()]
  await backUpNode(
    { journal: join(data, 'journal'), cluster: undefined },
    { backup, clock: new SystemClock() },
  )
  await restoreNode({ backup, journal: join(restored, 'journal'), cluster: undefined })
  return restored
}

test('a backup of a running node has its notes, history, attachments and agents', async () => {
  const original = await start()
  const bytes = randomBytes(2_500_000)
  await original.call('put', { id: 'note', text: 'first' })
  await original.call('attach', { id: 'note', file: { name: 'big', base64: bytes.toString('base64') } })
  await Promise.all(Array.from({ length: 30 }, (_, index) => original.call('put', { id: `n${index}` })))
  await original.call('agent install', { name: 'tagger' })
  await original.call('put', { id: 'note', text: 'second' })

  const restored = await start(await restoredCopy(original.data))
  const { graph, roster } = restored.device()
  expect(contents(restored.device())).toEqual(contents(original.device()))
  expect(graph.history('note')).toEqual(original.device().graph.history('note'))
  expect(graph.readFile(graph.get('note').attachments['big']!.hash).equals(bytes)).toBe(true)
  expect(roster.self.id).toBe(original.device().roster.self.id)
  await restored.call('put', { id: 'Monday', text: 'agenda' })
  await eventually(() => graph.get('Monday').tags).toEqual(['meeting'])
})

test('a backup has the attachments of a linked folder, which take their space once', async () => {
  const bytes = randomBytes(3_000_000)
  let node = await start()
  await node.call('folder add', { path: folderWith({ 'film.mp4': bytes }) })
  for (const round of ['first backup', 'backup of the restored node']) {
    const { data, stop } = node
    node = await start(await restoredCopy(data))
    const { graph } = node.device()
    const [film] = Object.values(graph.get('film.mp4').attachments)
    expect(graph.readFile(film!.hash).equals(bytes), round).toBe(true)
    await stop()
    const files = readdirSync(data, { recursive: true }).map((file) => statSync(join(data, String(file))))
    const sizes = new Map(files.map(({ ino, size }) => [ino, size]))
    const emptyNodeBytes = 500_000
    expect(
      sizes.values().reduce((sum, size) => sum + size),
      round,
    ).toBeLessThan(bytes.length * 1.1 + emptyNodeBytes)
  }
})

test('a gap in the backup of an attachment is filled when the vault is linked again', async () => {
  const [original, path] = [await start(), folderWith({ 'film.mp4': randomBytes(600_000) })]
  await original.call('folder add', { path })
  const { graph } = original.device()
  const [film] = Object.values(graph.get('film.mp4').attachments)
  const { name } = chunkOf(graph.attachments.whole(film!.hash)!, 1)
  await original.stop()
  rmSync(join(original.data, 'journal/files/graph', name))
  const restored = await start(await restoredCopy(original.data))
  await restored.call('folder add', { path })
  expect((await start(await restoredCopy(restored.data))).device().graph.hasFile(film!)).toBe(true)
})

test('a device restored from an old backup can be edited at once, and syncs and chats again', async () => {
  const original = await start()
  const phone = await open('phone')
  await phone.sync.pair((await original.call('invite')).code)
  await original.call('chat send', { chat: 'phone', text: 'before' })
  const backup = await restoredCopy(original.data)
  // This rotates the content key, so the backup cannot decrypt the next note.
  original.device().roster.putDevice(original.device().roster.self)
  await original.call('put', { id: 'after the backup' })
  await original.call('chat send', { chat: 'phone', text: 'after' })
  await eventually(() => [phone.graph.index.size, phone.chat.messages('desk').length]).toEqual([1, 2])
  await original.stop()
  await phone.sync.pause()

  const restored = await start(backup)
  await restored.call('put', { id: 'after the restore' })
  await restored.call('chat send', { chat: 'phone', text: 'restored' })
  await phone.sync.resume()
  await eventually(() => [phone.graph.index.size, restored.device().graph.index.size]).toEqual([2, 2])
  await eventually(() => phone.chat.messages('desk').map(({ text }) => text)).toEqual([
    'before',
    'after',
    'restored',
  ])
  await phone.chat.send('desk', 'welcome back')
  await eventually(() => restored.device().chat.messages('phone').at(-1)?.text).toBe('welcome back')
  expect(phone.warnings).toEqual([])
})

test('opens a folder of format 1 and copies it to the journal', async () => {
  const data = folderWith()
  cpSync(join(import.meta.dirname, 'fixtures/format-1'), join(data, 'apps/graph'), { recursive: true })
  for (const round of ['from the folder', 'from the journal']) {
    const { device, folder, stop } = await start(data)
    const { graph, chat, roster } = device()
    expect([graph.get('plan').text, graph.get('plan', 2).text], round).toEqual(['See [[list]]', 'first'])
    expect(graph.edges()).toMatchObject([{ from: 'plan', to: 'list' }])
    expect(graph.readFile(graph.get('plan').attachments['file']!.hash).toString()).toBe('attached')
    expect([roster.members, chat.messages('phone')]).toMatchObject([[{ name: 'phone' }], [{ text: 'hello' }]])
    await stop()
    rmSync(folder, { recursive: true })
  }
})

test.each(['journal', 'apps'])('loses nothing if only %s is put back from an older copy', async (part) => {
  const [data, copy] = [folderWith(), folderWith()]
  const write = async (id: string) => {
    const { call, stop } = await start(data)
    await call('put', { id })
    await stop()
  }
  await write('first')
  cpSync(join(data, part), copy, { recursive: true })
  await write('second')
  rmSync(join(data, part), { recursive: true })
  cpSync(copy, join(data, part), { recursive: true })
  await write('third')
  const { device } = await start(await restoredCopy(data))
  expect(contents(device()).map(({ id }) => id)).toEqual(['first', 'second', 'third'])
})

test('setting a passphrase erases the unprotected key from the journal', async () => {
  const first = await start()
  await first.call('put', { id: 'note', text: 'zucchini' })
  await first.stop()
  const { data, folder, call } = await start(first.data)
  const key = readFileSync(join(folder, 'device.key')).toString('base64url')
  expect(filesContaining(data, key)).not.toEqual([])
  const { recoveryCode } = await call('passphrase', { passphrase: 'a long passphrase' })
  expect([filesContaining(data, key), filesContaining(data, 'zucchini')]).toEqual([[], []])

  const restored = await start(await restoredCopy(data))
  await expect(restored.call('list')).rejects.toEqual(fault('graph-locked'))
  await restored.call('recover', { code: recoveryCode, passphrase: 'another passphrase' })
  expect(await restored.call('search', { words: 'zucchini' })).toHaveLength(1)
})

test('a new master key keeps the notes, the folder and the pairing, and an earlier backup gets nothing new', async () => {
  const desk = await start()
  const phone = await open('phone')
  const root = folderWith({ 'old.md': 'before' })
  await phone.sync.pair((await desk.call('invite')).code)
  await desk.call('folder add', { path: root })
  await desk.call('chat send', { chat: 'phone', text: 'before' })
  const leaked = await restoredCopy(desk.data)
  const passphrase = 'a new passphrase'
  await desk.call('passphrase', { passphrase, replaceKey: true })
  await eventually(() => phone.roster.members.map(({ id }) => id)).toEqual([desk.device().roster.self.id])
  expect(phone.roster.mustConfirmRemoval(desk.device().roster.self.id)).toEqual([])
  expect(phone.sync.peers().filter(({ addedByRemoved }) => addedByRemoved)).toEqual([])
  await desk.call('put', { id: 'old', text: 'after' })
  phone.put('new', 'from the phone')
  await eventually(() => filesIn(root)).toEqual({ 'old.md': 'after', 'new.md': 'from the phone' })
  await eventually(() => contents(phone)).toEqual(contents(desk.device()))
  await desk.call('chat send', { chat: 'phone', text: 'after' })
  await eventually(() => phone.chat.messages('desk').at(-1)?.text).toBe('after')
  const { id } = desk.device().roster.self
  const expected = contents(desk.device())
  const { currentKey } = desk.device().roster.state
  await desk.stop()

  const thief = await start(leaked)
  await eventually(() => thief.call('status')).toMatchObject({ removal: expect.stringContaining('phone') })
  expect(contents(thief.device()).map(({ text }) => text)).toEqual(['before'])
  expect(Object.keys(thief.device().roster.state.keys)).not.toContain(currentKey)
  const restored = await start(await restoredCopy(desk.data), { passphrase })
  expect([restored.device().roster.self.id, contents(restored.device())]).toEqual([id, expected])
})
