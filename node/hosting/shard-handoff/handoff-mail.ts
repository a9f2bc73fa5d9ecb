// The messages that follow an entity to its shard's new owner: its mailbox, and what it sent that is still undelivered.
// Each runtime on the way stores them here, and the last one delivers them before the entity accepts anything else.
import { CarriedAsks } from '../root-moves/carried-asks.ts'
import { Envelope } from '../../../runtime/protocol/envelope.ts'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { SenderFence } from '../../../transports/routing/sender-fence.ts'
import { deliver, rejectUndeliverable } from '../../../runtime/messaging/router.ts'
import { positionsName, restorePositions } from '../../../runtime/durable/keys/ask-order.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { envelopeOf, ownAskId, reportUnsent, sendMessage } from './handoff-message.ts'
import type { ShardGroups } from '../../../runtime/cluster/placement/shard-of.ts'
import type { CarriedPositions } from '../../../runtime/durable/keys/ask-order.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { DeadReason } from '../../../runtime/messaging/dead-letters.ts'
import type { Endpoint } from '../threads/endpoint.ts'
import type { HandoffMessage } from './handoff-message.ts'

/** Selects the entities of some shards. */
export interface ShardSelection {
  readonly shards: readonly number[]
  readonly groups: ShardGroups
  readonly types: readonly string[]
}

function isPositions({ name }: Envelope): boolean {
  return name === positionsName
}

export class HandoffMail {
  readonly #endpoint: Endpoint
  readonly #byEntity = new Map<string, Envelope[]>()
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

  /** Passes an entity's messages on to the thread that is about to activate it. */
  sendTo(thread: number, entity: string): void {
    for (const envelope of this.take(entity)) void this.#send(thread, entity, envelope)
  }

  /** Takes a message from another thread of this node. */
  receive(message: HandoffMessage): void {
    this.accept(message.entity, envelopeOf(this.#endpoint, 0, message))
  }

  /** Stores a message that its source has given up. */
  accept(entity: string, envelope: Envelope): void {
    // An ask that this runtime sent or passed on must outlive the source, from which it expected the reply.
    const id = ownAskId(this.#endpoint, envelope)
    if (id !== undefined) this.#endpoint.replies.sentTo(id, this.#endpoint.thread)
    this.#store(entity, envelope)
  }

  take(entity: string): Envelope[] {
    const stored = this.#byEntity.get(entity) ?? []
    this.#byEntity.delete(entity)
    return stored
  }

  /** Undoes `take`: the messages go before those that were stored since. */
  restore(entity: string, mail: readonly Envelope[]): void {
    for (const envelope of [...mail, ...this.take(entity)]) this.#store(entity, envelope)
  }

  /** Activates an entity after resending its undelivered messages, and restores its mailbox. */
  activate(entity: string, start: () => Cell): Cell {
    if (!this.#byEntity.has(entity)) return start()
    const { host } = this.#endpoint.runtime
    const { mailbox = [], sent = [] } = Object.groupBy(this.take(entity), ({ to }) =>
      to.path === entity ? 'mailbox' : 'sent',
    )
    for (const envelope of sent) host.remoting?.send(new RemoteAddress(envelope.to.path), envelope)
    let cell: Cell | undefined
    try {
      return (cell = start())
    } finally {
      for (const envelope of mailbox) {
        const { name, payload, from, origin, isFromPeer } = envelope
        if (cell === undefined) this.#reject(envelope, 'actor-failed')
        else if (isPositions(envelope)) restorePositions(cell, payload as CarriedPositions)
        else deliver(cell, new Envelope(cell, name, payload, from, origin, isFromPeer))
      }
    }
  }

  fail(entity: string, reason: DeadReason): void {
    for (const envelope of this.take(entity)) this.#reject(envelope, reason)
  }

  #reject(envelope: Envelope, reason: DeadReason): void {
    if (!isPositions(envelope)) rejectUndeliverable(this.#endpoint.runtime.host, envelope, reason)
  }

  #store(entity: string, envelope: Envelope): void {
    const stored = this.#byEntity.get(entity)
    if (stored !== undefined) stored.push(envelope)
    else {
      this.#byEntity.set(entity, [envelope])
      this.onStored(entity)
    }
  }

  async #send(thread: number, entity: string, envelope: Envelope): Promise<void> {
    const asks = new CarriedAsks(this.#endpoint, thread)
    const failure = await sendMessage(this.#endpoint, thread, envelope, { entity, asks })
    if (failure !== undefined) reportUnsent(this.#endpoint, envelope, failure)
  }
}
