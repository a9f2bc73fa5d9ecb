// Records that are edited between two pages arrive by the next run, and only once.
import { hash } from 'node:crypto'
import { expect, onTestFinished, test, vi } from 'vitest'
import { SeenRecords } from '../../../../actors/pipelines/connectors/http/seen-records.ts'
import { seededRandom } from '../../../differential/values.ts'
import { api, project } from '../fixtures.ts'

const recordsWith = (id) => [1, 2, 3, 4, 5].map((n) => ({ [id]: n, updated: `2020-01-0${n}T00:00:00Z` }))

/** Reads twice. `edit` runs once, before the second page. */
async function sync(records, edit) {
  const edits = [edit]
  const url = await api(({ url: { searchParams } }) => {
    const skip = Number(searchParams.get('skip'))
    if (skip > 0) edits.pop()?.()
    return records.filter(({ updated }) => updated >= (searchParams.get('since') ?? '')).slice(skip, skip + 2)
  })
  const source = { connector: 'http', url, offsetParam: 'skip', cursor: 'updated', cursorParam: 'since' }
  const { read } = project()
  const { rows, logs, checkpoint } = await read(source, { loadId: 'first' })
  return { logs, first: rows, second: (await read(source, { loadId: 'second', checkpoint })).rows }
}

test.for(['OrderID', 'ticket_id'])('a skipped record arrives if its id is called %s', async (id) => {
  const records = recordsWith(id)
  const { second } = await sync(records, () =>
    records.push({ ...records.shift(), updated: '2021-01-01T00:00:00Z' }),
  )
  expect(second.map((row) => row[id])).toEqual([3])
})

test('asks for a key if the records have no id', async () => {
  expect((await sync(recordsWith('n'), () => {})).logs.join()).toContain('set cursorKey')
})

test('an edit of an earlier page arrives although the reading took hours', async () => {
  onTestFinished(() => void vi.useRealTimers())
  vi.setSystemTime('2021-01-01T00:00:00Z')
  const records = recordsWith('id')
  const { second } = await sync(records, () => {
    records[0].updated = '2021-01-01T01:00:00Z'
    records[4].updated = '2021-01-01T05:00:00Z'
    vi.setSystemTime('2021-01-01T06:00:00Z')
  })
  expect(second.map(({ id }) => id)).toEqual([1])
})

test('status 204 does not stand for an announced page', async () => {
  const url = await api(({ url: { search } }, response) =>
    search ? void response.writeHead(204) : { data: [1], has_more: true, next: '?page=2' },
  )
  await expect(project().read({ connector: 'http', url })).rejects.toThrow('has no list')
})

test.for([1, -1])(
  'a listing in the order %i that grows in every run loses nothing, and its cursor advances',
  async (order) => {
    const records = []
    let count = 0
    const add = () => records.push({ id: count, updated: new Date(Date.UTC(2020, 0, ++count)).toISOString() })
    while (count < 12) add()
    const url = await api(({ url: { searchParams } }) => {
      const skip = Number(searchParams.get('skip'))
      if (skip === 2) {
        // The additions hide the deletion.
        if (count === 12) records.shift()
        for (let added = 0; added < 3; added++) if (count < 27) add()
      }
      const all = records.filter(
        ({ updated }) => Date.parse(updated) >= Date.parse(searchParams.get('since') ?? '2000'),
      )
      return { items: (order > 0 ? all : all.toReversed()).slice(skip, skip + 2), total: all.length }
    })
    const source = { connector: 'http', url, offsetParam: 'skip', cursor: 'updated', cursorParam: 'since' }
    const { read } = project()
    const runs = []
    while (runs.length < 6)
      runs.push(
        await read(source, {
          loadId: `run${runs.length}`,
          checkpoint: runs.at(-1)?.checkpoint,
        }),
      )
    const ids = runs.flatMap(({ rows }) => rows.map(({ id }) => id)).filter((id) => id > 0)
    expect(ids.toSorted((a, b) => a - b)).toEqual(records.map(({ id }) => id))
    expect(runs[4].checkpoint.seen.hashes.length).toBeLessThan(10)
  },
)

test('times with seven decimal places keep their digits, and are compared as times', async () => {
  const value = [{ id: 1, at: '2020-01-02T10:00:00Z' }]
  const url = await api(({ url: { searchParams } }, response) =>
    /^at ge [\d-]+T[\d:.]+Z$/.test(searchParams.get('$filter') ?? 'at ge 0T0Z')
      ? { value }
      : void response.writeHead(400),
  )
  const source = {
    connector: 'http',
    url,
    cursor: 'at',
    cursorParam: '$filter',
    cursorFilter: 'at ge {cursor}',
  }
  const { read } = project()
  let last = await read(source)
  for (const at of ['2020-01-02T10:00:00.1234567Z', '2020-01-02T10:00:00.0234567Z']) {
    value.push({ id: value.length + 1, at })
    last = await read(source, { checkpoint: last.checkpoint })
    expect(last.rows).toEqual([value.at(-1)])
  }
  value.push({ id: 4, at: 'soon' })
  await expect(read(source)).rejects.toThrow('not in quotes')
})

test('the key of an upsert reveals a skipped record', async () => {
  const records = recordsWith('sku')
  let requests = 0
  const url = await api(({ url: { searchParams } }) => {
    if (++requests === 2) records.push({ ...records.shift(), updated: '2021-01-01T00:00:00Z' })
    const skip = Number(searchParams.get('skip'))
    return records.filter(({ updated }) => updated >= (searchParams.get('since') ?? '')).slice(skip, skip + 2)
  })
  const source = { connector: 'http', url, offsetParam: 'skip', cursor: 'updated', cursorParam: 'since' }
  const { read } = project()
  const { checkpoint } = await read(source, { upsertKey: ['sku'] })
  expect((await read(source, { checkpoint })).rows.map(({ sku }) => sku)).toEqual([3])
})

test('the table of seen records answers as a Map does', () => {
  const [random, table, model] = [seededRandom(1), new SeenRecords(), new Map()]
  let page
  for (let row = 0; row < 5_000; row++) {
    if (row % 100 === 0) page = new URL(`http://localhost/?page=${row}`)
    const id = String(Math.floor(random() * 3_000))
    expect(table.get(id)).toEqual(model.get(id))
    const seen = { digest: hash('sha1', String(row), 'base64'), row, page }
    for (const one of [table, model]) one.set(id, seen)
  }
  expect(table.size).toBe(model.size)
})

test.for([
  [{ code: 'ok', message: '', log_id: '20310507' }, true],
  [{ code: 'scope_missing', message: '', log_id: '20310507' }, false],
  [{ code: 0, message: 'Internal error' }, false],
])('the error %j beside the records is none: %s', async ([error, isNone]) => {
  const url = await api(() => ({ data: [{ id: 1 }], error }))
  const reading = project().read({ connector: 'http', url, records: 'data' })
  expect(
    await reading.then(
      ({ rows }) => rows.length,
      ({ code }) => code,
    ),
  ).toBe(isNone ? 1 : 'connector-failed')
})

const stylesOfPaging = {
  offset: [{ offsetParam: 'p' }, (place) => Number(place)],
  page: [{ pageParam: 'p' }, (place) => Number(place) * 3],
  token: [{ next: 'next_cursor', tokenParam: 'p' }, (place) => Number(place.replace('t', ''))],
}

/** An API of tickets that calls `change` before it answers. */
async function ticketSource(style, order, change) {
  const [paging, skipOf] = stylesOfPaging[style]
  let count = 0
  const records = []
  const add = () => records.push({ id: ++count, at: new Date(Date.UTC(2020, 0, count)).toISOString() })
  while (count < 9) add()
  const url = await api(({ url: { searchParams } }) => {
    const skip = skipOf(searchParams.get('p') ?? '0')
    change({ records, add, skip })
    const since = Date.parse(searchParams.get('since') ?? '2000')
    const all = records.filter(({ at }) => Date.parse(at) >= since).toSorted((a, b) => order * (a.id - b.id))
    const items = all.slice(skip, skip + 3)
    return style === 'token'
      ? { items, next_cursor: all.length > skip + 3 ? `t${skip + 3}` : null }
      : { items }
  })
  return { records, source: { connector: 'http', url, cursor: 'at', cursorParam: 'since', ...paging } }
}

test.for(Object.keys(stylesOfPaging).flatMap((style) => [1, -1].map((order) => [style, order])))(
  'every record that stays arrives once, with %s paging in the order %i, while others come and go in every run',
  async ([style, order]) => {
    const random = seededRandom(style.length + order)
    let isQuiet = false
    const { records, source } = await ticketSource(style, order, ({ records: all, add, skip }) => {
      if (isQuiet) return
      if (skip === 0) for (let added = 0; added < 4; added++) add()
      // One of the newest records, so that it is often on a page that this run has read.
      else if (random() < 0.3) all.splice(-1 - Math.floor(random() * 5), 1)
    })
    const { read } = project()
    const ids = []
    let checkpoint
    for (let run = 0; run < 8; run++) {
      isQuiet = run === 7
      const result = await read(source, { checkpoint, loadId: `run${run}` }).catch((fault) => {
        expect(fault.message).toContain('during each of 3 readings')
        return { rows: [], checkpoint }
      })
      checkpoint = result.checkpoint
      ids.push(...result.rows.map(({ id }) => id))
    }
    expect(records.filter(({ id }) => !ids.includes(id))).toEqual([])
    expect(new Set(ids).size).toBe(ids.length)
  },
)

test('a run fails if a record leaves its first page during every reading', async () => {
  const { source } = await ticketSource('offset', -1, ({ records, add, skip }) => {
    if (skip === 0) add()
    if (skip === 3) records.pop()
  })
  await expect(project().read(source)).rejects.toThrow('during each of 3 readings')
})
