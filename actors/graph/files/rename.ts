// Renames a node and its file, and updates the links to it.
import { Fault } from 'troupe'
import { parseOperations } from '../store/operations.ts'
import { keepLinks } from './keep-links.ts'
import { checkLinkable, renamedId } from './names.ts'
import { isPortablePath } from './node-file.ts'
import type { Graph, UpdateResult } from '../store/graph.ts'

/** Throws `graph-node-unknown`, `graph-update-invalid`, or `version-conflict` if the new ID is taken. */
export function renameNode(
  graph: Graph,
  from: string,
  name: string,
  author?: string,
): UpdateResult & { id: string } {
  const { type } = graph.get(from)
  parseOperations([{ op: 'put', id: name }])
  const id = renamedId(graph.index, from, name)
  if (graph.index.typeOf(id) !== undefined)
    throw new Fault('version-conflict', `The node "${id}" already exists`, { hint: 'Use another ID.' })
  if (type === 'note' || type === 'file') checkLinkable(graph.index, id, from)
  const result = graph.transact((transaction) => {
    if (transaction.state(from).file !== undefined && !isPortablePath(id))
      throw new Fault(
        'graph-update-invalid',
        `Cannot rename "${from}": "${id}" cannot be the name of its file`,
        { hint: 'Leave out ".md", a leading dot and the characters <>:"\\|?*.' },
      )
    transaction.move(from, id)
    keepLinks(graph, transaction)
  }, author)
  return { id, ...result }
}
