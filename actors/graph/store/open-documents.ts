// Keeps the documents of hubs open, so that a change of one edge does not read all of the others.
import type { DocumentRow } from './document-index.ts'
import type { NodeDocument } from './node-document.ts'

/** The operations of all open documents, which take about 300 bytes each. The last document is kept at any size. */
const operationsKept = 500_000
/** A smaller document is opened in less time than a commit takes. */
const operationsMin = 128

interface Entry {
  readonly document: NodeDocument
  readonly size: number
  /** The version of the document's row that it equals. Undefined while it has a change that is not in the index. */
  version: number | undefined
}

export class OpenDocuments {
  /** The least recently used comes first. */
  readonly #entries = new Map<string, Entry>()
  readonly #load: (name: string) => NodeDocument
  #size = 0

  constructor(load: (name: string) => NodeDocument) {
    this.#load = load
  }

  /** The changed document is used again only after `confirm`, so a failed commit leaves nothing behind. */
  change<T>({ name, version }: DocumentRow, work: (document: NodeDocument) => T): T {
    if (this.#entries.get(name)?.version !== version) this.#take(name)?.[Symbol.dispose]()
    const document = this.#take(name) ?? this.#load(name)
    try {
      return work(document)
    } finally {
      this.#keep(name, document)
    }
  }

  /** Records that the last change is now in the index. Returns the document if it is open. */
  confirm(name: string, version: number): NodeDocument | undefined {
    const entry = this.#entries.get(name)
    if (entry !== undefined) entry.version = version
    return entry?.document
  }

  #keep(name: string, document: NodeDocument): void {
    const { size } = document
    if (size < operationsMin) return document[Symbol.dispose]()
    for (const oldest of this.#entries.keys()) {
      if (this.#size + size <= operationsKept) break
      this.#take(oldest)?.[Symbol.dispose]()
    }
    this.#entries.set(name, { document, size, version: undefined })
    this.#size += size
  }

  #take(name: string): NodeDocument | undefined {
    const entry = this.#entries.get(name)
    this.#entries.delete(name)
    this.#size -= entry?.size ?? 0
    return entry?.document
  }
}
