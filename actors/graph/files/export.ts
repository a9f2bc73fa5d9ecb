// Exports the current graph as a Markdown folder, a CSV file or a JSON file. It never overwrites notes.
import { mkdir, readdir, realpath, utimes, writeFile } from 'node:fs/promises'
import { dirname, extname, join } from 'node:path'
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { fold } from '../markup.ts'
import { contentOf, differences, getField, modifiedField } from '../store/node-state.ts'
import { csvHeader, writeCsvRow } from './csv.ts'
import { jsonFormat } from './json.ts'
import { isSkipped, whyForbidden } from './listing.ts'
import { writeMarkdown } from './markdown.ts'
import { isPortablePath, place, sourceOf, substituteName } from './node-file.ts'
import { patchMarkdown } from './patch-markdown.ts'
import { exportRecord } from './reimport.ts'
import { contentHash, putOf, stateOf } from './source-file.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Graph } from '../store/graph.ts'
import type { ExportedNode } from './record.ts'

export interface ExportReport {
  nodes: number
  /** Attachments that have not reached this device. */
  readonly missing: string[]
}

export class Exporter {
  readonly #graph: Graph
  readonly #log: FeedLog
  readonly #report: ExportReport = { nodes: 0, missing: [] }

  constructor(graph: Graph, log: FeedLog) {
    this.#log = log
    this.#graph = graph
  }

  async run(path: string): Promise<ExportReport> {
    const extension = extname(path).toLowerCase()
    const { version } = this.#graph
    try {
      if (extension === '.csv') await create(path, this.#csv(dirname(path)))
      else if (extension === '.json') await create(path, this.#json(dirname(path)))
      else await this.#markdown(path)
      // An edited export is merged against this version when it is imported.
      const folder = extension === '.csv' || extension === '.json' ? dirname(path) : path
      this.#log.writeLocal(exportRecord(await realpath(folder)), version)
      return this.#report
    } catch (cause) {
      throw new Fault('export-failed', `Cannot export to ${path}: ${messageOf(cause)}`, {
        hint: 'Give an empty folder, or a new .json or .csv file.',
        cause,
      })
    }
  }

  async *#csv(folder: string): AsyncGenerator<string> {
    yield csvHeader
    for (const node of this.#nodes()) {
      await this.#saveAttachments(node, folder)
      yield writeCsvRow(node)
    }
  }

  async *#json(folder: string): AsyncGenerator<string> {
    yield `{"format":"${jsonFormat}","nodes":[`
    for (const node of this.#nodes()) {
      await this.#saveAttachments(node, folder)
      yield `${this.#report.nodes > 1 ? ',' : ''}\n${JSON.stringify(node)}`
    }
    yield '\n]}\n'
  }

  async #markdown(folder: string): Promise<void> {
    await mkdir(folder, { recursive: true })
    if ((await readdir(folder)).length > 0) throw new Error('the folder is not empty')
    const taken = new Set<string>()
    // Imported files go first, so that no other node takes their names.
    const written = new Set<string>()
    for (const node of this.#nodes()) {
      if (!(await this.#writeImported(node, folder))) continue
      written.add(node.id)
      taken.add(fold(node.id))
    }
    this.#report.nodes = 0
    for (const node of this.#nodes()) {
      const { id } = node
      if (written.has(id)) continue
      const isUsable = isPortablePath(id) && !taken.has(fold(id))
      taken.add(fold(id))
      const name = isUsable ? id : substituteName(id)
      await this.#saveAttachments(node, folder)
      await create(join(folder, `${name}.md`), writeMarkdown(node, name))
    }
  }

  /** Writes a node's own file. False if the node still needs a note, as when this file system refuses the path. */
  async #writeImported(node: ExportedNode, folder: string): Promise<boolean> {
    const state = place(this.#graph.index.stateAt(node.id), node.id)
    const source = sourceOf(state)
    const isNote = source.put === undefined
    if (
      (isNote && state.file === undefined) ||
      isSkipped(source.file) ||
      whyForbidden(source.file) !== undefined
    )
      return false
    if (!isNote && !(await this.#graph.fetchFile(contentHash(source)))) return false
    const bytes = isNote
      ? patchMarkdown({ ...contentOf(putOf(source).id, state), edges: node.edges }, source)
      : this.#graph.attachments.read(contentHash(source))
    if (bytes === undefined) return false
    const [path, modifiedMs] = [join(folder, source.file), getField(state, modifiedField)]
    try {
      await create(path, bytes)
      if (typeof modifiedMs === 'number') await utimes(path, new Date(), new Date(modifiedMs))
    } catch (error) {
      if (/^(EEXIST|EINVAL|ENOENT|ENOTDIR|ENAMETOOLONG)$/.test(String((error as NodeJS.ErrnoException).code)))
        return false
      throw error
    }
    if (isNote) await this.#saveAttachments(node, folder)
    // The note of an earlier export stands for the file beside it.
    const own = sourceOf({ ...state, file: undefined })
    if (isNote && own.put !== undefined && (await this.#graph.fetchFile(contentHash(own))))
      await create(join(folder, own.file), this.#graph.attachments.read(contentHash(own)))
    // Other files cannot hold remarks, tags or edges, so those go into a note beside them.
    return isNote || differences(stateOf(source), state).length === 0
  }

  *#nodes(): Generator<ExportedNode> {
    for (const { version: _version, ...node } of this.#graph.index.nodes()) {
      const edges = this.#graph.edges({ from: node.id, limit: -1 }).filter(({ type }) => type !== 'wikilink')
      this.#report.nodes++
      yield { ...node, edges: edges.map(({ type, to, properties }) => ({ type, to, properties })) }
    }
  }

  async #saveAttachments({ id, attachments }: ExportedNode, folder: string): Promise<void> {
    for (const [name, file] of Object.entries(attachments)) {
      if (await this.#graph.fetchFile(file.hash))
        await create(join(folder, '.attachments', file.hash), this.#graph.attachments.read(file.hash), 'w')
      else this.#report.missing.push(`${id}: ${name}`)
    }
  }
}

async function create(
  path: string,
  content: string | Uint8Array | AsyncIterable<string> | Iterable<Uint8Array>,
  flag: string = 'wx',
): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, content, { flag })
}
