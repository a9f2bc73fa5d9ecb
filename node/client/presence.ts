// A client's presence at an entity. If the entity has `connections`, messages travel through it in both directions.
import { hasTrait } from '../../runtime/faults/declaration.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { toExactJson, unencodable } from '../../transports/codec/exact-json.ts'
import { Live } from './live.ts'
import { presenceCharactersMax } from './protocol.ts'
import type { AnyProtocol } from '../../runtime/definitions/actor.ts'
import type { JoinCode } from './operations/join-code.ts'
import type { Connection } from './connection.ts'

type PayloadOf<F> = F extends (...payload: infer A) => unknown ? A : never

/** One client that is present at an entity. */
export interface PresentClient<D = unknown> {
  /** Stays the same when the client reconnects. */
  readonly id: string
  /** The caller's id, as the server knows it. */
  readonly caller: string
  /** Whatever that client has sent, so do not trust it. */
  readonly data: D
}

export interface PresenceOptions {
  /** Such as a join code. Only the entity's `connected` gets it, whereas all members see `data`. It is never sent for another user. */
  readonly secret?: string | undefined
  /** A secret that already belongs to a user. @internal */
  readonly joinCode?: JoinCode | undefined
}

/** The clients that are present at an entity, this one included until `close`. */
export class Presence<D> extends Live<readonly PresentClient<D>[]> {
  /** This client's id in the list, once the server has accepted it. */
  id: string | undefined
  readonly #input: { data: unknown }
  readonly #connection: Connection
  readonly #decode: (json: unknown) => unknown
  readonly #listeners = new Set<(message: never) => void>()
  /** The operation through which the entity has admitted this client as a connection. */
  #admitted: number | undefined

  /** @internal */
  constructor(
    connection: Connection,
    {
      code,
      ...entity
    }: { readonly type: string; readonly key: string; readonly code?: JoinCode | undefined },
    data: D,
    decode: (json: unknown) => unknown,
  ) {
    const client = connection.platform.randomKey()
    const input = { ...entity, client, data: encodeData(data) }
    super(connection, () => ({ type: 'presence', input: { ...input, secret: code?.secret } }), decode, code)
    this.#input = input
    this.#connection = connection
    this.#decode = decode
  }

  /** Whether an entity with `connections` has this client online. */
  get isConnected(): boolean {
    return this.#admitted === this.operationId
  }

  /**
   * Sends a message in order and at most once, without a reply. Unless `isConnected`, it sends nothing and returns false.
   * @throws {Fault} `payload-unencodable`
   */
  send(name: string, ...[payload]: unknown[]): boolean {
    if (!this.isConnected) return false
    const id = this.operationId
    this.#connection.send(payload === undefined ? [id, name] : [id, name, encode(payload, `send "${name}"`)])
    return true
  }

  /** Calls `listener` with what the entity sends or broadcasts. Returns a function that removes it. */
  // oxlint-disable-next-line no-unnecessary-type-parameters
  onMessage<M = unknown>(listener: (message: M) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** At an entity with `connections`, it resolves once this client is connected, refused or closed. */
  override async caughtUp(): Promise<void> {
    await this.settled()
    // Asking for a new list would leave the entity and join it again.
    if (!this.isConnected && this.state.status === 'live') await super.caughtUp()
  }

  /** Replaces this client's data. @throws {Fault} `payload-unencodable` `request-invalid` */
  update(data: D): void {
    this.#input.data = encodeData(data)
    this.sendUpdate(this.#input.data)
  }

  /** @internal */
  protected override accepted(id: unknown, isConnection = false): void {
    this.id = id as string
    if (!isConnection) return
    this.#admitted = this.operationId
    for (const listener of this.#connection.seatListeners) listener()
  }

  /** @internal */
  protected override delivered(json: unknown): void {
    const message = this.#decode(json)
    for (const listener of this.#listeners) listener(message as never)
  }

  /** A join runs the room's code, so an invalid one is not repeated. @internal */
  protected override mayPass(fault: Fault): boolean {
    return !hasTrait(fault, 'lasting')
  }

  /** @internal */
  protected override dropped(): void {
    this.#admitted = undefined
  }
}

/** A presence whose `send` takes only the messages of the protocol `P`. */
export interface Seat<D = undefined, P = AnyProtocol> extends Presence<D> {
  send<K extends keyof P & string>(name: K, ...payload: PayloadOf<P[K]>): boolean
}

function encode(value: unknown, attempt: string): unknown {
  try {
    return toExactJson(value)
  } catch (error) {
    throw unencodable(attempt, error)
  }
}

function encodeData(data: unknown): unknown {
  const json = encode(data, 'send presence data')
  const { length } = JSON.stringify(json)
  if (length <= presenceCharactersMax) return json
  throw new Fault(
    'request-invalid',
    `Cannot send presence data: it has ${length} characters of JSON, ${presenceCharactersMax} are allowed`,
    { hint: 'Keep larger data in the entity.' },
  )
}
