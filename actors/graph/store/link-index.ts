// Derives `wikilink` edges from text. They depend only on the current nodes, so all devices derive the same edges.
import { findLinks } from '../markup.ts'
import { aliasesOf, byPreference, choose, lookupName, namesOf } from './link-names.ts'
import { escapedColumns, unescaped } from '../../shared/sqlite-text.ts'
import type { WikiLink } from '../markup.ts'
import type { NodeContent, RedirectedLink } from '../model.ts'
import type { Database } from './database.ts'
import type { Candidate } from './link-names.ts'

/** An import or a folder stores its files in several versions, between which links find their notes. */
const sameWorkMs = 60_000

export function linksOf({ text, properties }: NodeContent): WikiLink[] {
  const linksIn = (value: unknown): WikiLink[] =>
    typeof value === 'string' ? findLinks(value) : Object.values(value ?? {}).flatMap(linksIn)
  return linksIn([text, properties])
}

export class LinkIndex {
  readonly #database: Database
  readonly #stale = new Set<number>()
  readonly #changedNames = new Set<string>()
  readonly #changedNodes = new Set<number>()
  /** By source and target, where the links to the changed names led before. */
  readonly #earlier = new Map<number, Map<string, string>>()

  constructor(database: Database) {
    this.#database = database
  }

  /** How the graph's Logseq folder writes its days, if it says so. */
  get dayFormat(): string | undefined {
    return this.#database.value('SELECT format FROM day_format')
  }

  /** `journals` are the nodes that may be days. */
  setDayFormat(format: string | undefined, journals: () => [key: number, node: NodeContent][]): void {
    const earlier = this.dayFormat
    if (format === earlier) return
    for (const [key, node] of journals())
      this.#rename(key, namesOf(node, earlier), namesOf(node, format), true)
    this.#database.run('DELETE FROM day_format')
    if (format !== undefined) this.#database.run('INSERT INTO day_format VALUES (?)', format)
  }

  /** Call it before the node's row changes. */
  update(key: number, before: NodeContent | undefined, after: NodeContent | undefined): void {
    const database = this.#database
    const format = (after ?? before)?.id.startsWith('journals/') ? this.dayFormat : undefined
    // A name such as a/b can change while its last part stays the same.
    const hasNewAliases = before && after && aliasesOf(before).join() !== aliasesOf(after).join()
    this.#rename(key, namesOf(before, format), namesOf(after, format), hasNewAliases)
    this.#changedNodes.add(key)
    if (before !== undefined) {
      database.run('DELETE FROM links WHERE node = ?', key)
      database.run('DELETE FROM redirects WHERE node = ?', key)
    }
    for (const link of after === undefined ? [] : linksOf(after)) {
      database.run('INSERT INTO links VALUES (?, ?, ?)', key, lookupName(link.target), JSON.stringify(link))
      this.#stale.add(key)
    }
  }

  /**
   * Rewrites the edges of every node whose links may resolve differently after `update`, and records the links that
   * now lead to another node. `isMove` tells whether two IDs are one node before and after this version.
   */
  flush(version: number, isMove: (was: string, now: string) => boolean): void {
    const database = this.#database
    for (const source of this.#stale) {
      database.run("DELETE FROM edges WHERE source = ? AND type = 'wikilink'", source)
      const from = database.value<string>('SELECT id FROM nodes WHERE key = ?', source) ?? ''
      const earlier = this.#changedNodes.has(source) ? undefined : this.#earlier.get(source)
      for (const json of database.column<string>(
        'SELECT link FROM links WHERE node = ? ORDER BY rowid',
        source,
      )) {
        const { target, ...properties } = JSON.parse(json) as WikiLink
        const found = this.resolve(from, target)
        if (found === undefined) continue
        database.run(
          "INSERT OR IGNORE INTO edges VALUES (?, 'wikilink', ?, ?)",
          source,
          found.key,
          JSON.stringify(properties),
        )
        const was = earlier?.get(target)
        if (was !== undefined && was !== found.id && !isMove(was, found.id))
          this.#redirect(source, version, { target, was, now: found.id })
      }
    }
    for (const pending of [this.#stale, this.#changedNames, this.#changedNodes, this.#earlier])
      pending.clear()
  }

  resolve(from: string, target: string): { key: number; id: string } | undefined {
    return choose(this.candidates(target), from, target)
  }

  /** The nodes that a target may mean, the preferred first. */
  candidates(target: string): (Candidate & { key: number })[] {
    const rows = this.#database.all<{ key: number; id: string; title: string; properties: string }>(
      `SELECT key, id, ${escapedColumns('title')}, properties FROM names JOIN nodes ON key = node WHERE name = ?`,
      lookupName(target),
    )
    return rows.toSorted(byPreference).map(({ key, id, title, properties }) => ({
      key,
      id,
      aliases: () =>
        aliasesOf(
          { id, title: unescaped(title), properties: JSON.parse(properties) as NodeContent['properties'] },
          this.dayFormat,
        ),
    }))
  }

  /** The nodes that link to a name, whether or not it has a node. */
  sourcesOf(target: string, limit: number): string[] {
    const sql = 'SELECT DISTINCT id FROM links JOIN nodes ON key = node WHERE name = ? LIMIT ?'
    return this.#database.column(sql, lookupName(target), limit)
  }

  /** The links that versions after `version` have led to another node, in notes that have not changed since then. */
  redirectedAfter(version: number, limit: number): RedirectedLink[] {
    return this.#database.all(
      `SELECT id AS "from", target, was, now FROM redirects r CROSS JOIN nodes n ON key = node
       WHERE r.version > ?1 AND n.version <= ?1 ORDER BY id, target LIMIT ?2`,
      version,
      limit,
    )
  }

  /** The links of a note that have come to lead elsewhere since its last change, unless that was part of the same work. */
  redirectedIn(id: string): RedirectedLink[] {
    return this.#database.all(
      `SELECT id AS "from", target, was, now FROM nodes n JOIN redirects r ON node = key
       JOIN changes own ON own.version = n.version JOIN changes cause ON cause.version = r.version
       WHERE id = ? AND NOT (own.author = cause.author AND own.device = cause.device AND cause.atMs - own.atMs < ?)
       ORDER BY target`,
      id,
      sameWorkMs,
    )
  }

  /** The links without a node in the notes that versions after `version` have changed. */
  *missingAfter(version: number): Generator<[from: string, target: string]> {
    const sql = 'SELECT id, link FROM nodes JOIN links ON node = key WHERE version > ?'
    for (const { id, link } of this.#database.all<{ id: string; link: string }>(sql, version)) {
      const { target } = JSON.parse(link) as WikiLink
      if (this.resolve(id, target) === undefined) yield [id, target]
    }
  }

  /** A link keeps its first destination on record, and leaves the record when it leads there again. */
  #redirect(source: number, version: number, { target, was, now }: Omit<RedirectedLink, 'from'>): void {
    this.#database.run(
      `INSERT INTO redirects VALUES (?, ?, ?, ?, ?)
       ON CONFLICT DO UPDATE SET now = excluded.now, version = excluded.version`,
      source,
      target,
      was,
      now,
      version,
    )
    this.#database.run('DELETE FROM redirects WHERE node = ? AND was = now', source)
  }

  #rename(key: number, before: Set<string>, after: Set<string>, affectsAll: boolean = false): void {
    const changed = after.symmetricDifference(before)
    for (const name of affectsAll ? after.union(before) : changed) this.#markLinksTo(name)
    for (const name of changed) {
      const sql = after.has(name)
        ? 'INSERT OR IGNORE INTO names VALUES (?, ?)'
        : 'DELETE FROM names WHERE name = ? AND node = ?'
      this.#database.run(sql, name, key)
    }
  }

  #markLinksTo(name: string): void {
    if (this.#changedNames.has(name)) return
    this.#changedNames.add(name)
    const links = this.#database.all<{ node: number; id: string; link: string }>(
      'SELECT node, id, link FROM links CROSS JOIN nodes ON key = node WHERE name = ?',
      name,
    )
    const candidates = links.length === 0 ? [] : this.candidates(name)
    for (const { node, id, link } of links) {
      this.#stale.add(node)
      const { target } = JSON.parse(link) as WikiLink
      const was = choose(candidates, id, target)?.id
      if (was !== undefined)
        this.#earlier.set(node, (this.#earlier.get(node) ?? new Map<string, string>()).set(target, was))
    }
  }
}
