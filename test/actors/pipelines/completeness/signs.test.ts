// What an API says about missing records fails its source. Last pages raise no alarm.
import { expect, test } from 'vitest'
import { api, project } from '../fixtures.ts'

const data = [{ id: 1 }, { id: 2 }]

async function sourceOf(page, { range, ...options }: any = {}) {
  const url = await api(({ url: { search } }, response) => {
    if (search) return void response.writeHead(400)
    if (range) response.writeHead(206, { 'content-range': range })
    return page
  })
  return { connector: 'http', url, records: 'data', ...options }
}

test.for([
  ['backend down', { data: [], error: 'backend down' }],
  ['shard', { data, error: { message: 'shard' } }],
  ['ok: false', { result: { data, ok: false } }, { records: 'result.data' }],
  ['reports 5', { data }, { range: '0-1/5' }],
  ['Status 206', { data }, { range: '0-1/*' }],
  ['reports 5', { data, numFound: 5 }],
  ['more_items', { data, additional_data: { pagination: { more_items_in_collection: true } } }],
  ['exceededTransferLimit', { data, exceededTransferLimit: true }],
  ['offset announces', { data, offset: 'itrABC/recX' }],
  ['continue', { data, metadata: { continue: 'abc' } }],
  ['remainingItemCount', { data, metadata: { remainingItemCount: 3 } }],
  ['LastEvaluatedKey', { data, LastEvaluatedKey: { id: { N: '2' } } }],
  ['has_more', { data, has_more: 'true' }],
  ['empty page', { data: [], page: 1, total_pages: 3 }],
  [
    'as one row',
    { data: { a: { b: { nodes: data, pageInfo: { hasNextPage: true } } } } },
    { records: undefined },
  ],
])('"%s" is a sign of missing records', async ([text, page, options]) => {
  const source = await sourceOf(page, options)
  await expect(project().read(source)).rejects.toThrow(text)
})

test.for([
  [
    {
      data,
      error: null,
      errors: {},
      has_more: 'false',
      exceededTransferLimit: false,
      LastEvaluatedKey: null,
    },
  ],
  [
    {
      data,
      error: { code: 0, message: '' },
      offset: '+02:00',
      metadata: { continue: '', remainingItemCount: 0 },
    },
  ],
  [{ data, offset: 'abc', has_more: false }],
  [{ data, numFound: 2 }, { range: '0-1/2' }],
  [{ data: [], page: 0, total_pages: 1 }],
  [{ data: [], page: 12, pages: 320 }],
  [{ data, error: { code: 0, message: 'success' }, errors: [null], offset: 'PT1H' }],
  [{ data, error: 'OK', author: { more: 1 }, links: { continue: 'https://shop.example/cart' } }],
  [{ job: { success: false, error: 'exit 1', errors: 3, data } }, { records: 'job.data' }],
])('%j is a complete listing', async ([page, options]) => {
  expect((await project().read(await sourceOf(page, options))).logs).toEqual([])
})

test.for([{}, { pageParam: 'page' }])('reads past an empty page with %j', async (options) => {
  const url = await api(({ url: { searchParams } }) => {
    const page = Number(searchParams.get('page') ?? 1)
    return { items: page === 1 || page === 3 ? [{ id: page }] : [], page, total_pages: 3 }
  })
  const { rows } = await project().read({ connector: 'http', url, ...options })
  expect(rows).toEqual([{ id: 1 }, { id: 3 }])
})

test('asks for the page after an empty one by the name that the API uses', async () => {
  const url = await api(({ url: { searchParams } }) => {
    const pageNumber = Number(searchParams.get('pageNumber') ?? 1)
    return { items: pageNumber === 1 ? [] : data, pageNumber, totalPages: 2 }
  })
  expect((await project().read({ connector: 'http', url })).rows).toEqual(data)
})

test('a source does not guess whether a list that never changes counts once', async () => {
  const url = await api(({ url: { search } }) => ({
    payments: data,
    posts: { data: [{ id: search }], next: search ? null : '?page=2' },
  }))
  const read = (options) => project().read({ connector: 'http', url, records: 'payments', ...options })
  await expect(read({})).rejects.toThrow('the same on every page')
  expect((await read({ paging: 'none' })).rows).toEqual(data)
  expect((await read({ next: 'posts.next' })).rows).toEqual([...data, ...data])
})
