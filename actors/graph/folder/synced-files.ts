// Which document each file of the linked folder belongs to, and what it held when it was last read or written.
import { createHmac } from 'node:crypto'
import { sourceOf } from '../files/node-file.ts'
import { contentHash } from '../files/source-file.ts'
import { randomId } from '../keys/crypto.ts'
import type { FileSource } from '../files/source-file.ts'
import type { DocumentIndex } from '../store/document-index.ts'
import type { FeedLog } from '../store/feed-log.ts'

const prefix = 'linked-2/'
const [current, past, writesRecord, identityRecord] = [
  `${prefix}file/`,
  `${prefix}past/`,
  `${prefix}writes`,
  `${prefix}identity`,
]

export interface FileVersion {
  readonly document: string
  /** A version of the document with this content. The content itself, if it was merged with other edits at once. */
  readonly base: number | FileSource
}

export interface SyncedFile extends FileVersion {
  readonly file: string
  readonly hash: string
  readonly origin: string | undefined
  readonly mtimeMs?: number | undefined
  /** Unknown until a pass has seen the file, because renaming it into place changes this time. */
  readonly ctimeMs?: number | undefined
  readonly stamp?: string | undefined
  /** Whether the document also had this path at `base`. */
  readonly isPlaced?: boolean
}

export interface StagedFile {
  readonly record: SyncedFile
  /** The path from which the file is renamed into place. */
  readonly temporary: string
}

export function baseOf({ document, base }: FileVersion, documents: DocumentIndex): FileSource {
  return typeof base === 'number' ? sourceOf(documents.state(document, base)) : base
}

export class SyncedFiles {
  readonly byFile: Map<string, SyncedFile> = new Map()
  readonly byDocument: Map<string, SyncedFile> = new Map()
  readonly byOrigin: Map<string | undefined, SyncedFile> = new Map()
  /** The documents whose records have changed, so that their files may have to be written. */
  readonly touched: Set<string> = new Set()
  readonly #log: FeedLog
  readonly #nameKey: string

  constructor(log: FeedLog) {
    this.#log = log
    this.#nameKey = log.readLocal('linked-name-key') ?? randomId()
    log.writeLocal('linked-name-key', this.#nameKey)
    log.atomically(() => this.#migrate())
    for (const record of log.listLocal<SyncedFile>(current)) this.#remember(record)
  }

  static clear(log: FeedLog): void {
    log.removeLocal(prefix)
  }

  /** Of the folder that was last in step. Undefined before the first pass, and empty while a restored copy is read. */
  get identity(): string | undefined {
    return this.#log.readLocal(identityRecord)
  }

  set identity(identity: string) {
    if (identity !== this.identity) this.#log.writeLocal(identityRecord, identity)
  }

  /** Whether the folder had this content at this path before. */
  earlier(file: string, hash: string): FileVersion | undefined {
    return this.#log.readLocal(past + this.#hidden(file + hash))
  }

  /** Replaces what is known of the document and of the file. */
  put(record: SyncedFile): void {
    for (const old of [this.byDocument.get(record.document), this.byFile.get(record.file)])
      if (old !== undefined) this.remove(old, old.file !== record.file || old.hash !== record.hash)
    this.#log.writeLocal(current + this.#hidden(record.file), record)
    this.#remember(record)
    this.touched.add(record.document)
  }

  remove(record: SyncedFile, isPast: boolean = true): void {
    const { document, file, hash, base, origin } = record
    if (this.byFile.get(file) !== record) return
    if (isPast) this.#log.writeLocal(past + this.#hidden(file + hash), { document, base })
    this.#log.removeLocal(current + this.#hidden(file))
    this.byFile.delete(file)
    this.byDocument.delete(document)
    if (this.byOrigin.get(origin) === record) this.byOrigin.delete(origin)
    this.touched.add(document)
  }

  /** Announces writes, so that `finishWrites` can tell them from a user's edits, also after a crash. */
  announce(writes: readonly StagedFile[]): void {
    this.#log.writeLocal(writesRecord, writes)
  }

  finishWrites(isWritten: (write: StagedFile) => boolean): void {
    const writes = this.#log.readLocal<StagedFile[]>(writesRecord) ?? []
    if (writes.length === 0) return
    this.#log.atomically(() => {
      for (const { record } of writes.filter(isWritten)) this.put({ ...record, ctimeMs: undefined })
      this.announce([])
    })
  }

  /** Release 0.2 stored the content of each file. Its records are the newer ones after a rollback too. */
  #migrate(): void {
    let isFirst = true
    for (const { id, source, origin } of this.#log.listLocal<{
      id: string
      source: FileSource
      origin?: string
    }>('linked-file/')) {
      if (isFirst) this.#log.removeLocal(current)
      isFirst = false
      this.put({ document: id, base: source, file: source.file, hash: contentHash(source), origin })
    }
    for (const name of ['linked-file/', 'linked-writes', 'linked-cursor']) this.#log.removeLocal(name)
  }

  #remember(record: SyncedFile): void {
    this.byFile.set(record.file, record)
    this.byDocument.set(record.document, record)
    if (record.origin !== undefined) this.byOrigin.set(record.origin, record)
  }

  /** The names of records are not encrypted. */
  #hidden(name: string): string {
    return createHmac('sha256', this.#nameKey).update(name).digest('hex').slice(0, 32)
  }
}
