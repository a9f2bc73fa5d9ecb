// A table is known by its real path, whether it is imported alone or through any folder above it.
// Nodes hold only a hash of the path. The path itself is a record of the device, which the journal restores.
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import type { FeedLog } from '../store/feed-log.ts'

export const tableKeyOf = (realPath: string): string => hash('sha256', realPath).slice(0, 10)

export class TableFiles {
  /** The keys of all tables of this import. */
  readonly together: Set<string> = new Set()
  /** By table, its declared type, and the types that its edges may have had before and have no longer. */
  readonly types: Map<string, { readonly current: string; readonly former: readonly string[] }> = new Map()
  readonly #log: FeedLog
  readonly #presences = new Map<string, 'present' | 'gone' | 'unknown'>()

  constructor(log: FeedLog) {
    this.#log = log
  }

  remember(realPath: string): void {
    this.#log.write(`tables-1/${tableKeyOf(realPath)}`, realPath)
  }

  /** The type that was last declared for the table. */
  lastTypeOf(table: string): string | undefined {
    return this.#typesOf(table).at(-1)
  }

  /** Earlier types stay on record, because an import may be interrupted before it has replaced their edges. */
  declareType(table: string, current: string, edgeTypes: ReadonlySet<string>): void {
    const earlier = this.#typesOf(table).filter((type) => type !== current)
    this.#log.write(`table-types-1/${table}`, [...earlier, current])
    this.types.set(table, { current, former: ['related', ...earlier].filter((type) => !edgeTypes.has(type)) })
  }

  #typesOf(table: string): string[] {
    return this.#log.read(`table-types-1/${table}`) ?? []
  }

  /** Undefined if only other devices have imported the table. */
  pathOf(table: string): string | undefined {
    return this.#log.read(`tables-1/${table}`)
  }

  presenceOf(table: string): 'present' | 'gone' | 'unknown' {
    let presence = this.#presences.get(table)
    if (presence === undefined) {
      const path = this.pathOf(table)
      if (path === undefined) presence = 'unknown'
      else presence = existsSync(path) ? 'present' : 'gone'
      this.#presences.set(table, presence)
    }
    return presence
  }
}
