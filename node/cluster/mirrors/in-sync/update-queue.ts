// Proposes replica set updates in batches, retrying until the outcome is known.
import { pause } from '../../../../runtime/time/pause.ts'
import { replicaUpdatesMax } from '../../../../runtime/cluster/commands/command.ts'
import type { ReplicaUpdate } from '../../../../runtime/cluster/commands/command.ts'
import type { ReplicationContext } from '../replication-context.ts'

const retryMs = 200

export class UpdateQueue {
  readonly #context: ReplicationContext
  readonly #queued: { readonly update: ReplicaUpdate; readonly resolve: () => void }[] = []

  constructor(context: ReplicationContext) {
    this.#context = context
  }

  /** Resolves once the update is visible in the local state, or can no longer affect a unit that this node owns. */
  submit(update: ReplicaUpdate): Promise<void> {
    if (this.#queued.length === 0) this.#context.clock.later(() => void this.#flush())
    return new Promise((resolve) => this.#queued.push({ update, resolve }))
  }

  async #flush(): Promise<void> {
    const { clock, member, propose } = this.#context
    while (this.#queued.length > 0) {
      const updates = this.#queued.slice(0, replicaUpdatesMax).map(({ update }) => update)
      try {
        const result =
          member() === 0 ? undefined : await propose({ type: 'replicas', member: member(), updates })
        if (result?.type === 'refused') await pause(clock, retryMs)
        for (const { resolve } of this.#queued.splice(0, updates.length)) resolve()
      } catch {
        // The command may still commit. A response to a later proposal rules that out.
        await pause(clock, retryMs)
      }
    }
  }
}
