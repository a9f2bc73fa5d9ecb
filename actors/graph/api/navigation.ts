// What the page needs to move between notes: the folder tree, names for links, mentions and daily notes.
import { posix } from 'node:path'
import { exactPath } from '../files/keep-links.ts'
import { findLinks, fold, isWikiTarget } from '../markup.ts'
import { aliasesOf } from '../store/link-names.ts'
import { defaultTitle } from '../store/node-state.ts'
import type { Graph } from '../store/graph.ts'

const entriesShown = 500
const namesShown = 20
const mentionsShown = 100
const contextLines = 3
const contextLength = 240

export interface FolderEntries {
  readonly folders: readonly string[]
  readonly notes: readonly string[]
  readonly isTruncated: boolean
}

export interface Mention {
  readonly id: string
  readonly title: string
  /** The lines that have the link. */
  readonly lines: readonly string[]
}

/** `folder` is empty or ends with a slash. Each step skips all that is inside a subfolder. */
export function folderEntries({ index }: Graph, folder: string): FolderEntries {
  const sql = 'SELECT id FROM nodes WHERE id >= ? AND +type IS NOT NULL ORDER BY id LIMIT 1'
  const [folders, notes]: [string[], string[]] = [[], []]
  let id = index.database.value<string>(sql, folder)
  while (id?.startsWith(folder) === true && folders.length + notes.length < entriesShown) {
    const end = id.indexOf('/', folder.length)
    if (end < 0) notes.push(id)
    else folders.push(id.slice(0, end + 1))
    id = index.database.value(sql, end < 0 ? `${id}\u0001` : `${id.slice(0, end)}0`)
  }
  return { folders, notes, isTruncated: id?.startsWith(folder) === true }
}

/** Russian is usually typed with е in place of ё. */
const foldTyped = (name: string): string => fold(name).replaceAll('ё', 'е')

/** Link targets that contain `typed`, each in the shortest form that leads from the note `from` to its node. */
export function linkTargets(graph: Graph, from: string, typed: string): { target: string; id: string }[] {
  const { database, links } = graph.index
  const part = foldTyped(defaultTitle(typed))
  const ids = database.column<string>(
    `SELECT id FROM names JOIN nodes ON key = node WHERE instr(replace(name, 'ё', 'е'), ?1) AND name NOT LIKE '((%'
     GROUP BY id ORDER BY min(instr(replace(name, 'ё', 'е'), ?1)), version DESC LIMIT ?2`,
    part,
    namesShown,
  )
  return ids.map((id) => {
    const names = [...aliasesOf(graph.get(id)), defaultTitle(id)].filter(isWikiTarget)
    // Other editors know a note by its file name, except that Logseq encodes a title in it.
    if (!/___|%|^journals\//.test(id)) names.unshift(defaultTitle(id))
    const leadsThere = (name: string): boolean =>
      foldTyped(name).includes(part) && links.resolve(from, name)?.id === id
    return { target: [...names, id].find(leadsThere) ?? exactPath(from, id), id }
  })
}

/** The notes that link to a node, or to a name that has no node yet. */
export function mentionsOf(graph: Graph, id: string): Mention[] {
  const { links } = graph.index
  const exists = graph.index.typeOf(id) !== undefined
  const sources = exists
    ? graph.edges({ to: id, type: 'wikilink', limit: mentionsShown }).map(({ from }) => from)
    : links.sourcesOf(id, mentionsShown)
  return sources.map((from) => {
    const { title, text } = graph.get(from)
    const isMention = (line: string): boolean =>
      findLinks(line).some(({ target }) =>
        exists ? links.resolve(from, target)?.id === id : fold(target) === fold(id),
      )
    const lines = text
      .split('\n')
      .values()
      .map((line) => line.trim())
      .filter(isMention)
      .take(contextLines)
    return { id: from, title, lines: Array.from(lines, (line) => excerpt(line, defaultTitle(id))) }
  })
}

/** Follows the folder and the spelling of the latest daily note. `date` is YYYY-MM-DD. */
export function dailyNoteId({ index }: Graph, date: string): string {
  const latest = index.database.value<string>(
    `SELECT id FROM names JOIN nodes ON key = node WHERE name >= '1' AND name < '3' AND substr(id, -10) = name
     AND name GLOB '[12][0-9][0-9][0-9][-_][01][0-9][-_][0-3][0-9]' ORDER BY name IN (?, ?) DESC, name DESC LIMIT 1`,
    date,
    date.replaceAll('-', '_'),
  )
  if (latest === undefined)
    return index.typeOf('logseq/config.edn') ? `journals/${date.replaceAll('-', '_')}` : `Daily/${date}`
  return posix.join(posix.dirname(latest), date.replaceAll('-', latest.at(-3) ?? '-'))
}

function excerpt(line: string, name: string): string {
  const start = Math.max(
    0,
    Math.min(fold(line).indexOf(fold(name)) - contextLength / 2, line.length - contextLength),
  )
  const end = start + contextLength
  return `${start > 0 ? '…' : ''}${line.slice(start, end).toWellFormed()}${end < line.length ? '…' : ''}`
}
