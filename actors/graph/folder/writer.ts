// Writes the documents that have changed to their files in a linked folder. It overwrites only content that was read.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { messageOf } from '../../shared/values.ts'
import { sourceOf } from '../files/node-file.ts'
import { bytesOf, contentHash } from '../files/source-file.ts'
import { isStorageError } from '../store/database.ts'
import { getField, modifiedField } from '../store/node-state.ts'
import { changedMeanwhile, nameTaken, originOf, renameAdvice } from './disk.ts'
import { largeFileBytes } from './large-files.ts'
import { FileMover } from './mover.ts'
import { settleSameName } from './same-name.ts'
import { addSideFiles, isContested } from './side-files.ts'
import type { Stats } from 'node:fs'
import type { FileProblem } from '../files/listing.ts'
import type { FileSource } from '../files/source-file.ts'
import type { Attachment } from '../model.ts'
import type { FolderParts } from './reader.ts'
import type { StagedFile, SyncedFile } from './synced-files.ts'

const batchFiles = 32

interface Target {
  readonly document: string
  readonly source: FileSource
  readonly version: number
  readonly modifiedMs: number
}

interface Write extends StagedFile {
  readonly replaced: Stats | undefined
}

export class FolderWriter {
  /** The documents that could not be written. */
  readonly failed: Map<string, FileProblem> = new Map()
  /** The documents whose content is not on this device. `isWanted` is false if it is only fetched on demand. */
  readonly absent: Map<string, Attachment & { file: string; isWanted: boolean }> = new Map()
  readonly #parts: FolderParts
  #cursor = 0

  constructor(parts: FolderParts) {
    this.#parts = parts
  }

  /** Whether a document that changed since the last write has a conflict, or wants the name of another. */
  hasNewConflicts(): boolean {
    const { graph } = this.#parts
    return graph.index.documents
      .changedAfter(this.#cursor)
      .some(({ live, id, wanted }) => live === 1 && (id !== wanted || isContested(graph, id)))
  }

  async write(): Promise<void> {
    const { graph, synced, log, signal, isIgnored } = this.#parts
    const { documents } = graph.index
    for (const { wanted } of documents.changedAfter(this.#cursor)) settleSameName(graph, wanted)
    for (const row of documents.changedAfter(this.#cursor)) if (row.live === 1) addSideFiles(graph, row)
    const due = new Set([
      ...documents.changedAfter(this.#cursor).map(({ name }) => name),
      ...synced.touched,
      ...this.failed.keys(),
      ...[...this.absent].flatMap(([document, stored]) => (graph.hasFile(stored) ? document : [])),
    ])
    this.#cursor = graph.version
    // Removals go first, because they may free a name.
    const outdated: string[] = []
    const paths = new Map<string, string>()
    for (const document of due) {
      this.failed.delete(document)
      this.absent.delete(document)
      if (this.#isCurrent(document)) continue
      await nextTurn(undefined, { signal })
      outdated.push(document)
      const known = synced.byDocument.get(document)
      if (known === undefined) continue
      const path = this.#targetOf(document)?.source.file
      if (isIgnored(known.file)) {
        if (path !== undefined) log.atomically(() => synced.remove(known))
      } else if (path === undefined) await this.#remove(known)
      else paths.set(document, path)
    }
    await new FileMover(this.#parts, paths, (...failure) => this.#fail(...failure)).run()
    const unwritten = outdated.filter((document) => !this.failed.has(document))
    while (unwritten.length > 0) {
      await nextTurn(undefined, { signal })
      const targets = unwritten.splice(0, batchFiles).flatMap((document) => this.#targetOf(document) ?? [])
      const staged = await Promise.all(this.#withoutEqual(targets).map((target) => this.#stage(target)))
      this.#commit(staged.flatMap((write) => write ?? []))
    }
    synced.touched.clear()
  }

  #isCurrent(document: string): boolean {
    const [row, known] = [
      this.#parts.graph.index.documents.get(document),
      this.#parts.synced.byDocument.get(document),
    ]
    if (row?.live !== 1) return known === undefined
    return (
      known?.isPlaced === true &&
      row.id === row.wanted &&
      typeof known.base === 'number' &&
      known.base >= row.version
    )
  }

  /** Undefined if the document has no file in this folder. */
  #targetOf(document: string): Target | undefined {
    const { graph, isIgnored } = this.#parts
    const row = graph.index.documents.get(document)
    if (row?.live !== 1) return undefined
    const state = graph.index.documents.placed(row)
    const source = sourceOf(state)
    const modifiedMs = Number(
      getField(state, modifiedField) ?? graph.index.documents.history(document, { limit: 1 })[0]?.atMs,
    )
    return isIgnored(source.file) ? undefined : { document, source, version: row.version, modifiedMs }
  }

  #isAvailable({ document, source: { file, content, put } }: Target): boolean {
    const { graph, synced } = this.#parts
    const [stored] = Object.values(put?.attachments ?? {})
    if (content !== undefined || !stored || graph.hasFile(stored)) return true
    const { transfers } = graph.attachments
    const isWanted = !transfers.isOnDemand || synced.byDocument.has(document)
    if (isWanted) transfers.demand(stored.hash)
    this.absent.set(document, { ...stored, file, isWanted })
    return false
  }

  async #remove(known: SyncedFile): Promise<void> {
    const { synced, disk, log } = this.#parts
    try {
      const info = await disk.confirm(known)
      if (info === undefined || !disk.isUnchanged(known.file, info)) throw new Error(changedMeanwhile)
      disk.remove(known.file)
      disk.flush()
      log.atomically(() => synced.remove(known))
    } catch (error) {
      this.#fail(known.document, known.file, error)
    }
  }

  #withoutEqual(targets: readonly Target[]): Target[] {
    const { log, synced } = this.#parts
    return log.atomically(() =>
      targets.filter(({ document, source, version }) => {
        const known = synced.byDocument.get(document)
        if (known?.file !== source.file || known.hash !== contentHash(source)) return true
        synced.put({ ...known, base: version, isPlaced: true })
        return false
      }),
    )
  }

  async #stage(target: Target): Promise<Write | undefined> {
    const { document, source, version } = target
    if (!this.#isAvailable(target)) return undefined
    try {
      const [stored] = Object.values(source.put?.attachments ?? {})
      if ((stored?.size ?? 0) < largeFileBytes) return await this.#writeTemporary(target)
      const write = await this.#parts.large.poll(`write ${version} ${document}`, () =>
        this.#writeTemporary(target),
      )
      if (write === undefined)
        this.failed.set(document, { file: source.file, problem: 'it is being written' })
      return write
    } catch (error) {
      this.#fail(document, source.file, error)
      return undefined
    }
  }

  async #writeTemporary(target: Target): Promise<Write> {
    const { graph, synced, disk, signal } = this.#parts
    const { document, source, version, modifiedMs } = target
    const [{ file }, hash, known] = [source, contentHash(source), synced.byDocument.get(document)]
    if (synced.byFile.get(file) !== known)
      throw new Error('another node has the same path; rename one of them')
    const replaced = known && (await disk.confirm(known))
    if (known !== undefined && replaced === undefined) throw new Error(changedMeanwhile)
    // Editors and backup tools notice a change by its later time.
    const mtimeMs = Math.max(Math.min(modifiedMs, Date.now()), (replaced?.mtimeMs ?? 0) + 2)
    const content = source.content === undefined ? graph.attachments.read(hash) : [bytesOf(source)]
    const temporary = await disk.stage(file, content, mtimeMs, signal)
    const info = disk.stat(temporary)
    const record = {
      document,
      file,
      hash,
      base: version,
      isPlaced: true,
      origin: originOf(info),
      mtimeMs: info?.mtimeMs,
    }
    return { record, temporary, replaced }
  }

  #commit(writes: readonly Write[]): void {
    const { synced, disk } = this.#parts
    disk.verify()
    if (writes.length === 0) return
    disk.flush()
    synced.announce(writes.map(({ record, temporary }) => ({ record, temporary })))
    for (const {
      record: { document, file },
      temporary,
      replaced,
    } of writes) {
      try {
        if (disk.isUnchanged(file, replaced)) disk.replace(file, temporary)
        else throw new Error(replaced ? changedMeanwhile : nameTaken)
      } catch (error) {
        this.#fail(document, file, error)
      }
    }
    disk.flush()
    synced.finishWrites(({ record }) => !this.failed.has(record.document))
    for (const { temporary } of writes) disk.discard(temporary)
  }

  #fail(document: string, file: string, error: unknown): void {
    if (isStorageError(error)) throw error
    const { code = '' } = error as NodeJS.ErrnoException
    const cause = ['ENAMETOOLONG', 'EINVAL', 'EILSEQ'].includes(code)
      ? `the file system forbids its name (${code}); ${renameAdvice}`
      : messageOf(error)
    this.failed.set(document, { file, problem: `cannot write it: ${cause}` })
  }
}
