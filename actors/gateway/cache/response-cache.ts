// A node's exact and semantic response cache, with a TTL and least-recently-used eviction.
import { hash } from 'node:crypto'
import { getHeapStatistics } from 'node:v8'
import { createEmbedder, similarity } from 'troupe/search'
import { cacheSimilarityDefault, hasSameWordOrder, literalsOf } from './literals.ts'
import type { Embedder } from 'troupe/search'
import type { AppClock } from 'troupe'
import type { CacheConfig } from '../config.ts'
import type { RequestBody } from '../protocol/types.ts'

/** The longest response that the gateway caches, in characters. */
export const cachedResponseLengthMax: number = 256 * 1024
/** The longest prompt for the semantic cache. Embedding models truncate longer ones. */
const semanticPromptLengthMax = 500
/** Cached prompts that one semantic lookup compares. */
const semanticCandidatesMax = 1_000
/** It shares the main thread's heap with the requests. */
const cacheBytesDefault = Math.min(64 * 1024 * 1024, getHeapStatistics().heap_size_limit / 16)

export interface SemanticKey {
  readonly group: string
  readonly prompt: string
  readonly vector: Float32Array
}

export interface CachedResponse {
  readonly text: string
  readonly costUsd: number
  readonly semantic: SemanticKey | undefined
}

export class ResponseCache {
  readonly embedder: Embedder | undefined
  readonly #clock: Pick<AppClock, 'now' | 'withTimeout'>
  readonly #config: CacheConfig
  readonly #entries = new Map<string, CachedResponse & { expiresMs: number; bytes: number }>()
  readonly #groups = new Map<string, Map<string, SemanticKey>>()
  #bytes = 0
  #embeddingFailures = 0

  constructor(clock: Pick<AppClock, 'now' | 'withTimeout'>, config: CacheConfig = {}) {
    this.#clock = clock
    this.#config = config
    this.embedder = createEmbedder(config.embedder)
  }

  get status(): { entries: number; bytes: number; embeddingFailures: number } {
    return { entries: this.#entries.size, bytes: this.#bytes, embeddingFailures: this.#embeddingFailures }
  }

  keyOf(scope: unknown, body: RequestBody): string {
    const fields = Object.entries(body).toSorted(([a], [b]) => (a < b ? -1 : 1))
    return hash('sha256', JSON.stringify([scope, fields]), 'base64')
  }

  /** Only the last user message may differ. If the embedder fails, the request is a miss. */
  async semanticKeyOf(scope: unknown, body: RequestBody): Promise<SemanticKey | undefined> {
    const { messages = [] } = body
    const last = messages.at(-1)
    const prompt = last?.content
    if (
      last?.role !== 'user' ||
      typeof prompt !== 'string' ||
      prompt.length > semanticPromptLengthMax ||
      body['tools']
    )
      return undefined
    const group = this.keyOf(scope, {
      ...body,
      messages: [...messages.slice(0, -1), { ...last, content: literalsOf(prompt) }],
    })
    try {
      const [vector] =
        (await this.#clock.withTimeout(5_000, (signal) => this.embedder?.embed([prompt], signal))) ?? []
      return vector && { group, prompt, vector }
    } catch {
      this.#embeddingFailures++
      return undefined
    }
  }

  get(key: string): CachedResponse | undefined {
    const entry = this.#entries.get(key)
    if (entry === undefined || entry.expiresMs <= this.#clock.now()) {
      this.#remove(key)
      return undefined
    }
    this.#entries.delete(key)
    this.#entries.set(key, entry)
    return entry
  }

  nearest({ group, prompt, vector }: SemanticKey): CachedResponse | undefined {
    let best: CachedResponse | undefined
    let bestScore = this.#config.similarityMin ?? cacheSimilarityDefault
    for (const [key, other] of this.#groups.get(group) ?? []) {
      const score = similarity(vector, other.vector)
      const entry = score >= bestScore && hasSameWordOrder(prompt, other.prompt) && this.get(key)
      if (!entry) continue
      best = entry
      bestScore = score
    }
    return best
  }

  put(key: string, response: CachedResponse): void {
    const { text, semantic } = response
    const { ttlMs = 300_000, bytesMax = cacheBytesDefault } = this.#config
    if (text.length > cachedResponseLengthMax || ttlMs === 0) return
    this.#remove(key)
    const bytes =
      300 + 2 * text.length + (semantic ? semantic.vector.byteLength + 2 * semantic.prompt.length : 0)
    this.#entries.set(key, { ...response, bytes, expiresMs: this.#clock.now() + ttlMs })
    this.#bytes += bytes
    if (semantic) {
      const group = this.#groups.get(semantic.group) ?? new Map<string, SemanticKey>()
      this.#groups.set(semantic.group, group.set(key, semantic))
      if (group.size > semanticCandidatesMax) this.#remove(group.keys().next().value ?? '')
    }
    if (this.#bytes <= bytesMax) return
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= bytesMax * 0.9) break
      this.#remove(oldest)
    }
  }

  clear(): void {
    for (const key of this.#entries.keys()) this.#remove(key)
  }

  #remove(key: string): void {
    const entry = this.#entries.get(key)
    if (entry === undefined) return
    this.#entries.delete(key)
    this.#bytes -= entry.bytes
    if (entry.semantic === undefined) return
    const group = this.#groups.get(entry.semantic.group)
    group?.delete(key)
    if (group?.size === 0) this.#groups.delete(entry.semantic.group)
  }
}
