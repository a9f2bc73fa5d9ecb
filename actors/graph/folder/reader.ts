// Merges the new, changed, moved and deleted files of a linked folder into the graph.
import { isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { getBOMEncoding } from '@exodus/bytes/encoding.js'
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { isLogseqFolder } from '../files/listing.ts'
import { conflictName, fileHash, fileOf, place, sourceOf } from '../files/node-file.ts'
import { readAttachment } from '../files/read-file.ts'
import { Reimport } from '../files/reimport.ts'
import {
  attachmentOf,
  bytesOf,
  contentHash,
  idOf,
  isMarkdown,
  markdownSource,
  putOf,
  stateOf,
  suffixedId,
} from '../files/source-file.ts'
import { storableBytes, storedEncoding } from '../files/stored-text/stored-text.ts'
import { decodeText } from '../../shared/text/encoding.ts'
import { randomId } from '../keys/crypto.ts'
import { isStorageError } from '../store/database.ts'
import { folderAuthor } from '../store/graph.ts'
import { mergeEdit } from '../store/merge-nodes.ts'
import { emptyState, modifiedField, replaceContent, rivalsOf, setField } from '../store/node-state.ts'
import { graphTextLengthMax } from '../store/operations.ts'
import { originOf } from './disk.ts'
import { findVersion } from './survey.ts'
import { baseOf } from './synced-files.ts'
import type { FileSource } from '../files/source-file.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Graph } from '../store/graph.ts'
import type { NodeState } from '../store/node-state.ts'
import type { Transaction } from '../store/transaction.ts'
import type { Disk } from './disk.ts'
import type { LargeFiles } from './large-files.ts'
import type { FoundFile, Survey } from './survey.ts'
import type { SyncedFile, SyncedFiles } from './synced-files.ts'

export const author: string = folderAuthor
const batchFiles = 100
const batchBytes = 1_000_000

export interface FolderParts {
  readonly graph: Graph
  readonly log: FeedLog
  readonly disk: Disk
  readonly large: LargeFiles
  readonly synced: SyncedFiles
  /** By file: why it is not in step, and how it was read if that is unusual. */
  readonly problems: Map<string, string>
  readonly warnings: Map<string, string>
  readonly signal: AbortSignal
  readonly isIgnored: (file: string) => boolean
  /** The declared encoding of the notes that are not Unicode. */
  readonly encoding: () => string | undefined
}

interface ReadFile {
  readonly found: FoundFile
  readonly source: FileSource
  readonly previous: (SyncedFile & { readonly source: FileSource }) | undefined
}

const describe = ({ file, hash, info, stamp }: FoundFile): Omit<SyncedFile, 'document' | 'base'> => ({
  file,
  hash,
  stamp,
  origin: originOf(info),
  mtimeMs: info.mtimeMs,
  ctimeMs: info.ctimeMs,
})

/** Reports a failure as the file's problem. */
export async function attempt(
  { problems, signal }: FolderParts,
  file: string,
  work: () => Promise<unknown>,
): Promise<void> {
  try {
    problems.delete(file)
    await work()
  } catch (error) {
    if (isStorageError(error) || signal.aborted) throw error
    problems.set(file, `cannot read it: ${messageOf(error)}${Fault.is(error) ? `. ${error.hint}` : ''}`)
  }
}

/** Lasts for one pass over the folder. */
export class FolderReader {
  readonly #parts: FolderParts
  readonly #survey: Survey
  readonly #claimedIds = new Set<string>()
  readonly #isLogseq: boolean
  readonly #isLinking: boolean

  constructor(parts: FolderParts, survey: Survey) {
    this.#parts = parts
    this.#survey = survey
    this.#isLogseq = isLogseqFolder(parts.disk.root)
    this.#isLinking = parts.synced.identity === undefined
  }

  async read(): Promise<void> {
    const { graph, log, synced, signal } = this.#parts
    const { previous, added } = this.#survey
    this.#adoptOutdated()
    const changed: FoundFile[] = []
    log.atomically(() => {
      for (const [found, old] of previous) {
        const isLost = !isMarkdown(found.file) && typeof old.base === 'number' && !graph.hasFile(found)
        if (old.file !== found.file || old.hash !== found.hash || isLost) changed.push(found)
        else if (
          old.stamp !== found.stamp ||
          old.mtimeMs !== found.info.mtimeMs ||
          old.ctimeMs !== found.info.ctimeMs ||
          old.origin !== originOf(found.info)
        )
          synced.put({ ...old, ...describe(found) })
      }
    })
    const batch: ReadFile[] = []
    for (const found of [...changed, ...added]) {
      await nextTurn(undefined, { signal })
      await attempt(this.#parts, found.file, async () => batch.push(await this.#readFile(found)))
      const bytes = batch.reduce((sum, read) => sum + read.found.size, 0)
      if (batch.length >= batchFiles || bytes >= batchBytes) this.#commit(batch.splice(0))
    }
    this.#commit(batch)
  }

  /** Deletes the nodes of missing files. A node stays if it has changes that its file lacked. */
  delete(records: readonly SyncedFile[]): void {
    const { graph, synced } = this.#parts
    const { documents } = graph.index
    for (let start = 0; start < records.length; start += batchFiles) {
      const batch = records.slice(start, start + batchFiles)
      const work = (transaction: Transaction): void => {
        for (const { document, file, hash } of batch) {
          const row = documents.get(document)
          if (row?.live !== 1) continue
          const state = documents.placed(row)
          const isContested =
            rivalsOf(state).length > 0 || state.fields.keys().some((key) => /^conflict:(?!edge:)/.test(key))
          if (fileOf(state).file === file && fileHash(state) === hash && !isContested)
            transaction.document(document).exists = false
        }
      }
      graph.transact(work, author, () => batch.forEach((record) => synced.remove(record)))
    }
  }

  /** Records old versions as such, so that the writer brings them up to date. */
  #adoptOutdated(): void {
    const { log, synced, disk, warnings } = this.#parts
    const present = new Set(this.#survey.previous.values().map(({ document }) => document))
    log.atomically(() => {
      for (const [found, version] of this.#survey.outdated) {
        const holder = synced.byFile.get(found.file)
        const other = synced.byDocument.get(version.document)
        const hasFile =
          present.has(version.document) ||
          (other?.stamp !== undefined && other.stamp === disk.stampOf(other.file))
        if (holder !== undefined) synced.remove(holder)
        if (!hasFile) synced.put({ ...version, ...describe(found) })
        else if (disk.isUnchanged(found.file, found.info)) disk.remove(found.file)
        present.add(version.document)
        warnings.set(
          found.file,
          'an older copy was brought up to date; to go back to it, use "graph restore"',
        )
      }
    })
  }

  async #readFile(found: FoundFile): Promise<ReadFile> {
    const { disk, graph } = this.#parts
    const record = this.#survey.previous.get(found)
    const previous = record && { ...record, source: baseOf(record, graph.index.documents) }
    const { source, hash } = await this.#parse(found, previous?.source)
    disk.verify()
    if (hash !== found.hash) throw new Error('it changed while it was read')
    return { found, source, previous }
  }

  /** Markdown that cannot be a note is synced like any other file, but one that does not decode is not read at all. */
  async #parse(
    { file, hash, size }: FoundFile,
    last: FileSource | undefined,
  ): Promise<{ source: FileSource; hash: string }> {
    const { warnings, disk, graph, signal } = this.#parts
    const warn = (message: string): void => void warnings.set(file, message)
    const [path, isLogseq] = [join(disk.root, file), last?.isLogseq ?? this.#isLogseq]
    warnings.delete(file)
    if (isMarkdown(file)) {
      const bytes = size > graphTextLengthMax ? undefined : readFileSync(path)
      const stored = bytes && this.#storable(file, bytes, last)
      try {
        if (bytes === undefined) throw new Error(`it has more than ${graphTextLengthMax} bytes`)
        if (stored === undefined) throw new Error('it is not text')
        const source = markdownSource(file, stored, isLogseq)
        putOf(source, warn)
        if (stored !== bytes) warn('the text is saved again as UTF-8')
        return { source, hash: attachmentOf(bytes).hash }
      } catch (error) {
        warn(`it is synced as a file and not as a note: ${messageOf(error)}`)
      }
    }
    // The attachment keeps its name through a move, so that a new version from another device replaces it.
    const [attachment] = Object.keys(last?.put?.attachments ?? {})
    const source = await readAttachment(
      graph,
      { file, isLogseq, ...(attachment !== undefined && { attachment }) },
      { path, measured: { hash, size }, author, signal },
    )
    return { source, hash: contentHash(source) }
  }

  /**
   * The graph writes new notes as UTF-8, so a declared encoding applies only to the other files. Without one, a file
   * keeps the encoding in which its note is stored, because that is how the graph has written it. Undefined for a
   * binary file that has never been a note.
   */
  #storable(file: string, bytes: Buffer, last: FileSource | undefined): Buffer | undefined {
    const { graph, encoding } = this.#parts
    const { documents } = graph.index
    const row = last === undefined ? documents.named(idOf(file)) : undefined
    const note = last ?? (row && sourceOf(documents.state(row.name)))
    const stored = note === undefined || note.put !== undefined ? undefined : bytesOf(note)
    if (stored?.equals(bytes) === true) return bytes
    if (stored === undefined && bytes.includes(0) && getBOMEncoding(bytes) === null) return undefined
    const declared = isUtf8(bytes) ? undefined : (encoding() ?? (stored && storedEncoding(stored)))
    return storableBytes(bytes, decodeText(bytes, declared))
  }

  /** The records are stored with the update, so a file counts as read exactly when its edit is in the graph. */
  #commit(batch: readonly ReadFile[]): void {
    const { graph, synced } = this.#parts
    const merged: (ReadFile & { document: string; state: NodeState })[] = []
    const work = (transaction: Transaction): void => {
      for (const read of batch) {
        const document = this.#merge(transaction, read)
        merged.push({ ...read, document, state: transaction.document(document) })
      }
    }
    graph.transact(work, author, (version) => {
      for (const { previous } of merged) {
        const record = previous && synced.byDocument.get(previous.document)
        if (record !== undefined) synced.remove(record)
      }
      for (const { found, source, document, state } of merged) {
        const base = fileHash(state) === found.hash ? version : source
        synced.put({ ...describe(found), document, base, isPlaced: fileOf(state).file === found.file })
      }
    })
  }

  /** Returns the file's document. */
  #merge(transaction: Transaction, read: ReadFile): string {
    const { found, source, previous } = read
    const { file } = found
    const edited = stateOf(source)
    setField(edited, modifiedField, found.info.mtime.getTime())
    if (previous === undefined) return this.#add(transaction, read, edited)
    // Nothing shows which version the file of a restored folder was edited from.
    if (
      this.#survey.isRestored &&
      !this.#survey.editedSince.has(found) &&
      !keepsAllLines(previous.source, source)
    )
      return create(transaction, edited, conflictName(idOf(file), found.hash), randomId())
    const document =
      previous.file === file
        ? previous.document
        : transaction.moveDocument(previous.document, this.#chooseId(read), file)
    mergeEdit(transaction.document(document), stateOf(previous.source), edited)
    return document
  }

  /** A new file is a new document, unless it is a copy of the node with its name. */
  #add(transaction: Transaction, read: ReadFile, edited: NodeState): string {
    const { graph, synced, log, disk } = this.#parts
    const { documents } = graph.index
    const [{ found }, id] = [read, this.#chooseId(read)]
    const row = documents.named(id)
    const isSameKind =
      row !== undefined && isMarkdown(fileOf(documents.state(row.name)).file) === isMarkdown(found.file)
    if (isSameKind && !synced.byDocument.has(row.name) && (found.size > 0 || this.#isLinking)) {
      const state = transaction.document(row.name)
      const isCopy = state.exists
        ? findVersion(documents, row.name, found.hash) !== undefined
        : fileHash(state) === found.hash
      if (isCopy) state.exists = true
      else if (state.exists && this.#isLinking)
        mergeEdit(
          state,
          new Reimport(graph, log, disk.root).baseOf(id, state, edited) ?? emptyState(id),
          edited,
        )
      if (isCopy || (state.exists && this.#isLinking)) return row.name
    }
    // Devices that link copies of one vault get the same documents.
    return create(transaction, { ...edited, id }, id, this.#isLinking ? found.hash.slice(0, 12) : randomId())
  }

  #chooseId({ found: { file }, previous }: ReadFile): string {
    const { graph, synced, disk } = this.#parts
    const id = idOf(file)
    const suffixed = suffixedId(id, file)
    const other = synced.byDocument.get(graph.index.documents.named(id)?.name ?? '')?.file ?? file
    const isHeld =
      other !== file && other !== previous?.file && idOf(other) === id && disk.stat(other) !== undefined
    const chosen =
      isHeld || this.#claimedIds.has(id) || graph.index.typeOf(suffixed) !== undefined ? suffixed : id
    this.#claimedIds.add(chosen)
    return chosen
  }
}

/** Returns a new document with the content, which gets the path of the ID unless it has that ID already. */
export function create(transaction: Transaction, content: NodeState, id: string, seed: string): string {
  const document = transaction.create(id, seed)
  const state = transaction.document(document)
  replaceContent(state, place(content, state.id))
  return document
}

function keepsAllLines(before: FileSource, after: FileSource): boolean {
  if (before.content === undefined) return contentHash(before) === contentHash(after)
  return new Set(before.content.split('\n')).isSubsetOf(new Set(after.content?.split('\n')))
}
