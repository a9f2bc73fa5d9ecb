// Decides which document each changed file continues. It changes nothing.
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileHash } from '../files/node-file.ts'
import { idOf, isMarkdown } from '../files/source-file.ts'
import { similarity, wordsOf } from '../merge/edits.ts'
import { graphTextLengthMax } from '../store/operations.ts'
import { originOf, signatureOf } from './disk.ts'
import { baseOf } from './synced-files.ts'
import type { Stats } from 'node:fs'
import type { Attachment } from '../model.ts'
import type { DocumentIndex } from '../store/document-index.ts'
import type { FolderParts } from './reader.ts'
import type { FileVersion, SyncedFile } from './synced-files.ts'

/** How many versions of a note are compared with a file that the link has not seen. */
const searchedVersions = 200
/** Two texts are versions of one note from this similarity of their words, and unrelated below the next. */
const relatedSimilarity = 0.7
const unrelatedSimilarity = 0.3
/** Limits the search for renamed files, which compares each replaced text with each new one. */
const comparedPairs = 10_000

export interface FoundFile extends Attachment {
  readonly file: string
  readonly info: Stats
  readonly stamp: string | undefined
}

/**
 * By origin, the recorded paths of files that were seen during a pause. A restore gives files new origins, which are
 * not recorded until the pause ends, so only this shows a rename in the meantime.
 */
export type PausedFiles = Map<string | undefined, string>

export function findVersion(
  documents: DocumentIndex,
  document: string,
  hash: string,
): FileVersion | undefined {
  const found = documents
    .history(document, { limit: searchedVersions })
    .find(({ version }) => fileHash(documents.state(document, version)) === hash)
  return found && { document, base: found.version }
}

export class Survey {
  /** The user has said that the folder is a restored copy, whose older files are not edits. */
  readonly isRestored: boolean
  /** The files that have returned to an earlier content. */
  readonly reverted: Set<FoundFile> = new Set()
  /** The reverted files whose modification time has gone back too, as backup tools leave them. */
  readonly backdated: Set<FoundFile> = new Set()
  /** The files of which only the status change time differs, as after `cp -a` over them, or `chmod`. */
  readonly touched: Set<FoundFile> = new Set()
  /** The files that were written again with the same content. */
  readonly rewritten: Set<FoundFile> = new Set()
  /** The files that were still in step when the folder paused, so that their changes are no part of a backup. */
  readonly editedSince: Set<FoundFile> = new Set()
  /** The record that a file continues, which has another path after a move. */
  readonly previous: Map<FoundFile, SyncedFile> = new Map()
  /** The files of a restored folder that are older versions. */
  readonly outdated: Map<FoundFile, FileVersion> = new Map()
  /** The files that no record matches. */
  readonly added: Set<FoundFile>
  /** The records that no file matches. */
  readonly gone: Set<SyncedFile>
  readonly #parts: FolderParts
  readonly #taken = new Set<SyncedFile>()

  constructor(
    parts: FolderParts,
    found: readonly FoundFile[],
    missing: readonly SyncedFile[],
    { isRestored, pausedFiles }: { isRestored: boolean; pausedFiles: PausedFiles | undefined },
  ) {
    const { synced } = parts
    this.#parts = parts
    this.added = new Set(found)
    this.gone = new Set([...missing, ...found.flatMap(({ file }) => synced.byFile.get(file) ?? [])])
    this.#pair((each) => [this.#renamedFrom(each, pausedFiles)])
    this.isRestored = isRestored
    for (const each of this.added) this.#classify(each)
    this.#pair((each) => [this.#unchanged(each)])
    if (this.isRestored) this.#findOutdated()
    else this.#pairReplaced()
    this.#pair(({ file }) => [synced.byFile.get(file)])
    const byId = Map.groupBy(this.gone, ({ file }) => idOf(file))
    this.#pair(({ file }) => byId.get(idOf(file)))
    const byName = Map.groupBy(this.gone, ({ file }) => posix.basename(file))
    this.#pair(({ file, hash }) => byName.get(posix.basename(file))?.filter((old) => old.hash === hash))
    const byHash = Map.groupBy(this.gone, ({ hash }) => hash)
    this.#pair(({ hash, size }) => (size === 0 ? [] : byHash.get(hash)))
    this.#pair((each) => byName.get(posix.basename(each.file))?.filter((old) => this.#resembles(each, old)))
  }

  #pair(candidatesOf: (found: FoundFile) => (SyncedFile | undefined)[] | undefined): void {
    for (const found of this.added) {
      const old = candidatesOf(found)?.find(
        (each) =>
          each !== undefined && !this.#taken.has(each) && isMarkdown(each.file) === isMarkdown(found.file),
      )
      if (old === undefined) continue
      this.previous.set(found, old)
      this.added.delete(found)
      this.#take(old)
    }
  }

  #take(record: SyncedFile): void {
    this.#taken.add(record)
    this.gone.delete(record)
  }

  #unchanged({ file, hash }: FoundFile): SyncedFile | undefined {
    const known = this.#parts.synced.byFile.get(file)
    return known?.hash === hash ? known : undefined
  }

  /** The file system shows a rename, also if another file has the old name by now. */
  #renamedFrom({ file, info }: FoundFile, pausedFiles: PausedFiles | undefined): SyncedFile | undefined {
    const { synced, disk } = this.#parts
    const origin = originOf(info)
    const old = synced.byOrigin.get(origin) ?? synced.byFile.get(pausedFiles?.get(origin) ?? '')
    if (old === undefined || old.file === file) return undefined
    const successor = disk.stat(old.file)
    // Editors rename a file to make a backup of it, and a hard link has the same origin.
    const isRenamed =
      successor === undefined ||
      (originOf(successor) !== origin && posix.extname(file) === posix.extname(old.file))
    // `sed -i'old_*'` keeps the extension, but the text goes on under the old name.
    const isBackup =
      successor !== undefined &&
      posix.basename(file) !== posix.basename(old.file) &&
      file.endsWith(posix.basename(old.file)) &&
      this.#resembles({ file: old.file, size: successor.size }, old)
    return isRenamed && !isBackup ? old : undefined
  }

  #earlier({ file, hash }: FoundFile): FileVersion | undefined {
    const { synced, graph } = this.#parts
    const { documents } = graph.index
    const document = synced.byFile.get(file)?.document ?? documents.namedAt(idOf(file))
    return (
      synced.earlier(file, hash) ??
      (document === undefined ? undefined : findVersion(documents, document, hash))
    )
  }

  #classify(found: FoundFile): void {
    const { file, hash, size, info } = found
    const known = this.#unchanged(found)
    if (known === undefined) {
      if (size > 0 && this.#hadContent(file, hash)) this.reverted.add(found)
      const lastMs = this.#parts.synced.byFile.get(file)?.mtimeMs
      if (this.reverted.has(found) && lastMs !== undefined && info.mtimeMs < lastMs) this.backdated.add(found)
    } else if (
      known.mtimeMs !== undefined &&
      (known.origin !== originOf(info) || known.mtimeMs !== info.mtimeMs)
    )
      this.rewritten.add(found)
    else if (
      (known.ctimeMs !== undefined && known.ctimeMs !== info.ctimeMs) ||
      (known.stamp !== undefined && known.stamp !== signatureOf(info))
    )
      this.touched.add(found)
  }

  /** A backup of another device may have versions that this folder never held. */
  #hadContent(file: string, hash: string): boolean {
    const { synced, graph } = this.#parts
    const { documents } = graph.index
    const known = synced.byFile.get(file)
    const isPast =
      synced.earlier(file, hash) !== undefined ||
      (known !== undefined && documents.hadContent(known.document, hash))
    // The same change may have arrived from another device meanwhile.
    return isPast && (known === undefined || fileHash(documents.state(known.document)) !== hash)
  }

  #findOutdated(): void {
    const { synced, graph } = this.#parts
    for (const found of this.added) {
      const earlier = this.#earlier(found)
      if (earlier === undefined) continue
      // The copy may be the last one of an attachment that has left the bin.
      if (!isMarkdown(found.file) && typeof earlier.base === 'number' && !graph.hasFile(found)) continue
      this.outdated.set(found, earlier)
      this.added.delete(found)
    }
    // A file that is new to the copy must not continue the document of a later file with its name.
    for (const { document } of this.outdated.values()) {
      const record = synced.byDocument.get(document)
      if (record !== undefined) this.#take(record)
    }
  }

  /**
   * A tool such as `sed -i` gives a renamed file a new inode. If an unrelated file has the old name by then, the
   * document continues in the one file that has its text.
   */
  #pairReplaced(): void {
    if (this.added.size < 2 || this.gone.size === 0) return
    const replaced = new Map<SyncedFile, Set<string>>()
    const candidates: FoundFile[] = []
    for (const found of this.added) {
      const old = this.#parts.synced.byFile.get(found.file)
      if (old !== undefined && !this.#taken.has(old)) {
        if (old.origin === originOf(found.info) || this.reverted.has(found)) continue
        const words = this.#formerWords(old)
        if (words.size === 0 || similarity(words, this.#words(found)) >= unrelatedSimilarity) continue
        replaced.set(old, words)
      }
      candidates.push(found)
    }
    if (replaced.size === 0 || replaced.size * candidates.length > comparedPairs) return
    const matches = candidates.flatMap((found) => {
      const words = this.#words(found)
      return [...replaced]
        .filter(([old]) => posix.extname(old.file) === posix.extname(found.file))
        .filter(([, former]) => similarity(former, words) >= relatedSimilarity)
        .map(([old]) => ({ found, old }))
    })
    const [byFound, byOld] = [
      Map.groupBy(matches, ({ found }) => found),
      Map.groupBy(matches, ({ old }) => old),
    ]
    this.#pair((found) => {
      const [match, second] = byFound.get(found) ?? []
      return match && !second && byOld.get(match.old)?.length === 1 ? [match.old] : []
    })
  }

  #resembles(found: Pick<FoundFile, 'file' | 'size'>, old: SyncedFile): boolean {
    if (found.size > graphTextLengthMax || this.#taken.has(old)) return false
    return similarity(this.#formerWords(old), this.#words(found)) >= relatedSimilarity
  }

  #formerWords(record: SyncedFile): Set<string> {
    return wordsOf(baseOf(record, this.#parts.graph.index.documents).content ?? '')
  }

  #words({ file, size }: Pick<FoundFile, 'file' | 'size'>): Set<string> {
    try {
      return wordsOf(size > graphTextLengthMax ? '' : readFileSync(join(this.#parts.disk.root, file), 'utf8'))
    } catch {
      // The reader reports a file that cannot be read.
      return new Set()
    }
  }
}
