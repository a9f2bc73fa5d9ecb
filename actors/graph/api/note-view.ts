// What the explorer shows around a node: resolved links, backlinks and its neighbourhood.
import { findLinks, findTags } from '../markup.ts'
import { borrowersOf, findAttachments } from '../store/shared-files.ts'
import type { Attachment, Conflict, Edge, GraphNode, RedirectedLink } from '../model.ts'
import type { Graph } from '../store/graph.ts'

export const edgesShown = 500

export interface NoteView extends GraphNode {
  /** Empty for an earlier version. */
  readonly conflicts: readonly Conflict[]
  readonly inlineTags: readonly string[]
  /** The node that each link target in the text resolves to. */
  readonly targets: readonly [target: string, id: string][]
  /** The attachments of other notes that the text links to. */
  readonly borrowed?: readonly [target: string, file: Attachment][]
  /** The other notes that link to this note's attachments. */
  readonly lent?: readonly [name: string, id: string][]
  /** The links that have come to lead to another node since the note was last changed. */
  readonly redirected?: readonly RedirectedLink[]
  readonly edges: readonly Edge[]
  readonly backlinks: readonly Edge[]
}

export interface Neighbourhood {
  readonly nodes: readonly Pick<GraphNode, 'id' | 'type' | 'title'>[]
  readonly edges: readonly Edge[]
}

export function noteView(graph: Graph, id: string, at?: number): NoteView {
  const node = graph.get(id, at)
  const names = [...new Set(findLinks(node.text).map(({ target }) => target))]
  const targets = names.flatMap((target): [string, string][] => {
    const found = graph.index.links.resolve(id, target)
    return found === undefined ? [] : [[target, found.id]]
  })
  const resolved = new Set([...Object.keys(node.attachments), ...targets.map(([target]) => target)])
  const unresolved = names.filter((name) => !resolved.has(name))
  const borrowed = [...findAttachments(graph.index, unresolved)]
  const lent = at === undefined ? borrowersOf(graph.index, node) : []
  const redirected = at === undefined ? graph.index.links.redirectedIn(id) : []
  return {
    ...node,
    ...(redirected.length > 0 && { redirected }),
    ...(borrowed.length > 0 && { borrowed }),
    ...(lent.length > 0 && { lent }),
    conflicts: at === undefined ? (graph.conflicts({ id })[0]?.conflicts ?? []) : [],
    inlineTags: findTags(node.text),
    targets,
    edges: graph.edges({ from: id, limit: edgesShown }),
    backlinks: graph.edges({ to: id, limit: edgesShown }),
  }
}

/** The nodes nearest to `center` in either direction, or else the most recent ones. */
export function neighbourhood(graph: Graph, center: string | undefined, limit: number): Neighbourhood {
  const ids = new Set(center === undefined ? graph.list({ limit }).map(({ id }) => id) : [center])
  for (const id of ids) {
    if (ids.size >= limit) break
    for (const { from, to } of [...graph.edges({ from: id, limit }), ...graph.edges({ to: id, limit })])
      if (ids.size < limit) ids.add(from).add(to)
  }
  return {
    nodes: [...ids].map((id) => graph.get(id)).map(({ id, type, title }) => ({ id, type, title })),
    edges: [...ids].flatMap((from) =>
      graph.edges({ from, limit: edgesShown }).filter(({ to }) => ids.has(to)),
    ),
  }
}
