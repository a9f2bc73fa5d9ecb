// Replicates the certificate authority's key to the voters, so that every quorum can issue certificates.
import { backoffMs } from '../../../../runtime/time/backoff.ts'
import { Authority } from '../authority.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { voterIdOf } from '../../consensus/voter-id.ts'
import type { Alarm, Clock } from '../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../cluster.ts'
import type { ControlClient } from '../../recovery/control-protocol.ts'
import type { PeerId } from '../../../../runtime/contracts/transport.ts'
import type { Trust } from '../trust.ts'

const checkEveryMs = 1_000
const backoffLimitMs = 60_000
const failuresBeforeWarning = 5

/** Voters hold the key. So does every trusted node of a cluster of up to three, which may have only one voter. */
export function isKeyHolder({ facts, councilClient }: Cluster, peer: PeerId): boolean {
  const trusted = [...facts.members()].filter(isTrusted)
  if (!trusted.some((member) => member.peer === peer)) return false
  return trusted.length <= 3 || councilClient.council.voters.includes(voterIdOf(peer))
}

export interface AuthoritySyncDeps {
  readonly clock: Clock
  readonly trust: Trust
  readonly cluster: Cluster
  readonly control: ControlClient
  /** The authority's revision according to the council. */
  publishedRevision(): number
  warn(message: string): void
}

export class AuthoritySync {
  readonly #deps: AuthoritySyncDeps
  #alarm: Alarm | undefined
  #running: Promise<void>
  #failures = 0
  #isStopped = false

  constructor(deps: AuthoritySyncDeps) {
    this.#deps = deps
    this.#running = this.#check()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#alarm?.cancel()
    await this.#running
  }

  async #check(): Promise<void> {
    const { clock, trust, cluster, publishedRevision, warn } = this.#deps
    const isBehind = (trust.authority?.revision ?? -1) < publishedRevision()
    const isNeeded = isBehind && isKeyHolder(cluster, trust.identity.peer)
    this.#failures = !isNeeded || (await this.#fetch()) ? 0 : this.#failures + 1
    if (this.#isStopped) return
    if (this.#failures === failuresBeforeWarning)
      warn("No node has shared the certificate authority's key, so this node cannot issue certificates")
    const delayMs = backoffMs(checkEveryMs, this.#failures, backoffLimitMs)
    this.#alarm = clock.alarm(clock.now() + delayMs, () => {
      this.#running = this.#check()
    })
  }

  async #fetch(): Promise<boolean> {
    const { trust, cluster, control, publishedRevision } = this.#deps
    const others = [...cluster.facts.members()].filter(
      (member) => isTrusted(member) && member.peer !== trust.identity.peer,
    )
    for (const { peer, addresses } of others) {
      if (this.#isStopped) break
      try {
        const record = await control.bytes({ peer, addresses }, { type: 'authority' })
        const authority = Authority.read(trust.cluster, record)
        if (authority.revision < publishedRevision()) continue
        await trust.adopt(authority)
        return true
      } catch {
        // That node is down or lacks the key: try the next.
      }
    }
    return false
  }
}
