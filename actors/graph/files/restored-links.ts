// Gives the links of a restored text the destinations that they had when it was written, although those may have been renamed.
import { isWikiTarget } from '../markup.ts'
import { byPreference, choose, lookupName } from '../store/link-names.ts'
import { defaultTitle } from '../store/node-state.ts'
import { exactPath, relativePath, rewriteLinks } from './keep-links.ts'
import type { GraphIndex } from '../store/graph-index.ts'
import type { NodeState } from '../store/node-state.ts'

/** @param state has the text that the document `name` had at `version` */
export function keepRestoredLinks(index: GraphIndex, name: string, state: NodeState, version: number): void {
  const { documents, links } = index
  const earlierId = documents.state(name, version).id
  let byName: Map<string, ReturnType<typeof documents.holdersAt>> | undefined
  rewriteLinks(state, (target, isWiki) => {
    if (target.startsWith('((') || state.fields.has(`file:${target}`)) return undefined
    byName ??= Map.groupBy(documents.holdersAt(version), ({ id }) => lookupName(id))
    const candidates = Array.from(byName.get(lookupName(target)) ?? [], (holder) => ({
      ...holder,
      aliases: () => [],
    }))
    const meant = choose(candidates.toSorted(byPreference), earlierId, target)?.name
    const row = meant === undefined || meant === name ? undefined : documents.get(meant)
    if (row?.live !== 1) return undefined
    const isRelative = !isWiki || target.startsWith('.')
    const moved = isRelative
      ? isWiki
        ? []
        : [relativePath(state.id, row.id)]
      : [defaultTitle(row.id), row.id]
    return [target, ...moved, exactPath(state.id, row.id)].find(
      (each) => (!isWiki || isWikiTarget(each)) && links.resolve(state.id, each)?.id === row.id,
    )
  })
}
