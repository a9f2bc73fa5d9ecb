// Knows whose token a WebSocket has, admits each operation for its caller, and ends those whose login has ended.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isThenable } from '../../../../runtime/base/thenable.ts'
import type { IncomingMessage } from 'node:http'
import type { Caller } from '../../../commands/framework/access.ts'
import type { HttpContext } from '../http-context.ts'
import type { Recheck } from '../login/authenticator.ts'
import type { SocketOutput } from './socket-output.ts'

/** An operation as the login sees it. */
export interface Claim {
  readonly id: number
  /** The socket's token when the operation arrived. */
  readonly token: string | undefined
  /** The caller whom the client expects. */
  readonly as: unknown
  /** A token of that caller, if the client does not know their name. */
  readonly madeWith: unknown
  readonly controller: AbortController
  /** Set once the token has been checked. */
  caller: Caller | undefined
  /** The user for whom it stays open, if it ends when the socket becomes somebody else's. */
  owner: string | undefined
  recheck: Recheck | undefined
}

export class SocketLogin {
  readonly #request: IncomingMessage
  readonly #context: HttpContext
  readonly #output: SocketOutput
  #token: string | undefined
  /** At the last operation. A mount's login needs no token. */
  #wasAnonymous = true

  constructor(request: IncomingMessage, context: HttpContext, output: SocketOutput) {
    this.#request = request
    this.#context = context
    this.#output = output
    this.#token = context.tokenOf(request)
  }

  get token(): string | undefined {
    return this.#token
  }

  /** Known before the next operation is admitted. */
  get seemsAnonymous(): boolean {
    return this.#token === undefined && this.#wasAnonymous
  }

  async isAnonymous(): Promise<boolean> {
    return (await this.#context.authenticator.authenticate(this.#token, this.#request)).kind === 'anonymous'
  }

  replaceToken(token: string | undefined, open: readonly Claim[]): void {
    this.#token = token
    void this.#endForeign(open)
  }

  async admit(operation: Claim): Promise<Caller> {
    const { id, token, as } = operation
    const found = this.#context.authenticator.authenticate(token, this.#request)
    const caller = isThenable(found) ? await found : found
    operation.caller = caller
    this.#wasAnonymous = caller.kind === 'anonymous'
    this.#context.guard.checkRate(caller, this.#request)
    const actual = caller.kind === 'anonymous' ? null : caller.id
    if (as === undefined || as === actual) return caller
    if (operation.madeWith === null) throw callerChanged()
    this.#output.send({ type: 'caller', id, caller: actual })
    if (as === null) return caller
    if (actual === null) throw loginEnded()
    const author = await this.#userOf(operation.madeWith)
    const isAuthorUnknown = typeof operation.madeWith === 'string' && author === undefined
    if (isAuthorUnknown || actual !== author) throw callerChanged()
    return caller
  }

  /** Checks an admitted operation again, and returns whether its token still gives the same caller. */
  async readmit(operation: Claim): Promise<boolean> {
    const caller = await this.#context.authenticator.authenticate(operation.token, this.#request)
    this.#context.guard.checkRate(caller, this.#request)
    if (JSON.stringify(caller) !== JSON.stringify(operation.caller)) return false
    await operation.recheck?.(caller)
    return true
  }

  /** @throws {Fault} `auth-required` the operation's token no longer gives that caller */
  confirm({ token }: Claim, caller: Caller): Promise<void> | undefined {
    return this.#context.authenticator.confirm({ token, request: this.#request }, caller)
  }

  withAddress(caller: Caller): Caller {
    return this.#context.guard.withAddress(caller, this.#request)
  }

  /** Ends the operation once its caller may no longer have it. @returns a function that stops watching */
  watchAccess(operation: Claim, caller: Caller): () => void {
    const { token, controller } = operation
    // A client that sends no `as` may serve several users on one socket.
    if (operation.as !== undefined && caller.kind !== 'anonymous') operation.owner = caller.id
    void this.#endForeign([operation])
    const revoked = (fault: Fault): void => controller.abort(fault)
    return this.#context.authenticator.watch({ token, request: this.#request }, caller, revoked, (now) =>
      operation.recheck?.(now),
    )
  }

  /** @throws an outage of the login's provider */
  async #userOf(token: unknown): Promise<string | undefined> {
    if (typeof token !== 'string') return undefined
    const { id, kind } = await this.#context.authenticator.authenticate(token, this.#request)
    return kind === 'anonymous' ? undefined : id
  }

  /** The previous user's token may still be valid, but their data must not reach the next user. */
  async #endForeign(operations: readonly Claim[]): Promise<void> {
    const token = this.#token
    const earlier = operations.filter((one) => one.owner !== undefined && one.token !== token)
    if (earlier.length === 0) return
    const now = await Promise.try(() => this.#context.authenticator.authenticate(token, this.#request)).catch(
      () => undefined,
    )
    if (token !== this.#token) return
    for (const { owner, controller } of earlier) if (owner !== now?.id) controller.abort(loginEnded())
  }
}

function loginEnded(): Fault {
  return new Fault('auth-required', 'Cannot run the request: the login that it was made for has ended', {
    hint: 'Log in again.',
  })
}

function callerChanged(): Fault {
  return new Fault(
    'caller-changed',
    'Cannot run the request: it was made for another user than the one who is logged in now',
    {
      hint: 'It had no effect. Repeat it if the current user wants it.',
    },
  )
}
