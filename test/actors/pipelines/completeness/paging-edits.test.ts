// Records that are edited between two pages arrive by the next run, and only once.
import { expect, onTestFinished, test, vi } from 'vitest'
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
  await expect(project().read({ connector: 'http', url }, { isStrict: true })).rejects.toThrow('has no list')
})
