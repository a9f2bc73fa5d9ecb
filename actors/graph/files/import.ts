// Imports a folder or a file. A bad file or row is reported and the rest continues.
import { existsSync, readFileSync, statSync } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, extname, join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Fault } from 'troupe'
import { measureFile } from '../attachments/attachments.ts'
import { conflictsOf } from '../store/conflicts.ts'
import { isStorageError } from '../store/database.ts'
import { graphFileBytesMax } from '../store/graph.ts'
import { modifiedField, setField } from '../store/node-state.ts'
import { messageOf } from '../validation.ts'
import { readCsv } from './csv.ts'
import { readJson, readJsonLines } from './json.ts'
import { isLogseqFolder, listFiles } from './listing.ts'
import { readMarkdown } from './markdown.ts'
import { readAttachment } from './read-file.ts'
import { operationsOf, withoutFence } from './record.ts'
import { Reimport } from './reimport.ts'
import { idOf, isMarkdown, markdownSource, storableBytes, suffixedId } from './source-file.ts'
import { decodeText } from '../../shared/text/encoding.ts'
import type { PutOperation } from '../model.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Graph } from '../store/graph.ts'
import type { Transaction } from '../store/transaction.ts'
import type { Imported } from './record.ts'
import type { Source } from './source-file.ts'

const batchOperations = 250
const batchLength = 1_000_000
const tableReaders: Record<string, (text: string, note: (message: string) => void) => unknown[]> = {
  '.csv': readCsv,
  '.tsv': readCsv,
  '.json': readJson,
  '.jsonl': readJsonLines,
  '.ndjson': readJsonLines,
}

export interface ImportReport {
  added: number
  updated: number
  unchanged: number
  /** New or changed edges, without those that links in the text imply. */
  edges: number
  readonly problems: { file: string; problem: string }[]
  /** Warnings: how ambiguous input was read, and conflicts, moves and deletions. */
  readonly notes: { file: string; note: string }[]
}

interface Item {
  readonly file: string
  readonly operation: Imported
  readonly source?: Source
}

export async function importPath(
  graph: Graph,
  log: FeedLog,
  path: string,
  author?: string,
  encoding?: string,
): Promise<ImportReport> {
  const info = await stat(path).catch((error: unknown) => {
    throw new Fault('import-invalid', `Cannot import ${path}: ${messageOf(error)}`, {
      hint: 'Give a Markdown folder, or a Markdown, CSV or JSON file.',
    })
  })
  const [folder, only] = info.isDirectory() ? [path] : [dirname(path), basename(path)]
  return new Importer(graph, log, await realpath(folder), author, encoding).run(only)
}

class Importer {
  readonly #graph: Graph
  readonly #reimport: Reimport
  readonly #author: string | undefined
  readonly #encoding: string | undefined
  readonly #report: ImportReport = { added: 0, updated: 0, unchanged: 0, edges: 0, problems: [], notes: [] }
  readonly #seen = new Set<string>()
  readonly #deleted = new Set<string>()
  readonly #edges: Item[] = []
  #batch: Item[] = []
  #length = 0
  readonly #root: string
  readonly #isLogseq: boolean
  /** In a vault, tables are attachments. */
  #isVault = false
  /** Beside notes, a table is kept as a file, and also gives its rows if it is a table of nodes or edges. */
  #noteIds = new Set<string>()

  constructor(
    graph: Graph,
    log: FeedLog,
    root: string,
    author: string | undefined,
    encoding: string | undefined,
  ) {
    this.#graph = graph
    this.#reimport = new Reimport(graph, log, root)
    this.#root = root
    this.#author = author
    this.#encoding = encoding
    this.#isLogseq = isLogseqFolder(root)
  }

  /** Imports one file of the folder, or else all of them. */
  async run(only: string | undefined): Promise<ImportReport> {
    const { files, problems } =
      only === undefined ? await listFiles(this.#root) : { files: [only], problems: [] }
    this.#report.problems.push(...problems)
    if (only === undefined) {
      this.#isVault = this.#isLogseq || existsSync(join(this.#root, '.obsidian'))
      this.#noteIds = new Set(files.filter(isMarkdown).map(idOf))
      this.#reimport.findMissing(new Set(files.map(idOf)), new Set(files))
    }
    for (const file of files) {
      await this.#attempt(file, () => this.#readFile(file))
      await nextTurn()
    }
    this.#noteParallelEdges()
    // Edges come last, because their ends may be in any file.
    for (const edge of this.#edges) await this.#enqueue(edge)
    this.#flush()
    for (const { id, file } of this.#reimport.moves.missing)
      if (this.#graph.index.typeOf(id) !== undefined)
        this.#report.notes.push({
          file,
          note: `the file is gone, but the node "${id}" is kept until you delete it`,
        })
    return this.#report
  }

  /** Two nodes have at most one edge of each type and direction. */
  #noteParallelEdges(): void {
    const byEnds = Map.groupBy(this.#edges, ({ operation: edge }) =>
      edge.op === 'put' ? edge.id : `"${edge.type}" from "${edge.from}" to "${edge.to}"`,
    )
    const repeated = [...byEnds].filter(([, rows]) => rows.length > 1)
    const [ends, [first, ...others] = []] = repeated[0] ?? []
    if (first === undefined) return
    const count = repeated.reduce((sum, [, rows]) => sum + rows.length - 1, 0)
    this.#report.notes.push({
      file: others[0]?.file ?? first.file,
      note: `rows that repeat an earlier edge replace its values (${count} in all, such as ${ends}); to keep them all, import each as a node with an edge to both ends`,
    })
  }

  async #readFile(file: string): Promise<void> {
    const note = (text: string): void => void this.#report.notes.push({ file, note: text })
    const id = this.#seen.has(idOf(file)) ? suffixedId(idOf(file), file) : idOf(file)
    if (isMarkdown(file)) {
      const bytes = this.#bytes(file)
      const guesses: string[] = []
      const text = decodeText(bytes, (guess) => guesses.push(guess), this.#encoding)
      const stored = this.#encoding === undefined ? bytes : storableBytes(bytes, text)
      const source = markdownSource(file, stored, this.#isLogseq)
      if (this.#skipIfUnchanged(id, source)) return
      for (const guess of guesses) note(guess)
      const row = readMarkdown(id, text, { isLogseq: this.#isLogseq, warn: note })
      return this.#addRow(file, row, source)
    }
    const readTable = this.#isVault ? undefined : tableReaders[extname(file).toLowerCase()]
    const hasNotes = this.#noteIds.size > 0
    if (readTable === undefined || hasNotes) await this.#keepFile(id, file)
    if (readTable === undefined) return
    const text = decodeText(this.#bytes(file), note, this.#encoding)
    let rows: unknown[]
    try {
      rows = readTable(withoutFence(text), note)
      if (hasNotes) operationsOf(rows.find((row) => row !== undefined))
    } catch (error) {
      if (!hasNotes) throw error
      return note(`no rows were read, and it is kept as a file: ${messageOf(error)}`)
    }
    for (const [index, row] of rows.entries()) {
      if (row === undefined) continue
      const place = `${file}, record ${index + 1}`
      await this.#attempt(place, () => this.#addRow(place, row))
    }
  }

  async #keepFile(id: string, file: string): Promise<void> {
    const path = this.#pathOf(file)
    const measured = await measureFile(path)
    // An export puts the remarks on a file into a note beside it, which has the file attached.
    if (existsSync(`${path}.md`) && this.#bytes(`${file}.md`).includes(`hash: ${measured.hash}`)) return
    const source = await readAttachment(
      this.#graph,
      { file, isLogseq: this.#isLogseq },
      { path, measured, author: this.#author ?? 'local' },
    )
    if (this.#skipIfUnchanged(id, source)) return
    this.#seen.add(id)
    await this.#enqueue({ file, operation: { ...source.put, id }, source })
  }

  #skipIfUnchanged(id: string, source: Source): boolean {
    if (this.#seen.has(id) || !this.#reimport.isUnchanged(source)) return false
    this.#seen.add(id)
    this.#report.unchanged++
    return true
  }

  #pathOf(file: string): string {
    const path = join(this.#root, file)
    if (!statSync(path).isFile()) throw new Error('it is not a regular file')
    return path
  }

  #bytes(file: string): Buffer {
    const path = this.#pathOf(file)
    if (statSync(path).size > graphFileBytesMax)
      throw new Error(`it is larger than ${graphFileBytesMax} bytes`)
    return readFileSync(path)
  }

  async #addRow(file: string, row: unknown, origin: Source = {}): Promise<void> {
    if (row instanceof Error) throw row
    for (const operation of operationsOf(row)) {
      if (operation.op !== 'put') {
        this.#edges.push({ file, operation })
        continue
      }
      // An export has a note for each row, beside the table.
      if (origin.file === undefined && this.#noteIds.has(operation.id))
        return void this.#report.notes.push({
          file,
          note: `the note "${operation.id}" is used instead of this row`,
        })
      if (this.#seen.has(operation.id)) throw new Error(`the ID "${operation.id}" appears twice`)
      this.#seen.add(operation.id)
      await this.#attempt(file, () => this.#readAttachments(operation))
      const source = origin.file === undefined ? { put: operation } : origin
      await this.#enqueue({ file, operation, source })
    }
  }

  async #readAttachments({ attachments = {} }: PutOperation): Promise<void> {
    for (const [name, file] of Object.entries(attachments)) {
      if (file === null || this.#graph.hasFile(file)) continue
      const path = this.#pathOf(join('.attachments', file.hash))
      if ((await measureFile(path)).hash !== file.hash)
        throw new Error(`the attachment "${name}" does not match its hash`)
      await this.#graph.attachments.storeFrom(path, file, this.#author ?? 'local')
    }
  }

  async #enqueue(item: Item): Promise<void> {
    this.#length += JSON.stringify(item).length
    if (this.#batch.push(item) < batchOperations && this.#length < batchLength) return
    this.#flush()
    await nextTurn()
  }

  #flush(): void {
    const batch = this.#batch
    this.#batch = []
    this.#length = 0
    this.#graph.transact((transaction) => {
      for (const item of batch) {
        try {
          this.#apply(transaction, item)
        } catch (error) {
          this.#reportProblem(item.file, error)
        }
      }
    }, this.#author)
  }

  #apply(transaction: Transaction, { file, operation, source = {} }: Item): void {
    if (operation.op !== 'put') {
      if (this.#deleted.has(operation.from) || this.#deleted.has(operation.to)) return
      const { fields } = transaction.state(operation.from)
      const key = `edge:${operation.type}\t${operation.to}`
      const before = fields.get(key)
      transaction.apply(operation)
      if (fields.get(key) !== before) this.#report.edges++
      return
    }
    const id = this.#reimport.idOf(source) ?? operation.id
    const note = (text: string): void => void this.#report.notes.push({ file, note: text })
    let state = transaction.state(id)
    const moved =
      state.exists || this.#reimport.isKnown(state) ? undefined : this.#reimport.moves.take(source)
    if (moved !== undefined) {
      state = transaction.document(
        transaction.moveDocument(transaction.documentOf(moved.id), id, source.file),
      )
      note(`the file was moved from ${moved.file}`)
    }
    const outcome = state.exists ? 'updated' : 'added'
    const wasDeleted = !state.exists && this.#reimport.isKnown(state)
    this.#reimport.merge(id, state, source)
    if (source.file !== undefined)
      setField(
        state,
        modifiedField,
        statSync(join(this.#root, source.file), { throwIfNoEntry: false })?.mtime.getTime(),
      )
    if (!state.exists) this.#deleted.add(id)
    if (!state.exists) note(`the node "${id}" stays deleted, because its source has not changed`)
    else if (wasDeleted) note(`the deleted node "${id}" is restored, because its source has changed`)
    if (state.exists && conflictsOf(state).length > 0)
      note(`the node "${id}" has a conflict; see "graph conflicts"`)
    this.#report[transaction.hasChanged(id) ? outcome : 'unchanged']++
  }

  async #attempt(file: string, work: () => Promise<void>): Promise<void> {
    await work().catch((error: unknown) => this.#reportProblem(file, error))
  }

  #reportProblem(file: string, error: unknown): void {
    if (isStorageError(error)) throw error
    const hint = Fault.is(error) && error.code === 'file-invalid' ? `. ${error.hint}` : ''
    this.#report.problems.push({ file, problem: messageOf(error) + hint })
  }
}
