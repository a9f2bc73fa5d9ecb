// Recognizes the per-node actors of the loaded apps. The cluster state does not mark them.
import { compiled } from '../../../runtime/definitions/definition.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'

/** Matches a per-node actor that is on its own node. One that is elsewhere moves like any other root. */
export function perNodeMatcher({
  apps,
}: Pick<Definitions, 'apps'>): (home: Pick<Home, 'top' | 'node'>) => boolean {
  const keys = [...apps.values()].flatMap(({ spec }) =>
    'perNode' in spec ? Object.keys(spec.perNode ?? {}) : [],
  )
  return ({ top, node }) => keys.some((key) => top === `${key}/${node}`)
}

/** The paths of the durable per-node actors that the loaded apps declare for these nodes. */
export function durablePerNodeRoots({ apps }: Pick<Definitions, 'apps'>, nodes: readonly string[]): string[] {
  return [...apps.values()]
    .flatMap(({ spec }) =>
      'perNode' in spec ? Object.entries((spec.perNode ?? {}) as Record<string, object>) : [],
    )
    .filter(([, root]) => compiled('definition' in root ? root.definition : root).isDurable)
    .flatMap(([key]) => nodes.map((node) => `${key}/${node}`))
}
