// Publishes revocations from the local trust folder to the cluster, and applies the cluster's pardons locally.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { agreedName, isAgreed, ofAgreedName, readRevocations, revocationNames } from './revocations.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Cluster } from '../cluster.ts'
import type { Revocation } from './revocations.ts'
import type { Trust } from './trust.ts'

/** Poll interval for the trust folder. */
export const revocationsEveryMs = 2_000

export interface RevocationWatchDeps {
  readonly clock: Clock
  readonly trust: Trust
  readonly cluster: Pick<Cluster, 'councilClient' | 'member'>
  /** A failed proposal is retried at the next poll, a failed write at the next start. */
  failed(fault: unknown): void
}

export class RevocationWatch {
  readonly #deps: RevocationWatchDeps
  readonly #end: () => void
  #seen: string | undefined = undefined
  #alarm: Alarm | undefined = undefined
  #isStopped = false
  /** Serializes operations, which modify the same files. */
  readonly #operations = new Mutex()

  /** Starts polling immediately. */
  constructor(deps: RevocationWatchDeps) {
    this.#deps = deps
    this.#end = deps.cluster.councilClient.directory.watch(
      (change) => {
        if (change.type === 'peer-pardoned')
          this.#enqueue(() => deps.trust.unrevoke(ofAgreedName(change.peer)))
      },
      () => this.#enqueue(() => this.#applyPardons()),
    )
    this.#enqueue(() => this.#applyPardons())
    this.#poll()
  }

  /** Resolves once pending writes have finished. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#end()
    this.#alarm?.cancel()
    await this.#operations.idle()
  }

  #poll(): void {
    if (this.#isStopped) return
    const { clock } = this.#deps
    this.#enqueue(() => this.#publish())
    this.#alarm = clock.alarm(clock.now() + revocationsEveryMs, () => this.#poll())
  }

  #enqueue(run: () => Promise<void>): void {
    this.#operations.run(run).catch((fault: unknown) => this.#deps.failed(fault))
  }

  /** Applies pardons issued while this node was offline. */
  async #applyPardons(): Promise<void> {
    const { trust, cluster } = this.#deps
    const { facts } = cluster.councilClient
    for (const one of (await readRevocations(trust.folder)).filter(isAgreed))
      if (!facts.isRevoked(agreedName(one))) await trust.unrevoke(one)
  }

  /** Proposes new local revocations. */
  async #publish(): Promise<void> {
    const { trust } = this.#deps
    const names = (await revocationNames(trust.folder)).join(' ')
    if (names === this.#seen) return
    await trust.reload()
    const own = (await readRevocations(trust.folder)).filter((one) => !isAgreed(one))
    // An untrusted node's revocations apply only to itself.
    if (isTrusted(trust)) for (const revocation of own) await this.#propose(revocation)
    this.#seen = names
  }

  async #propose(revocation: Revocation): Promise<void> {
    const { cluster, trust } = this.#deps
    const { reason, atMs } = revocation
    const peer = agreedName(revocation)
    const decision = { why: reason, atMs, by: cluster.member, facts: [] }
    const answer = await cluster.councilClient.proposals.propose({ type: 'revoke', peer, decision })
    if (answer.type !== 'refused') await trust.agree(revocation)
  }
}
