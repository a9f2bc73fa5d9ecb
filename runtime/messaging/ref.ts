// Implements refs, caching the local cell or the remote route.
import { Ask } from './ask.ts'
import { timeoutOf } from '../protocol/ask-timeout.ts'
import { tryActivate, activateAndDeliver, activateAndOffer } from './activation.ts'
import { checkAskCycle } from './ask-chain.ts'
import { Cell } from '../cell/cell.ts'
import { absent, closed, detached, ended } from '../cell/cell-flags.ts'
import {
  contextErrand,
  contextMessage,
  outsideOfActors,
  contextOwner,
  inheritedMetadata,
} from '../cell/context.ts'
import { requestStop } from '../cell/request-stop.ts'
import { Envelope } from '../protocol/envelope.ts'
import { Fault } from '../faults/fault.ts'
import { NEVER_EXISTED } from '../protocol/exit.ts'
import { RemoteAddress } from '../contracts/remote-address.ts'
import { observation, untraced } from '../cell/observer.ts'
import { makeOffer } from './offer.ts'
import { keyedSend, repeatedWork } from './keyed-send.ts'
import { formatLevels } from '../contracts/format-level.ts'
import { freezeDeep } from '../protocol/payload.ts'
import { gateOf } from './gate-of.ts'
import { isKey, keyCharactersMax, onceName } from '../protocol/system-messages.ts'
import { retryKeySuffix, retryOn } from './retry.ts'
import { deadLetterFault, deliver } from './router.ts'
import { lastExit, observe, withLastKnownExit } from './watches.ts'
import {
  callName,
  mergeMetadata,
  messageName,
  streamWindowDefault,
  taskName,
  withHeader,
} from '../protocol/call-message.ts'
import { askCancellably, randomId, readStream } from './outgoing-call.ts'
import { checkWritable } from '../cell/current-message.ts'
import { checkPath, isPath } from '../contracts/path.ts'
import { Operation } from '../cell/diagnostics/operations.ts'
import { asDelivered, checkEncodable, describeSend } from './delivered-value.ts'
import { runningResource } from '../cell/resources/resource-owner.ts'
import { copyData } from '../base/copy-data.ts'
import { describeThrown } from '../faults/thrown.ts'
import { withScope } from '../cell/tenants/scope.ts'
import type { SendVerb } from './delivered-value.ts'
import type { CallHeader, Message } from '../protocol/call-message.ts'
import type {
  AskOptions,
  MessageOptions,
  OfferOptions,
  Ref,
  StreamOptions,
  TellOptions,
} from '../definitions/actor.ts'
import type { KeyedSend, KeyHeader } from './keyed-send.ts'
import type { Host } from '../cell/cell.ts'
import type { Addressable } from '../protocol/envelope.ts'
import type { Exit } from '../protocol/exit.ts'

/** Resolves its path again when the cached cell is gone, so it reaches a successor of the same name. */
export class LocalRef implements Ref {
  readonly #host: Host
  #cell: Cell | undefined
  #remoteAddress: RemoteAddress | undefined

  get host(): Host {
    return this.#host
  }

  constructor(host: Host, cell: Cell | undefined, path?: string) {
    this.#host = host
    this.#cell = cell
    this.#remoteAddress = path === undefined ? undefined : new RemoteAddress(path)
  }

  get path(): string {
    if (this.#remoteAddress !== undefined) return this.#remoteAddress.path
    // The path may come back in a message or a record, also after the actor has ended.
    if (this.#cell?.hasName === false) this.#cell.retainRef()
    return this.#cell?.path ?? ''
  }

  /** @internal Makes this the ref of a new cell at its path. */
  bind(cell: Cell): void {
    this.#cell = cell
    cell.ref = this
  }

  /** Allocated lazily to keep local refs small. */
  get remoteAddress(): RemoteAddress {
    this.#remoteAddress ??= new RemoteAddress(this.path)
    return this.#remoteAddress
  }

  /** The local cell at this path, if any. */
  get cell(): Cell | undefined {
    const cell = this.#cell
    if (cell !== undefined && (cell.flags & absent) === 0) return cell
    const host = this.#host
    // An anonymous actor has no successor, but with remoting it can move back. Only then is the slow lookup needed.
    const successor =
      host.remoting === undefined
        ? host.registry.get(this.remoteAddress.path)
        : host.cellAt(this.remoteAddress.path)
    if (successor === undefined || (successor.flags & absent) !== 0) return undefined
    this.#cell = successor
    return successor
  }

  /** For an actor's own ref. Unlike `cell`, it is also set right after a move, while direct delivery is off. */
  get runningCell(): Cell | undefined {
    const cell = this.cellOrLast
    return cell !== undefined && (cell.flags & (ended | detached)) === 0 ? cell : undefined
  }

  /** The current cell, or else the last known one. */
  get cellOrLast(): Cell | undefined {
    return this.cell ?? this.#cell
  }

  tell(name: string, payload?: unknown, options?: TellOptions): void {
    if (typeof name !== 'string') throw nameInvalid(this.path)
    const host = this.#host
    host.tenancy?.check('tell', this.path)
    const cell = this.#cell
    const cause = host.current ?? contextMessage()
    if (cause === undefined && host.dropsResourceTells && runningResource()?.dropsTellTo(this) === true)
      return
    const { observer } = observation
    if (observer !== undefined) payload = untraced(payload)
    if ((cause === undefined || cause.name === taskName) && this.#tellKeyed(name, payload, cause, options))
      return
    if (
      options !== undefined ||
      host.isStrict ||
      inheritedMetadata(cause) !== undefined ||
      (host.hasGates && gateOf(cause) !== undefined)
    )
      this.#tellWithOptions(name, payload, cause, options)
    else if (cell !== undefined && (cell.flags & absent) === 0 && !cell.definition.ownsPayloads)
      deliver(cell, new Envelope(cell, name, payload, cause?.to, undefined))
    else if (this.#receivesCopies) this.#tellWithOptions(name, payload, cause, undefined)
    else this.#tellSlowPath(name, payload, cause?.to, undefined)
    observer?.told(this.path, name, payload, options)
  }

  /**
   * @internal Returns a payload as this ref's actor is to get it. Strict mode also validates and freezes the original.
   * @throws {Fault} `payload-unencodable` `payload-too-large` `transfer-invalid`
   */
  prepare(verb: SendVerb, name: string, payload: unknown, transfer?: readonly ArrayBuffer[]): unknown {
    const host = this.#host
    const isCopied = this.#receivesCopies
    if (!host.isStrict && !isCopied) return payload
    const attempt = describeSend(verb, this.path, name)
    if (host.isStrict) checkPayload(host, attempt, payload)
    return isCopied ? asDelivered(host, attempt, payload, transfer) : payload
  }

  /** A sender cannot know whether an entity shares its thread, so the entity never gets the sender's objects. */
  get #receivesCopies(): boolean {
    const host = this.#host
    const ownsPayloads =
      this.#cell?.definition.ownsPayloads ??
      (this.remoteAddress.ownsPayloads ??= host.services?.findEntityType(this.path)?.ownsPayloads === true)
    return host.isStrict || ownsPayloads
  }

  /** Sends with an explicit sender, outside a handler. Never throws. */
  tellFrom(sender: Cell | undefined, name: string, payload: unknown): void {
    const cell = this.#localCell
    if (cell !== undefined) deliver(cell, new Envelope(cell, name, payload, sender, undefined))
    else this.#send(new Envelope(this.remoteAddress, name, payload, addressOf(sender), undefined))
  }

  ask(name: string, payload?: unknown, options?: AskOptions): Promise<never> {
    const sent = this.#ask(name, untraced(payload), options)
    const reply = this.#host.tenancy?.noticingCreation(sent) ?? sent
    observation.observer?.asked(this.path, name, payload, { options, reply })
    return reply
  }

  #ask(name: string, payload: unknown, options: AskOptions | undefined): Promise<never> {
    const host = this.#host
    const cause = host.current ?? contextMessage()
    try {
      if (typeof name !== 'string') throw nameInvalid(this.path)
      host.tenancy?.check('ask', this.path)
      const timeoutMs = timeoutOf(options)
      payload = this.prepare('ask', name, payload)
      const once = cause?.origin?.receipt && this.#askOnce({ name, payload }, timeoutMs, cause, options)
      if (once !== undefined) return once as Promise<never>
      if (cause === undefined) contextErrand()?.onAsk?.(this.path, name)
      const keyed = repeatedWork(cause) && keyedSend(host, { path: this.path, name }, cause, options)
      if (keyed !== undefined)
        return this.#askKeyed({ name, payload }, timeoutMs, cause, { ...options, keyed }) as Promise<never>
      // The caller's typed ref determines the reply type.
      if (options === undefined && inheritedMetadata(cause) === undefined)
        return this.#startAsk(name, payload, timeoutMs, cause).promise as Promise<never>
      return this.#askWithOptions({ name, payload }, timeoutMs, cause, options) as Promise<never>
    } catch (fault) {
      return rejected(fault)
    }
  }

  /** An ask of a command whose call has a key, or of a workflow's step. */
  #askKeyed(
    message: Message,
    timeoutMs: number,
    cause: Envelope | undefined,
    { keyed, ...given }: AskOptions & { readonly keyed: KeyedSend },
  ): Promise<unknown> {
    const { claim, acted } = keyed
    // The sender may change the payload while the claim is stored.
    const own = claim === undefined ? message : { name: message.name, payload: copyData(message.payload) }
    const send = (): Promise<unknown> =>
      this.#askWithOptions(own, timeoutMs, cause, { ...given, ...keyed.key })
    const reply = claim === undefined ? send() : claim.then(() => keyed.request(send))
    return acted === undefined || given.reportsNoChange === true ? reply : reportingEffect(reply, acted)
  }

  /** A node of format level 10 would drop a tell or an offer that has a key. */
  get #takesOneWayKeys(): boolean {
    const host = this.#host
    return (
      host.formatLevel() >= formatLevels.keyedCalls &&
      host.services?.findEntityType(this.path)?.isDurable === true
    )
  }

  #keyedOneWay(name: string, cause: Envelope | undefined, options?: MessageOptions): KeyedSend | undefined {
    if (repeatedWork(cause) === undefined || !this.#takesOneWayKeys) return undefined
    const keyed = keyedSend(this.#host, { path: this.path, name }, cause, options)
    // The step does not wait for the outcome.
    keyed?.acted?.()
    return keyed
  }

  /** A repeated command or step must not tell an entity again. @returns false if the tell needs no key */
  #tellKeyed(
    name: string,
    given: unknown,
    cause: Envelope | undefined,
    options: TellOptions | undefined,
  ): boolean {
    if (options?.reliable === true || repeatedWork(cause) === undefined || !this.#takesOneWayKeys)
      return false
    const payload = this.prepare('tell', name, given)
    const keyed = this.#keyedOneWay(name, cause, options)
    if (keyed === undefined) return false
    const header = { ...headerFor(cause, options), ...keyed.key }
    const { claim } = keyed
    const message = withHeader({ name, payload: claim === undefined ? payload : copyData(payload) }, header)
    const send = (): void => this.#tellWrapped(message, cause, undefined)
    if (claim === undefined) send()
    else
      claim.then(send).catch((error: unknown) => {
        const text = `The tell "${name}" has failed: ${describeThrown(error).message}`
        this.#host.events.log('warn', { path: this.path }, text)
      })
    return true
  }

  /** Sends an ask as it is, without validation or metadata. @throws {Fault} `ask-cycle` */
  startAsk(name: string, payload: unknown, timeoutMs: number): Ask {
    return this.#startAsk(name, payload, timeoutMs, this.#host.current ?? contextMessage())
  }

  stream(name: string, payload?: unknown, options?: StreamOptions): AsyncGenerator<never, void> {
    if (typeof name !== 'string') throw nameInvalid(this.path)
    const host = this.#host
    host.tenancy?.check('stream from', this.path)
    payload = this.prepare('stream', name, payload)
    const cause = host.current ?? contextMessage()
    const header = headerFor(cause, options)
    // An entity's stream only reads, so it needs no key. It must still follow the messages that wait for a claim.
    const claim = repeatedWork(cause)?.keyedCall?.before(undefined)
    const message = {
      name,
      payload,
      ...header,
      id: randomId(host.random),
      window: options?.window ?? streamWindowDefault,
    }
    const operation = new Operation(host.operations, this.#localCell ?? this.remoteAddress, name)
    const limits = { timeoutMs: timeoutOf(options), signal: options?.signal, operation }
    const items = readStream(this, message, limits, (path) => refAt(host, path))
    return (claim === undefined ? items : streamAfter(claim, items)) as AsyncGenerator<never, void>
  }

  async offer(message: string, data?: unknown, options?: OfferOptions): Promise<void> {
    if (typeof message !== 'string') throw nameInvalid(this.path)
    const host = this.#host
    host.tenancy?.check('offer to', this.path)
    const timeoutMs = timeoutOf(options)
    data = this.prepare('offer', message, data)
    const cause = host.current ?? contextMessage()
    const gate = gateOf(cause)?.forRequest(`offer "${this.path}" "${message}"`)
    const header = headerFor(cause, options)
    const { key, claim } = this.#keyedOneWay(message, cause, options) ?? {}
    if (gate !== undefined) data = gate.copy(data)
    else if (claim !== undefined) data = copyData(data)
    const given = { name: message, payload: data }
    const send = async (own: KeyHeader | undefined): Promise<void> => {
      if (claim !== undefined) await claim
      if (gate !== undefined) await gate.opened()
      await this.#offer(withHeader(given, Object.assign(header, own)), cause?.to, timeoutMs)
    }
    const once =
      cause?.origin?.receipt !== undefined && this.#takesOneWayKeys
        ? this.#once(given, cause, options, (retryKey) => send({ retryKey }))
        : undefined
    await (once ?? send(key))
  }

  async #offer(message: Message, sender: Addressable | undefined, timeoutMs: number): Promise<void> {
    const [host, { cell }, { name, payload }] = [this.#host, this, message]
    if (cell === undefined) {
      const envelope = new Envelope(this.remoteAddress, name, payload, addressOf(sender), undefined)
      if (host.remoting === undefined) await activateAndOffer(host, this.remoteAddress, envelope, timeoutMs)
      else await host.remoting.offer(this.remoteAddress, envelope, timeoutMs)
      return
    }
    if ((cell.flags & closed) !== 0)
      throw deadLetterFault({ to: this, name: messageName(message) }, 'actor-stopped')
    await makeOffer(cell, new Envelope(cell, name, payload, sender, undefined), timeoutMs)
  }

  watch(observer: (exit: Exit) => void): () => void {
    this.#host.tenancy?.check('watch', this.path)
    const token = {}
    const { clock, remoting, tenancy } = this.#host
    const scope = tenancy?.scope
    let isWatching = true
    // Observers run outside actor context, so their exceptions do not fail an actor.
    const onExit = (exit: Exit): void => {
      clock.soon(
        outsideOfActors(() => {
          if (isWatching) withScope(scope, () => observer(exit))
        }),
      )
    }
    // Watching an entity activates it.
    const cell = this.cell ?? tryActivate(this.#host, this.path)
    let end: (() => void) | undefined
    if (cell !== undefined) observe(cell, token, onExit)
    else if (remoting !== undefined) {
      const last = this.#hasEndedHere && this.#cell !== undefined ? lastExit(this.#cell) : undefined
      // An actor that terminated here may have a remote successor.
      end = remoting.watch(this.path, { hear: (exit) => onExit(withLastKnownExit(exit, last)) })
    } else onExit(this.#cell === undefined ? NEVER_EXISTED : lastExit(this.#cell))
    return () => {
      isWatching = false
      end?.()
      cell?.extrasIfAny?.watchers?.delete(token)
    }
  }

  stop(): void {
    this.#host.tenancy?.check('stop', this.path)
    const stop = (): void => {
      const { cell } = this
      if (cell !== undefined) requestStop(cell)
      else this.#host.remoting?.stop(this.remoteAddress)
    }
    if (!this.#isHeld(stop)) stop()
  }

  kill(): void {
    this.#host.tenancy?.check('kill', this.path)
    const end = (): void => {
      const { cell } = this
      if (cell !== undefined) this.#host.kill(cell)
      else this.#host.remoting?.kill(this.remoteAddress)
    }
    if (!this.#isHeld(end)) end()
  }

  /** The cached cell terminated here rather than moving. */
  get #hasEndedHere(): boolean {
    return this.#cell !== undefined && (this.#cell.flags & absent) === ended
  }

  #startAsk(name: string, payload: unknown, timeoutMs: number, cause: Envelope | undefined): Ask {
    const host = this.#host
    const cell = this.#localCell
    const shownName = name === callName ? messageName({ name, payload }) : name
    if (cause !== undefined && cell !== undefined) checkAskCycle(cell, shownName, cause)
    const gate = host.hasGates ? gateOf(cause)?.forRequest(`ask "${this.path}"`) : undefined
    if (gate !== undefined) payload = gate.copy(payload)
    const ask = new Ask({ to: cell ?? this.remoteAddress, name: shownName, cause }, host.timers, host.asks)
    const nowMs = host.clock.now()
    ask.expireAt(nowMs, timeoutMs)
    ask.operation = host.operations
      .beginAsk(cell ?? this.remoteAddress, { name, payload }, nowMs)
      ?.sentBy(cause?.to)
    if (gate === undefined) this.#deliverAsk(cell, name, payload, ask)
    else
      gate.hold((fault) =>
        fault === undefined ? this.#deliverAsk(this.#localCell, name, payload, ask) : ask.refuse(fault),
      )
    return ask
  }

  #deliverAsk(cell: Cell | undefined, name: string, payload: unknown, ask: Ask): void {
    const sender = ask.cause?.to
    if (cell !== undefined) deliver(cell, new Envelope(cell, name, payload, sender, ask))
    else this.#send(new Envelope(this.remoteAddress, name, payload, addressOf(sender), ask))
  }

  /** @returns whether the sender's gate has taken the action */
  #isHeld(action: () => void): boolean {
    const gate = gateOf(this.#host.current ?? contextMessage())
    gate?.hold((fault) => fault === undefined && action())
    return gate !== undefined
  }

  /** Gives a key to the ask or offer of a handler that may run again. Undefined, without a send, for any other. */
  #once(
    message: Message,
    cause: Envelope,
    options: Pick<AskOptions, 'metadata' | 'idempotencyKey'> | undefined,
    send: (retryKey: string) => Promise<unknown>,
  ): Promise<unknown> | undefined {
    const caller = options?.metadata?.['caller'] ?? cause.call?.metadata?.['caller'] ?? ''
    const ask = { ...message, path: this.path, caller, hasOwnKey: options?.idempotencyKey !== undefined }
    return gateOf(cause)?.askOnce?.(ask, send)
  }

  #askOnce(
    message: Message,
    timeoutMs: number,
    cause: Envelope,
    options: AskOptions | undefined,
  ): Promise<unknown> | undefined {
    return this.#once(message, cause, options, (retryKey) =>
      this.#askWithOptions(message, timeoutMs, cause, { ...options, retryKey }),
    )
  }

  #askWithOptions(
    given: Message,
    timeoutMs: number,
    cause: Envelope | undefined,
    options: AskOptions | undefined,
  ): Promise<unknown> {
    if (options?.retry) {
      const { random } = this.#host
      const { retry, ...rest } = options
      const once = {
        ...rest,
        retryKey: rest.retryKey ?? randomId(random) + randomId(random) + retryKeySuffix(retry, timeoutMs),
      }
      const attempt = (): Promise<unknown> => this.#askWithOptions(given, timeoutMs, cause, once)
      return retryOn(this.#host.clock, attempt, retry === true ? {} : retry)
    }
    const message = options?.idempotencyKey === undefined ? given : this.#idempotent(given, options, cause)
    const retryKey = options?.idempotencyKey === undefined ? options?.retryKey : undefined
    // Every ask of a client comes here, and spreading several objects into one is slow.
    const header = Object.assign(
      headerFor(cause, options),
      retryKey !== undefined && { retryKey },
      options?.keepsRetryKey === true && { keepsRetryKey: true as const },
      options?.keyCaller !== undefined && { keyCaller: options.keyCaller },
    )
    const signal = options?.signal
    if (signal !== undefined)
      return askCancellably(
        this,
        Object.assign({ name: message.name, payload: message.payload }, header, {
          id: randomId(this.#host.random),
        }),
        { timeoutMs, signal },
        options?.convertReply,
      )
    const { name, payload } = withHeader(message, header)
    const ask = this.#startAsk(name, payload, timeoutMs, cause)
    ask.convertReply = options?.convertReply
    return ask.promise
  }

  /** @throws {Fault} `key-invalid` */
  #idempotent({ name, payload }: Message, options: AskOptions, cause: Envelope | undefined): Message {
    const key = options.idempotencyKey
    // Inherited metadata does not count: a retry after a crash would lack it.
    const caller = options.metadata?.['caller'] ?? ''
    const isLasting = keepsKeys(cause)
    const round = contextOwner()?.round ?? 0
    if (isKey(key))
      return {
        name: onceName,
        payload: {
          key,
          name,
          payload,
          caller,
          isLasting,
          round,
          ...(options.reportsNoChange === true && { reportsNoChange: true }),
        },
      }
    throw new Fault(
      'key-invalid',
      `Cannot ask "${this.path}" for "${name}": its idempotencyKey is not 1 to ${keyCharactersMax} printable ASCII characters`,
      { hint: 'Use a string that identifies the operation, such as an order id.' },
    )
  }

  #tellWithOptions(
    message: string,
    data: unknown,
    cause: Envelope | undefined,
    options: TellOptions | undefined,
  ): void {
    const gate = gateOf(cause)
    // A message that is held or stored leaves its buffers with the sender.
    const transfer = gate === undefined && options?.reliable !== true ? options?.transfer : undefined
    const prepared = this.prepare('tell', message, data, transfer)
    const header = headerFor(cause, options)
    const isCreation =
      options?.reliable === true &&
      this.#host.services?.findEntityType(this.path)?.creates?.has(message) === true
    const wrapped = withHeader(
      { name: message, payload: prepared },
      isCreation ? { ...header, isCreation } : header,
    )
    if (options?.reliable === true) this.#tellReliably(wrapped.name, wrapped.payload, cause?.to)
    else this.#tellWrapped(wrapped, cause, prepared === data ? transfer : undefined)
  }

  #tellWrapped(
    { name, payload }: Message,
    cause: Envelope | undefined,
    transfer: TellOptions['transfer'],
  ): void {
    const [cell, gate] = [this.#cell, gateOf(cause)]
    if (gate !== undefined) {
      const copy = gate.copy(payload)
      gate.hold(
        (fault) => {
          if (fault === undefined) this.#tellSlowPath(name, copy, cause?.to, undefined)
        },
        { type: 'tell', to: this.path, name, payload: copy },
      )
    } else if (cell !== undefined && (cell.flags & absent) === 0)
      deliver(cell, new Envelope(cell, name, payload, cause?.to, undefined))
    else this.#tellSlowPath(name, payload, cause?.to, transfer)
  }

  /** Skips the registry lookup while a remote route is cached. */
  get #localCell(): Cell | undefined {
    return this.#remoteAddress?.route === undefined ? this.cell : undefined
  }

  #tellSlowPath(
    name: string,
    payload: unknown,
    sender: Addressable | undefined,
    transfer: TellOptions['transfer'],
  ): void {
    const { remoting } = this.#host
    const { remoteAddress } = this
    const cell = this.#localCell
    if (cell !== undefined) deliver(cell, new Envelope(cell, name, payload, sender, undefined))
    else {
      const envelope = new Envelope(remoteAddress, name, payload, addressOf(sender), undefined)
      if (remoting === undefined) activateAndDeliver(this.#host, envelope)
      else remoting.tell(remoteAddress, envelope, transfer)
    }
  }

  /** @throws {Fault} `sender-volatile` and those of `ReliableOutbox.send` */
  #tellReliably(name: string, payload: unknown, sender: Addressable | undefined): void {
    const durable = sender instanceof Cell ? sender.extrasIfAny?.durable : undefined
    if (durable === undefined) {
      const who = sender === undefined ? 'outside an actor' : `"${sender.path}", which is not durable`
      throw new Fault(
        'sender-volatile',
        `Cannot tell "${this.path}" "${name}" reliably: it comes from ${who}`,
        { hint: 'Send it in a handler of a durable actor, or ask with an idempotencyKey.' },
      )
    }
    checkWritable(sender as Cell, 'send reliably')
    durable.outbox.send(this.path, name, payload)
  }

  #send(envelope: Envelope): void {
    const { remoting } = this.#host
    if (remoting === undefined) activateAndDeliver(this.#host, envelope)
    else remoting.send(this.remoteAddress, envelope)
  }

  equals(other: { readonly path: string }): boolean {
    return other.path === this.path
  }

  toString(): string {
    return this.path
  }

  toJSON(): { ref: string } {
    return { ref: this.path }
  }

  /** Shown by `console.log`. */
  get [Symbol.toStringTag](): string {
    return this.path
  }
}

/** Returns a cell's ref, creating it on first use. */
export function refOf(cell: Cell): LocalRef {
  if (cell.ref === undefined && !cell.host.refs.isEmpty && cell.hasName) adoptRef(cell)
  if (cell.ref instanceof LocalRef) return cell.ref
  const ref = new LocalRef(cell.host, cell)
  cell.ref = ref
  return ref
}

/** Gives a cell the ref that its path has had so far, if any. */
export function adoptRef(cell: Cell): void {
  const known = cell.host.refs.get(cell.path)
  if (known instanceof LocalRef) known.bind(cell)
}

/** Returns a ref for any local or remote path. */
export function refAt(host: Host, path: string): LocalRef {
  const cell = host.registry.get(path)
  if (cell !== undefined) return refOf(cell)
  const known = host.refs.get(path)
  if (known instanceof LocalRef) return known
  const anonymous = host.cellAt(path)
  const ref = anonymous === undefined ? new LocalRef(host, undefined, path) : refOf(anonymous)
  host.refs.add(path, ref)
  return ref
}

/** Like `refAt`, for a path given by a caller. @throws {Fault} `name-invalid` */
export function lookupRef(host: Host, path: unknown): LocalRef {
  if (typeof path !== 'string' || !isPath(path)) checkPath(path)
  const cell = host.cellAt(path)
  return cell === undefined ? refAt(host, path) : refOf(cell)
}

/** Converts a local sender to its remote address. */
export function addressOf(sender: Addressable | undefined): Addressable | undefined {
  return sender instanceof Cell ? refOf(sender).remoteAddress : sender
}

/** Narrows what a caller gave as a ref. @throws {Fault} `ref-invalid` */
export function localRef(value: unknown): LocalRef {
  if (value instanceof LocalRef) return value
  throw new Fault('ref-invalid', `Cannot use a ${typeof value} as a ref: it was not created by a node`, {
    hint: 'Pass a ref returned by spawn or find.',
  })
}

/** Whether a value is a ref of this package. */
export function isRef(value: unknown): value is LocalRef {
  return value instanceof LocalRef
}

/** Whether the sender may repeat an ask at any time, so that its idempotency key must never expire. */
export function keepsKeys(cause: Envelope | undefined): boolean {
  return (
    cause?.origin?.keepsKeys === true ||
    (cause?.to as Partial<Cell> | undefined)?.definition?.spec.retriesAsks === true
  )
}

function headerFor(
  cause: Envelope | undefined,
  options: (MessageOptions & Pick<CallHeader, 'accessCheck' | 'needsSeat' | 'order'>) | undefined,
): CallHeader {
  const metadata = mergeMetadata(inheritedMetadata(cause), options?.metadata)
  const isExternal = options?.isExternal
  const accessCheck = options?.accessCheck
  if (accessCheck !== undefined && isExternal !== true) return { metadata, accessCheck }
  if (options?.order !== undefined)
    return { metadata, isExternal, isUntrusted: true, needsSeat: options.needsSeat, order: options.order }
  if (options?.needsSeat === true) return { metadata, isExternal, isUntrusted: true, needsSeat: true }
  return isExternal === true ? { metadata, isExternal, isUntrusted: true } : { metadata, isExternal }
}

/** Calls `acted` unless the request is refused, which has changed nothing. */
export async function reportingEffect<T>(request: Promise<T>, acted: () => void): Promise<T> {
  try {
    const reply = await request
    acted()
    return reply
  } catch (error) {
    if (Fault.is(error) && error.outcome === 'unknown') acted()
    throw error
  }
}

function streamAfter<T>(claim: Promise<void>, items: AsyncGenerator<T, void>): AsyncGenerator<T, void> {
  // The stream may never be read.
  claim.catch(() => undefined)
  return (async function* () {
    await claim
    yield* items
  })()
}

/** An ask that failed before it was sent. */
async function rejected(fault: unknown): Promise<never> {
  throw fault
}

/** Validates and freezes a payload in strict mode. */
export function checkPayload(host: Host, attempt: string, payload: unknown): void {
  checkEncodable(host, attempt, payload)
  // An entity sends copies, and may go on changing the original.
  const sender = (host.current ?? contextMessage())?.to
  if (!(sender instanceof Cell && sender.definition.isAtomic)) freezeDeep(payload, isRef)
}

function nameInvalid(path: string): Fault {
  return new Fault('message-unknown', `Cannot send to "${path}": the name of the message is not a string`, {
    hint: 'Pass the name of one of its messages, which "info" lists.',
  })
}
