// Public types of an entity that knows its clients' connections.
import type { StandardSchemaV1 } from '@standard-schema/spec'

export interface ConnectionOptions {
  /** Checks the data of a presence, when it joins and at each update. Without it, a user's data reaches only other clients. */
  readonly data?: StandardSchemaV1
  /** How long a lost client may take to return before `disconnected` runs; default 20,000. */
  readonly graceMs?: number
  /** A socket that answers no ping for this long is lost. 300 to 60,000; by default about a minute. */
  readonly silenceMs?: number
  /** Size of a client's frame; default 1 MiB. */
  readonly frameBytesMax?: number
  /** Frames of one connection; default 1,000. */
  readonly framesPerSecondMax?: number
  /** Bytes that may wait for a client that does not read; by default, and at most, 16 MiB. */
  readonly unsentBytesMax?: number
}

/** One client of an entity: a presence, or a socket of another protocol. Keep its `id` in the state, not the object. */
export interface Connection<D = unknown> {
  /** For a presence, it stays the same when the client reconnects. */
  readonly id: string
  /** The caller's id. */
  readonly caller: string
  /** The caller's roles and attributes when it last joined or reconnected. */
  readonly roles?: readonly string[]
  readonly attributes?: Readonly<Record<string, unknown>>
  /** What the client has given `presence` as its `secret`. Only `connected` sees it, and it is not stored. */
  readonly secret?: string | undefined
  /** A presence's data, as the schema `connections.data` returns it. For another socket, `{ params, protocol }`. */
  readonly data: D
  /** False during the grace period, and once the connection has ended. */
  readonly isOnline: boolean
  /** Sends when the running message has committed. An offline client gets nothing. @throws {Fault} `payload-unencodable` */
  send(message: unknown): void
  /** Ends the connection when the running message has committed. `code` is a WebSocket close code; default 1000. */
  close(code?: number, reason?: string): void
}

/** The payload of `disconnected`. */
export interface Disconnection<D = unknown> {
  readonly connection: Connection<D>
  /** The client has `left`, was `lost` for the whole grace period, or was `closed` by the entity. */
  readonly reason: 'left' | 'lost' | 'closed'
}

export interface BroadcastOptions {
  readonly except?: Pick<Connection, 'id'> | undefined
}

/** What `connections` and `transient` add to an entity's `self`. */
export interface RoomSelf<T = unknown> {
  /** By id, oldest first, including those in their grace period. */
  readonly connections: ReadonlyMap<string, Connection>
  /** The connection that the current message came from, if any. */
  readonly connection: Connection | undefined
  /** Sends to all online connections when the running message has committed. @throws {Fault} `payload-unencodable` */
  broadcast(message: unknown, options?: BroadcastOptions): void
  /** State that views show and that is not stored. A throw does not undo its changes. */
  transient: T
}

/** The `connected` of a room that has none of its own. */
export function admitAll(): void {}
