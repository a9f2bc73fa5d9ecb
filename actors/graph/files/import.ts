// Imports a folder or a file. A bad file or row is reported and the rest continues.
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { measureFile } from '../attachments/attachments.ts'
import { graphFileBytesMax } from '../store/graph.ts'
import { openStage } from '../tables/open-stage.ts'
import { isTable, placeOf } from '../tables/table-stage.ts'
import { commandCancelled } from '../validation.ts'
import { ImportWriter, edgeName } from './import-writer.ts'
import { linkNotes } from './link-notes.ts'
import { isLogseqFolder, listFiles } from './listing.ts'
import { readMarkdown } from './markdown.ts'
import { readAttachment } from './read-file.ts'
import { operationsOf } from './record.ts'
import { Reimport } from './reimport.ts'
import { idOf, isMarkdown, markdownSource, suffixedId } from './source-file.ts'
import { storableBytes } from './stored-text/stored-text.ts'
import { TableFiles, tableKeyOf } from './table-files.ts'
import { decodeText } from '../../shared/text/encoding.ts'
import { checkedDeclarations, typeForFile } from '../tables/declarations.ts'
import { vertexType } from './edge-rows.ts'
import type { TableDeclarations } from '../tables/declarations.ts'
import type { EdgeOperation, PutOperation } from '../model.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Graph } from '../store/graph.ts'
import type { Stage } from '../tables/open-stage.ts'
import type { StagedEdge } from '../tables/table-stage.ts'
import type { ImportReport } from './import-writer.ts'
import type { Table } from './row-cells.ts'
import type { Imported } from './record.ts'
import type { Source } from './source-file.ts'

const vertexTable: Table = { key: vertexType, columns: new Set() }

export interface ImportOptions extends TableDeclarations {
  /** Of the files without a byte order mark. Default UTF-8. */
  readonly encoding?: string | undefined
  /**
   * Makes each row of edges a node between its ends, so that rows with the same ends and type are all kept. The node's
   * ID is the row's `id`, the file's name and a hash of its path, as in `17@january-5d41402abc`, so each file's rows
   * are kept. Without an `id` column, the row is known by its values, so a corrected row or a new column adds a node,
   * and the report names the earlier nodes that match no row. A moved or copied file is another table. Its rows that
   * equal those of a file that is gone are reported as bad rows, so that they are not counted twice.
   */
  readonly edgesAsNodes?: boolean | undefined
  /** Receives the numbers of files and rows. The total may grow. */
  readonly progress?: (done: number, all: number) => void
  /** Stops the import with `command-cancelled`. The stored rows remain, and a repeated import continues. */
  readonly signal?: AbortSignal | undefined
}

type Settings = ImportOptions & { readonly reading: TableDeclarations }

export async function importPath(
  graph: Graph,
  log: FeedLog,
  path: string,
  author: string | undefined,
  options: ImportOptions,
): Promise<ImportReport> {
  const reading = checkedDeclarations(options)
  const info = await stat(path).catch((error: unknown) => {
    throw new Fault('import-invalid', `Cannot import ${path}: ${messageOf(error)}`, {
      hint: 'Give a Markdown folder, or a Markdown, CSV or JSON file.',
    })
  })
  const [folder, only] = info.isDirectory() ? [path] : [dirname(path), basename(path)]
  return new Importer(graph, log, await realpath(folder), author, { ...options, reading }).run(only)
}

class Importer {
  readonly #graph: Graph
  readonly #reimport: Reimport
  readonly #author: string | undefined
  readonly #options: Settings
  readonly #writer: ImportWriter
  readonly #report: ImportReport
  readonly #tableFiles: TableFiles
  /** The last table that gave each ID, or `file`. Several tables may describe one node. */
  readonly #seen = new Map<string, Table | 'file'>()
  /** The edges of notes and of nodes' rows, until they are staged. */
  readonly #edges: StagedEdge[] = []
  /** By file, the tables whose rows of edges become nodes. */
  readonly #edgeTables = new Map<string, Table>()
  readonly #progress = { done: 0, all: 0 }
  /** Declared columns that no table has had so far. */
  readonly #unusedColumns: Set<string>
  readonly #root: string
  readonly #isLogseq: boolean
  /** Whether a table has nodes, or could not be read. */
  #mayHaveNodes = false
  #tables = new Set<string>()
  /** Beside notes, a table is kept as a file, and also gives its rows if it is a table of nodes or edges. */
  #noteIds = new Set<string>()

  constructor(graph: Graph, log: FeedLog, root: string, author: string | undefined, options: Settings) {
    this.#unusedColumns = new Set(Object.keys(options.columns ?? {}))
    this.#graph = graph
    this.#reimport = new Reimport(graph, log, root)
    this.#root = root
    this.#author = author
    this.#options = options
    this.#tableFiles = new TableFiles(log)
    this.#writer = new ImportWriter(graph, this.#reimport, this.#tableFiles, root, author)
    this.#report = this.#writer.report
    this.#isLogseq = isLogseqFolder(root)
  }

  /** Imports one file of the folder, or else all of them. */
  async run(only: string | undefined): Promise<ImportReport> {
    const { files, problems } =
      only === undefined ? await listFiles(this.#root) : { files: [only], problems: [] }
    const { version } = this.#graph
    this.#report.problems.push(...problems)
    if (only === undefined) {
      this.#noteIds = new Set(files.filter(isMarkdown).map(idOf))
      this.#reimport.findMissing(new Set(files.map(idOf)), new Set(files))
    }
    // In a vault, tables are attachments.
    const isVault = only === undefined && (this.#isLogseq || existsSync(join(this.#root, '.obsidian')))
    this.#tables = new Set(isVault ? [] : files.filter(isTable))
    for (const path of this.#tables.values().map((file) => join(this.#root, file)))
      if (existsSync(path)) this.#tableFiles.together.add(tableKeyOf(realpathSync(path)))
    const sizes = [...this.#tables].map(
      (file) => statSync(join(this.#root, file), { throwIfNoEntry: false })?.size ?? 0,
    )
    const stage = openStage(sizes.reduce((sum, size) => sum + size, 0))
    const { signal } = this.#options
    // Closing the stage ends a thread that is parsing a long table.
    const interrupt = (): void => void stage.close()
    signal?.addEventListener('abort', interrupt)
    try {
      this.#advance(0, files.length)
      for (const file of files) {
        await this.#attempt(file, () => this.#readFile(file))
        if (this.#tables.has(file)) await this.#readTable(stage, file)
        this.#advance(1)
        await nextTurn()
      }
      for (const name of this.#unusedColumns)
        this.#writer.reportProblem('--columns', `no CSV table has the column "${name}"`)
      // Edges come last, because their ends may be in any file.
      await this.#addEdges(stage)
      this.#writer.finish()
    } catch (error) {
      throw signal?.aborted ? commandCancelled('import') : error
    } finally {
      signal?.removeEventListener('abort', interrupt)
      await stage.close()
    }
    for (const { id, file } of this.#reimport.moves.missing)
      if (this.#graph.index.typeOf(id) !== undefined)
        this.#report.notes.push({
          file,
          note: `the file is gone, but the node "${id}" is kept until you delete it`,
        })
    this.#report.notes.push(...linkNotes(this.#graph.index, version))
    return this.#report
  }

  async #readTable(stage: Stage, file: string): Promise<void> {
    const { encoding, edgesAsNodes = false } = this.#options
    const problems = this.#report.problems.length
    let table: Table | undefined
    await this.#attempt(file, async () => {
      const path = realpathSync(this.#readablePath(file))
      const key = tableKeyOf(path)
      const type = typeForFile(this.#options, file) ?? this.#tableFiles.lastTypeOf(key)
      const reading = { ...this.#options.reading, type }
      const { rows, nodes, notes, columns, edgeTypes, header } = await stage.call('read', [
        { path, file, key, encoding, edgesAsNodes, reading, isBesideNotes: this.#noteIds.size > 0 },
      ])
      table = { key, columns }
      if (type !== undefined) this.#tableFiles.declareType(key, type, edgeTypes)
      if (type !== undefined && this.#options.type === undefined)
        notes.push(`rows without a type get "${type}", as in the last import; to change that, pass --type`)
      for (const name of header?.names ?? []) this.#unusedColumns.delete(name)
      if (nodes > 0 || edgesAsNodes) this.#tableFiles.remember(path)
      this.#mayHaveNodes ||= nodes > 0
      for (const note of notes) this.#report.notes.push({ file, note })
      this.#advance(0, rows)
    })
    this.#mayHaveNodes ||= this.#report.problems.length > problems
    if (table === undefined) return
    await this.#addRows(stage, file, table, false)
    if (edgesAsNodes) this.#edgeTables.set(file, table)
  }

  async #addRows(stage: Stage, file: string, table: Table, standForEdges: boolean): Promise<void> {
    let rows = await stage.call('rows', [file, 0, standForEdges])
    while (rows.length > 0) {
      for (const { record, content, edge } of rows) {
        const place = placeOf(file, record)
        if (typeof content === 'string') this.#writer.reportProblem(place, content)
        else if (edge === undefined || this.#writer.acceptsEnds(place, edge))
          await this.#addNode(place, content, { table, edge })
      }
      this.#advance(rows.length)
      await stage.call('addEdges', [this.#edges.splice(0)])
      rows = await stage.call('rows', [file, rows.at(-1)?.record ?? 0, standForEdges])
    }
  }

  /** A row that stands for an edge is stored only if both of its ends exist, so all nodes come first. */
  async #addEdgeRows(stage: Stage, file: string, table: Table): Promise<void> {
    const { added } = this.#report
    await this.#addRows(stage, file, table, true)
    // The next table's rows are compared with the stored ones.
    this.#writer.flush()
    if (this.#report.added === added) return
    const stale = this.#graph.index.documents
      .liveNamesEndingWith(`-${table.key}`)
      .filter((id) => !this.#seen.has(id))
    if (stale.length > 0)
      this.#report.notes.push({
        file,
        note: `nodes of earlier imports match no row now (${stale.length} in all, such as "${stale[0]}"); if their rows or columns were changed, they are now there twice, so delete them`,
      })
  }

  async #addEdges(stage: Stage): Promise<void> {
    await stage.call('addEdges', [this.#edges.splice(0)])
    if (!this.#mayHaveNodes) await this.#addVertices(stage)
    this.#writer.flush()
    for (const [file, table] of this.#edgeTables) await this.#addEdgeRows(stage, file, table)
    const { edges, repeats, example } = await stage.call('sortEdges', [])
    if (example !== undefined)
      this.#report.notes.push({
        file: example.file,
        note: `rows that repeat an earlier edge replace its values (${repeats} in all, such as ${edgeName(example.operation)}); to keep them all, import with --edges-as-nodes`,
      })
    this.#progress.all = this.#progress.done + edges
    for await (const batch of batchesOf((offset) => stage.call('edges', [offset]))) {
      for (const edge of batch) await this.#writer.add({ kind: 'edge', ...edge })
      this.#advance(batch.length)
    }
  }

  /** Creates the ends of a plain list of edges. If the list connects other nodes, an unknown end may be a typing error. */
  async #addVertices(stage: Stage): Promise<void> {
    const { index } = this.#graph
    const missing: string[] = []
    for await (const ends of batchesOf((offset) => stage.call('ends', [offset]))) {
      if (ends.some((id) => this.#noteIds.has(id))) return
      const ids = ends.filter((id) => !this.#seen.has(id))
      if (ids.some((id) => (index.typeOf(id) ?? vertexType) !== vertexType)) return
      missing.push(...ids.filter((id) => index.typeOf(id) === undefined))
    }
    const file = [...this.#tables].join(', ')
    if (missing.length > 0)
      this.#report.notes.push({
        file,
        note: `there are only edges, so their ends became nodes of the type "${vertexType}"`,
      })
    this.#advance(0, missing.length)
    for (const id of missing) {
      const put = { op: 'put', id, type: vertexType } as const
      await this.#writer.add({ kind: 'row', file, table: vertexTable, row: { put } })
      this.#advance(1)
    }
  }

  #advance(done: number, found: number = 0): void {
    if (this.#options.signal?.aborted) throw commandCancelled('import')
    this.#progress.done += done
    this.#progress.all += found
    this.#options.progress?.(this.#progress.done, this.#progress.all)
  }

  async #readFile(file: string): Promise<void> {
    const note = (text: string): void => void this.#report.notes.push({ file, note: text })
    const id = this.#seen.has(idOf(file)) ? suffixedId(idOf(file), file) : idOf(file)
    if (isMarkdown(file)) {
      const bytes = this.#bytes(file)
      const text = decodeText(bytes, this.#options.encoding)
      const source = markdownSource(file, storableBytes(bytes, text), this.#isLogseq)
      if (this.#skipIfUnchanged(id, source)) return
      const row = readMarkdown(id, text, { isLogseq: this.#isLogseq, warn: note })
      return this.#addNode(file, operationsOf(row), { source })
    }
    if (!this.#tables.has(file) || this.#noteIds.size > 0) await this.#keepFile(id, file)
  }

  async #keepFile(id: string, file: string): Promise<void> {
    const path = this.#pathOf(file)
    const { signal } = this.#options
    const measured = await measureFile(path)
    // An export puts the remarks on a file into a note beside it, which has the file attached.
    if (existsSync(`${path}.md`) && this.#bytes(`${file}.md`).includes(`hash: ${measured.hash}`)) return
    const source = await readAttachment(
      this.#graph,
      { file, isLogseq: this.#isLogseq },
      { path, measured, author: this.#author ?? 'local', ...(signal && { signal }) },
    )
    if (this.#skipIfUnchanged(id, source)) return
    this.#seen.set(id, 'file')
    await this.#writer.add({ kind: 'file', file, id, source })
  }

  #skipIfUnchanged(id: string, source: Source): boolean {
    if (this.#seen.has(id) || !this.#reimport.isUnchanged(source)) return false
    this.#seen.set(id, 'file')
    this.#report.unchanged++
    return true
  }

  #pathOf(file: string): string {
    const path = join(this.#root, file)
    if (!statSync(path).isFile()) throw new Error('it is not a regular file')
    return path
  }

  #bytes(file: string): Buffer {
    return readFileSync(this.#readablePath(file))
  }

  #readablePath(file: string): string {
    const path = this.#pathOf(file)
    if (statSync(path).size > graphFileBytesMax)
      throw new Error(`it is larger than ${graphFileBytesMax} bytes`)
    return path
  }

  async #addNode(
    file: string,
    operations: readonly Imported[],
    origin: { source: Source } | { table: Table; edge: EdgeOperation | undefined },
  ): Promise<void> {
    const [put, ...edges] = operations as [PutOperation, ...EdgeOperation[]]
    const [{ id }, table] = [put, 'table' in origin ? origin.table : 'file'] as const
    // An export has a note for each row, beside the table.
    if (table !== 'file' && this.#noteIds.has(id))
      return void this.#report.notes.push({ file, note: `the note "${id}" is used instead of this row` })
    const earlier = this.#seen.get(id)
    if (earlier !== undefined && [table, 'file'].includes(earlier))
      return this.#writer.reportProblem(file, `the ID "${id}" appears twice`)
    this.#seen.set(id, table)
    const key = table === 'file' ? tableKeyOf(join(this.#root, file)) : table.key
    for (const operation of edges) this.#edges.push({ file, table: key, operation })
    await this.#attempt(file, () => this.#readAttachments(put))
    if ('source' in origin) return this.#writer.add({ kind: 'file', file, id, source: origin.source })
    const { edge } = origin
    const ends = edge && { from: edge.from, type: edge.type, to: edge.to }
    await this.#writer.add({ kind: 'row', file, table: origin.table, row: { put, ends } })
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

  async #attempt(file: string, work: () => Promise<void>): Promise<void> {
    await work().catch((error: unknown) => this.#writer.reportProblem(file, error))
  }
}

async function* batchesOf<T>(read: (offset: number) => Promise<T[]>): AsyncGenerator<T[]> {
  let offset = 0
  for (let batch = await read(0); batch.length > 0; batch = await read((offset += batch.length))) yield batch
}
