// A node's decrypted copy of the identity store. Writes use optimistic concurrency against the store's version.
import { hash, randomUUID } from 'node:crypto'
import { Fault, Mutex } from 'troupe'
import { ClusterKey, keyChain, localKey, readKeyText, writeKeyText } from '../cluster-key.ts'
import { emptyRecords, encryptChange } from '../records.ts'
import { pageOf } from './page.ts'
import { storePath } from './store.ts'
import type { AppClock, AppContext, RefOf } from 'troupe'
import type { KeyConfig } from '../cluster-key.ts'
import type { Change, Records } from '../records.ts'
import type { StoredChange } from './page.ts'
import type { StoreUpdate, store } from './store.ts'

/** How long a node trusts its copy of users, tokens and policies before it checks for changes. */
const identityCacheMsMax = 1_000
/** How long a node that cannot reach the identity store keeps accepting the tokens that it knows. */
const identityStaleMsMax = 60_000
const refreshWaitMs = 500
const writeAttempts = 100

interface Entry {
  readonly change: Change
  /** Of the ciphertext. Most records of a reloaded page are unchanged, and are neither decrypted nor indexed again. */
  readonly digest: string
}

/** By record ID. Undefined is a deletion. */
type Decrypted = Map<string, Entry | undefined>
type LoadedPages = Map<number, { version: number; changes: Decrypted }>

export class Replica {
  readonly clock: AppClock
  readonly records: Records = emptyRecords()
  version = 0
  ids: StoreUpdate['ids'] = undefined
  readonly #app: AppContext<KeyConfig>
  readonly #store: RefOf<typeof store>
  readonly #byId = new Map<string, Entry>()
  #key: ClusterKey | undefined
  #wantedKeyId: string | undefined
  #syncedMs = -Infinity
  readonly #syncs = new Mutex()
  #next: Promise<Records> | undefined
  #refresh: Promise<unknown> | undefined
  readonly #writes = new Mutex()

  constructor(app: AppContext<KeyConfig>) {
    this.#app = app
    this.clock = app.clock
    this.#store = app.ref<typeof store>(storePath)
    // A configured key is never sent, because the receiver would write it to its disk.
    app.peers.provide('key', () => (app.config.key === undefined ? readKeyText(app) : undefined))
  }

  get key(): ClusterKey {
    return this.#key ?? localKey(this.#app, this.#wantedKeyId)
  }

  /** The records, with every write that was acknowledged before this call. Waiting callers share a request. */
  latest(): Promise<Records> {
    this.#next ??= this.#syncs.run(() => {
      this.#next = undefined
      return this.#sync()
    })
    return this.#next
  }

  /** Recent records. During a failover, requests continue on the last copy instead of waiting. */
  async cached(): Promise<Records> {
    const ageMs = this.clock.now() - this.#syncedMs
    if (ageMs > identityStaleMsMax) return this.latest()
    if (ageMs > identityCacheMsMax) {
      this.#refresh ??= Promise.race([
        this.#refreshCache(),
        new Promise<void>((resolve) => void this.clock.after(refreshWaitMs, resolve)),
      ])
      await this.#refresh
    }
    return this.records
  }

  /** Applies the changes atomically. `decide` runs again if another node wrote first. */
  update(decide: (records: Records) => readonly Change[]): Promise<void> {
    // Reaching the store first keeps writes from queueing up behind an outage.
    return this.latest().then(() => this.#writes.run(() => this.#write(decide)))
  }

  async #refreshCache(): Promise<void> {
    await this.latest().catch((error: unknown) =>
      this.#app.log.warn(`Using cached identity data: ${String(error)}`),
    )
    this.#refresh = undefined
  }

  async #write(decide: (records: Records) => readonly Change[]): Promise<void> {
    for (let attempt = 0; attempt < writeAttempts; attempt++) {
      const { key, version, records } = this
      const changes = [...new Map(decide(records).map((change) => encryptChange(key, change)))]
      if (changes.length === 0) return
      const write = { id: randomUUID(), version, changes }
      const isWritten = await this.#store.ask('write', write, { retry: { signal: this.#app.signal } })
      if (!isWritten) await this.clock.sleep(Math.random() * attempt * 5)
      await this.latest()
      if (isWritten) return
    }
    throw new Fault('identity-conflict', `Cannot write identity data: ${writeAttempts} attempts conflicted`, {
      hint: 'Retry.',
    })
  }

  /** Records may move while pages load, so it asks again until the store's answer fits the pages that it has. */
  async #sync(): Promise<Records> {
    const options = { retry: { signal: this.#app.signal } }
    const loaded: LoadedPages = new Map()
    for (;;) {
      const update = await this.#store.ask('since', this.version, options)
      this.#wantedKeyId = update.keyId
      this.ids = update.ids
      if (this.#key?.id !== update.keyId) {
        this.#key = await this.#obtainKey(update.keyId)
        loaded.clear()
        if (this.version === 0) for (const id of this.#byId.keys()) this.#set(id, undefined)
      }
      // A store that was restored from a backup is behind this copy.
      const known = update.version < this.version ? 0 : this.version
      const stale = [...(update.pages ?? [])].filter(
        ([number, version]) => version > (loaded.get(number)?.version ?? known),
      )
      if (stale.length === 0) return this.#apply(update, loaded)
      for (const [number] of stale) {
        const { version, changes } = await this.#store.ask('page', number, options)
        const entries = this.#decrypt(changes)
        loaded.set(number, { version, changes: entries })
        // Requests wait for the first copy, so it can be built in steps that do not stall the thread.
        if (this.version === 0) for (const [id, entry] of entries) this.#set(id, entry)
      }
    }
  }

  #decrypt(changes: readonly StoredChange[]): Decrypted {
    return new Map(
      changes.map(([id, encrypted]) => [id, encrypted === null ? undefined : this.#entry(id, encrypted)]),
    )
  }

  #entry(id: string, encrypted: string): Entry {
    const [known, digest] = [this.#byId.get(id), hash('sha256', encrypted, 'base64')]
    return known?.digest === digest
      ? known
      : { digest, change: JSON.parse(this.key.decrypt(id, encrypted)) as Change }
  }

  #apply({ version, changes, isComplete, pages }: StoreUpdate, loaded: LoadedPages): Records {
    const newest = this.#decrypt(changes)
    for (const id of isComplete ? this.#byId.keys() : []) {
      const isInPage = loaded.get(pageOf(id))?.changes.has(id) ?? pages?.has(pageOf(id)) ?? false
      if (!isInPage && !newest.has(id)) this.#set(id, undefined)
    }
    for (const page of loaded.values()) for (const [id, entry] of page.changes) this.#set(id, entry)
    for (const [id, entry] of newest) this.#set(id, entry)
    this.version = version
    this.#syncedMs = this.clock.now()
    return this.records
  }

  #set(id: string, entry: Entry | undefined): void {
    const previous = this.#byId.get(id)
    if (entry === previous) return
    if (entry !== undefined) {
      const [table, name, value] = entry.change
      this.records[table].set(name, value as never)
      this.#byId.set(id, entry)
    } else if (previous !== undefined) {
      this.records[previous.change[0]].delete(previous.change[1])
      this.#byId.delete(id)
    }
  }

  async #obtainKey(id: string): Promise<ClusterKey> {
    const app = this.#app
    const matches = (text: unknown): text is string =>
      typeof text === 'string' && keyChain(new ClusterKey(text)).some((key) => key.id === id)
    if (app.cluster.isTrusted && app.config.key === undefined && !matches(readKeyText(app))) {
      for (const name of app.peers.names) {
        const text = await app.peers.call(name, 'key').catch(() => undefined)
        if (!matches(text)) continue
        writeKeyText(app, text)
        break
      }
    }
    return localKey(app, id)
  }
}
