// The kinds of reads that the simulation makes. Each takes another way through the caches.
import { liveHubOf } from '../../../node/features/live-views/live-hub.ts'
import { rowOf } from './shelf-entities.ts'
import type { Query, QueryResult } from '../../../runtime/contracts/query.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { ReadChecker } from './read-checker.ts'
import type { Shelf } from './shelf-entities.ts'

export interface ShelfRead {
  readonly checker: ReadChecker
  readonly by: ClusterNode
  readonly type: string
  /** Some keys of the type. The first also chooses a row. */
  readonly keys: readonly [string, ...string[]]
  readonly timeoutMs?: number
}

export const readKinds = ['get', 'keys', 'page', 'groups', 'sum'] as const
export type ReadKind = (typeof readKinds)[number]

export async function readShelves(
  kind: ReadKind,
  { checker, by, type, keys, timeoutMs }: ShelfRead,
): Promise<void> {
  const [key] = keys
  const row = rowOf(key)
  const pathOf = (one: string): string => `${type}/${one}`
  const isInRow = (path: string): boolean => path.startsWith(`${type}/${row}-`)
  const begin = (isSelected: (path: string) => boolean): ReturnType<ReadChecker['begin']> =>
    checker.begin(`a read of ${kind} on ${by.label}`, isSelected)
  const query = (given: Query): Promise<QueryResult> =>
    by.node.queries.query(type, {
      ...given,
      ...(timeoutMs !== undefined && { timeoutMs }),
      allowIncomplete: false,
    })
  const itemsIn = ({ rows }: QueryResult): Map<string, string[]> =>
    new Map(rows.map((one) => [pathOf(one.key), String(one.fields['items']).split(',')]))
  switch (kind) {
    case 'get': {
      const [path, definition] = [pathOf(key), by.node.definitions.find(type)]
      if (definition === undefined) return
      const reading = begin((other) => other === path)
      const state = (await liveHubOf(by.node).stateOf({ definition, key, path }, [])) as Shelf | undefined
      return reading.showed(new Map([[path, state?.items ?? []]]))
    }
    case 'keys': {
      const reading = begin((path) => keys.some((one) => pathOf(one) === path))
      return reading.showed(itemsIn(await query({ keys })))
    }
    case 'page': {
      const reading = begin(isInRow)
      const result = await query({ where: { row }, orderBy: 'size', limit: 500, count: true })
      reading.counted('entities', result.total ?? 0)
      return reading.showed(itemsIn(result))
    }
    case 'groups': {
      const reading = begin(isInRow)
      const { groups = [] } = await query({ where: { row: { in: [row, 'none'] } }, groupBy: 'row' })
      return reading.counted('entities', groups[0]?.count ?? 0)
    }
    case 'sum': {
      const reading = begin((path) => path.startsWith(`${type}/`))
      return reading.counted('items', (await query({ sum: 'size' })).sum ?? 0)
    }
  }
}
