// Chooses the connection for each message: the owner's, unless the message could overtake an earlier one.
import { pathOf } from './message-path.ts'
import { OwnerFinder } from './owner-finder.ts'
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import type { Receiver } from './operations/open-operation.ts'
import type { Connection } from './connection.ts'
import type { MessageOperation } from './protocol.ts'

/** Bounds the memory of a client that only tells. */
const pinsPerBucketMax = 64

/** An actor with messages that may still be on their way. Only a reply to the last one proves that they are not. */
interface Pin {
  readonly connection: Connection
  sent: number
}

/** The actors whose paths have the same hash. */
interface Bucket {
  readonly pins: Map<string, Pin>
  /** Once there were too many pins, the connection of all actors without one. */
  overflow: Connection | undefined
}

export class MessageRouter {
  readonly #main: Connection
  readonly #owners: OwnerFinder
  readonly #buckets: Bucket[] = []
  readonly #watched = new WeakSet<Connection>()

  constructor(main: Connection) {
    this.#main = main
    this.#owners = new OwnerFinder(main)
  }

  /** @throws {Fault} `client-closed` */
  start(operation: MessageOperation, receiver: Receiver): { connection: Connection; id: number } {
    const path = pathOf(operation.input)
    const bucket = (this.#buckets[shardOf(path)] ??= { pins: new Map(), overflow: undefined })
    const pin = this.#pin(bucket, path, operation.input.key !== undefined)
    const { connection } = pin
    const number = ++pin.sent
    const isLast = (): boolean => bucket.pins.get(path) === pin && pin.sent === number
    const id = connection.start(operation, {
      author: receiver.author,
      receive(frame) {
        if (frame.type === 'result' && operation.type !== 'tell' && isLast()) bucket.pins.delete(path)
        receiver.receive(frame)
      },
      fail: (fault) => {
        if (number === 1 && isLast() && fault.outcome === 'known') bucket.pins.delete(path)
        // The node may be stopping. The message is not sent again, because a handler can throw this fault too.
        if (fault.code === 'service-unavailable') this.#owners.forget(connection)
        receiver.fail(fault)
      },
    })
    return { connection, id }
  }

  #pin(bucket: Bucket, path: string, isEntity: boolean): Pin {
    const known = bucket.pins.get(path)
    if (known !== undefined) return known
    const connection = bucket.overflow ?? (isEntity ? this.#owners.find(path) : this.#main)
    const pin = { connection, sent: 0 }
    if (bucket.pins.size >= pinsPerBucketMax) bucket.overflow = connection
    if (bucket.overflow === undefined) bucket.pins.set(path, pin)
    this.#watch(connection)
    return pin
  }

  /** Order is not kept across the loss of a connection. */
  #watch(connection: Connection): void {
    if (this.#watched.has(connection)) return
    this.#watched.add(connection)
    connection.listeners.add((status) => {
      if (status === 'open') return
      this.#buckets.forEach((bucket) => {
        if (bucket.overflow === connection) bucket.overflow = undefined
        for (const [path, pin] of bucket.pins) if (pin.connection === connection) bucket.pins.delete(path)
      })
    })
  }
}
