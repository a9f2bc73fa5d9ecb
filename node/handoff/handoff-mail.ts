// The messages that follow an entity to its shard's new owner: its mailbox, and what it sent that is still undelivered.
// Each runtime on the way stores them here, and the last one delivers them before the entity accepts anything else.
import { Ask } from '../../runtime/messaging/ask.ts'
import { CarriedAsks, originOfCarried } from '../migration/carried-asks.ts'
import { Envelope } from '../../runtime/messaging/envelope.ts'
import { Fault } from '../../runtime/fault.ts'
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import { RemoteOrigin } from '../../transports/rpc/remote-origin.ts'
import { SenderFence } from '../../transports/routing/sender-fence.ts'
import { introduceSuccessor } from '../migration/direct-replies.ts'
import { isCarriedAsk } from '../migration/validate-capture.ts'
import { isPath } from '../../runtime/path.ts'
import { deliver, rejectUndeliverable } from '../../runtime/messaging/router.ts'
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import { writerOf } from '../../runtime/cluster/state/replica-set.ts'
import type { ClusterFacts } from '../../runtime/cluster/state/cluster-facts.ts'
import type { ShardGroups } from '../../runtime/cluster/placement/shard-of.ts'
import type { CarriedAsk } from '../migration/carried-asks.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { DeadReason } from '../../runtime/messaging/dead-letters.ts'
import type { Origin } from '../../runtime/messaging/envelope.ts'
import type { Endpoint } from '../threads/endpoint.ts'

/** The wire form. */
export interface HandoffMessage {
  readonly entity: string
  readonly to: string
  readonly name: string
  readonly payload: unknown
  readonly from: string | undefined
  readonly isFromPeer: boolean
  readonly ask: CarriedAsk | undefined
  /** The shard's epoch in this handoff. Absent between threads, and before release 0.6.0. */
  readonly epoch: number | undefined
}

/** Selects the entities of some shards. */
export interface ShardSelection {
  readonly shards: readonly number[]
  readonly groups: ShardGroups
  readonly types: readonly string[]
}

interface Transfer {
  /** The asks whose replies bypass this node. */
  readonly direct?: ReadonlyMap<Origin, CarriedAsk> | undefined
  readonly epoch?: number | undefined
}

export class HandoffMail {
  readonly #endpoint: Endpoint
  readonly #byEntity = new Map<string, Envelope[]>()
  /** For the entities whose stored messages came from another node. */
  readonly #epochs = new Map<string, number>()
  /** Main thread only: called with an entity's first message. */
  onStored: (entity: string) => void = () => undefined

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint
  }

  get entities(): string[] {
    return [...this.#byEntity.keys()]
  }

  has(entity: string): boolean {
    return this.#byEntity.has(entity)
  }

  /** The entity's stored messages. It is the same array until they are delivered or passed on. */
  storedFor(entity: string): readonly Envelope[] | undefined {
    return this.#byEntity.get(entity)
  }

  /** Collects a departing entity's message on the main thread. */
  collect(entity: string, envelope: Envelope): void {
    if (this.#endpoint.thread === 0) this.#store(entity, envelope)
    else void this.#send(0, entity, envelope)
  }

  /** Collects what departed entities have sent from this runtime, unless it is already in a mailbox. */
  async collectSent({ shards, groups, types }: ShardSelection): Promise<void> {
    const { router } = this.#endpoint
    const fence = new SenderFence(router, (sender) => {
      const [type = '', key] = sender.split('/', 2)
      const isSelected = types.includes(type) && shards.includes(shardOf(`${type}/${key}`, groups))
      return isSelected && !router.local.has(sender)
    })
    try {
      await fence.withdraw((envelope) => {
        this.collect(envelope.from?.path.split('/', 2).join('/') ?? '', envelope)
      })
    } finally {
      fence.close()
    }
  }

  /**
   * Passes an entity's messages on to a thread or node. Those that certainly fail become dead letters.
   * @param isLeaving whether the replies should bypass this node
   */
  async sendTo(target: number, entity: string, isLeaving: boolean = false, epoch?: number): Promise<void> {
    const mail = this.#take(entity)
    const origins = mail.map(({ origin }) => origin)
    const direct = isLeaving ? await introduceSuccessor(this.#endpoint, target, origins) : undefined
    await Promise.all(mail.map((envelope) => this.#send(target, entity, envelope, { direct, epoch })))
  }

  /**
   * @param source a node, or any thread of this one
   * @param knownEpoch the shard's epoch in this node's replica, which may lag
   */
  receive(source: number, message: HandoffMessage, knownEpoch: number = 0): void {
    const { entity, to, name, payload, from, isFromPeer, ask, epoch } = message
    const origin = ask === undefined ? undefined : originOfCarried(this.#endpoint, source, ask)
    const { replies, thread } = this.#endpoint
    // An ask that this runtime sent or passed on must outlive the source, from which it expected the reply.
    if (origin instanceof Ask) replies.track(origin, thread)
    else if (origin instanceof RemoteOrigin && origin.ask.thread === thread)
      replies.sentTo(origin.ask.id, thread)
    const sender = from === undefined ? undefined : new RemoteAddress(from)
    const envelope = new Envelope(new RemoteAddress(to), name, payload, sender, origin, isFromPeer)
    if (epoch !== undefined) {
      const storedEpoch = this.#epochs.get(entity) ?? epoch
      if (epoch < Math.max(knownEpoch, storedEpoch))
        return rejectUndeliverable(this.#endpoint.runtime.host, envelope, 'node-lost')
      if (storedEpoch < epoch) this.fail(entity, 'node-lost')
      this.#epochs.set(entity, epoch)
    }
    this.#store(entity, envelope)
  }

  /**
   * Refuses the messages of handoffs that the council has cancelled. Their entities may have handled later messages
   * elsewhere, so these must not be delivered if the shard comes here after all.
   */
  failCancelled(facts: Pick<ClusterFacts, 'shardOf'>, member: number): void {
    for (const [entity, epoch] of this.#epochs) {
      const shard = facts.shardOf(entity)
      if (shard !== undefined && shard.epoch > epoch && writerOf(shard) !== member)
        this.fail(entity, 'node-lost')
    }
  }

  /** Activates an entity after resending its undelivered messages, and restores its mailbox. */
  activate(entity: string, start: () => Cell): Cell {
    if (!this.#byEntity.has(entity)) return start()
    const { host } = this.#endpoint.runtime
    const { mailbox = [], sent = [] } = Object.groupBy(this.#take(entity), ({ to }) =>
      to.path === entity ? 'mailbox' : 'sent',
    )
    for (const envelope of sent) host.remoting?.send(new RemoteAddress(envelope.to.path), envelope)
    let cell: Cell | undefined
    try {
      return (cell = start())
    } finally {
      for (const envelope of mailbox) {
        const { name, payload, from, origin, isFromPeer } = envelope
        if (cell === undefined) rejectUndeliverable(host, envelope, 'actor-failed')
        else deliver(cell, new Envelope(cell, name, payload, from, origin, isFromPeer))
      }
    }
  }

  fail(entity: string, reason: DeadReason): void {
    for (const envelope of this.#take(entity))
      rejectUndeliverable(this.#endpoint.runtime.host, envelope, reason)
  }

  #store(entity: string, envelope: Envelope): void {
    const stored = this.#byEntity.get(entity)
    if (stored !== undefined) stored.push(envelope)
    else {
      this.#byEntity.set(entity, [envelope])
      this.onStored(entity)
    }
  }

  #take(entity: string): Envelope[] {
    const stored = this.#byEntity.get(entity) ?? []
    this.#byEntity.delete(entity)
    this.#epochs.delete(entity)
    return stored
  }

  /** One call per message, so that the mailbox has no size limit and a bad payload fails alone. */
  async #send(
    target: number,
    entity: string,
    envelope: Envelope,
    { direct, epoch }: Transfer = {},
  ): Promise<void> {
    const { to, name, payload, from, origin, isFromPeer } = envelope
    const { host } = this.#endpoint.runtime
    if (origin?.wanted === false) return rejectUndeliverable(host, envelope, 'message-unwanted')
    const isAsk = origin instanceof Ask || origin instanceof RemoteOrigin
    const ask = isAsk
      ? (direct?.get(origin) ?? new CarriedAsks(this.#endpoint, target).take(origin))
      : undefined
    const message: HandoffMessage = {
      entity,
      to: to.path,
      name,
      payload,
      from: from?.path,
      isFromPeer,
      ask,
      epoch,
    }
    try {
      await this.#endpoint.callInBulk(target, 'handoff-mail', message)
    } catch (error) {
      const fault = Fault.is(error) ? error : undefined
      if (fault?.outcome !== 'unknown')
        return rejectUndeliverable(host, envelope, 'payload-unencodable', fault)
      // The target may have the message, so replaying a dead letter could handle it twice.
      origin?.refuse(fault)
      const warning = `The message "${name}" may have been lost in a handoff: ${fault.message}`
      if (!isAsk) host.events.emit('log', { path: to.path }, { level: 'warn', message: warning })
    }
  }
}

/** Validates a message from another node. */
export function parseHandoffMessage(input: unknown): HandoffMessage | undefined {
  const { entity, to, name, payload, from, ask, epoch } = Object(input) as Record<string, unknown>
  if (typeof entity !== 'string' || !isPath(entity) || typeof to !== 'string' || typeof name !== 'string')
    return undefined
  if ((from !== undefined && typeof from !== 'string') || (ask !== undefined && !isCarriedAsk(ask)))
    return undefined
  if (epoch !== undefined && typeof epoch !== 'number') return undefined
  return { entity, to, name, payload, from, ask, epoch, isFromPeer: true }
}
