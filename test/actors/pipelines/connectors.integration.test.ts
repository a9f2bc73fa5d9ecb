// The connector contract on files and HTTP, and an exact round trip through PostgreSQL. The long tests run the whole
// contract on every server.
import { describe, expect, test } from 'vitest'
import { connectorContract } from '../../contracts/connector.ts'
import { api, project } from './fixtures.ts'
import { serverContract } from './server-contract.ts'

describe.each(['csv', 'json', 'jsonl.gz', 'parquet', 'xlsx'])('%s', (extension) => {
  connectorContract({ kind: 'file', endpoint: (name) => ({ path: `it's [1]/${name}.${extension}` }) })
})

describe('sqlite', () => {
  connectorContract({ kind: 'table', endpoint: (table) => ({ path: project().path('data.sqlite'), table }) })
})

describe('http', () => {
  connectorContract({
    kind: 'file',
    async endpoint() {
      const pages = new Map<unknown, string>()
      const base = await api(({ url, body, raw }, response) => {
        if (raw.method === 'POST') return void pages.set(raw.headers['idempotency-key'], body)
        const page = Number(url.searchParams.get('page'))
        if (page + 1 < pages.size)
          response.setHeader('link', `</?page=0>; rel="first", </?page=${page + 1}>; rel="next"`)
        return [...pages.values()][page] ?? []
      })
      return { connector: 'http', url: base }
    },
  })

  test.each([
    { pageParam: 'page' },
    { offsetParam: 'from' },
    { next: 'meta.token', tokenParam: 'from' },
    { next: 'meta.url' },
  ])('pages with %j and waits when throttled', async (paging) => {
    let requests = 0
    const base = await api(({ url: { searchParams: query }, raw }, response) => {
      if (raw.headers.authorization !== 'Bearer secret') return void response.writeHead(401)
      if (++requests === 2) return void response.writeHead(429, { 'retry-after': '0' })
      const from = query.has('page') ? 2 * (Number(query.get('page')) - 1) : Number(query.get('from'))
      return {
        items: [0, 1, 2, 3, 4].slice(from, from + 2),
        meta: from < 4 ? { token: from + 2, url: `?from=${from + 2}` } : {},
      }
    })
    const { rows } = await project().read({ connector: 'http', url: base, token: 'secret', ...paging })
    expect(rows.map(({ value }) => value)).toEqual([0, 1, 2, 3, 4])
  })

  test('stops at a repeated page and at a link to another origin', async () => {
    let foreignRequests = 0
    const next = await api(() => [foreignRequests++])
    const source = { connector: 'http', url: await api(() => ({ items: [1], next })) }
    await expect(project().read({ ...source, pageParam: 'ignored' })).rejects.toThrow('repeats a page')
    await expect(project().read({ ...source, next: 'next' })).rejects.toThrow('another origin')
    expect(foreignRequests).toBe(0)
  })
})

describe('postgres', () => {
  serverContract('postgres', 'exact')
})
