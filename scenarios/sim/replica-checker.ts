// Checks that nodes at the same council log index have identical cluster state.
import type { Shard } from '../../runtime/cluster/state/cluster-facts.ts'
import type { TestCluster } from '../testing/test-cluster.ts'

export class ReplicaChecker {
  /** By log index. */
  readonly #known = new Map<number, { readonly node: string; readonly text: string }>()
  /** The last checked index per process. */
  readonly #seen = new Map<string, number>()
  /** Cached, because the shard table is large and rarely changes. */
  readonly #shards = new WeakMap<readonly Shard[], string>()

  /** @returns the divergences */
  compare({ running }: TestCluster): string[] {
    return running.flatMap(({ label, cluster: { facts, councilClient } }) => {
      const { index } = councilClient.directory
      if (this.#seen.get(label) === index) return []
      this.#seen.set(label, index)
      const text = JSON.stringify([
        facts.view,
        [...facts.members()].map(({ number, status, uid }) => [number, status, uid]),
        [...facts.homes()].map(({ top, member, epoch, isSettled }) => [top, member, epoch, isSettled]),
        [...facts.replicaSets()].map(([, { inSync }]) => inSync.join('+')).join(),
        this.#textOf(facts.shards()),
      ])
      const known = this.#known.get(index)
      if (known === undefined) this.#known.set(index, { node: label, text })
      if (known === undefined || known.text === text) return []
      return [
        `state diverges at council log index ${index}: ${label} has ${text}, but ${known.node} has ${known.text}`,
      ]
    })
  }

  #textOf(shards: readonly Shard[]): string {
    const known = this.#shards.get(shards)
    if (known !== undefined) return known
    const text = shards.map(({ owner, from, epoch }) => `${owner} ${from} ${epoch}`).join()
    this.#shards.set(shards, text)
    return text
  }
}
