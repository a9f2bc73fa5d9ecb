// Answers queries in a thread, on its own connection to the index.
import { openReader } from '../store/index-file.ts'
import { QueryEngine } from './engine.ts'
import type { Database } from '../store/database.ts'
import type { IndexSource } from '../store/index-file.ts'
import type { QueryLimits } from './budget.ts'
import type { Read } from './engine.ts'

export class IndexReader {
  #open: { database: Database; engine: QueryEngine } | undefined

  /** `source` replaces the connection. All statements of a read see one version of the graph. */
  read(read: Read, limits: QueryLimits, source: IndexSource | undefined): unknown {
    if (source !== undefined) {
      this.close()
      const database = openReader(source)
      this.#open = { database, engine: new QueryEngine(database) }
    }
    const open = this.#open
    if (open === undefined) throw new Error('The index is not open in this thread')
    return open.database.atomically(() => open.engine.read(read, limits))
  }

  close(): void {
    this.#open?.database.close()
    this.#open = undefined
  }
}
