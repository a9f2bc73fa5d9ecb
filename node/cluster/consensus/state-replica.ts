// The local replica of the cluster state: applies the council log and publishes the changes.
import { ClusterState } from '../../../runtime/cluster/state/cluster-state.ts'
import {
  decodeCommand,
  encodeResult,
  encodedVersionOf,
  refusedCommand,
} from '../../../runtime/cluster/commands/command-codec.ts'
import { restoreState, snapshotState } from '../../../runtime/cluster/state/state-snapshot.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { supportedClusterVersion } from '../../../runtime/cluster/state/cluster-version.ts'
import type { ClusterChange } from '../../../runtime/cluster/state/change.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { CouncilMachine } from '../../../runtime/cluster/council/council.ts'

/** Called synchronously for each change, in order. Must not throw or propose before returning. */
export type ChangeListener = (change: ClusterChange) => void

export class StateReplica implements CouncilMachine {
  #state = new ClusterState()
  readonly #listeners = new Set<ChangeListener>()
  /** Listeners that must resync after a snapshot is installed. */
  readonly #snapshotListeners = new Set<() => void>()

  /** Index of the last applied command, or of the one being applied. */
  index = 0

  get facts(): ClusterFacts {
    return this.#state
  }

  apply(index: number, bytes: Uint8Array): Uint8Array {
    this.index = index
    const { formatLevel } = this.#state
    // Skipping a command or applying old semantics would make this replica diverge, so stop instead.
    if (formatLevel > supportedClusterVersion) throw outdated(index, formatLevel)
    const isSupported = encodedVersionOf(bytes) <= formatLevel
    const command = isSupported ? decodeCommand(bytes) : undefined
    if (command === undefined) return encodeResult(refusedCommand)
    const { answer, changes } = this.#state.apply(command)
    for (const change of changes) for (const listener of this.#listeners) listener(change)
    return encodeResult(answer)
  }

  snapshot(): Uint8Array {
    return snapshotState(this.#state)
  }

  restore(bytes: Uint8Array, index: number): void {
    this.index = index
    this.#state = restoreState(bytes)
    for (const run of this.#snapshotListeners) run()
  }

  /** @param renewed called when a snapshot skipped changes @returns an unsubscribe function */
  watch(listener: ChangeListener, renewed: () => void): () => void {
    this.#listeners.add(listener)
    this.#snapshotListeners.add(renewed)
    return () => {
      this.#listeners.delete(listener)
      this.#snapshotListeners.delete(renewed)
    }
  }
}

function outdated(index: number, formatLevel: number): Fault {
  return new Fault(
    'council-outdated',
    `Cannot apply council command ${index}: the cluster version is ${formatLevel}, and this build supports ${supportedClusterVersion}`,
    { hint: 'Start the node with the version of Troupe that the others run.' },
  )
}
