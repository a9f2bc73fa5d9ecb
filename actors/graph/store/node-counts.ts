// Exact counts of the nodes of each type, and of those that have each property. The planner relies on them to tell
// whether a property's index lists every node exactly once.
import type { NodeContent } from '../model.ts'
import type { Database } from './database.ts'

interface PropertyCounts {
  /** Nodes whose value is text, a number or a boolean. */
  scalars: number
  /** Nodes whose value is a list or an object. */
  others: number
}

/** No property can have the empty name, so it counts the nodes themselves. */
const allNodes = ''

export const countsSchema: string = `
  CREATE TABLE counts (name TEXT, type TEXT, scalars INTEGER, others INTEGER, PRIMARY KEY (name, type)) WITHOUT ROWID;
  INSERT INTO counts SELECT '', type, count(*), 0 FROM nodes WHERE type IS NOT NULL GROUP BY type;
  INSERT INTO counts SELECT p.key, n.type, sum(p.atom IS NOT NULL), sum(p.atom IS NULL)
    FROM nodes n, json_each(n.properties) p WHERE n.type IS NOT NULL GROUP BY 1, 2`

export class NodeCounts {
  readonly #database: Database
  /** A ranked query needs the same counts as the one before it, and reading them takes a fifth of its time. */
  #last: { runs: number; name: string; type: string | undefined; counts: PropertyCounts } | undefined

  constructor(database: Database) {
    this.#database = database
  }

  ofNodes(type?: string): number {
    return this.ofProperty(allNodes, type).scalars
  }

  ofProperty(name: string, type?: string): PropertyCounts {
    const [last, { runs }] = [this.#last, this.#database]
    if (last?.runs === runs && last.name === name && last.type === type) return last.counts
    const sql = 'SELECT total(scalars), total(others) FROM counts WHERE name = ?'
    const [[scalars, others]] = (
      type === undefined
        ? this.#database.arrays(sql, name)
        : this.#database.arrays(`${sql} AND type = ?`, name, type)
    ) as [[number, number]]
    this.#last = { runs, name, type, counts: { scalars, others } }
    return this.#last.counts
  }

  add({ type, properties }: NodeContent, change: 1 | -1): void {
    for (const [name, value] of [[allNodes, true] as const, ...Object.entries(properties)])
      this.#database.run(
        'INSERT INTO counts VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO UPDATE SET scalars = scalars + ?3, others = others + ?4',
        name,
        type,
        ...(typeof value === 'object' ? [0, change] : [change, 0]),
      )
  }
}
