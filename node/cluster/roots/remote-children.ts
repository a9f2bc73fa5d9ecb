// Spawns remote children as cluster roots that stop with their parent. Each has one instance, even across node loss and
// restarts.
import { Fault } from '../../../runtime/faults/fault.ts'
import { decodeSpawnSpec } from './spawn-spec.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { RemoteSpawner, RemoteChild } from '../../../runtime/contracts/remote-spawner.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { ClusterSpawnRequest } from './cluster-spawn.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

/**
 * How long to wait for the previous incarnation to stop. It may be on a partitioned node, which is removed after 10
 * s.
 */
export const formerMsMax = 15_000
/** Poll interval while the name is taken. */
const formerEveryMs = 20

export interface RemoteChildrenDeps {
  readonly clock: Clock
  readonly host: Host
  readonly definitions: Definitions
  facts(): ClusterFacts
  /** Read barrier; see `AppliedIndex.catchUp`. */
  catchUp(run: () => void): void
  spawn(request: ClusterSpawnRequest): Promise<unknown>
}

export class RemoteChildren implements RemoteSpawner {
  readonly #deps: RemoteChildrenDeps

  constructor(deps: RemoteChildrenDeps) {
    this.#deps = deps
  }

  async start(child: RemoteChild, owner: string): Promise<void> {
    const { clock, definitions, spawn } = this.#deps
    const { path: name, place, args } = child
    const definition = definitions.get(child.definition)
    // Only the parent decides whether to restart it.
    const options = { ...child.options, name, restart: 'temporary' } as const
    const untilMs = clock.now() + formerMsMax
    for (;;) {
      try {
        await spawn({ definition, place, onNodeLoss: 'stop', options, args, owner })
        return
      } catch (fault) {
        const isTaken = Fault.is(fault) && fault.code === 'name-taken' && clock.now() < untilMs
        if (!isTaken || !(await this.#isFree(name, owner))) throw fault
      }
      await pause(clock, formerEveryMs)
    }
  }

  /**
   * Kills the name's holder if it is a leftover incarnation of this child. @returns whether the name is or will
   * soon be free
   */
  async #isFree(path: string, owner: string): Promise<boolean> {
    const { facts, host, catchUp } = this.#deps
    await new Promise<void>((resolve) => catchUp(resolve))
    const home = facts().home(path)
    if (home === undefined) return true
    if (decodeSpawnSpec(home, 0, (other) => refAt(host, other)).owner !== owner) return false
    const former = refAt(host, path)
    await new Promise((resolve) => {
      former.watch(resolve)
      former.kill()
    })
    return true
  }
}
