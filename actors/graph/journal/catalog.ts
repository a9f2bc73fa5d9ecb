// A node's requests to the catalog: fetching and publishing keys, and claiming a device identity.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault, withRetry } from 'troupe'
import { createKeyFiles } from '../keys/keyring.ts'
import { catalogActor, catalogKey } from './entities.ts'
import type { AppContext, RefOf, RetryOptions } from 'troupe'
import type { Keyring } from '../keys/keyring.ts'
import type { Claim } from './entities.ts'

/** How long a node with an empty graph folder waits for the journal before it fails to start. */
const graphRestoreWaitMsMax = 60_000
/** How long a node with an empty graph folder waits for an unresponsive member to be removed, to take over its device. */
const graphMembershipWaitMsMax = 15_000
const requestTimeoutMs = 5_000
const membershipLagMs = 1_000
const retryMs = 250

export class Catalog {
  readonly #context: AppContext
  readonly #keyring: Keyring
  readonly #actor: RefOf<typeof catalogActor>

  constructor(context: AppContext, keyring: Keyring) {
    this.#context = context
    this.#keyring = keyring
    this.#actor = context.node.entity(catalogActor, catalogKey)
  }

  /** Gives a folder without keys those of the journal's graph. If there is none, it creates one. */
  async fetchKeys(passphrase: string | undefined): Promise<void> {
    const request = { node: this.#context.nodeName, candidate: await createKeyFiles(passphrase) }
    this.#keyring.replace(await this.#actor.ask('open', request, { retry: whileRestoring(this.#context) }))
  }

  /** Leaves the newer keys in both the folder and the journal. Returns how often the journal's have been replaced. */
  async register(timeoutMs: number, claim?: Claim): Promise<number> {
    const { nodeName: node } = this.#context
    const sent = this.#keyring.files
    const { keys, replacements } = await this.#actor.ask(
      'register',
      { node, keys: sent, claim },
      { timeoutMs },
    )
    // Keys that were changed during the request are newer than the response.
    if (keys.revision !== sent.revision && this.#keyring.files.revision === sent.revision)
      this.#keyring.replace(keys)
    return replacements
  }

  claim(): Promise<Claim> {
    const { nodeName, signal } = this.#context
    const deadlineMs = performance.now() + graphMembershipWaitMsMax
    return withRetry(async () => {
      await this.register(requestTimeoutMs)
      const { graph } = this.#keyring.files
      const { claims, nodes } = await this.#actor.ask('holders', graph)
      const members = await this.#members(deadlineMs)
      // This node may not have learned of a member that has just joined.
      const isTakeover = members.length > 0 && nodes.some((node) => !members.includes(node))
      if (isTakeover) await sleep(membershipLagMs, undefined, { signal })
      const liveNodes = isTakeover ? await this.#members(deadlineMs) : members
      const claim = await this.#actor.ask('claim', { graph, node: nodeName, liveNodes, claims })
      if (claim !== null) return claim
      throw new Fault(
        'service-unavailable',
        'Cannot claim a device of the graph: other nodes kept claiming',
        {
          hint: 'Start the node again.',
          details: { isTransient: true },
        },
      )
    }, whileRestoring(this.#context))
  }

  /** A member that does not respond is either slow or about to be removed, so this waits for the outcome. */
  async #members(deadlineMs: number): Promise<string[]> {
    const { cluster, node, signal } = this.#context
    if (cluster.isStandalone) return []
    for (;;) {
      const members = await node.admin.nodes()
      if (members.every(({ rttMs }) => rttMs !== null) || performance.now() > deadlineMs)
        return members.map(({ name }) => name)
      await sleep(retryMs, undefined, { signal })
    }
  }
}

export function whileRestoring({ signal }: AppContext): RetryOptions {
  return { forMs: graphRestoreWaitMsMax, signal }
}
