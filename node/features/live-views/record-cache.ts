// Keeps the current records of the entities that reads get, and the states that they replay to, until they are written.
import { copyData } from '../../../runtime/base/copy-data.ts'
import { typeOf } from '../queries/index.ts'
import { isRef } from '../../../runtime/messaging/ref.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { RecordPage } from '../../cluster/commit-feed/committed-records.ts'
import type { FollowedTypes, LazyQueries } from '../queries/index.ts'

/** An entity with more bytes of records is not cached. */
const entryBytesMost = 4_194_304
const overheadBytes = 400
/** An entity with this many bytes of records has its state in the `ReplicaPool` instead. */
export const largeBytes = 32_768

/** It exists from the start of its read, so that a write during the read removes it too. */
interface Entry {
  page: RecordPage | undefined
  bytes: number
  /** Never handed out. `unsafe`: a copy would share a part of it, such as an instance of a class. */
  replayed?: { readonly definition: ActorDefinition; readonly state: unknown } | 'unsafe'
}

interface CachedType {
  readonly entries: Map<string, Entry>
  bytes: number
  /** Counts the reported writes and resets. */
  changes: number
}

export class RecordCache {
  readonly #queries: LazyQueries
  readonly #types = new Map<string, CachedType>()
  #bytes = 0
  #following: Awaited<ReturnType<LazyQueries['following']>> | undefined = undefined

  constructor(queries: LazyQueries) {
    this.#queries = queries
  }

  /** The page reflects every write that was acknowledged before the call. */
  async through(path: string, fromOwner: () => Promise<RecordPage>): Promise<RecordPage> {
    const following = (this.#following ??= await this.#queries.following())
    const read = async (): Promise<RecordPage> => (await following.recordsInCopy(path)) ?? (await fromOwner())
    const [type, scope, follower] = [typeOf(path), { paths: [path] }, following.follower()]
    const cached = this.#types.get(type) ?? this.#addType(type, following.followed)
    if (cached.entries.has(path) || !follower.covers(type, scope)) {
      if (!(await follower.check(type, scope))) return await read()
      const known = cached.entries.get(path)?.page
      if (known !== undefined) return copyOf(known)
      if (!follower.covers(type, scope) || cached.entries.has(path)) return await read()
    }
    const entry: Entry = { page: undefined, bytes: 0 }
    cached.entries.set(path, entry)
    try {
      const page = await read()
      if (cached.entries.get(path) === entry) this.#fill(cached, entry, page)
      return page
    } finally {
      if (entry.page === undefined && cached.entries.get(path) === entry) this.#remove(cached, path)
    }
  }

  /**
   * The caller's own copy of the state, which reflects every write that was acknowledged before the call.
   * @param replay reads the records `through` this cache
   */
  async stateOf(definition: ActorDefinition, path: string, replay: () => Promise<unknown>): Promise<unknown> {
    const cached = this.#types.get(definition.name)
    if (cached === undefined) return await replay()
    const [known, changes] = [cached.entries.get(path), cached.changes]
    const { replayed } = known ?? {}
    if (typeof replayed === 'object' && replayed.definition === definition) {
      const isChecked = await this.#following?.follower().check(definition.name, { paths: [path] })
      if (isChecked === true && cached.entries.get(path) === known) return copyData(replayed.state)
    }
    const state = await replay()
    const entry = cached.entries.get(path)
    // Otherwise the entry may be from after a write that the replay has not seen.
    const isUnwritten = entry === known || cached.changes === changes
    if (entry !== undefined && entry.replayed === undefined && isUnwritten && isWholeAndSmall(entry)) {
      let isSafe = true
      const copy = copyData(state, { kept: (value) => (isSafe &&= isRef(value)) })
      entry.replayed = isSafe ? { definition, state: copy } : 'unsafe'
      // The state takes the place of its records, so nothing is kept twice.
      if (isSafe) entry.page = undefined
    }
    return state
  }

  #addType(type: string, followed: FollowedTypes): CachedType {
    const cached: CachedType = { entries: new Map(), bytes: 0, changes: 0 }
    this.#types.set(type, cached)
    followed.listen(type, {
      written: ({ path }) => {
        cached.changes++
        this.#remove(cached, path)
      },
      reset: () => {
        cached.changes++
        this.#bytes -= cached.bytes
        cached.bytes = 0
        cached.entries.clear()
      },
    })
    return cached
  }

  #fill(cached: CachedType, entry: Entry, page: RecordPage): void {
    const bytes = page.records.reduce((sum, { body }) => sum + body.byteLength + overheadBytes, overheadBytes)
    if (bytes > entryBytesMost) return
    entry.page = copyOf(page)
    this.#grow(cached, entry, bytes)
  }

  #grow(cached: CachedType, entry: Entry, bytes: number): void {
    entry.bytes += bytes
    cached.bytes += bytes
    this.#bytes += bytes
    this.#queries.caches.grew(this)
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The oldest entries of the largest type go first. */
  shrink(bytesMax: number): void {
    for (const cached of [...this.#types.values()].toSorted((a, b) => b.bytes - a.bytes))
      for (const oldest of cached.entries.keys()) {
        if (this.#bytes <= bytesMax) return
        this.#remove(cached, oldest)
      }
  }

  #remove(cached: CachedType, path: string): void {
    const bytes = cached.entries.get(path)?.bytes ?? 0
    cached.entries.delete(path)
    cached.bytes -= bytes
    this.#bytes -= bytes
  }
}

/** `ReplicaPool` keeps the larger states, and lends them without copying all of them. */
function isWholeAndSmall({ page, bytes }: Entry): boolean {
  return bytes < largeBytes && (page?.records.at(-1)?.seq ?? 0) === page?.lastSeq
}

/** A decoded state may share the memory of its record. */
function copyOf(page: RecordPage): RecordPage {
  return {
    ...page,
    records: page.records.map((record) => Object.assign({}, record, { body: new Uint8Array(record.body) })),
  }
}
