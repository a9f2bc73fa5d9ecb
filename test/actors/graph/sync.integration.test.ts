import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { Pairing } from '../../../actors/graph/sync/pairing.ts'
import { contents, eventually, fault, filesContaining, open } from './support.ts'
import type { Device } from 'troupe/graph'

const pair = async (a: Device, b: Device, kind: 'device' | 'contact' = 'device') =>
  b.sync.pair((await a.sync.invite(kind)).code, { kind })
const texts = (device: Device, chat: string) => device.chat.messages(chat).map(({ text }) => text)
const statusOf = (device: Device, peer: string) =>
  device.sync.peers().find(({ name }) => name === peer)?.status
const hasDelivered = (from: Device, to: Device, channel: string) =>
  to.log.head(`${from.roster.self.id}/${channel}`) === from.log.head(`${from.roster.self.id}/${channel}`)

test('pairs once per code, merges both graphs with attachments, and stops at a removal', async () => {
  const [a, b, c] = [await open('a'), await open('b'), await open('c')]
  const bytes = randomBytes(2_500_000)
  const file = a.graph.storeFile(bytes)
  const text = randomBytes(50_000).toString('hex')
  a.put('one', text, { attachments: { file } })
  b.put('two', '[[one]]')
  const { code } = await a.sync.invite()
  await expect(b.sync.pair(code.slice(0, -3))).rejects.toEqual(fault('graph-code-invalid'))
  await expect(b.sync.pair(code, { kind: 'contact' })).rejects.toEqual(fault('graph-code-invalid'))
  await b.sync.pair(` ${code}\n`)
  await expect(c.sync.pair(code)).rejects.toEqual(fault('pairing-denied'))
  await pair(b, c)
  await eventually(() => [a, b, c].map(({ graph }) => graph.edges().length)).toEqual([1, 1, 1])
  expect(c.graph.readFile(file.hash).equals(bytes)).toBe(true)
  a.sync.remove('c')
  await eventually(() => statusOf(b, 'c')).toBe('removed')
  c.put('late')
  expect(a.log.atVersion(a.put('one', `${text}!`)).body.length).toBeLessThan(400)
  await eventually(() => contents(b)).toEqual(contents(a))
  expect([c.graph.get('one').text, a.graph.index.size, a.warnings, b.warnings]).toEqual([text, 2, [], []])
})

test('a device that was paired later cannot remove an earlier one from the others', async () => {
  const [a, b, c] = [await open('a'), await open('b'), await open('c')]
  await pair(a, b)
  // The order of pairing counts, not who shows the code.
  await pair(c, b)
  await eventually(() => [statusOf(a, 'c'), statusOf(c, 'a')]).not.toContain(undefined)
  expect(c.sync.remove('a')).toEqual(['b'])
  await eventually(() => b.sync.peers().find(({ name }) => name === 'a')?.problem).toMatch('c has removed')
  a.put('still shared')
  await eventually(() => b.graph.index.size).toBe(1)
  expect(a.sync.remove('c')).toEqual([])
  await eventually(() => statusOf(b, 'c')).toBe('removed')
  expect(b.sync.peers().find(({ name }) => name === 'a')).toMatchObject({
    status: 'online',
    problem: undefined,
  })
})

test('shows who added each device, and marks those that came through a removed one', async () => {
  const [a, b, c, d] = [await open('a'), await open('b'), await open('c'), await open('d')]
  await pair(a, b)
  await a.sync.pause()
  await pair(c, b)
  await pair(c, d)
  await a.sync.resume()
  const origins = (device: Device) =>
    Object.fromEntries(device.sync.peers().map(({ name, addedBy }) => [name, addedBy]))
  for (const device of [a, b, c, d])
    await eventually(() => origins(device)).toEqual({ a: undefined, b: 'a', c: 'b', d: 'c' })
  expect(a.sync.peers().find(({ name }) => name === 'b')?.added).toEqual(['c', 'd'])
  a.sync.remove('b')
  const marked = a.sync.peers().filter(({ addedByRemoved }) => addedByRemoved === 'b')
  expect(marked.map(({ name }) => name)).toEqual(['c', 'd'])
})

test("the holder of a code cannot pair under another device's ID", async () => {
  const [a, b, c] = [await open('a'), await open('b'), await open('c')]
  const pairing = new Pairing(a.log, a.roster)
  const code = { ...pairing.invite('contact'), id: a.roster.self.id, addresses: [], relays: [] }
  // This request names b and is signed by c.
  const request = new Pairing(c.log, b.roster).request(code)
  expect(() => pairing.receive(request)).toThrow(fault('pairing-denied'))
  expect(a.roster.peers).toEqual([])
  pairing.receive(new Pairing(b.log, b.roster).request(code))
  expect(a.roster.peers).toMatchObject([{ name: 'b' }])
})

test('pairs, syncs and chats through a relay that cannot read anything', async () => {
  const relay = await open('relay')
  const code = await relay.sync.relayCode()
  // Both announce the relay's address, so they cannot reach each other directly.
  const announce = relay.roster.self.addresses[0]
  const [a, b] = [await open('a', { announce }), await open('b', { announce })]
  await a.sync.addRelay(code)
  await pair(a, b)
  await a.chat.send('b', 'hello')
  await eventually(() => statusOf(a, 'b')).toBe('online')
  await b.close()
  await eventually(() => statusOf(a, 'b')).toBe('offline')
  a.put('note', 'confidential')
  await a.chat.send('b', 'confidential')
  await eventually(() => hasDelivered(a, relay, 'graph') && hasDelivered(a, relay, b.log.keys.id)).toBe(true)
  await a.close()
  await relay.close()
  const restarted = await open('relay', { folder: relay.dataFolder })
  const returned = await open('b', { folder: b.dataFolder, announce })
  await eventually(() => [returned.graph.get('note').text, texts(returned, 'a')]).toEqual([
    'confidential',
    ['hello', 'confidential'],
  ])
  expect([restarted.graph.version, filesContaining(relay.dataFolder, 'confidential')]).toEqual([0, []])
  await restarted.sync.relayCode(true)
  await eventually(() => returned.sync.peers().at(-1)?.problem).toMatch('no longer valid')
})

test('contacts chat directly and in groups, and see no notes', async () => {
  const [a, b, c] = [await open('a'), await open('b'), await open('c')]
  a.put('private')
  for (const contact of [b, c]) await pair(a, contact, 'contact')
  await Promise.all([a.chat.send('b', 'ping'), b.chat.send('a', 'pong')])
  await eventually(() => [texts(a, 'b').toSorted(), texts(b, 'a').toSorted()]).toEqual([
    ['ping', 'pong'],
    ['ping', 'pong'],
  ])
  await a.chat.createGroup('team', ['b'])
  await a.chat.send('team', 'before')
  await eventually(() => texts(b, 'team')).toEqual(['before'])
  await b.sync.pause()
  await b.chat.send('team', 'old epoch')
  await a.chat.changeGroup('team', { add: ['c'] })
  await eventually(() => texts(c, 'team')).toEqual([])
  await c.chat.send('team', 'joined')
  await b.sync.resume()
  for (const device of [a, b])
    await eventually(() => texts(device, 'team').toSorted()).toEqual(['before', 'joined', 'old epoch'])
  await a.chat.changeGroup('team', { remove: ['c'] })
  await a.chat.send('team', 'after')
  await eventually(() => texts(b, 'team')).toContain('after')
  await eventually(() => c.chat.list().at(-1)?.members).toEqual(['a', 'b'])
  await expect(c.chat.send('team', 'still here')).rejects.toEqual(fault('chat-invalid'))
  expect([texts(c, 'team'), contents(b), a.warnings, b.warnings, c.warnings]).toEqual([
    ['joined'],
    [],
    [],
    [],
    [],
  ])
})

test('a relay carries an attachment between devices that are not online together, and frees it', async () => {
  const [a, b, relay] = [await open('a'), await open('b'), await open('relay')]
  await a.sync.addRelay(await relay.sync.relayCode())
  await pair(a, b)
  await b.sync.pause()
  const bytes = randomBytes(700_000)
  const file = a.graph.storeFile(bytes)
  a.put('note', '', { attachments: { file } })
  await eventually(
    () => relay.graph.attachments.chunks.bytes > bytes.length && hasDelivered(a, relay, 'graph'),
  ).toBe(true)
  await a.close()
  await b.sync.resume()
  await eventually(() => b.graph.hasFile(file)).toBe(true)
  expect(b.graph.readFile(file.hash).equals(bytes)).toBe(true)
  b.graph.update([{ op: 'delete', id: 'note' }])
  await b.graph.attachments.transfers.run(Infinity)
  expect(relay.graph.attachments.chunks.bytes).toBe(0)
})

test('an attachment can be read in the turn in which its node appears, and changes keep their order', async () => {
  const [a, b] = [await open('a'), await open('b')]
  await pair(a, b)
  const file = a.graph.storeFile(randomBytes(700_000))
  a.put('note', '', { attachments: { file } })
  a.put('later', '')
  const seen = new Set<boolean>()
  b.graph.on('changed', () => b.graph.index.size > 0 && seen.add(b.graph.hasFile(file)))
  await eventually(() => b.graph.list().map(({ id }) => id)).toEqual(['later', 'note'])
  expect([...seen]).toEqual([true])
})
