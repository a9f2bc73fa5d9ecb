// Links a folder to a device, and starts its sync again when the device opens.
import { mkdirSync, realpathSync } from 'node:fs'
import { isAbsolute, relative, sep } from 'node:path'
import { Fault, Mutex } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { isSkipped } from '../files/listing.ts'
import { decodeText } from '../../shared/text/encoding.ts'
import { FolderSync } from './folder-sync.ts'
import { SyncedFiles } from './synced-files.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Graph } from '../store/graph.ts'
import type { FolderOptions, FolderStatus, PauseChoice } from './folder-sync.ts'

const rootRecord = 'linked-root'
const encodingRecord = 'linked-encoding'

export class LinkedFolder {
  readonly #log: FeedLog
  readonly #dataFolder: string
  readonly #start: (root: string) => FolderSync
  readonly #mutex = new Mutex()
  #sync: FolderSync | undefined

  constructor(graph: Graph, log: FeedLog, dataFolder: string, options: FolderOptions) {
    this.#log = log
    this.#dataFolder = dataFolder
    const encoding = (): string | undefined => log.readLocal<string>(encodingRecord)
    this.#start = (root) => new FolderSync(graph, log, root, { ...options, encoding })
    const root = log.readLocal<string>(rootRecord)
    if (root !== undefined) this.#sync = this.#start(root)
  }

  /** @internal */
  get isLinked(): boolean {
    return this.#sync !== undefined
  }

  /** As of the last pass. Undefined if no folder is linked. */
  get status(): FolderStatus | undefined {
    return this.#sync?.status
  }

  /**
   * Creates the folder if necessary, and resolves after the first sync. `encoding` is that of the notes that are not
   * Unicode, and can be set by adding the folder again. Rejects with `graph-folder-invalid` or `option-invalid`.
   */
  async add(
    path: string,
    { encoding }: { readonly encoding?: string | undefined } = {},
  ): Promise<FolderStatus> {
    await this.#mutex.run(async () => {
      // Refuses an unknown name.
      decodeText(Buffer.alloc(0), encoding)
      const root = this.#prepare(path)
      if (encoding !== undefined) this.#log.writeLocal(encodingRecord, encoding)
      if (this.#sync !== undefined) return
      this.#log.writeLocal(rootRecord, root)
      this.#sync = this.#start(root)
    })
    return this.sync()
  }

  /**
   * Brings both sides up to date now. A choice ends a pause: `accept` keeps the folder as it is, `restore` keeps the
   * graph, and `delete` keeps the graph without the notes of missing files. Rejects with `graph-folder-unknown`.
   */
  async sync(choice?: PauseChoice): Promise<FolderStatus> {
    if (![undefined, 'accept', 'delete', 'restore'].includes(choice))
      throw new Fault('argument-invalid', 'Cannot sync the folder: the choice is unknown', {
        hint: "Call sync(), sync('accept'), sync('restore') or sync('delete').",
      })
    return this.#require().settle(choice)
  }

  /** Ends the link, and keeps both the files and the notes. Returns the path. */
  remove(): Promise<string> {
    return this.#mutex.run(async () => {
      const sync = this.#require()
      await sync.stop()
      this.#log.atomically(() => {
        SyncedFiles.clear(this.#log)
        this.#log.removeLocal(rootRecord)
        this.#log.removeLocal(encodingRecord)
      })
      this.#sync = undefined
      return sync.status.path
    })
  }

  /** @internal */
  async stop(): Promise<void> {
    await this.#sync?.stop()
  }

  #prepare(path: string): string {
    const linked = this.status?.path
    const invalid = (problem: string, hint: string): Fault =>
      new Fault('graph-folder-invalid', `Cannot link ${path}: ${problem}`, { hint })
    let root: string | undefined
    try {
      if (linked === undefined) mkdirSync(path, { recursive: true })
      root = realpathSync(path)
    } catch (error) {
      if (linked === undefined) throw invalid(messageOf(error), 'Give a folder that you can write to.')
    }
    if (root === undefined || root !== (linked ?? root))
      throw invalid(
        `${linked} is linked already, and a folder holds the whole graph`,
        'Run "graph folder remove" first, or use another --data folder for a separate vault.',
      )
    const data = realpathSync(this.#dataFolder)
    const inside = pathWithin(root, data)
    if (pathWithin(data, root) !== undefined || (inside !== undefined && !isSkipped(inside)))
      throw invalid(`it overlaps the data folder ${data}`, 'Keep the data folder outside the vault.')
    return root
  }

  #require(): FolderSync {
    if (this.#sync !== undefined) return this.#sync
    throw new Fault('graph-folder-unknown', 'No folder is linked on this device', {
      hint: 'Run "graph folder add FOLDER".',
    })
  }
}

function pathWithin(folder: string, path: string): string | undefined {
  const rest = relative(folder, path).replaceAll(sep, '/')
  return /^\.\.(\/|$)/.test(rest) || isAbsolute(rest) ? undefined : rest
}
