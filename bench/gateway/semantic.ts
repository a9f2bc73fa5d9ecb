// Hit rate and false hits of the semantic cache at several thresholds, with a real embedding model.
import { readFileSync } from 'node:fs'
import { ResponseCache } from '../../actors/gateway/cache/response-cache.ts'
import { AppClock } from '../../node/platform/app-clock.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import type { SemanticKey } from '../../actors/gateway/cache/response-cache.ts'
import type { Report } from '../standalone.ts'

/** For each line: the keys of its prompt, its rewording and its near misses. */
async function readSet(name: string, embedding: ResponseCache): Promise<SemanticKey[][]> {
  const keyOf = async (content: string) => {
    const key = await embedding.semanticKeyOf('', { model: '', messages: [{ role: 'user', content }] })
    if (key === undefined) throw new Error(`Cannot embed "${content}"`)
    return key
  }
  const text = readFileSync(new URL(`prompts/${name}.txt`, import.meta.url), 'utf8')
  const groups = []
  for (const line of text.trim().split('\n').slice(1))
    groups.push(await Promise.all(line.split(' | ').map(keyOf)))
  return groups
}

export async function semantic(report: Report): Promise<void> {
  const clock = new AppClock(new SystemClock())
  const embedding = new ResponseCache(clock, {
    embedder: { model: process.env['EMBEDDING_MODEL'] ?? 'Xenova/all-MiniLM-L6-v2' },
  })
  // The first call downloads the model.
  await embedding.embedder?.embed(['test'])
  for (const set of ['tuning', 'held-out', 'russian']) {
    const groups = await readSet(set, embedding)
    const queries = {
      hits: groups.flatMap((keys) => keys.slice(1, 2)),
      'false hits': groups.flatMap((keys) => keys.slice(2)),
    }
    for (const similarityMin of [0.95, 0.97, 0.98, 0.99]) {
      const cache = new ResponseCache(clock, { similarityMin })
      for (const [index, [key]] of groups.entries())
        cache.put(String(index), { text: '', costUsd: 0, semantic: key })
      for (const [name, keys] of Object.entries(queries)) {
        const hits = keys.filter((key) => cache.nearest(key))
        report({
          peer: 'troupe',
          metric: `${set} ${name} at ${similarityMin}`,
          value: (100 * hits.length) / keys.length,
          unit: `% of ${keys.length}`,
        })
      }
    }
  }
}
