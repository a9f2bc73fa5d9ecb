// Fetches missing attachments, copies them to relays and the journal, and frees those that nothing uses.
// One chunk is in flight at a time, so an attachment does not block its connection.
import { createHash } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Mutex } from 'troupe'
import { BackgroundTask } from '../background-task.ts'
import { tryDecrypt } from '../keys/crypto.ts'
import { chunkOf, chunksOf, namesToDrop } from './manifest.ts'
import type { GraphIndex } from '../store/graph-index.ts'
import type { Attachments } from './attachments.ts'
import type { ChunkRequest, ChunkResponse } from './chunk-store.ts'
import type { Manifest } from './manifest.ts'

/** How long a graph keeps an attachment after it was deleted or replaced. */
export const graphBinMsMax = 2_592_000_000
const emptyHash = createHash('sha256').digest('hex')
const tickMs = 100
const longestRetryMs = 10_000
const idleMs = 3_600_000

export interface Remote {
  /** Whether it is sent a copy of every attachment. */
  keepsCopies(): boolean
  /** Resolves to undefined if it cannot be reached. */
  ask(request: ChunkRequest): Promise<ChunkResponse | undefined>
}

export class Transfers extends EventEmitter<{ arrived: [] }> {
  isOnDemand: boolean = false
  readonly #attachments: Attachments
  readonly #index: GraphIndex
  /** For each remote, whether it is known to have or to lack the attachment of a secret. */
  readonly #remotes = new Map<Remote, Map<string, boolean>>()
  readonly #demanded = new Set<string>()
  readonly #downloads = new Map<string, Promise<boolean>>()
  readonly #mutex = new Mutex()
  readonly #stopped = new AbortController()
  #task: BackgroundTask | undefined
  #timer: NodeJS.Timeout | undefined
  #dueAtMs = 0
  #retryMs = tickMs

  constructor(attachments: Attachments, index: GraphIndex) {
    super()
    this.#attachments = attachments
    this.#index = index
  }

  get isStopped(): boolean {
    return this.#stopped.signal.aborted
  }

  start(onError: (error: unknown) => void): void {
    const task = (this.#task = new BackgroundTask(async () => {
      let isDone = false
      try {
        isDone = await this.run()
      } finally {
        this.#retryMs = Math.min(longestRetryMs, this.#retryMs * 2)
        this.#dueAtMs = Math.min(this.#dueAtMs, performance.now() + (isDone ? idleMs : this.#retryMs))
      }
    }, onError))
    let seen = 0
    this.#timer = setInterval(() => {
      const { useChanges } = this.#index.documents
      if (useChanges !== seen) this.review()
      seen = useChanges
      if (performance.now() < this.#dueAtMs) return
      this.#dueAtMs = Infinity
      task.request()
    }, tickMs).unref()
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    this.#stopped.abort()
    await Promise.allSettled([this.#task?.stop(), ...this.#downloads.values()])
  }

  /** Looks for work again soon. */
  review(): void {
    this.#dueAtMs = 0
    this.#retryMs = tickMs
  }

  add(remote: Remote): void {
    this.#remotes.set(remote, new Map())
    this.review()
  }

  remove(remote: Remote): void {
    this.#remotes.delete(remote)
  }

  /** Fetches it as soon as a remote has it. */
  demand(hash: string): void {
    if (!this.#demanded.has(hash)) this.review()
    this.#demanded.add(hash)
  }

  async fetch(hash: string): Promise<boolean> {
    const size = hash === emptyHash ? 0 : (this.#attachments.manifestsOf(hash)[0]?.size ?? 1)
    if (this.#attachments.has({ hash, size })) return true
    return this.#downloadOnce(hash, this.#attachments.manifestsOf(hash))
  }

  /** Like `fetch`, for a manifest that is not in the index yet. */
  async fetchAnnounced(manifest: Manifest): Promise<boolean> {
    this.#stopped.signal.throwIfAborted()
    if (this.#attachments.chunks.has(chunkOf(manifest).name)) return true
    return this.#downloadOnce(manifest.hash, [manifest])
  }

  /** One round, the smallest attachments first. Resolves to false if something must be retried. */
  run(nowMs: number = Date.now()): Promise<boolean> {
    return this.#mutex.run(async () => {
      let isDone = true
      for (const manifest of this.#manifests()) {
        await this.#yield()
        const { hash } = manifest
        const status = this.#statusOf(hash, nowMs)
        if (status === 'expired') await this.#free(manifest, nowMs)
        if (status !== 'used') continue
        if ((!this.isOnDemand || this.#demanded.has(hash)) && !(await this.fetch(hash))) isDone = false
        for (const remote of this.#remotes.keys()) if (!(await this.#upload(manifest, remote))) isDone = false
      }
      return isDone || this.#remotes.size === 0
    })
  }

  /** Resolves to whether the remote has all the copies that it should get from this device. */
  async copyTo(remote: Remote): Promise<boolean> {
    for (const manifest of this.#manifests()) if (!(await this.#upload(manifest, remote))) return false
    return true
  }

  #manifests(): Manifest[] {
    return this.#index.database.all('SELECT hash, size, secret FROM manifests ORDER BY size')
  }

  #statusOf(hash: string, nowMs: number): 'used' | 'binned' | 'expired' {
    const { database } = this.#index
    if (database.get('SELECT 1 FROM uses WHERE hash = ?', hash) !== undefined) return 'used'
    const usedAtMs =
      database.value<number>('SELECT max(usedAtMs) FROM manifests WHERE hash = ?', hash) ?? nowMs
    return nowMs > usedAtMs + graphBinMsMax ? 'expired' : 'binned'
  }

  #downloadOnce(hash: string, manifests: readonly Manifest[]): Promise<boolean> {
    const download =
      this.#downloads.get(hash) ??
      this.#downloadFromAny(manifests).finally(() => this.#downloads.delete(hash))
    this.#downloads.set(hash, download)
    return download
  }

  async #downloadFromAny(manifests: readonly Manifest[]): Promise<boolean> {
    for (const manifest of manifests) {
      for (const remote of this.#remotes.keys()) {
        if (!(await this.#download(manifest, remote))) continue
        this.emit('arrived')
        return true
      }
    }
    return false
  }

  /** Continues after the chunks that are here already. */
  async #download(manifest: Manifest, remote: Remote): Promise<boolean> {
    const { chunks } = this.#attachments
    if (!(await this.#holds(remote, chunkOf(manifest).name))) return false
    const digest = createHash('sha256')
    for (const { name, key, isLast } of chunksOf(manifest)) {
      const stored = chunks.get(name)
      const known = stored && tryDecrypt(key, stored)
      const { box, isStored } = (known ? undefined : await remote.ask({ op: 'get', name })) ?? {}
      // A backup that is made during a write may have gaps. Without its last chunk, the copy is sent again.
      if (isStored === false && remote.keepsCopies())
        await remote.ask({ op: 'drop', name: chunkOf(manifest).name })
      await this.#yield()
      const bytes = known ?? (box && tryDecrypt(key, box))
      if (bytes === undefined) return false
      digest.update(bytes)
      if (isLast && digest.digest('hex') !== manifest.hash) break
      if (box !== undefined) chunks.put(name, box)
      if (isLast) return true
    }
    for (const name of namesToDrop(manifest)) chunks.drop(name)
    return false
  }

  async #upload(manifest: Manifest, remote: Remote): Promise<boolean> {
    const [{ chunks }, known] = [this.#attachments, this.#remotes.get(remote)]
    if (known?.get(manifest.secret) === true || !remote.keepsCopies()) return true
    const last = chunkOf(manifest).name
    if (!chunks.has(last)) return true
    for (const { name } of (await this.#holds(remote, last)) ? [] : chunksOf(manifest)) {
      if (await this.#holds(remote, name)) continue
      if ((await remote.ask({ op: 'put', name, box: chunks.get(name) }))?.isStored !== true) return false
    }
    known?.set(manifest.secret, true)
    return true
  }

  async #free(manifest: Manifest, nowMs: number): Promise<void> {
    const [{ chunks }, first] = [this.#attachments, chunkOf(manifest, 0).name]
    if (chunks.has(first)) for (const name of namesToDrop(manifest)) chunks.drop(name)
    for (const [remote, known] of this.#remotes) {
      if (known.get(manifest.secret) === false) continue
      known.set(manifest.secret, false)
      for (const name of (await this.#holds(remote, first)) ? namesToDrop(manifest) : []) {
        await this.#yield()
        if (this.#statusOf(manifest.hash, nowMs) !== 'expired') return
        if ((await remote.ask({ op: 'drop', name }))?.isStored !== false) break
      }
    }
  }

  async #holds(remote: Remote, name: string): Promise<boolean> {
    const response = await remote.ask({ op: 'has', name })
    this.#stopped.signal.throwIfAborted()
    return response?.isStored === true
  }

  #yield(): Promise<void> {
    return nextTurn(undefined, { signal: this.#stopped.signal })
  }
}
