// A source reads the pages of APIs whose signs of a next page can be misread.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { previewSource } from 'troupe/pipelines'
import { outcomeOf } from './support.ts'
import type { Run } from './support.ts'

const records = (...ids: number[]) => ids.map((id) => ({ id }))
const linkAfter = (page: number) => (page < 3 ? `?page=${page + 1}` : null)

const apis = {
  'a list that is paged with another': (page) => ({
    users: records(page),
    posts: { data: records(9), next: linkAfter(page) },
  }),
  'a list that is empty on the first pages of another': (page) => ({
    users: page < 3 ? [] : records(page),
    posts: { data: records(page), next: linkAfter(page) },
  }),
  'a fixed list beside a paged one': (page) => ({
    users: records(1),
    posts: { data: records(page), next: linkAfter(page) },
  }),
  'equal pages of a list that is paged with another': (page) => ({
    users: records(Math.max(page, 2)),
    posts: { data: records(page), next: linkAfter(page) },
  }),
  'equal last pages of a list that is paged with another': (page) => ({
    users: records(Math.min(page, 2)),
    posts: { data: records(page), next: linkAfter(page) },
  }),
  'equal records on several pages': (page) => ({ users: records(page, page + 1), next: linkAfter(page) }),
  'records beside errors': () => ({ users: records(1), errors: ['deprecated'] }),
}

export async function listings({ observe }: Run) {
  for (const [name, pageOf] of Object.entries(apis)) {
    await using server = createServer(({ url }, response) => {
      const page = Number(new URL(url, 'http://localhost').searchParams.get('page') ?? 1)
      response.setHeader('content-type', 'application/json').end(JSON.stringify(pageOf(page)))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const source = { connector: 'http', url: `http://127.0.0.1:${server.address().port}/`, records: 'users' }
    observe(name, await outcomeOf(previewSource(source).then(({ rows }) => rows.map(({ id }) => id).join())))
  }
}
