// Keeps a file visible in every note that links to its name. A node of the type `file` needs nothing for that. An
// attachment belongs to one note, so other notes borrow it, and it becomes a node when its own note gives it up.
import { posix } from 'node:path'
import { findLinks } from '../markup.ts'
import { attachmentsNamed } from './attachment-names.ts'
import { contentOf } from './node-state.ts'
import type { Attachment, GraphNode, PutOperation } from '../model.ts'
import type { GraphIndex } from './graph-index.ts'
import type { Transaction } from './transaction.ts'

/** Notes with a link to one attachment that are considered. */
const borrowersMax = 500

/** Creates the node of a file beside a note, as an import of their folder would. */
export function fileBeside(note: string, name: string, file: Attachment): PutOperation {
  const id = note.slice(0, note.lastIndexOf('/') + 1) + name
  return { op: 'put', id, type: 'file', attachments: { [posix.basename(name)]: file }, ifVersion: 0 }
}

/** The attachment of each name in any note, unless the notes have different files under it. */
export function findAttachments({ database }: GraphIndex, names: readonly string[]): Map<string, Attachment> {
  const wanted = names.filter((name) => /\.\w+$/.test(name))
  if (wanted.length === 0) return new Map()
  const found = attachmentsNamed(database, wanted)
  const files = new Map(found)
  for (const [name, { hash }] of found) if (files.get(name)?.hash !== hash) files.delete(name)
  return files
}

/** Pairs of an attachment of the note and another note whose link to that name leads nowhere else. */
export function borrowersOf(
  index: GraphIndex,
  { id, attachments }: Pick<GraphNode, 'id' | 'attachments'>,
): [name: string, id: string][] {
  const { links } = index
  const pairs = Object.keys(attachments).flatMap((name) => {
    const ids = links.sourcesOf(name, borrowersMax).filter((other) => {
      if (other === id || links.resolve(other, name) !== undefined) return false
      const note = index.get(other)
      return (
        note !== undefined &&
        !Object.hasOwn(note.attachments, name) &&
        findLinks(note.text).some(({ target }) => target === name)
      )
    })
    return ids.map((other): [string, string] => [name, other])
  })
  const files = findAttachments(index, [...new Set(pairs.map(([name]) => name))])
  return pairs.filter(([name]) => files.has(name))
}

/** Adds a node for each borrowed attachment that the transaction removes, alone or with its note. */
export function keepBorrowedFiles(index: GraphIndex, transaction: Transaction): void {
  for (const { before, state } of transaction.drafts()) {
    if (!before.exists || !before.fields.keys().some((field) => field.startsWith('file:'))) continue
    const removed = Object.entries(contentOf(before.id, before).attachments).filter(
      ([name]) => !state.exists || !state.fields.has(`file:${name}`),
    )
    for (const [name, file] of removed) {
      const { ifVersion: _, ...put } = fileBeside(before.id, name, file)
      const borrowers = borrowersOf(index, { id: before.id, attachments: { [name]: file } })
      if (borrowers.some(([, id]) => transaction.exists(id)) && !transaction.exists(put.id))
        transaction.apply(put)
    }
  }
}
