// What an import reports about links.
import { redirectText } from '../markup.ts'
import { findAttachments } from '../store/shared-files.ts'
import type { GraphIndex } from '../store/graph-index.ts'
import type { ImportReport } from './import-writer.ts'

const redirectsListed = 1_000

/** `version` is the last one before the import. */
export function linkNotes(index: GraphIndex, version: number): ImportReport['notes'] {
  const { links } = index
  const notes = links
    .redirectedAfter(version, redirectsListed)
    .map((link) => ({ file: link.from, note: redirectText(link) }))
  const unresolved = [...links.missingAfter(version)]
  const attached = findAttachments(index, [...new Set(unresolved.map(([, target]) => target))])
  const missing = unresolved.filter(([, target]) => !attached.has(target))
  const [file, target] = missing[0] ?? []
  if (file === undefined) return notes
  return [
    ...notes,
    { file, note: `the link to "${target}" leads nowhere (${missing.length} such in all files)` },
  ]
}
