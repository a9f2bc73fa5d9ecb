// Turns tokens into callers: the administrator token, its browser sessions, and the tokens of the auth provider.
import { checkTooSlow } from '../../../apps/access-decision.ts'
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isThenable } from '../../../../runtime/base/thenable.ts'
import { anonymous } from '../../../commands/framework/access.ts'
import { LoginChecks } from './login-checks.ts'
import { mountedRequests } from '../mount/mounted-requests.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Access, Caller } from '../../../commands/framework/access.ts'
import type { EndedSessions } from './ended-sessions.ts'
import type { Login } from './login-checks.ts'
import type { RequestSource } from '../limits/request-guard.ts'

/** Lifetime of an administrator's browser session, and of an unused login URL. */
export const sessionMsMax = 43_200_000
/** How long an open stream or socket may outlive its token or its access. */
export const revocationDelayMsMax = 5_000
/** Half of that delay passes until a check begins, and the check may take the other half. */
const checkMs = revocationDelayMsMax / 2

/** Repeats the decision that opened an operation, for the caller as it is now. Rejects to end the operation. */
export type Recheck = (caller: Caller) => Promise<unknown> | undefined

const administrator: Caller = { id: 'admin', roles: ['admin'], kind: 'system' }
const sessionPrefix = 'admin-session.'

export function randomToken(): string {
  return randomBytes(24).toString('hex')
}

export class Authenticator {
  readonly #access: Access
  readonly #adminToken: Buffer
  /** Unused login codes and when they expire. */
  readonly #loginCodes = new Map<string, number>()
  readonly #ended: EndedSessions
  readonly #checks: LoginChecks
  #lastExpiresMs = 0

  constructor(access: Access, adminToken: string, ended: EndedSessions, clock: Clock) {
    this.#ended = ended
    this.#checks = new LoginChecks(clock, checkMs, ({ token, request }) => this.authenticate(token, request))
    this.#access = access
    this.#adminToken = Buffer.from(adminToken)
  }

  /** An invalid token gives the anonymous caller. A mount's own login decides alone for its requests. */
  authenticate(token: string | undefined, request: RequestSource): Caller | Promise<Caller> {
    const identify = mountedRequests.get(request)?.identify
    if (identify !== undefined) return identify(token)
    if (token === undefined) return anonymous
    if (this.isAdminToken(token) || this.#isSession(token)) return administrator
    const caller = this.#access.provider?.authenticate(token)
    return caller instanceof Promise ? caller.then((found) => found ?? anonymous) : (caller ?? anonymous)
  }

  isAdminToken(token: string): boolean {
    return isEqual(token, this.#adminToken)
  }

  /** Calls `revoked` when the token stops being valid or loses a role, or `recheck` throws. Returns a function that stops watching. */
  watch(login: Login, caller: Caller, revoked: (fault: Fault) => void, recheck: Recheck): () => void {
    let isChecking = false
    const check = async (finding: Promise<Caller>): Promise<void> => {
      // A check has time until the next one begins.
      if (isChecking) revoked(checkTooSlow(checkMs))
      isChecking = true
      try {
        const now = await finding
        requireSameLogin(caller, now)
        await recheck(now)
      } catch (error) {
        revoked(Fault.wrap(error, 'request-failed', 'Cannot check the token'))
      }
      isChecking = false
    }
    return this.#checks.add(login, (finding) => void check(finding))
  }

  /** For a write on an open connection, which must not wait for the next check of `watch`. @throws {Fault} `auth-required` */
  confirm({ token, request }: Login, caller: Caller): Promise<void> | undefined {
    const found = this.authenticate(token, request)
    if (isThenable(found)) return Promise.resolve(found).then((now) => requireSameLogin(caller, now))
    requireSameLogin(caller, found)
    return undefined
  }

  /** The cookie for a token. The administrator token itself is never stored in a browser. */
  cookieFor(token: string): string {
    return this.isAdminToken(token) ? this.#newSession() : token
  }

  createLoginCode(code: string = randomToken()): string {
    for (const [old, expiresMs] of this.#loginCodes) if (expiresMs < Date.now()) this.#loginCodes.delete(old)
    this.#loginCodes.set(code, Date.now() + sessionMsMax)
    return code
  }

  /** Exchanges a login code for a session, once. */
  redeem(code: string): string | undefined {
    const expiresMs = this.#loginCodes.get(code) ?? 0
    this.#loginCodes.delete(code)
    return expiresMs > Date.now() ? this.#newSession() : undefined
  }

  /** Revokes an administrator's browser session. Any other token is ignored. */
  async endSession(token: string | undefined): Promise<void> {
    if (token !== undefined && this.#isSession(token)) await this.#ended.add(Number(token.split('.')[1]))
  }

  #newSession(): string {
    this.#lastExpiresMs = Math.max(this.#lastExpiresMs + 1, Date.now() + sessionMsMax)
    return this.#session(this.#lastExpiresMs)
  }

  /** Signed with the administrator token, so every node that has that token accepts it. */
  #session(expiresMs: number): string {
    const claim = `${sessionPrefix}${expiresMs}`
    return `${claim}.${createHmac('sha256', this.#adminToken).update(claim).digest('base64url')}`
  }

  #isSession(token: string): boolean {
    if (!token.startsWith(sessionPrefix)) return false
    const expiresMs = Number(token.split('.')[1])
    return (
      expiresMs > Date.now() &&
      !this.#ended.has(expiresMs) &&
      isEqual(token, Buffer.from(this.#session(expiresMs)))
    )
  }
}

function requireSameLogin(caller: Caller, now: Caller): void {
  if (
    now.id === caller.id &&
    now.kind === caller.kind &&
    now.tenant === caller.tenant &&
    caller.roles.every((role) => now.roles.includes(role))
  )
    return
  throw new Fault('auth-required', 'Cannot continue: the token has expired, or its access was revoked', {
    hint: 'Log in again.',
  })
}

function isEqual(text: string, secret: Buffer): boolean {
  return Buffer.byteLength(text) === secret.length && timingSafeEqual(Buffer.from(text), secret)
}
