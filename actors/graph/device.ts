// Opens the parts of one device from its folder: graph, sync and chat.
import { hostname } from 'node:os'
import { join } from 'node:path'
import { Fault } from 'troupe'
import { openSearchIndex } from 'troupe/search'
import { messageOf } from '../shared/values.ts'
import { ChunkStore } from './attachments/chunk-store.ts'
import { BackgroundTask } from './background-task.ts'
import { Messenger } from './chat/messenger.ts'
import { ignoring } from './folder/ignore.ts'
import { LinkedFolder } from './folder/linked-folder.ts'
import { deriveKey } from './keys/crypto.ts'
import { Keyring, createKeyFiles } from './keys/keyring.ts'
import { finishReplacement } from './keys/replace-master.ts'
import { Roster } from './keys/roster.ts'
import { QueryEngine } from './query/engine.ts'
import { QueryThreads } from './query/query-threads.ts'
import { FeedLog } from './store/feed-log.ts'
import { GraphIndex } from './store/graph-index.ts'
import { Graph } from './store/graph.ts'
import { IndexFile, removeIndex } from './store/index-file.ts'
import { checkStamps } from './store/stamps.ts'
import { parsePeer } from './sync/protocol.ts'
import { Replicator } from './sync/replicator.ts'
import { Sync } from './sync/sync.ts'
import type { Embedder } from 'troupe/search'
import type { ExportReport } from './files/export.ts'
import type { ImportReport } from './files/import-writer.ts'
import type { ImportOptions } from './files/import.ts'
import type { SyncOptions } from './sync/replicator.ts'

export interface DeviceOptions extends SyncOptions {
  /** Shown to other devices. Default: the host name and the start of the device's ID. */
  readonly name?: string | undefined
  /** Unlocks the graph, or becomes its passphrase if it has none. */
  readonly passphrase?: string | undefined
  readonly embedder?: Embedder | undefined
  /** `on-demand` fetches an attachment only when it is opened. Default `all`. */
  readonly attachments?: 'all' | 'on-demand' | undefined
  /**
   * Glob patterns of the paths that the linked folder neither reads nor writes. As in git, a pattern without a leading
   * or inner slash matches at any depth; there is no `!`. What was synced before stays in the graph.
   */
  readonly ignore?: readonly string[] | undefined
  /**
   * The properties that hold the time of a save. In a merge, the later value wins. Default `updated` and `modified`.
   * ISO dates and whole numbers are compared; for any other notation, the file that was saved later wins.
   */
  readonly stamps?: readonly string[] | undefined
  /** Does not sync until `sync.resume` is called, as on a node that holds its work. @internal */
  readonly holdsSync?: boolean
  /** Receives background failures. Default `process.emitWarning`. */
  readonly warn?: (message: string) => void
}

export interface Device extends AsyncDisposable {
  readonly graph: Graph
  /** @internal */
  readonly queries: QueryThreads
  readonly sync: Sync
  readonly folder: LinkedFolder
  readonly chat: Messenger
  readonly log: FeedLog
  readonly roster: Roster
  /** Aborts when the device closes. */
  readonly signal: AbortSignal
  /** Imports a folder or a file. A bad file or row is reported, and the rest is imported. */
  import(path: string, author?: string, options?: ImportOptions): Promise<ImportReport>
  export(path: string): Promise<ExportReport>
  close(): Promise<void>
}

/** Supplies a device with stored data before anything reads it. */
export interface DeviceSource {
  fillLog(log: FeedLog): Promise<void>
  fillRoster(roster: Roster): void
}

export async function unlockDevice(folder: string, passphrase: string | undefined): Promise<Buffer> {
  finishReplacement(folder)
  const keyring = new Keyring(folder)
  if (keyring.isNew) keyring.replace(await createKeyFiles(passphrase))
  const master = await keyring.unlock(passphrase)
  if (passphrase !== undefined && !keyring.hasPassphrase) await keyring.setPassphrase(master, passphrase)
  return master
}

export async function startDevice(
  folder: string,
  master: Uint8Array,
  options: DeviceOptions,
  source?: DeviceSource,
): Promise<Device> {
  const { name, embedder, warn = (message: string) => process.emitWarning(message) } = options
  const isIgnored = ignoring(options.ignore ?? [])
  const stamps = checkStamps(options.stamps)
  await using opening = new AsyncDisposableStack()
  const log = opening.adopt(openLog(folder, master), (opened) => opened.close())
  // An index that outlived its log may number the versions differently.
  if (log.version === 0) removeIndex(folder)
  await source?.fillLog(log)
  const roster = new Roster(log, `${hostname()}-${log.keys.id.slice(0, 4)}`)
  source?.fillRoster(roster)
  if (name !== undefined && name !== roster.self.name) roster.putDevice(parsePeer({ ...roster.self, name }))
  const indexKey = new Keyring(folder).hasPassphrase ? deriveKey(master, 'index') : undefined
  const indexFile = opening.adopt(new IndexFile(folder, indexKey, log.version, warn), (file) => file.close())
  const { database } = indexFile
  const report = (error: unknown): void => warn(messageOf(error))
  const search = opening.use(
    await openSearchIndex({ database: database.connection, embedder, onEmbedderError: report }),
  )
  const prefixes = opening.use(
    await openSearchIndex({ database: database.connection, name: 'prefixes', stemming: false }),
  )
  const engine = new QueryEngine(database)
  const graph = new Graph(log, roster, new GraphIndex(database, search, prefixes), {
    warn,
    chunks: new ChunkStore(join(folder, 'chunks-1')),
    stamps,
    queries: engine,
  })
  await graph.load()
  const queries = opening.adopt(new QueryThreads(indexFile, graph.index, engine), (threads) =>
    threads.close(),
  )
  const transfers = opening.adopt(graph.attachments.transfers, (started) => started.stop())
  transfers.isOnDemand = options.attachments === 'on-demand'
  transfers.start(report)
  const closing = new AbortController()
  const embedding = opening.adopt(
    new BackgroundTask(() => search.embedPending(closing.signal), report),
    (task) => task.stop(),
  )
  const chat = opening.adopt(new Messenger(log, roster, warn), (messenger) => messenger.stop())
  const replicator = opening.adopt(new Replicator(log, roster, graph, options, warn), (started) =>
    started.stop(),
  )
  const isReceiving = (): boolean =>
    graph.hasDelayedChanges || replicator.connections.sessions.values().some((session) => session.isReceiving)
  const linked = opening.adopt(
    new LinkedFolder(graph, log, folder, { warn, isIgnored, isReceiving }),
    (started) => started.stop(),
  )
  opening.defer(() => closing.abort())

  graph.on('changed', () => embedding.request())
  replicator.on('received', () => {
    graph.applyAfterAttachments()
    if (log.pending('mail').length > 0) chat.inbox.request()
  })
  embedding.request()
  chat.inbox.request()
  const sync = new Sync(log, roster, replicator)
  // Local work never waits for the network.
  if (!sync.isPaused && options.holdsSync !== true) sync.resume().catch(report)

  const resources = opening.move()
  const close = (): Promise<void> => resources.disposeAsync()
  return {
    graph,
    queries,
    sync,
    folder: linked,
    chat,
    log,
    roster,
    signal: closing.signal,
    import: async (path, author, given = {}) =>
      (await import('./files/import.ts')).importPath(graph, log, path, author, given),
    export: async (path) => new (await import('./files/export.ts')).Exporter(graph, log).run(path),
    close,
    [Symbol.asyncDispose]: close,
  }
}

function openLog(folder: string, master: Uint8Array): FeedLog {
  try {
    return new FeedLog(join(folder, 'log.sqlite'), master)
  } catch (cause) {
    if (Fault.is(cause)) throw cause
    throw new Fault('graph-unavailable', `Cannot open the graph in ${folder}: ${messageOf(cause)}`, {
      hint: 'Stop the other process that uses the folder. If log.sqlite is damaged, move it away; the graph app then restores it from the journal.',
      cause,
    })
  }
}
