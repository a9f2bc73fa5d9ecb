// Follows the roots below an entity's path, such as `customer/ada/invoices`. The entity lives with its shard and such a
// root where it was spawned, so the entity's node must know that the path is not a child of the entity.
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'
import type { StateReplica } from '../consensus/state-replica.ts'

export interface NestedRootsDeps {
  readonly clock: Clock
  readonly directory: StateReplica
  readonly coordinator: Pick<ThreadCoordinator, 'nestedRoots' | 'setNestedRoots'>
  isEntity(path: string): boolean
}

/** The path at which an entity above this path would be. */
export function entityPathAbove(path: string): string | undefined {
  const [type, key, below] = path.split('/', 3)
  return below === undefined ? undefined : `${type}/${key}`
}

export function followNestedRoots({ clock, directory, coordinator, isEntity }: NestedRootsDeps): void {
  const isNested = (facts: ClusterFacts, path: string): boolean => {
    const above = entityPathAbove(path)
    return above !== undefined && facts.home(path) !== undefined && isEntity(above)
  }
  const update = (paths: Iterable<string>): void => {
    const { added = [], removed = [] } = Object.groupBy(paths, (path) => {
      if (isNested(directory.facts, path)) return coordinator.nestedRoots.has(path) ? 'same' : 'added'
      return coordinator.nestedRoots.has(path) ? 'removed' : 'same'
    })
    coordinator.setNestedRoots(added, true)
    coordinator.setNestedRoots(removed, false)
  }
  const updateAll = (): void =>
    update([...coordinator.nestedRoots, ...Array.from(directory.facts.homes(), ({ top }) => top)])
  // Both wait until the change is applied, because `isEntity` may register a type.
  directory.watch(
    (change) => {
      if (change.type === 'entity-type-placed') clock.soon(updateAll)
      else if (change.type === 'home-changed' && entityPathAbove(change.top) !== undefined)
        clock.soon(() => update([change.top]))
    },
    () => clock.soon(updateAll),
  )
}
