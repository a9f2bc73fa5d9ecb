// The world: terminal, entity files, library, trades and moderation.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { parseEntity } from '../../../actors/academy/world/entity-schema.ts'
import { eventually, password, startAcademy } from './support.ts'
import type { Academy } from './support.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 })
let academy: Academy
beforeAll(async () => void (academy = await startAcademy()))
afterAll(() => academy.stop())

const garden = { name: 'Jardín', description: 'Green.', exits: { out: 'plaza' } }
const rose = { name: 'rose', description: 'Red.', location: 'garden' }

test('the terminal explores, completes and explains mistakes', async () => {
  const user = await academy.player('explorer', 'player')
  const complete = async (line: string) =>
    (await user.call('avatar complete', { name: 'explorer', line })).candidates
  expect(await user.type('  LOOK ')).toContain('Exits: north, east, west')
  expect(await user.type('talk guide credits')).toContain('Lessons earn credits')
  expect([await complete('ta'), await complete('go n'), await complete('take ')]).toEqual([
    ['take', 'talk'],
    ['north'],
    ['pebble'],
  ])
  expect(await user.type('go north')).toContain('Characters: tutor')
  for (const line of [
    'help',
    'who',
    'places',
    'nodes',
    'status',
    'lessons',
    'home',
    'budget 3',
    'look tutor',
  ])
    expect(await user.type(line)).not.toMatch(/^$|undefined/)
  const mistakes = {
    constructor: 'command-unknown',
    'go __proto__': 'location-unknown',
    'tell explorer': 'input-invalid',
    'budget NaN': 'amount-invalid',
    'travel moon': 'node-unknown',
  }
  for (const [line, code] of Object.entries(mistakes))
    await expect(user.type(line)).rejects.toMatchObject({ code })
})

test('names and chat may be in any script, without control characters', async () => {
  const [speaker, listener] = [await academy.player('旅人'), await academy.player('यात्री')]
  await speaker.type('say مرحبا 👩‍💻\u001B[2J\u009B\u202E\r\nend')
  expect(await listener.log()).toBe('旅人 says: مرحبا 👩‍💻 [2J   end')
  for (const name of ['<b>', 'a b', 'a\u001B', '\u3164'])
    await expect(speaker.call('avatar create', { name })).rejects.toMatchObject({ code: 'name-invalid' })
  await expect(speaker.call('avatar create', { name: '旅\u200D人' })).rejects.toMatchObject({
    code: 'avatar-exists',
  })
})

test("users cannot use each other's things", async () => {
  await academy.player('owner')
  const attempts: [string, object][] = [
    ...['show', 'log', 'code', 'pause', 'rollback', 'delete'].map((verb): [string, object] => [
      `avatar ${verb}`,
      { name: 'owner' },
    ]),
    ['avatar do', { name: 'owner', line: 'look' }],
    ['avatar deploy', { name: 'owner', code: '1' }],
    ['academy account', { name: 'owner' }],
    ['academy node set', { name: academy.node.name, price: 1 }],
    ['academy entity remove', { id: 'plaza' }],
    ['academy entity put', { type: 'location', name: 'plaza', file: JSON.stringify(garden), shared: true }],
  ]
  for (const [command, input] of attempts)
    await expect(academy.as('other').call(command, input)).rejects.toMatchObject({ code: 'owner-denied' })
})

test('entity files reload, a bad one keeps the last good version, and items are created once', async () => {
  const folder = join(academy.data, 'apps/academy/entities/developers/builder')
  const write = (path: string, spec: object) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), JSON.stringify(spec))
  }
  const user = await academy.player('builder')
  write('item/rose.json', rose)
  write('location/garden.json', garden)
  await eventually(() => user.call('academy entity show', { id: 'rose' }))
  await user.type('go garden')
  await user.type('take rose')
  write('location/garden.json', { ...garden, description: 'Lost.', exits: { out: 5 } })
  write('item/rose.json', { ...rose, description: 'White.' })
  const problem = 'developers/builder/location/garden.json: "exits.out" must be text of 1 to 110 characters'
  await eventually(async () => expect(await user.call('academy entity problems')).toEqual([problem]))
  expect([await user.type('look'), await user.type('look rose')]).toEqual([
    'Jardín\nGreen.\nExits: out',
    'White.',
  ])
  rmSync(folder, { recursive: true })
  await eventually(async () =>
    expect(await user.show()).toMatchObject({ location: 'plaza', inventory: ['builder/rose'] }),
  )
})

test('entity files may have a byte order mark, CRLF, comments or UTF-16', () => {
  const text = `\uFEFF// A garden\r\n${JSON.stringify(garden).replace(/}$/, ',\r\n}')}`
  for (const encoding of ['utf8', 'utf16le'] as const)
    expect(parseEntity('location', Buffer.from(text, encoding), 'a.json')).toEqual(garden)
})

test.each([
  ['{"name":', /a.json: not valid JSON.* 1:9/],
  ['[]', /one JSON object/],
  ['{"name":"rose"}', /"description" is missing/],
  ['{"nmae":"rose"}', /"nmae" is not one of the fields/],
  [JSON.stringify({ ...rose, count: 1e9 }), /"count" must be a whole number/],
  ['"\u00ce\u00b1é"', /not UTF-8/],
])('a bad entity names the cause: %s', (text, error) => {
  expect(() => parseEntity('item', Buffer.from(text, 'latin1'), 'a.json')).toThrow(error)
})

test('the library keeps versions, and copies outlive them', async () => {
  const [author, reader] = [academy.as('author'), academy.as('reader')]
  for (const description of ['First.', 'Second.']) {
    await author.call('academy entity put', {
      type: 'location',
      name: 'garden',
      file: JSON.stringify({ ...garden, description }),
    })
    await author.call('academy library publish', { id: 'garden' })
  }
  await expect(
    reader.call('academy entity put', {
      type: 'item',
      name: 'rose',
      file: JSON.stringify({ ...rose, location: 'author/garden' }),
    }),
  ).rejects.toThrow(/your own or an open one/)
  expect(await reader.call('academy library copy', { id: 'author/garden' })).toMatchObject({
    from: 'author/garden@2',
  })
  await reader.call('academy library copy', { id: 'author/garden@1', name: 'old' })
  await expect(reader.call('academy library unpublish', { id: 'author/garden' })).rejects.toMatchObject({
    code: 'owner-denied',
  })
  expect((await academy.fetch('/api/v1/academy/library/author%2Fgarden', { method: 'DELETE' })).status).toBe(
    200,
  )
  expect(await reader.call('academy library list')).toEqual([])
  expect(await reader.call('academy entity show', { id: 'old' })).toMatchObject({ description: 'First.' })
  expect(JSON.stringify(await academy.call('ledger list'))).toContain('academy.unpublish')
})

test('concurrent gifts and trades neither duplicate nor lose items', async () => {
  const names = ['t1', 't2', 't3']
  for (const name of names) {
    const user = await academy.player(name)
    for (const line of ['take pebble', 'go east', 'take apple']) await user.type(line)
  }
  const [trader, item] = [fc.constantFrom(...names), fc.constantFrom('pebble', 'apple')]
  const words = fc.oneof(
    fc.tuple(fc.constant('give'), trader, item),
    fc.tuple(fc.constant('offer'), trader, item, item),
    fc.tuple(fc.constantFrom('accept', 'decline'), trader),
  )
  const steps = fc.sample(fc.tuple(trader, words), { seed: 25, numRuns: 500 })
  const results = await Promise.all(
    steps.map(([name, line]) =>
      academy
        .as(name, 'admin')
        .type(line.join(' '))
        .catch(({ code }) => code),
    ),
  )
  expect(results).toContainEqual(expect.stringContaining('You trade'))
  expect(results).toContain('offer-conflict')
  const held = await Promise.all(
    names.map(async (name): Promise<string[]> => (await academy.as(name).show()).inventory),
  )
  expect(held.flat().toSorted()).toEqual(['apple', 'apple', 'apple', 'pebble', 'pebble', 'pebble'])
})

test('reports, mutes and bans take effect and are in the ledger', async () => {
  const { token } = await academy.call('academy register', { name: 'noisy', password }, '')
  const user = await academy.player('noisy')
  await expect(academy.call('academy node invite', { name: 'laptop' }, token)).rejects.toThrow(/developer/)
  const { id } = await academy.as('witness').call('academy report', { subject: 'noisy', reason: 'spam' })
  expect(await academy.call('academy reports')).toMatchObject([{ id, owner: 'noisy' }])
  await academy.call('academy mute', { name: 'NOISY', reason: 'spam' })
  await expect(user.type('say hi')).rejects.toMatchObject({ code: 'chat-denied' })
  await user.deploy("function onStart() { say('hi') }")
  expect(await user.log()).toContain('You are muted')
  await academy.call('academy ban', { name: 'noisy', reason: 'spam' })
  await expect(academy.call('avatar list', {}, token)).rejects.toMatchObject({
    code: expect.stringMatching(/^auth-/),
  })
  expect((await academy.call('avatar show', { name: 'noisy' })).status).toBe('banned')
  for (const verb of ['unban', 'unmute']) await academy.call(`academy ${verb}`, { name: 'noisy' })
  await academy.call('academy resolve', { id })
  expect([(await user.show()).status, await user.type('say hi')]).toEqual(['running', 'You say: hi'])
  const entries = JSON.stringify(await academy.call('ledger list'))
  for (const action of ['report', 'mute', 'ban', 'unban', 'unmute', 'resolve'])
    expect(entries).toContain(`academy.${action}`)
})
