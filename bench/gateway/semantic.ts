// Hit rate and false hits of the semantic cache at several thresholds, with a real embedding model.
import { readFileSync } from 'node:fs'
import { ResponseCache } from '../../actors/gateway/cache/response-cache.ts'
import type { Workloads } from '../standalone.ts'

export const semantic: Workloads[string] = async (report) => {
  const embedding = new ResponseCache({
    embedder: { model: process.env['EMBEDDING_MODEL'] ?? 'Xenova/all-MiniLM-L6-v2' },
  })
  const keyOf = async (content: string) => {
    const key = await embedding.semanticKeyOf('', { model: '', messages: [{ role: 'user', content }] })
    if (key === undefined) throw new Error('Cannot load the embedding model')
    return key
  }
  const lines = readFileSync(new URL('prompts.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .slice(1)
  const groups = []
  for (const line of lines) groups.push(await Promise.all(line.split(' | ').map(keyOf)))
  for (const similarityMin of [0.9, 0.95, 0.96, 0.97, 0.98, 0.99]) {
    const cache = new ResponseCache({ similarityMin })
    for (const [index, [key]] of groups.entries())
      cache.put(String(index), { text: '', costUsd: 0, semantic: key })
    const queries = {
      hits: groups.flatMap((keys) => keys.slice(1, 2)),
      'false hits': groups.flatMap((keys) => keys.slice(2)),
    }
    for (const [name, keys] of Object.entries(queries)) {
      const value = (100 * keys.filter((key) => cache.nearest(key)).length) / keys.length
      report({ peer: 'troupe', metric: `${name} at ${similarityMin}`, value, unit: '%', runs: 1 })
    }
  }
}
