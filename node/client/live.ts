// A value that the server keeps current: an entity's view, a query's result or a list of present clients.
import { hasTrait } from '../../runtime/faults/declaration.ts'
import { sourceOf } from '../../runtime/faults/fault-source.ts'
import { applyPatch, sharingDecoder } from './patch.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { watchWindow } from './protocol.ts'
import { withResolvers } from './platform.ts'
import type { JoinCode } from './operations/join-code.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { ClientStatus, Connection } from './connection.ts'
import type { Operation, ServerFrame } from './protocol.ts'

export interface LiveState<T> {
  /** `stale`: the value may be outdated, and the client is reconnecting or waiting. `failed`: it has given up. */
  readonly status: 'loading' | 'live' | 'stale' | 'failed'
  /** Undefined until the first snapshot, and after a failure. Do not change it. */
  readonly value: T | undefined
  /** Of an entity's view: the number of the journal record that it reflects. */
  readonly version: number | undefined
  /** Why the value is not live. */
  readonly error: Fault | undefined
}

export const loading: LiveState<never> = {
  status: 'loading',
  value: undefined,
  version: undefined,
  error: undefined,
}

const refusedDelayMs = { first: 1_000, longest: 30_000 }

/** Stays open until `close`. It starts again when the caller changes, and after a failure when the client reconnects. */
export class Live<T> {
  /** Replaced at each change. */
  state: LiveState<T> = loading
  readonly #connection: Connection
  readonly #operation: () => Operation
  readonly #decode: (json: unknown) => unknown
  readonly #listeners = new Set<(state: LiveState<T>) => void>()
  #id = 0
  #json: unknown
  #isClosed = false
  #nextTry: Alarm | undefined
  #refusals = 0
  #patches = 0
  /** Whether the server answers `mark` for the open operation. */
  #isMarkable = false
  /** Callers of `caughtUp` that the next snapshot answers, that the next marker answers, and that came after the request. */
  readonly #answered: (() => void)[] = []
  readonly #marking: (() => void)[] = []
  readonly #later: (() => void)[] = []
  readonly #joinCode: JoinCode | undefined

  /** @internal */
  constructor(
    connection: Connection,
    operation: () => Operation,
    decode: (json: unknown) => unknown,
    joinCode?: JoinCode,
  ) {
    this.#connection = connection
    this.#joinCode = joinCode
    this.#operation = () => {
      this.#patches = 0
      this.#isMarkable = false
      this.#answered.push(...this.#marking.splice(0), ...this.#later.splice(0))
      return { ...operation(), acks: true, marks: true, leaves: true }
    }
    this.#decode = sharingDecoder(decode)
    this.#start()
    connection.loginListeners.add(this.#start)
    connection.listeners.add(this.#retry)
    connection.seatListeners.add(this.#seated)
  }

  /** Calls `listener` after each change of `state`. Returns a function that removes it. */
  subscribe(listener: (state: LiveState<T>) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /**
   * Resolves once `state` reflects every write that was acknowledged before this call, or the watch has failed or closed.
   * It costs one round trip, and keeps the current value meanwhile.
   */
  caughtUp(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isClosed || this.#connection.status === 'closed') return resolve()
      this.#later.push(resolve)
      this.#catchUp()
    })
  }

  #catchUp(): void {
    if (this.#later.length === 0 || this.#answered.length + this.#marking.length > 0) return
    // A snapshot that is on its way is not requested twice.
    if (this.#patches === 0 && this.state.error === undefined) return
    if (!this.#isMarkable || this.state.status !== 'live') return this.#open()
    this.#marking.push(...this.#later.splice(0))
    this.#connection.send({ type: 'mark', id: this.#id })
  }

  #marked({ isCurrent, version }: ServerFrame & { readonly type: 'marked' }): void {
    if (!isCurrent) return this.#open()
    const marking = this.#marking.splice(0)
    if (version !== undefined && version > (this.state.version ?? 0)) this.#set({ version })
    for (const resolve of marking) resolve()
    this.#catchUp()
  }

  /** Yields the latest value whenever there is a new one. Leaving the loop closes the watch. @throws its failure */
  async *[Symbol.asyncIterator](): AsyncGenerator<T, void> {
    let change = withResolvers<unknown>()
    this.subscribe(() => change.resolve(undefined))
    try {
      for (let seen: LiveState<T> | undefined; !this.#isClosed; await change.promise) {
        change = withResolvers()
        const { state } = this
        if (state.status === 'failed' && state.error !== undefined) throw state.error
        if (state.status !== 'live' || state === seen) continue
        seen = state
        yield state.value as T
      }
    } finally {
      this.close()
    }
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.dropped()
    this.#nextTry?.cancel()
    this.#connection.loginListeners.delete(this.#start)
    this.#connection.listeners.delete(this.#retry)
    this.#connection.seatListeners.delete(this.#seated)
    this.#connection.cancel(this.#id)
    if (this.state.status === 'live') this.#set({ status: 'stale' })
    else this.#set({})
    this.#listeners.clear()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  /** Resolves once the watch is live, failed or closed. @internal */
  protected async settled(): Promise<void> {
    if (this.#isClosed || this.state.status === 'live' || this.state.status === 'failed') return
    await new Promise<void>((resolve) => void this.#answered.push(resolve))
  }

  /** @internal */
  protected accepted(_value: unknown, _isConnection?: boolean): void {}

  /** @internal */
  protected delivered(_json: unknown): void {}

  /** @internal */
  protected sendUpdate(value: unknown): void {
    this.#connection.send({ type: 'update', id: this.#id, value })
  }

  /** Whether to try again. An app's refusal depends on its data, whatever its code. @internal */
  protected mayPass(fault: Fault): boolean {
    return (
      !hasTrait(fault, 'lasting') || sourceOf(fault) !== 'troupe' || fault.details?.['mayReopen'] === true
    )
  }

  /** The server no longer has the operation. @internal */
  protected dropped(): void {}

  /** @internal */
  protected get operationId(): number {
    return this.#id
  }

  readonly #start = (): void => {
    this.#joinCode?.loginChanged()
    this.#open()
    // The previous user's value must not stay visible.
    if (this.state !== loading) this.#set(loading)
  }

  #open(): void {
    this.#nextTry?.cancel()
    this.#connection.cancel(this.#id)
    this.#id = this.#connection.start(this.#operation, {
      author: this.#joinCode?.author,
      receive: (frame) => this.#receive(frame),
      interrupted: (error) => {
        this.dropped()
        this.#stall(error)
      },
      fail: (error) => {
        this.dropped()
        if (this.#joinCode?.withdrawAfter(error) === true) return this.#open()
        // The user may be invited, or a check that threw may work again. Each refusal is audited, so the tries become rarer.
        const delayMs = Math.min(refusedDelayMs.first * 1.5 ** this.#refusals++, refusedDelayMs.longest)
        if (this.mayPass(error)) this.#nextTry = this.#connection.schedule(() => this.#open(), delayMs)
        const { cookieLogin } = this.#connection
        if (error.code === 'auth-required' && cookieLogin !== undefined)
          this.#nextTry = this.#connection.schedule(() => (this.#nextTry = cookieLogin.poll()), delayMs)
        this.#set({ ...loading, status: 'failed', error })
      },
    })
  }

  readonly #seated = (): void => {
    const { needsSeat, mayReopen } = this.state.error?.details ?? {}
    if (needsSeat === true || mayReopen === true) this.#start()
  }

  /** The node may now run other code. */
  readonly #retry = (status: ClientStatus): void => {
    if (status === 'closed') this.#nextTry?.cancel()
    const code = this.state.error?.code
    if (
      status === 'open' &&
      this.state.status === 'failed' &&
      code !== 'auth-required' &&
      code !== 'connection-closed'
    )
      this.#start()
  }

  #receive(frame: ServerFrame): void {
    if (frame.type === 'subscribed') this.accepted(frame.value, frame.isConnection)
    else if (frame.type === 'data') this.delivered(frame.value)
    else if (frame.type === 'markable') this.#isMarkable = true
    else if (frame.type === 'marked') this.#marked(frame)
    else if (frame.type === 'stale') this.#stall(Fault.from(frame.error))
    else if (frame.type === 'patch') {
      const answered = this.#answered.splice(0)
      this.#refusals = 0
      this.#joinCode?.accepted()
      const count = watchWindow / 2
      if (++this.#patches % count === 0) this.#connection.send({ type: 'ack', id: this.#id, count })
      this.#json = applyPatch(this.#json, frame.patch)
      const value = this.#decode(this.#json) as T
      this.#set({ status: 'live', value, version: frame.version, error: undefined })
      for (const resolve of answered) resolve()
      this.#catchUp()
    }
  }

  #stall(error: Fault): void {
    this.#set({ status: this.state.status === 'loading' ? 'loading' : 'stale', error })
  }

  #set(changes: Partial<LiveState<T>>): void {
    this.state = { ...this.state, ...changes }
    for (const listener of this.#listeners) listener(this.state)
    if (this.#isClosed || this.state.status === 'failed')
      for (const resolve of [
        ...this.#answered.splice(0),
        ...this.#marking.splice(0),
        ...this.#later.splice(0),
      ])
        resolve()
  }
}
