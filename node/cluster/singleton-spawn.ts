// Spawns a cluster singleton or returns the existing instance.
import { Fault } from '../../runtime/fault.ts'
import { refAt } from '../../runtime/ref.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { Host } from '../../runtime/cell.ts'
import type { LocalRef } from '../../runtime/ref.ts'

export interface SingletonDeps {
  readonly host: Host
  facts(): ClusterFacts
  /** Read barrier; see `AppliedIndex.catchUp`. */
  catchUp(run: () => void): void
  /** @throws {Fault} `name-taken` and others */
  spawn(): Promise<LocalRef>
}

/**
 * Spawns a singleton or returns the existing instance. @throws {Fault} spawn faults; `name-taken` if a
 * non-singleton has the name
 */
export async function spawnSingleton(path: string, deps: SingletonDeps): Promise<LocalRef> {
  const { host, facts, catchUp, spawn } = deps
  if (facts().home(path)?.isSingleton === true) return refAt(host, path)
  try {
    return await spawn()
  } catch (fault) {
    if (!Fault.is(fault) || fault.code !== 'name-taken') throw fault
    await new Promise<void>((resolve) => catchUp(resolve))
    if (facts().home(path)?.isSingleton !== true) throw fault
    return refAt(host, path)
  }
}
