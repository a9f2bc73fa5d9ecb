// Carries handoff mail between nodes. The council can cancel a handoff until it commits, so both nodes hold the mail
// until then. The new owner delivers it after a commit, and the previous owner after a cancellation.
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { CarriedAsks } from '../root-moves/carried-asks.ts'
import { introduceSuccessor } from '../root-moves/direct-replies.ts'
import { HandoffOutcomes } from './handoff-outcomes.ts'
import { envelopeOf, ownAskId, reportUnsent, sendMessage } from './handoff-message.ts'
import type { Shard } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { RootHost } from '../root-host.ts'
import type { HandoffMessage } from './handoff-message.ts'
import type { HandoffOutcome, WatchedFacts } from './handoff-outcomes.ts'

export interface MailTransferDeps {
  readonly rootHost: Pick<RootHost, 'endpoint' | 'handoffMail'>
  readonly replica: WatchedFacts
  member(): number
}

export class MailTransfer {
  readonly #deps: MailTransferDeps
  readonly #outcomes: HandoffOutcomes

  constructor(deps: MailTransferDeps) {
    this.#deps = deps
    this.#outcomes = new HandoffOutcomes(deps.replica)
  }

  /** Sends the stored mail of these shards' entities to the new owners. */
  async send(released: readonly Shard[]): Promise<void> {
    const { rootHost, replica } = this.#deps
    const shards = new Map(released.map((one) => [one.shard, one]))
    await Promise.all(
      rootHost.handoffMail.entities.flatMap((entity) => {
        const shard = shards.get(shardOf(entity, replica.facts.shardGroups))
        return shard === undefined ? [] : [this.#sendMailOf(entity, shard)]
      }),
    )
  }

  /** @param from the previous owner's member number */
  receive(from: number, message: HandoffMessage): void {
    const { rootHost, member } = this.#deps
    const { endpoint, handoffMail } = rootHost
    const { entity, handoff } = message
    const envelope = envelopeOf(endpoint, -from, message)
    if (handoff === undefined) return handoffMail.accept(entity, envelope)
    const id = ownAskId(endpoint, envelope)
    if (id !== undefined) endpoint.replies.addSuccessor(id, -from, endpoint.thread)
    const recipient = member()
    this.#outcomes.whenEnded(handoff, (outcome) => {
      if (outcome === 'completed') handoffMail.accept(entity, envelope)
      else if (outcome === 'unknown') this.#warnIfEnded(recipient, entity, 1)
    })
  }

  async #sendMailOf(entity: string, shard: Shard): Promise<void> {
    const { endpoint, handoffMail } = this.#deps.rootHost
    const { facts } = this.#deps.replica
    const target = -shard.owner
    const mail = handoffMail.take(entity)
    const asks = new CarriedAsks(endpoint, target)
    const handoff = { shard: shard.shard, epoch: shard.epoch }
    let outcome: HandoffOutcome | undefined = undefined
    const unlessCancelled = (run: () => void): void => {
      if (outcome === undefined) this.#outcomes.whenEnded(shard, (end) => end === 'cancelled' || run())
      else if (outcome !== 'cancelled') run()
    }
    this.#outcomes.whenEnded(shard, (end) => {
      outcome = end
      if (end === 'unknown') this.#warnIfEnded(shard.from, entity, mail.length)
      if (end !== 'cancelled') return
      asks.rollBack()
      handoffMail.restore(entity, mail)
    })

    const isLeaving = facts.member(shard.from)?.status === 'draining'
    const origins = mail.map(({ origin }) => origin)
    const dropProxy = (id: number): void => unlessCancelled(() => endpoint.replies.delete(id))
    const direct = isLeaving ? await introduceSuccessor(endpoint, target, origins, dropProxy) : undefined
    if (outcome !== undefined && outcome !== 'completed') return
    await Promise.all(
      mail.map(async (envelope) => {
        const failure = await sendMessage(endpoint, target, envelope, { entity, handoff, asks, direct })
        if (failure !== undefined) unlessCancelled(() => reportUnsent(endpoint, envelope, failure))
      }),
    )
  }

  /** The other node may have delivered the messages, so replaying dead letters could handle them twice. */
  #warnIfEnded(member: number, entity: string, count: number): void {
    if (this.#deps.replica.facts.member(member) !== undefined) return
    const message = `This node has missed the end of a handoff, in which ${count} of the entity's messages may have been lost`
    this.#deps.rootHost.endpoint.runtime.host.events.log('warn', { path: entity }, message)
  }
}
