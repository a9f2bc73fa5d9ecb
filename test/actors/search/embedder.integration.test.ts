// Embeddings from a real local model and from an HTTP endpoint.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { createEmbedder, openSearchIndex } from 'troupe/search'
import { expect, test } from 'vitest'
import { toolsFolder } from '../../support/programs.ts'

test('finds documents by meaning with a local model', async ({ skip }) => {
  const embedder = createEmbedder({ model: 'Xenova/all-MiniLM-L6-v2', cacheDir: join(toolsFolder, 'models') })
  await embedder
    .embed(['ready'])
    .catch((error) => skip(/fetch failed/.test(error.message), 'no access to the model hub'))
  using index = await openSearchIndex({ embedder })
  index.putAll([
    { id: 'leak', text: 'Restart a worker whose heap memory keeps growing.' },
    { id: 'tls', text: 'Renew expired certificates.' },
    { id: 'soup', text: 'Simmer onions and carrots in broth.' },
  ])
  await index.embedPending()
  const queries = {
    leak: 'process uses too much RAM',
    tls: 'SSL credentials outdated',
    soup: 'vegetable soup recipe',
  }
  for (const [id, query] of Object.entries(queries)) {
    expect(index.searchText(query, { match: 'any' })).toEqual([])
    expect((await index.search(query))[0].id).toBe(id)
  }
})

test('retries an endpoint, orders its vectors and explains failures', async () => {
  const responses = [
    [429, ''],
    [200, '{"data":[{"index":1,"embedding":[0,3]},{"index":0,"embedding":[2,0]}]}'],
    [200, '{"data":[]}'],
    [401, 'bad key sk-test'],
  ]
  const requests = new Set()
  await using server = createServer((request, response) => {
    requests.add(`${request.url} ${request.headers.authorization}`)
    const [status, body] = responses.shift()
    response.writeHead(status).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const embedder = createEmbedder({
    url: `http://127.0.0.1:${server.address().port}/v1/`,
    model: 'm',
    apiKey: 'sk-test',
  })
  expect(await embedder.embed(['a', 'b'])).toEqual([Float32Array.of(1, 0), Float32Array.of(0, 1)])
  await expect(embedder.embed(['a'])).rejects.toMatchObject({ code: 'embedding-invalid' })
  await expect(embedder.embed(['a'])).rejects.toThrow(/HTTP 401 bad key …$/)
  expect([...requests]).toEqual(['/v1/embeddings Bearer sk-test'])
})
