// The graph of one device. A write is durable in the local log before it returns, and needs no other device.
import { EventEmitter } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { pack, unpack } from 'msgpackr'
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { ArrivalGate } from '../attachments/arrival-gate.ts'
import { Attachments } from '../attachments/attachments.ts'
import { keepLinks } from '../files/keep-links.ts'
import { yieldTakenNames } from '../files/names.ts'
import { place } from '../files/node-file.ts'
import { keepRestoredLinks } from '../files/restored-links.ts'
import { decrypt, encrypt } from '../keys/crypto.ts'
import { nodeUnknown } from '../validation.ts'
import { conflictsOf, resolveConflict } from './conflicts.ts'
import { isStorageError } from './database.ts'
import { authorOf } from './feed-names.ts'
import { randomWriter } from './node-document.ts'
import { contentOf, differences, replaceContent } from './node-state.ts'
import { searchNotes } from './search/note-search.ts'
import { parseOperations } from './operations.ts'
import { russianForms } from './search/russian-forms.ts'
import { Transaction } from './transaction.ts'
import type { SearchHit, SearchOptions } from 'troupe/search'
import { keepBorrowedFiles } from './shared-files.ts'
import type { Announcement } from '../attachments/arrival-gate.ts'
import type { AttachmentEntry } from '../attachments/attachments.ts'
import type { ChunkStore } from '../attachments/chunk-store.ts'
import type { Roster } from '../keys/roster.ts'
import type {
  Attachment,
  Difference,
  Edge,
  GraphNode,
  Operation,
  RedirectedLink,
  Revision,
} from '../model.ts'
import type { Entry, FeedLog } from './feed-log.ts'
import type { EdgeFilter, GraphIndex, NodeConflicts, NodeUpdate, Paging } from './graph-index.ts'
import type { QueryEngine } from '../query/engine.ts'
import type { Query, QueryResult } from '../query/query.ts'

/** The largest encoded graph update. */
const graphUpdateBytesMax = 16_777_216
/** The largest table that a graph imports, and the largest attachment that it takes from memory. */
export const graphFileBytesMax = 268_435_456
const redirectsListed = 100
const indexingSliceMs = 50
const slicePauseMs = 5
/** Received entries are applied in groups of this size, until the time of a slice is over. */
const receivedGroupBytes = 4_096
/** The author of the changes that are read from a linked folder. */
export const folderAuthor = 'folder'

interface Payload extends AttachmentEntry {
  readonly atMs: number
  readonly author: string
  readonly updates: readonly NodeUpdate[]
}

export interface UpdateResult {
  readonly version: number
  /** The IDs of the changed nodes. If there are none, no version was created. */
  readonly changed: readonly string[]
  /** Those of them that have unresolved conflicts. Absent if there are none. */
  readonly conflicted?: readonly string[]
  /** The first 100 links in other nodes that now lead to another node. Absent if there are none. */
  readonly redirected?: readonly RedirectedLink[]
}

interface GraphParts {
  readonly warn: (message: string) => void
  readonly chunks: ChunkStore
  readonly stamps: readonly string[]
  readonly queries: QueryEngine
}

export class Graph extends EventEmitter<{ changed: [] }> {
  readonly index: GraphIndex
  /** @internal */
  readonly attachments: Attachments
  readonly #stamps: readonly string[]
  readonly #gate: ArrivalGate
  readonly #log: FeedLog
  readonly #roster: Roster
  readonly #queries: QueryEngine
  readonly #warn: (message: string) => void
  readonly #writer = randomWriter()
  #nextSlice: NodeJS.Timeout | undefined

  constructor(
    log: FeedLog,
    roster: Roster,
    index: GraphIndex,
    { warn, chunks, stamps, queries }: GraphParts,
  ) {
    super()
    this.setMaxListeners(0)
    this.index = index
    this.#log = log
    this.#roster = roster
    this.#warn = warn
    this.#stamps = stamps
    this.#queries = queries
    this.attachments = new Attachments(index, chunks, {
      read: (version) => this.#decode(log.atVersion(version)),
      append: (entry, author) => {
        this.#catchUp()
        this.#commit({ atMs: Date.now(), author, updates: [], ...entry })
      },
    })
    this.#gate = new ArrivalGate(this.attachments.transfers, {
      missingAt: (position) => this.#missingAttachment(log.at(position)),
      resume: () => this.applyAfterAttachments(),
      onError: (error) => warn(`Cannot fetch an attachment: ${messageOf(error)}`),
    })
  }

  /** Whether received changes wait for their attachments or their turn. @internal */
  get hasDelayedChanges(): boolean {
    return this.#gate.isHolding || this.#nextSlice !== undefined
  }

  get version(): number {
    return this.index.version
  }

  /** Reads a node, now or at an earlier version. Throws `graph-node-unknown`. */
  get(id: string, at?: number): GraphNode {
    const node = at === undefined ? this.index.get(id) : this.#nodeAt(id, at)
    if (node !== undefined) return node
    throw nodeUnknown(id, at, at === undefined ? this.index.documents.renamedFrom(id) : undefined)
  }

  /** The most recently changed nodes first. */
  list(
    filter: Paging & { type?: string | undefined; tag?: string | undefined } = {},
  ): Omit<GraphNode, 'text' | 'properties' | 'attachments'>[] {
    return this.#queries.list(filter)
  }

  /** Without `from` or `to`, it scans the edges and may throw `query-too-expensive`. */
  edges(filter: EdgeFilter = {}): Edge[] {
    return this.#queries.edges(filter)
  }

  /** `types` hides all other nodes. Throws `query-invalid` or `query-too-expensive`. */
  query(query: Query, types?: readonly string[]): QueryResult {
    return this.#queries.run(query, types)
  }

  /** Understands `-word`, `OR`, `tag:` and `path:`. `scope` is a node type. A `vector` search first waits until all nodes are embedded. */
  async search(words: string, options: SearchOptions = {}): Promise<SearchHit[]> {
    if (options.mode === 'vector') await this.index.search.embedPending(options.signal)
    return searchNotes(this.index, words, { ...options, formsOf: russianForms })
  }

  /** The nodes with unresolved conflicts, in the order of their IDs. */
  conflicts({ id, ...paging }: Paging & { id?: string | undefined } = {}): NodeConflicts[] {
    return this.index.conflicts(id, paging)
  }

  /** Keeps one version of a conflict. Both count from 1. Throws `graph-conflict-unknown` or `version-conflict`. */
  resolve(
    id: string,
    {
      conflict = 1,
      keep,
      ifVersion,
    }: { conflict?: number | undefined; keep: number; ifVersion?: number | undefined },
    author?: string,
  ): UpdateResult {
    this.get(id)
    return this.transact((transaction) => {
      transaction.apply({ op: 'put', id, ifVersion })
      resolveConflict(transaction.state(id), conflict, keep)
    }, author)
  }

  /** Newest first. Deleted nodes keep their history. */
  history(id: string, paging?: Paging): Revision[] {
    if (this.index.history(id, { limit: 1 }).length === 0) throw nodeUnknown(id)
    return this.index.history(id, paging)
  }

  diff(id: string, from: number, to: number = this.version): Difference[] {
    this.history(id, { limit: 0 })
    this.#checkVersion(Math.max(from, to))
    return differences(this.index.stateAt(id, from), this.index.stateAt(id, to))
  }

  /** Applies all operations or none. Throws `graph-update-invalid`, `graph-node-unknown` or `version-conflict`. */
  update(operations: readonly Operation[], author?: string): UpdateResult {
    return this.transact((transaction) => {
      for (const operation of parseOperations(operations)) transaction.apply(operation)
    }, author)
  }

  /** Makes an earlier state of a node and its outgoing edges the newest version. Other notes' links keep their targets. */
  restore(id: string, version: number, author?: string): UpdateResult {
    this.get(id, version)
    return this.transact((transaction) => {
      const name = this.index.documents.namedAt(id, version) ?? id
      const state = transaction.document(name)
      const earlier = this.index.stateAt(id, version)
      replaceContent(state, state.exists ? place(earlier, state.id, state.file?.file) : earlier)
      yieldTakenNames(this.index, transaction)
      keepRestoredLinks(this.index, name, state, version)
      keepLinks(this, transaction)
    }, author)
  }

  /** Reverts one version and keeps later edits. Where they overlap, the node gets a conflict. */
  undo(version: number, author?: string): UpdateResult {
    this.#checkVersion(version)
    return this.transact((transaction) => {
      const { documents } = this.index
      const names = documents.changedIn(version)
      for (const name of names) transaction.undo(name, version)
      yieldTakenNames(this.index, transaction)
      for (const name of names.filter((each) => documents.get(each)?.live !== 1))
        if (transaction.document(name).exists)
          keepRestoredLinks(this.index, name, transaction.document(name), version - 1)
      keepLinks(this, transaction)
    }, author)
  }

  /** `alongside` writes local records in the same commit of the log. */
  transact(
    work: (transaction: Transaction) => unknown,
    author: string = 'local',
    alongside?: (version: number) => void,
  ): UpdateResult {
    this.#catchUp()
    using transaction = new Transaction(this.index, this.#stamps)
    work(transaction)
    keepBorrowedFiles(this.index, transaction)
    const atMs = Date.now()
    const updates = transaction.finish(this.#writer, atMs)
    const idOf = (name: string): string | never[] => this.index.documents.get(name)?.id ?? []
    const earlierIds = updates.map(({ id }) => idOf(id))
    if (updates.length === 0 && alongside) this.#log.atomically(() => alongside(this.version))
    const version = updates.length > 0 ? this.#commit({ atMs, author, updates }, alongside) : this.version
    const conflicted = updates.flatMap(({ id, state }) =>
      state?.exists && conflictsOf(state).length > 0 ? idOf(id) : [],
    )
    const changed = [
      ...new Set(updates.flatMap(({ id }, index) => [earlierIds[index] ?? [], idOf(id)].flat())),
    ]
    const redirected =
      updates.length > 0 ? this.index.links.redirectedAfter(version - 1, redirectsListed) : []
    return {
      version,
      changed,
      ...(conflicted.length > 0 && { conflicted }),
      ...(redirected.length > 0 && { redirected }),
    }
  }

  /** Stores content once per hash. Put the result in a node's `attachments`. */
  storeFile(content: Uint8Array, author: string = 'local'): Attachment {
    if (content.length > graphFileBytesMax) throw tooLarge(content.length, graphFileBytesMax)
    return this.attachments.store(content, author)
  }

  hasFile({ hash, size }: Attachment): boolean {
    return this.attachments.has({ hash, size })
  }

  /** Throws `attachment-unknown` unless the content is on this device. */
  readFile(hash: string): Buffer {
    return Buffer.concat([...this.attachments.read(hash)])
  }

  /** Gets an attachment from the connected devices if this one lacks it. Resolves to whether it is here now. */
  fetchFile(hash: string): Promise<boolean> {
    return this.attachments.transfers.fetch(hash)
  }

  /** Brings the index up to date before first use. It yields, so that a long rebuild does not stall the node. */
  async load(): Promise<void> {
    this.#assignVersions()
    while (this.version < this.#log.version) {
      this.#catchUp(performance.now() + indexingSliceMs)
      await nextTurn()
    }
  }

  /** Applies the received entries whose keys are known. The others stay pending until their key arrives. */
  applyReceived(): void {
    this.#assignVersions()
    this.#catchUp()
  }

  /** Like `applyReceived`, but an entry waits for the attachments that were stored before it. @internal */
  applyAfterAttachments(): void {
    if (this.#nextSlice !== undefined) return
    const deadlineMs = performance.now() + indexingSliceMs
    for (let hasMore = true; hasMore;) {
      if (performance.now() > deadlineMs)
        return void (this.#nextSlice = setTimeout(() => this.#applyNextSlice(), slicePauseMs))
      hasMore = this.#assignVersions(this.#gate.admit(this.#pendingPositions()), receivedGroupBytes)
      this.#catchUp()
    }
  }

  #applyNextSlice(): void {
    this.#nextSlice = undefined
    try {
      if (this.index.database.connection.isOpen) this.applyAfterAttachments()
    } catch (error) {
      this.#warn(`Cannot apply received changes: ${messageOf(error)}`)
    }
  }

  #missingAttachment(entry: Entry): Announcement | undefined {
    try {
      const { manifest, author } = this.#decode(entry)
      if (manifest === undefined || manifest.size > graphFileBytesMax || this.hasFile(manifest))
        return undefined
      return this.#roster.accepts(entry) ? { manifest, isFromFolder: author === folderAuthor } : undefined
    } catch {
      // An unreadable entry is reported when it is applied.
      return undefined
    }
  }

  #pendingPositions(): number[] {
    return Object.keys(this.#roster.state.keys)
      .flatMap((keyId) => this.#log.pending(keyId))
      .toSorted((a, b) => a - b)
  }

  /** Returns whether it stopped at `bytesMax` with entries left. */
  #assignVersions(
    positions: readonly number[] = this.#pendingPositions(),
    bytesMax: number = Infinity,
  ): boolean {
    const log = this.#log
    let bytes = 0
    return log.atomically(() => {
      for (const position of positions) {
        const entry = log.at(position)
        if (!this.#roster.accepts(entry)) continue
        if (bytes > 0 && bytes + entry.body.length > bytesMax) return true
        bytes += entry.body.length
        log.markProcessed(entry)
        log.assignVersion(position)
      }
      return false
    })
  }

  #commit(payload: Payload, alongside?: (version: number) => void): number {
    const log = this.#log
    // Each format has its own key for the deltas. An earlier release skips an entry without the key that it knows,
    // and reads it after its upgrade, which rebuilds the index.
    const { updates, ...rest } = payload
    const plain = pack({
      ...rest,
      documents: updates.map(({ id, delta }) => ({ id, delta })),
    })
    if (plain.length > graphUpdateBytesMax) throw tooLarge(plain.length, graphUpdateBytesMax)
    const { keys, currentKey } = this.#roster.state
    const body = encrypt(keys[currentKey] as Uint8Array, deflateRawSync(plain, { level: 1 }))
    const version = log.atomically(() => {
      const assigned = log.assignVersion(log.append('graph', currentKey, body))
      alongside?.(assigned)
      return assigned
    })
    this.index.apply({ ...payload, version, device: log.keys.id }, payload.updates, payload)
    this.emit('changed')
    return version
  }

  #catchUp(deadlineMs: number = Infinity): void {
    const last = this.#log.version
    if (this.version === last) return
    for (let version = this.version + 1; version <= last && performance.now() < deadlineMs; version++) {
      const entry = this.#log.atVersion(version)
      const device = authorOf(entry.feed)
      try {
        const { atMs, author, updates, ...attached } = this.#decode(entry)
        this.index.apply({ version, atMs, author, device }, updates, attached)
      } catch (error) {
        if (isStorageError(error)) throw error
        this.#warn(`Skipped the unreadable graph version ${version}: ${messageOf(error)}`)
        this.index.apply({ version, atMs: 0, author: 'unreadable', device }, [])
      }
    }
    this.emit('changed')
  }

  #decode({ keyId, body }: Entry): Payload {
    const compressed = decrypt(this.#roster.state.keys[keyId] as Uint8Array, body)
    const stored = unpack(inflateRawSync(compressed, { maxOutputLength: graphUpdateBytesMax })) as Payload & {
      edits?: NodeUpdate[]
      documents?: NodeUpdate[]
    }
    const updates = (stored.documents ?? stored.edits ?? stored.updates).map(({ id, delta }) => ({
      id,
      delta,
    }))
    return { ...stored, updates }
  }

  #nodeAt(id: string, at: number): GraphNode | undefined {
    this.#checkVersion(at)
    const state = this.index.stateAt(id, at)
    const [revision] = this.index.history(id, { limit: 1 }, at)
    const isItsName =
      state.id === id ||
      this.index.documents.named(id) !== undefined ||
      this.index.change(at)?.nodes.includes(id)
    return state.exists && isItsName && revision
      ? { ...contentOf(id, state), version: revision.version }
      : undefined
  }

  #checkVersion(version: number): void {
    if (version <= this.version) return
    throw new Fault('version-unknown', `There is no version ${version}: the newest is ${this.version}`, {
      hint: 'Each device numbers its versions separately. Run "graph history" on this one.',
    })
  }
}

function tooLarge(bytes: number, limit: number): Fault {
  return new Fault('graph-update-too-large', `Cannot store ${bytes} bytes at once: the limit is ${limit}`, {
    hint: 'Split it into smaller parts.',
  })
}
