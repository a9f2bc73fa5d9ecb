// A sync of an API that edits, limits and fails ends with a target that equals the source, or says why not.
import fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { cursorText } from '../../../../actors/pipelines/connectors/http/cursor-value.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { api, eventually } from '../fixtures.ts'
import { spentQuota, styles, ticketApi } from './ticket-api.ts'

const service = await serveInProcess({ apps: ['pipelines'] })
afterAll(() => service.stop())
let pipelines = 0

async function sync(url, read, { mode = 'upsert', timeoutMs = 600_000 }: any = {}) {
  const name = `sync${pipelines++}`
  const target = { path: `${name}.sqlite`, table: 't' }
  const tasks = {
    a: { read: { connection: name, ...read }, timeoutMs },
    load: { inputs: ['a'], write: { ...target, mode, ...(mode === 'upsert' && { key: ['id'] }) } },
  }
  const save = (description, options) =>
    service.call('pipeline save', {
      definition: JSON.stringify({ name, description, retry: { attemptsMax: 1 }, tasks }),
      ...options,
    })
  await service.call('connector save', { name, connector: 'http', options: { url } })
  await save('first', {})
  return {
    name,
    save,
    async run() {
      const { number } = await service.call('pipeline run', { name })
      return service.call('pipeline status', { name, run: number, wait: true })
    },
    async rows() {
      const { rows } = await service.call('connector preview', { source: target, limit: 1000 })
      return rows.map(({ id, edits }) => ({ id, edits })).toSorted((a, b) => a.id - b.id || a.edits - b.edits)
    },
  }
}

const event = fc.oneof(
  { weight: 8, arbitrary: fc.nat(22) },
  { weight: 6, arbitrary: fc.constantFrom('nothing', 'quota', 'outage') },
  { weight: 1, arbitrary: fc.constant('denial') },
)
const plans = fc.sample(fc.array(event, { minLength: 12, maxLength: 12 }), {
  seed: Number(process.env['TEST_SEED'] ?? 1),
  numRuns: Number(process.env['TEST_RUNS'] ?? 6),
})
/** The index chooses the style, the order and the mode. In each of these, the first run skips ticket 17. */
const skippedTies = [
  // The second run skips ticket 15, which has the same time.
  [4, [11, 6, 'nothing', 'quota', 0, 2, 3, 2, 'outage', 4, 7, 3]],
  // Ticket 15 is edited before the second run.
  [4, [11, 6, 'nothing', 0, 2, 15]],
]

test.for([...plans.entries(), ...skippedTies])(
  'the target equals the source after plan %#',
  async ([index, plan]) => {
    const style = Object.keys(styles)[index % 3]
    const events = []
    const server = await ticketApi(
      style,
      (response) => {
        const next = events.shift()
        if (typeof next === 'number') server.edit(next)
        if (next === 'quota') response.writeHead(403, spentQuota(0.01))
        if (next === 'outage') response.writeHead(503, { 'retry-after': 0 })
        if (next === 'denial') response.writeHead(403, { ...spentQuota(3600), 'x-ratelimit-remaining': 9 })
      },
      index % 4 === 3 ? -1 : 1,
    )
    const { run, rows } = await sync(server.url, styles[style], { mode: index % 2 ? 'upsert' : 'append' })
    events.push(...plan)
    for (let round = 0; round < 2; round++) {
      const { fault, warnings } = await run()
      const isExplained = /status [45]03|may be missing/.test([fault?.message, ...warnings].join())
      expect(isExplained || new Set((await rows()).map(({ id }) => id)).size === 23).toBe(true)
    }
    events.length = 0
    expect(await run()).toMatchObject({ status: 'succeeded', warnings: [] })
    const stored = await rows()
    expect([...new Map(stored.map((row) => [row.id, row])).values()]).toEqual(server.rows())
    expect(new Set(stored.map((row) => JSON.stringify(row))).size).toBe(stored.length)
    expect((await run()).rowsWritten).toBe(0)
  },
)

test('a wait for a quota is shown, outlasts the timeout, and keeps its pages when it is cancelled', async () => {
  let isLimited = false
  const served = []
  const server = await ticketApi('jira', (response, start) =>
    isLimited && start === 10
      ? response.writeHead(403, spentQuota(Math.ceil(Date.now() / 1000) + 3600))
      : served.push(start),
  )
  const { name, rows } = await sync(server.url, styles.jira, { timeoutMs: 5000 })
  isLimited = true
  served.length = 0
  await service.call('pipeline run', { name })
  const status = (wait = false) => service.call('pipeline status', { name, run: 1, wait })
  await expect.poll(async () => (await status()).tasks[0]?.durationMs, eventually).toBeGreaterThan(6000)
  expect((await status()).tasks[0].waitingFor).toMatch(/the rate limit of 127.* until /)
  await service.call('pipeline cancel', { name, run: 1 })
  expect((await status(true)).status).toBe('cancelled')
  isLimited = false
  await service.call('pipeline rerun', { name, run: 1 })
  expect((await status(true)).status).toBe('succeeded')
  // The second reading confirms the first.
  expect(served).toEqual([0, 5, 10, 15, 20, 0, 5, 10, 15, 20])
  expect(await rows()).toEqual(server.rows())
  expect((await service.call('pipeline verify', { name })).sinks).toMatchObject([{ status: 'equal' }])
})

const records = 'data.repository.issues.nodes'
const graph = (issues, rest = {}) => ({
  data: { repository: { issues: { nodes: [{ id: 1 }], ...issues } } },
  ...rest,
})
const more = { pageInfo: { hasNextPage: true, endCursor: 'b' } }

test.for([
  ['hasNextPage announces', graph(more)],
  ['reports 9 records', graph({ totalCount: 9 })],
  [
    'timed out',
    graph({}, { errors: [{ message: 'timed out', path: ['repository', 'issues', 'nodes', 0, 'state'] }] }),
  ],
  ['ok: false', graph({}, { ok: false })],
  ['_shards.failed', graph({}, { _shards: { failed: 1 } })],
  ['reports 7 records', graph({ total: { value: 7, relation: 'eq' } })],
  ['truncated', graph({}, { truncated: true })],
  ['incomplete_results', graph({}, { incomplete_results: true })],
])('"%s" fails a pipeline', async ([text, page]) => {
  const { run } = await sync(await api(() => page), { records })
  expect((await run()).fault.message).toContain(text)
})

test.for([
  ['paging: none', graph(more), { paging: 'none' }, /^$/],
  ['checkTotal: false', graph({ totalCount: 9 }), { checkTotal: false }, /^$/],
  ['another list', { data: { ...graph({}).data, labels: { nodes: [], totalCount: 9, ...more } } }, {}, /^$/],
  ['an amount', graph({ nodes: [{ id: 1, total: 99, items: [1] }] }), {}, /^$/],
  ['a list in a record', graph({ nodes: [{ id: 1, labels: { nodes: [], ...more } }] }), {}, /"labels.nodes"/],
])('a pipeline succeeds with %s', async ([, page, options, expected]) => {
  const { run } = await sync(await api(() => page), { records, ...options })
  const { status, warnings } = await run()
  expect([status, warnings.join()]).toEqual(['succeeded', expect.stringMatching(expected)])
})

test.for([[[]], [[{ id: 1 }]]])('errors count on a page that repeats the list %j', async (payments) => {
  const url = await api(({ url: { search } }) => ({
    payments,
    posts: { data: [{ id: search }], next: search ? null : '?page=2' },
    ...(search && { errors: [{ message: 'timeout', path: ['payments'] }] }),
  }))
  const { run } = await sync(url, { records: 'payments' }, { mode: 'replace' })
  expect((await run()).fault.message).toContain('partial data')
})

test('follows the endCursor of GraphQL', async () => {
  const url = await api(({ body }) =>
    graph(
      JSON.parse(body).variables.after === 'b'
        ? { nodes: [{ id: 2 }], pageInfo: { hasNextPage: false, endCursor: 'c' } }
        : more,
    ),
  )
  const { run } = await sync(url, {
    records,
    body: { variables: { after: null } },
    tokenParam: 'variables.after',
  })
  expect(await run()).toMatchObject({ rowsWritten: 2, warnings: [] })
})

test('ids that repeat in every run are no sign of an edit', async () => {
  const url = await api(({ url: { search } }) => ({
    data: [{ id: 1, edits: search.length }],
    next: search ? null : '?p=2',
  }))
  const { run } = await sync(url, {}, { mode: 'replace' })
  await run()
  for (const later of [await run(), await run()])
    expect(later).toMatchObject({ rowsWritten: 2, warnings: [] })
})

test.for([
  { mode: 'replace', written: [6, 6, 6] },
  { mode: 'append', written: [5, 1, 0] },
])('equal records on two pages all arrive: $mode', async ({ written, ...options }) => {
  for (const ids of [
    [1, 2, 2, 3, 4, 5],
    [1, 2, 2, 3, 4, 4],
  ]) {
    const url = await api(({ url: { searchParams } }) =>
      ids
        .slice(Number(searchParams.get('skip')))
        .slice(0, 2)
        .map((id) => ({ id, updated: `202${id}-01-01T00:00:00Z` })),
    )
    const { run, rows } = await sync(
      url,
      { offsetParam: 'skip', ...(options.mode === 'append' && styles.link) },
      options,
    )
    expect([await run(), await run(), await run()].map(({ rowsWritten }) => rowsWritten)).toEqual(written)
    expect((await rows()).map(({ id }) => id)).toEqual(ids)
  }
})

test.for([{ read: {} }, { read: { cursorKey: ['id'] } }])(
  'a record that an edit pushes to the next page is appended once: %o',
  async ({ read }) => {
    const edits = []
    const server = await ticketApi(
      'link',
      (_, start) => start === 5 && edits.length > 0 && server.edit(edits.pop()),
      -1,
    )
    const { run, rows } = await sync(server.url, { ...styles.link, ...read }, { mode: 'append' })
    edits.push(0)
    await run()
    await run()
    expect(await rows()).toEqual(server.rows())
  },
)

test.for([
  ['has no list', graph(more), graph({ nodes: null }), { tokenParam: 'after' }],
  ['the page is empty', graph(more), graph({ ...more, nodes: [] }), { offsetParam: 'skip' }],
  [
    'reports 9 records',
    graph({ ...more, totalCount: 9 }),
    graph({ nodes: [{ id: 2 }] }),
    { tokenParam: 'after' },
  ],
])('a listing that ends early fails with "%s"', async ([text, first, second, paging]) => {
  const url = await api(({ url: { search } }) => (search ? second : first))
  const { run } = await sync(url, { records, ...paging })
  expect((await run()).fault.message).toContain(text)
})

test('waits for a rate limit that GraphQL reports with status 200', async () => {
  const refusals = []
  const url = await api((_, response) => {
    response.writeHead(200, spentQuota(0.01))
    return refusals.pop() ?? graph({})
  })
  const { run } = await sync(url, { records })
  refusals.push({ data: null, errors: [{ type: 'RATE_LIMITED' }] })
  expect(await run()).toMatchObject({ rowsWritten: 1, warnings: [] })
})

test('a text cursor stays a value in its filter', () => {
  const cursor = { column: { name: 'name', type: 'VARCHAR' }, value: `O'Neil "$&"` }
  expect(cursorText(cursor, "kind eq 'a' and name ge '{cursor}'")).toBe(
    `kind eq 'a' and name ge 'O''Neil "$&"'`,
  )
  expect(cursorText(cursor, 'name >= "{cursor}"')).toBe(String.raw`name >= "O'Neil \"$&\""`)
  expect(() => cursorText(cursor, "kind eq 'a' and name ge {cursor}")).toThrow('not in quotes')
})
