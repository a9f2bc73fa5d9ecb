// Derives `wikilink` edges from text. They depend only on the current nodes, so all devices derive the same edges.
import { posix } from 'node:path'
import { findBlockIds, findLinks, fold } from '../markup.ts'
import { defaultTitle } from './node-state.ts'
import { escapedColumns, unescaped } from '../../shared/sqlite-text.ts'
import type { WikiLink } from '../markup.ts'
import type { NodeContent } from '../model.ts'
import type { Database } from './database.ts'

export function aliasesOf({ title, properties }: Pick<NodeContent, 'title' | 'properties'>): string[] {
  return [title, properties['aliases'], properties['alias']].flat().filter((name) => typeof name === 'string')
}

function namesOf(node: NodeContent | undefined): Set<string> {
  return new Set(
    node === undefined ? [] : [node.id, ...aliasesOf(node), ...findBlockIds(node.text)].map(lookupName),
  )
}

function lookupName(target: string): string {
  return fold(defaultTitle(target))
}

export function linksOf({ text, properties }: NodeContent): WikiLink[] {
  const linksIn = (value: unknown): WikiLink[] =>
    typeof value === 'string' ? findLinks(value) : Object.values(value ?? {}).flatMap(linksIn)
  return linksIn([text, properties])
}

export class LinkIndex {
  readonly #database: Database
  readonly #stale = new Set<number>()

  constructor(database: Database) {
    this.#database = database
  }

  update(key: number, before: NodeContent | undefined, after: NodeContent | undefined): void {
    const database = this.#database
    const names = namesOf(after)
    for (const name of names.symmetricDifference(namesOf(before))) {
      database.run(
        names.has(name)
          ? 'INSERT OR IGNORE INTO names VALUES (?, ?)'
          : 'DELETE FROM names WHERE name = ? AND node = ?',
        name,
        key,
      )
      this.#markLinksTo(name)
    }
    // A name such as a/b can change while its last part stays the same.
    if (before !== undefined && after !== undefined && aliasesOf(before).join() !== aliasesOf(after).join())
      for (const name of names) this.#markLinksTo(name)
    if (before !== undefined) database.run('DELETE FROM links WHERE node = ?', key)
    for (const link of after === undefined ? [] : linksOf(after)) {
      database.run('INSERT INTO links VALUES (?, ?, ?)', key, lookupName(link.target), JSON.stringify(link))
      this.#stale.add(key)
    }
  }

  /** Rewrites the edges of every node whose links may resolve differently after `update`. */
  flush(): void {
    const database = this.#database
    for (const source of this.#stale) {
      database.run("DELETE FROM edges WHERE source = ? AND type = 'wikilink'", source)
      const from = database.value<string>('SELECT id FROM nodes WHERE key = ?', source) ?? ''
      for (const json of database.column<string>(
        'SELECT link FROM links WHERE node = ? ORDER BY rowid',
        source,
      )) {
        const { target, ...properties } = JSON.parse(json) as WikiLink
        const found = this.resolve(from, target)
        if (found !== undefined)
          database.run(
            "INSERT OR IGNORE INTO edges VALUES (?, 'wikilink', ?, ?)",
            source,
            found.key,
            JSON.stringify(properties),
          )
      }
    }
    this.#stale.clear()
  }

  /** Prefers a relative path, then a full path, then the end of a path, then a title or alias. */
  resolve(from: string, target: string): { key: number; id: string } | undefined {
    const candidates = this.#database.all<{ key: number; id: string; title: string; properties: string }>(
      `SELECT key, id, ${escapedColumns('title')}, properties FROM names JOIN nodes ON key = node WHERE name = ? ORDER BY length(id), id`,
      lookupName(target),
    )
    const path = fold(target).replace(/^\//, '')
    const relative = posix.join(posix.dirname(fold(from)), path)
    return (
      candidates.find(({ id }) => fold(id) === relative) ??
      candidates.find(({ id }) => `/${fold(id)}`.endsWith(`/${path}`)) ??
      candidates.find(({ title, properties }) =>
        aliasesOf({
          title: unescaped(title),
          properties: JSON.parse(properties) as NodeContent['properties'],
        }).some((name) => fold(name) === path),
      ) ??
      (path.includes('/') ? undefined : candidates[0])
    )
  }

  /** The nodes that link to a name, whether or not it has a node. */
  sourcesOf(target: string, limit: number): string[] {
    const sql = 'SELECT DISTINCT id FROM links JOIN nodes ON key = node WHERE name = ? LIMIT ?'
    return this.#database.column(sql, lookupName(target), limit)
  }

  #markLinksTo(name: string): void {
    for (const source of this.#database.column<number>('SELECT node FROM links WHERE name = ?', name))
      this.#stale.add(source)
  }
}
