// Tells whether an edge was edited in the graph while its row stayed the same, so that a repeated import keeps the edit.
// What a row gave last time is the graph as that import left it, except for the edits that it kept.
import { hash } from 'node:crypto'
import type { EdgeOperation } from '../model.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { GraphIndex } from '../store/graph-index.ts'

interface LastImport {
  readonly version: number
  /** The JSON of the rows that were not applied. */
  readonly kept: readonly string[]
}

export class EdgeBase {
  readonly #index: GraphIndex
  readonly #log: FeedLog
  readonly #record: string
  readonly #version: number | undefined
  readonly #keptBefore: ReadonlySet<string>
  readonly #kept: string[] = []
  /** Edges arrive sorted by their source, so one node's fields are enough. */
  #source: { id: string; fields: ReadonlyMap<string, string> } | undefined

  /** `path` is the imported folder or file. */
  constructor(index: GraphIndex, log: FeedLog, path: string) {
    this.#index = index
    this.#log = log
    this.#record = `imported-edges-1/${hash('sha256', path)}`
    const last = log.readLocal<LastImport>(this.#record)
    this.#version = last?.version
    this.#keptBefore = new Set(last?.kept)
  }

  /** Returns whether the row must be left out, and remembers that. */
  keepEdit({ from, type, to, properties }: EdgeOperation): boolean {
    if (this.#version === undefined) return false
    const [json, row] = [JSON.stringify(properties), JSON.stringify([from, type, to, properties])]
    if (this.#index.edgeJson(from, type, to) === json) return false
    if (this.#source?.id !== from)
      this.#source = { id: from, fields: this.#index.stateAt(from, this.#version).fields }
    const isUnchanged = this.#keptBefore.has(row) || this.#source.fields.get(`edge:${type}\t${to}`) === json
    if (isUnchanged) this.#kept.push(row)
    return isUnchanged
  }

  save(): void {
    this.#log.writeLocal(this.#record, {
      version: this.#index.version,
      kept: this.#kept,
    } satisfies LastImport)
  }
}
