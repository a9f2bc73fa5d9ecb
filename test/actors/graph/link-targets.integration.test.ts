// No change of a name leads an existing link to another note.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { findLinks } from '../../../actors/graph/markup.ts'
import { serveInProcess } from '../../support/serve.ts'
import { fault } from './support.ts'

async function serve() {
  const service = await serveInProcess({ apps: ['graph'] })
  const graph = (command, input = {}) => service.call(`graph ${command}`, input)
  const text = async (id) => (await graph('get', { id })).text
  return Object.assign(service, { graph, text })
}

const folders = ['', 'work/', 'a/work/', 'a/']
const names = ['Goals', 'goals', 'Plan b', 'Цель (1)', 'C# basics']
const id = fc.tuple(fc.constantFrom(...folders), fc.constantFrom(...names)).map((parts) => parts.join(''))
const target = fc
  .tuple(fc.constantFrom('', '', '../', './', '/', ...folders), fc.constantFrom(...names.slice(0, 4), 'Aim'))
  .map((parts) => parts.join(''))
const link = fc.oneof(
  target.map((to) => `[[${to}]]`),
  target.map((to) => `![[${to}#Head|label]]`),
  target.map((to) => `[label](<${to}.md>)`),
)
const create = fc.record({
  op: fc.constant('create'),
  id,
  links: fc.array(link, { minLength: 2, maxLength: 5 }),
  aliases: fc.constantFrom([], [], ['Aim'], ['Goals']),
})
const step = fc.oneof(
  create,
  fc.record({
    op: fc.constant('rename'),
    pick: fc.nat(),
    to: fc.oneof(id, fc.constantFrom('/', ...folders.slice(1))),
  }),
  fc.record({ op: fc.constantFrom('delete', 'restore', 'undo'), pick: fc.nat() }),
)

test('keeps the target of every link through generated operations', { timeout: 300_000 }, async () => {
  await using service = await serve()
  const { graph } = service
  const seen = { create: 0, rename: 0, delete: 0, restore: 0, undo: 0, rewritten: 0 }

  /** Each note by its number, with the numbers of the notes that its links lead to. */
  async function read() {
    const views = await Promise.all(
      (await graph('list', { limit: 1_000 })).map(({ id }) => graph('get', { id })),
    )
    const numberOf = (name) => views.find((view) => view.id === name)?.properties.number
    return new Map(
      views.map(({ id, text, targets, properties }) => {
        const leads = findLinks(text).map((each) => numberOf(new Map(targets).get(each.target)))
        return [properties.number, { id, text, leads }]
      }),
    )
  }

  let count = 0
  let versions = []
  async function run({ op, pick, links, aliases, ...input }, notes) {
    if (op === 'create')
      return graph(op, { ...input, text: links.join('\n\n'), properties: { number: ++count, aliases } })
    if (op === 'undo') return versions.length > 0 && graph(op, { version: versions[pick % versions.length] })
    const choices = op === 'restore' ? await graph('deleted', { limit: 3 }) : [...notes.values()]
    const { id, version } = choices[pick % choices.length] ?? {}
    return id && graph(op, { id, ...input, ...(version && { version }) })
  }

  const steps = fc.tuple(
    fc.array(create, { minLength: 5, maxLength: 5 }),
    fc.array(step, { minLength: 12, maxLength: 12 }),
  )
  const property = fc.asyncProperty(steps, async (lists) => {
    let before = await read()
    await graph('update', { operations: [...before.values()].map(({ id }) => ({ op: 'delete', id })) })
    before = new Map()
    versions = []
    for (const each of lists.flat()) {
      const result = await run(each, before).catch((error) => {
        expect(error.message).toMatch(/already exists|"[^"]*C# basics": links could not/)
      })
      const after = await read()
      if (!result) expect(after).toEqual(before)
      else seen[each.op]++
      // Other versions may bring back an earlier text, when a name is used again.
      if (result && each.op === 'rename') versions.push(result.version)
      expect(result?.conflicted).toBeUndefined()
      expect(result?.redirected).toBeUndefined()
      for (const [number, { id, text, leads }] of before) {
        const now = after.get(number)
        if (!now) continue
        if (!['rename', 'undo'].includes(each.op)) expect(now.id).toBe(id)
        if (now.text !== text) seen.rewritten++
        const kept = leads.map((to, index) =>
          to === undefined ? now.leads[index] : after.has(to) ? to : undefined,
        )
        expect(now.leads, JSON.stringify({ each, result, text, now })).toEqual(kept)
      }
      before = after
    }
  })
  await fc.assert(property, { seed: 1, numRuns: 25, endOnFailure: true })
  for (const [what, times] of Object.entries(seen)) expect(times, what).toBeGreaterThan(15)
})

test('moves a note into a folder, and refuses names that no link could single out', async () => {
  await using service = await serve()
  const { graph, text } = service
  for (const id of ['Plan', 'Apple']) await graph('create', { id })
  await graph('create', { id: 'Home', text: '[[Plan]] [x](Plan.md)' })
  expect(await graph('rename', { id: 'Plan', to: 'archive/' })).toMatchObject({ id: 'archive/Plan' })
  expect(await text('Home')).toBe('[[Plan]] [x](archive/Plan.md)')
  await expect(graph('rename', { id: 'Home', to: 'apple' })).rejects.toEqual(fault('version-conflict'))
  for (const id of ['C# basics', 'a|b', 'a/', 'a//b', 'a/../b', 'a.md'])
    await expect(graph('create', { id })).rejects.toEqual(fault('graph-update-invalid'))
  await graph('create', { id: 'urn:a#b', type: 'term' })
  await graph('rename', { id: 'Apple', to: 'apple' })
})

test.each(['restore', 'undo'])('leaves a name to the note that has taken it: %s', async (command) => {
  await using service = await serve()
  const { graph, text } = service
  await graph('create', { id: 'Budget', text: 'old' })
  await graph('create', { id: 'Draft', text: 'new' })
  await graph('create', { id: 'Home', text: '[[Draft]]' })
  const { version } = await graph('delete', { id: 'Budget' })
  await graph('rename', { id: 'Draft', to: 'Budget' })
  await graph(
    command,
    command === 'undo'
      ? { version }
      : (await graph('deleted')).map(({ id, version }) => ({ id, version }))[0],
  )
  expect([await text('Budget'), await text('Budget (restored)'), await text('Home')]).toEqual([
    'new',
    'old',
    '[[Budget]]',
  ])
})

test.each([
  ['T', 'a/T'],
  ['a/t', 'a/T (restored)'],
])('keeps links through the undoing of a rename, beside a new note %s', async (id, expected) => {
  await using service = await serve()
  const { graph } = service
  await graph('create', { id: 'a/T' })
  await graph('create', { id: 'S', text: '[[T]] [x](a/T.md)' })
  const { version } = await graph('rename', { id: 'a/T', to: 'b/U' })
  await graph('create', { id })
  await graph('undo', { version })
  expect(new Set((await graph('get', { id: 'S' })).targets.map(([, to]) => to))).toEqual(new Set([expected]))
})

test("keeps a deleted note's links for it", async () => {
  await using service = await serve()
  const { graph } = service
  for (const id of ['Goals', 'work/Goals']) await graph('create', { id })
  await graph('create', { id: 'Home', text: '[[Goals]]' })
  const targets = async () => (await graph('get', { id: 'Home' })).targets.map(([, id]) => id)
  const { version } = await graph('delete', { id: 'Goals' })
  expect(await targets()).toEqual([])
  await graph('restore', { id: 'Goals', version: version - 1 })
  expect(await targets()).toEqual(['Goals'])
})

test("gives a picture a new name, also beside a removed one, and keeps the picture's kind", async () => {
  await using service = await serve()
  const { graph, text } = service
  for (const id of ['Old', 'b/New']) await graph('create', { id })
  const attach = (id, content) =>
    graph('attach', { id, linked: true, file: { name: 'map.png', text: content } })
  await attach('Old', 'one')
  await graph('put', { id: 'Old', text: '![[map.png]]' })
  await graph('delete', { id: 'map.png' })
  expect(await attach('b/New', 'two')).toMatchObject({ name: 'map 2.png' })
  expect(await graph('deleted')).toMatchObject([{ id: 'map.png' }])
  await graph('put', { id: 'b/New', text: '![[map 2.png]]' })
  expect(await graph('rename', { id: 'b/map 2.png', to: 'b/Route v1.2' })).toMatchObject({
    id: 'b/Route v1.2.png',
  })
  expect(await text('b/New')).toBe('![[Route v1.2.png]]')
})
