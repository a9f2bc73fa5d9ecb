// Decides a node's compatibility: the operator's choice, or else the value that is stored with the data.
// A node without a cluster stores the value in its journal's `identity.json`, and a cluster stores it as a setting.
import { clusterCompatibility, setCompatibility } from '../runtime/cluster/state/compatibility-setting.ts'
import { chosenCompatibility } from './platform/compatibility-option.ts'
import type { Host } from '../runtime/cell.ts'
import type { Compatibility } from '../runtime/compatibility.ts'
import type { Cluster } from './cluster/cluster.ts'

const firstMember = 1

export class NodeCompatibility {
  readonly #host: Host
  readonly #chosen: Compatibility | undefined
  readonly #ofJournal: Compatibility | undefined

  /** @throws {Fault} `argument-invalid` */
  constructor(host: Host, option: Compatibility | undefined, ofJournal: Compatibility | undefined) {
    this.#host = host
    this.#chosen = chosenCompatibility(option)
    this.#ofJournal = ofJournal
    // A cluster replaces `storedCompatibility` before it runs any actor.
    host.storedCompatibility = () => ofJournal ?? 'current'
    host.compatibility = () => this.#chosen ?? host.storedCompatibility()
  }

  /** Stores the choice in the cluster, and reports a compatibility that only the data asks for. Call it before apps start. */
  async open(cluster: Cluster | undefined): Promise<void> {
    if (cluster !== undefined) await this.#storeIn(cluster)
    if (this.#chosen === undefined && this.#host.compatibility() === '0.2')
      this.#warn(
        'Workflows and queries behave as in Troupe 0.2.0, because the data was last used with that behaviour. ' +
          'See "Compatibility" in docs/operations/upgrade.md, then set TROUPE_COMPATIBILITY to "current", or to "0.2" to keep it.',
      )
  }

  async #storeIn(cluster: Cluster): Promise<void> {
    // A cluster that is founded on an existing journal continues with that journal's compatibility.
    const wanted = this.#chosen ?? (cluster.member === firstMember ? this.#ofJournal : undefined)
    if (wanted === undefined || wanted === clusterCompatibility(cluster.facts)) return
    try {
      await cluster.councilClient.proposals.order(setCompatibility(wanted))
      await cluster.refreshFormatLevel()
    } catch (error) {
      if (this.#chosen === undefined) throw error
      this.#warn(`The compatibility "${wanted}" applies only to this node: ${(error as Error).message}`)
    }
  }

  #warn(message: string): void {
    this.#host.events.emit('log', { path: this.#host.name }, { level: 'warn', message })
  }
}
