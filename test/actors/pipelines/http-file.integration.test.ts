// A file at a URL gives the same rows as that file on disk.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { api, project } from './fixtures.ts'

const rows = Array.from({ length: 300 }, (_, id) => ({ id, city: `Город "${id % 7}", юг`, zip: `0${id}` }))

test.for(['csv', 'csv.gz', 'json', 'jsonl', 'parquet', 'xlsx'])('reads %s', async (extension) => {
  const { write, read, path } = project()
  const file = { path: `a.${extension}` }
  await write(file, rows)
  const url = await api((_, response) => (response.write(readFileSync(path(file.path))), ''))
  const fetched = await read({ connector: 'http-file', url, format: extension.replace('.gz', '') })
  expect(fetched.rows).toHaveLength(rows.length)
  expect(fetched.rows).toEqual((await read(file)).rows)
})

test('refuses an error, another origin and a source without a format', async () => {
  const other = await api(() => 'id\n1\n')
  const url = await api((request, response) => {
    response.writeHead(request.url.pathname === '/moved' ? 302 : 404, { location: other })
    return 'id\n1\n'
  })
  const { read } = project()
  const source = { connector: 'http-file', url, format: 'csv' }
  await expect(read(source)).rejects.toThrow('status 404')
  await expect(read({ ...source, path: 'moved' })).rejects.toThrow('another origin')
  await expect(read({ connector: 'http-file', url })).rejects.toThrow('"format"')
})
