// Decides a node's compatibility: the operator's choice, or else that of its apps, or else the value that is stored with the data.
// A node without a cluster stores the value in its journal's `identity.json`, and a cluster stores it as a setting.
import { clusterCompatibility, setCompatibility } from '../runtime/cluster/state/compatibility-setting.ts'
import { chosenCompatibility } from './platform/compatibility-option.ts'
import { unpinnedCompatibility } from '../runtime/compatibility.ts'
import type { Host } from '../runtime/cell.ts'
import type { Compatibility } from '../runtime/compatibility.ts'
import type { Cluster } from './cluster/cluster.ts'

const firstMember = 1
/** The format level of release 0.4.0. */
const level04 = 5

export class NodeCompatibility {
  readonly #host: Host
  #chosen: Compatibility | undefined
  readonly #ofJournal: Compatibility | undefined
  readonly #opened: () => void

  /**
   * @param opened called once the value is known, before the apps start
   * @throws {Fault} `argument-invalid`
   */
  constructor(
    host: Host,
    option: Compatibility | undefined,
    ofJournal: Compatibility | undefined,
    opened: () => void,
  ) {
    this.#host = host
    this.#chosen = chosenCompatibility(option)
    this.#ofJournal = ofJournal
    this.#opened = opened
    // A cluster replaces `storedCompatibility` before it runs any actor.
    const stored = ofJournal ?? unpinnedCompatibility()
    host.storedCompatibility = () => stored
    host.compatibility = () => this.#chosen ?? host.storedCompatibility()
  }

  /** Whether neither the operator, an app nor the data asks for a value. */
  get isDefault(): boolean {
    return this.#chosen === undefined && this.#host.compatibility() === 'current'
  }

  /** Takes the value that the apps pin, unless the operator has chosen one. Call it before any actor runs. */
  adopt(pinned: () => Compatibility | undefined): void {
    this.#chosen ??= pinned()
  }

  /** Stores the choice in the cluster, and reports a compatibility that only the data asks for. Call it before apps start. */
  async open(cluster: Cluster | undefined): Promise<void> {
    // A visitor's choice is for its own node, and must not change the cluster that it visits.
    if (cluster !== undefined && cluster.visit === undefined) await this.#storeIn(cluster)
    this.#opened()
    const value = this.#host.compatibility()
    if (this.#chosen === undefined && (value === '0.2' || value === '0.3'))
      this.#warn(
        `The defaults of Troupe ${value}.0 apply, because the data was last used with them. ` +
          `See docs/reference/compatibility.md, then set TROUPE_COMPATIBILITY to a later value, or to "${value}" to keep them.`,
      )
  }

  async #storeIn(cluster: Cluster): Promise<void> {
    // A cluster that is founded on an existing journal continues with that journal's compatibility.
    const wanted =
      this.#chosen ?? (cluster.member === firstMember ? this.#ofJournal : await ofRunningPeers(cluster))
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

/**
 * A cluster that runs 0.4.0 without `cluster finalize` has stored the same as one that runs 0.3.0. In a rolling upgrade,
 * the first node of this release tells them apart by asking the others.
 */
async function ofRunningPeers(cluster: Cluster): Promise<Compatibility | undefined> {
  const { facts } = cluster
  const isImplied =
    clusterCompatibility(facts) === '0.3' && clusterCompatibility(facts, 'current') === 'current'
  if (!isImplied) return undefined
  const peers = [...facts.members()].filter(({ number }) => number !== cluster.member)
  const answers = await Promise.allSettled(
    peers.map(({ number }) => cluster.call(number, 'format-level', null)),
  )
  const levels = answers.flatMap((answer) => (answer.status === 'fulfilled' ? Number(answer.value) : []))
  return Math.min(...levels) === level04 ? 'current' : undefined
}
