// Follows a link to an attachment from the note to which the link's line was moved.
import { findLinks } from '../markup.ts'
import type { Attachment, GraphNode } from '../model.ts'
import type { Graph } from '../store/graph.ts'

/** Notes with a link to one attachment that are considered. */
const borrowersMax = 500

/** The attachment of this name in any note, unless the notes have different files under it. */
export function findAttachment(graph: Graph, name: string): Attachment | undefined {
  if (!/\.\w+$/.test(name)) return undefined
  const files = graph.index.database
    .column<string>(
      `SELECT file.value FROM nodes, json_each(nodes.attachments) AS file
       WHERE nodes.type IS NOT NULL AND nodes.attachments <> '{}' AND file.key = ?`,
      name,
    )
    .map((json) => JSON.parse(json) as Attachment)
  return new Set(files.map(({ hash }) => hash)).size === 1 ? files[0] : undefined
}

/** Pairs of an attachment of the note and another note whose link to that name leads nowhere else. */
export function borrowersOf(graph: Graph, { id, attachments }: GraphNode): [name: string, id: string][] {
  const { links } = graph.index
  return Object.keys(attachments).flatMap((name) => {
    const ids = links.sourcesOf(name, borrowersMax).filter((other) => {
      if (other === id || links.resolve(other, name) !== undefined) return false
      const note = graph.get(other)
      return (
        !Object.hasOwn(note.attachments, name) && findLinks(note.text).some(({ target }) => target === name)
      )
    })
    return ids.length > 0 && findAttachment(graph, name)
      ? ids.map((other): [string, string] => [name, other])
      : []
  })
}
