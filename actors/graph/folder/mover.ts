// Renames the files of documents whose paths have changed, so that they keep their mode and times and never leave
// the folder. Each round renames the files whose new names are free. When none is, as after a swap of two names,
// the files in the way get an interim name. That name is recorded like any other, so a crash loses nothing.
import { posix } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { randomId } from '../keys/crypto.ts'
import { fold } from '../markup.ts'
import { changedMeanwhile, nameTaken } from './disk.ts'
import type { Stats } from 'node:fs'
import type { FolderParts } from './reader.ts'
import type { SyncedFile } from './synced-files.ts'

const batchFiles = 100

interface Move {
  readonly known: SyncedFile
  readonly to: string
}

type OnFailure = (document: string, file: string, error: unknown) => void

/** `a/b/c` gives `a`, `a/b` and `a/b/c`. */
const prefixesOf = (file: string): string[] =>
  file.split('/').map((_, index, names) => names.slice(0, index + 1).join('/'))

/** Lasts for one pass over the folder. */
export class FileMover {
  readonly #parts: FolderParts
  /** The new path of each document. */
  readonly #paths: Map<string, string>
  readonly #onFailure: OnFailure

  constructor(parts: FolderParts, paths: ReadonlyMap<string, string>, onFailure: OnFailure) {
    this.#parts = parts
    this.#paths = new Map(paths)
    this.#onFailure = onFailure
  }

  async run(): Promise<void> {
    this.#respellFolders()
    await this.#moveToFreeNames()
    await this.#rename(this.#movesOutOfTheWay())
    await this.#moveToFreeNames()
    for (const move of this.#pending()) this.#fail(move, new Error(nameTaken))
  }

  #pending(): Move[] {
    return [...this.#paths].flatMap(([document, to]) => {
      const known = this.#parts.synced.byDocument.get(document)
      return known === undefined || known.file === to ? [] : { known, to }
    })
  }

  /** Where names ignore case, `projects` can replace `Projects` only by a rename of the folder itself. */
  #respellFolders(): void {
    const { disk, synced, log } = this.#parts
    const folders = new Set(this.#pending().flatMap(({ to }) => prefixesOf(to).slice(0, -1)))
    for (const folder of folders) {
      const actual = disk.otherSpelling(folder)
      if (actual === undefined) continue
      const inside = [...synced.byFile.values()].filter(({ file }) => file.startsWith(`${actual}/`))
      const leaves = ({ document, file }: SyncedFile): boolean =>
        !(this.#paths.get(document) ?? file).startsWith(`${actual}/`)
      if (inside.length === 0 || !inside.every(leaves)) continue
      disk.rename(actual, folder)
      disk.flush()
      log.atomically(() => {
        for (const known of inside)
          synced.put({ ...known, file: folder + known.file.slice(actual.length), isPlaced: false })
      })
    }
  }

  async #moveToFreeNames(): Promise<void> {
    for (;;) {
      const moves = this.#pending().filter((move) => this.#isFree(move))
      if (moves.length === 0) return
      await this.#rename(moves)
    }
  }

  #isFree(move: Move): boolean {
    const { disk, synced } = this.#parts
    try {
      disk.checkName(move.to)
      return !prefixesOf(move.to).some((path) => synced.byFile.has(path)) && disk.stat(move.to) === undefined
    } catch (error) {
      this.#fail(move, error)
      return false
    }
  }

  #movesOutOfTheWay(): Move[] {
    const pending = this.#pending()
    const files = new Set(pending.map(({ to }) => fold(to)))
    const paths = new Set([...files].flatMap(prefixesOf))
    return pending.flatMap(({ known }) => {
      const { file } = known
      const needed = prefixesOf(file).find((path) => (path === file ? paths : files).has(fold(path)))
      if (needed === undefined) return []
      const { name, ext } = posix.parse(file)
      return {
        known,
        to: posix.join(posix.dirname(needed), `${name} (moving ${randomId().slice(0, 6)})${ext}`),
      }
    })
  }

  async #rename(moves: readonly Move[]): Promise<void> {
    const { disk, signal } = this.#parts
    for (let start = 0; start < moves.length; start += batchFiles) {
      await nextTurn(undefined, { signal })
      const confirmed = new Map<Move, Stats>()
      for (const move of moves.slice(start, start + batchFiles)) {
        const info = await disk.confirm(move.known).catch(() => undefined)
        if (info === undefined) this.#fail(move, new Error(changedMeanwhile))
        else confirmed.set(move, info)
      }
      if (confirmed.size > 0) this.#commit(confirmed)
    }
  }

  #commit(moves: ReadonlyMap<Move, Stats>): void {
    const { disk, synced } = this.#parts
    synced.announce(
      Array.from(moves.keys(), ({ known, to }) => ({
        record: { ...known, file: to, stamp: undefined, isPlaced: false },
        temporary: known.file,
      })),
    )
    for (const [move, info] of moves) {
      try {
        if (!disk.isUnchanged(move.known.file, info)) throw new Error(changedMeanwhile)
        if (disk.stat(move.to) !== undefined) throw new Error(nameTaken)
        disk.rename(move.known.file, move.to)
      } catch (error) {
        this.#fail(move, error)
      }
    }
    disk.flush()
    synced.finishWrites(({ record }) => this.#paths.has(record.document))
  }

  #fail({ known, to }: Move, error: unknown): void {
    this.#paths.delete(known.document)
    this.#onFailure(known.document, to, error)
  }
}
