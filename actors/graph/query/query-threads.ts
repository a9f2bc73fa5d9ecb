// Runs the queries of commands, routes and agents in threads, so that a long query delays nothing else on the node.
import { Fault } from 'troupe'
import { GraphThread } from '../threads/graph-thread.ts'
import { commandCancelled } from '../validation.ts'
import { commandLimits } from './budget.ts'
import type { Edge } from '../model.ts'
import type { EdgeFilter, GraphIndex } from '../store/graph-index.ts'
import type { IndexFile } from '../store/index-file.ts'
import type { QueryLimits } from './budget.ts'
import type { ListedNode, NodeFilter, QueryEngine, Read } from './engine.ts'
import type { IndexReader } from './index-reader.ts'
import type { Query, QueryResult } from './query.ts'

/** The most queries that one graph runs at once. Others wait for a thread. */
const graphQueryThreadsMax = 3
/** A further thread starts only after this wait, because it takes longer to start than most queries take to run. */
const growAfterMs = 100

interface Reader {
  readonly thread: GraphThread<IndexReader>
  /** The version of its copy of an index that is in memory, or `file` if it reads the index itself. */
  holds: number | 'file' | 'nothing'
}

interface ReadOptions {
  readonly signal?: AbortSignal
  readonly limits?: QueryLimits
  readonly types?: readonly string[] | undefined
}

export class QueryThreads {
  readonly #file: IndexFile
  readonly #index: GraphIndex
  readonly #local: QueryEngine
  readonly #readers: Reader[] = []
  readonly #idle: Reader[] = []
  readonly #waiting: ((reader: Reader) => void)[] = []
  readonly #closed = new AbortController()

  constructor(file: IndexFile, index: GraphIndex, local: QueryEngine) {
    this.#file = file
    this.#index = index
    this.#local = local
  }

  query(query: Query, options: ReadOptions): Promise<QueryResult> {
    return this.#read({ kind: 'query', query, types: options.types }, options) as Promise<QueryResult>
  }

  /** The first page of an index is read here, so that a graph of notes needs no thread. */
  async list(filter: NodeFilter, options: ReadOptions): Promise<ListedNode[]> {
    if (filter.tag === undefined && !filter.offset) return this.#local.list(filter)
    return (await this.#read({ kind: 'list', filter }, options)) as ListedNode[]
  }

  async edges(filter: EdgeFilter, options: ReadOptions): Promise<Edge[]> {
    if (!filter.offset) return this.#local.edges(filter)
    return (await this.#read({ kind: 'edges', filter }, options)) as Edge[]
  }

  async close(): Promise<void> {
    this.#closed.abort()
    for (const { thread } of this.#readers) {
      // A thread that has ended has no connection left to close.
      await thread.call('close', []).catch(() => {})
      await thread.close()
    }
  }

  async #read(read: Read, { signal: given, limits = commandLimits }: ReadOptions): Promise<unknown> {
    const signal = AbortSignal.any([this.#closed.signal, ...(given ? [given] : [])])
    const cancelled = new Int32Array(new SharedArrayBuffer(4))
    const cancel = (): number => Atomics.store(cancelled, 0, 1)
    if (signal.aborted) throw commandCancelled('query')
    const reader = await this.#acquire()
    try {
      if (signal.aborted) throw commandCancelled('query')
      signal.addEventListener('abort', cancel)
      const { version } = this.#index
      const isCurrent = reader.holds === 'file' || reader.holds === version
      const source = isCurrent ? undefined : this.#file.source()
      if (!isCurrent && source === undefined) return this.#local.read(read)
      if (source !== undefined) reader.holds = source.kind === 'file' ? 'file' : version
      return await reader.thread.call('read', [read, { ...limits, cancelled }, source])
    } catch (error) {
      if (!Fault.is(error) || error.code === 'graph-unavailable') reader.holds = 'nothing'
      throw error
    } finally {
      signal.removeEventListener('abort', cancel)
      this.#release(reader)
    }
  }

  async #acquire(): Promise<Reader> {
    if (this.#readers.length === 0) this.#grow()
    const idle = this.#idle.pop()
    if (idle !== undefined) return idle
    const timer = setTimeout(() => this.#grow(), growAfterMs)
    return new Promise<Reader>((resolve) => this.#waiting.push(resolve)).finally(() => clearTimeout(timer))
  }

  #grow(): void {
    if (this.#readers.length >= graphQueryThreadsMax || this.#closed.signal.aborted) return
    const reader: Reader = { thread: new GraphThread('queries'), holds: 'nothing' }
    this.#readers.push(reader)
    this.#release(reader)
  }

  #release(reader: Reader): void {
    const next = this.#waiting.shift()
    if (next === undefined) this.#idle.push(reader)
    else next(reader)
  }
}
