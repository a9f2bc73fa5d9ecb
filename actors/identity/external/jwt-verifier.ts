// Verifies the JWTs of another issuer against its published keys, which it caches and reloads.
import { Fault } from 'troupe'
import type { JSONWebKeySet, JWTPayload, JWTVerifyGetKey } from 'jose'
import type { AppClock } from 'troupe'

/** How long a node uses an issuer's keys before it reloads them. */
const issuerKeysMsMax = 60_000
/** How long a node keeps using an issuer's signing keys while the issuer is unreachable. */
const issuerKeysStaleMsMax = 3_600_000
/** The longest JWT of another issuer, in characters. */
const externalTokenLengthMax = 16_384
/** An unknown key ID reloads the keys at most this often. */
const reloadPauseMs = 1_000
export const clockToleranceSeconds = 30
const verifiedKept = 10_000

export interface JwtIssuer {
  /** For messages. */
  readonly name: string
  /** The required `iss`, if any. */
  readonly issuer: string | undefined
  readonly audience: string
  /** Default `exp` and `sub`. */
  readonly requiredClaims?: string[]
  readonly clock: AppClock
  loadKeys(): Promise<JSONWebKeySet>
  warn(message: string): void
}

export class JwtVerifier {
  readonly #source: JwtIssuer
  readonly #verified = new Map<string, JWTPayload>()
  #keys: JWTVerifyGetKey | undefined
  #loadedMs = -Infinity
  #triedMs = -Infinity
  #loading: Promise<void> | undefined
  #failure: unknown
  readonly #warn: (message: string) => void

  constructor(source: JwtIssuer) {
    this.#warn = throttled(source.clock, (message) => source.warn(message))
    this.#source = source
  }

  /** Undefined for an invalid token. Rejects with `issuer-unavailable` if there are no keys to check it with. */
  async verify(token: string): Promise<JWTPayload | undefined> {
    if (token.length > externalTokenLengthMax) return undefined
    const known = this.#verified.get(token)
    if (known === undefined && !(await this.#namesIssuer(token))) return undefined
    const ageMs = this.#source.clock.now() - this.#loadedMs
    if (ageMs > issuerKeysStaleMsMax) await this.#reload()
    else if (ageMs > issuerKeysMsMax) void this.#reload()
    if (this.#source.clock.now() - this.#loadedMs > issuerKeysStaleMsMax)
      throw unavailable(this.#source.name, this.#failure)
    const claims = this.#verified.get(token) ?? (await this.#check(token))
    return (claims?.exp ?? 0) * 1_000 > this.#source.clock.wall() ? claims : undefined
  }

  async #namesIssuer(token: string): Promise<boolean> {
    const { decodeJwt } = await import('jose')
    const claims = await Promise.try(() => decodeJwt(token)).catch(() => undefined)
    const { issuer } = this.#source
    if (claims === undefined) return false
    // A JWT-SVID need not name its issuer.
    if (issuer === undefined) return String(claims.sub).startsWith('spiffe://')
    // A setting that is wrong only in its last slash gets as far as the check, which reports it.
    return String(claims.iss).replace(/\/$/, '') === issuer.replace(/\/$/, '')
  }

  async #check(token: string, mayReload: boolean = true): Promise<JWTPayload | undefined> {
    const { jwtVerify, errors } = await import('jose')
    const { name, issuer, audience, clock, requiredClaims = ['exp', 'sub'] } = this.#source
    const keys = this.#keys as JWTVerifyGetKey
    try {
      // A key set accepts only public keys, which excludes `none` and HMAC.
      const options = {
        audience,
        requiredClaims,
        currentDate: new Date(clock.wall()),
        clockTolerance: clockToleranceSeconds,
      }
      const { payload } = await jwtVerify(
        token,
        keys,
        issuer === undefined ? options : { ...options, issuer },
      )
      if (this.#verified.size >= verifiedKept) this.#verified.clear()
      if (keys === this.#keys) this.#verified.set(token, payload)
      return payload
    } catch (error) {
      if (mayReload && error instanceof errors.JWKSNoMatchingKey) {
        await this.#reload()
        return this.#check(token, false)
      }
      if (!(error instanceof errors.JWTExpired))
        this.#warn(`Refused a token of ${name}: ${(error as Error).message}`)
      return undefined
    }
  }

  #reload(): Promise<void> {
    if (this.#source.clock.now() - this.#triedMs > reloadPauseMs) this.#loading ??= this.#load()
    return this.#loading ?? Promise.resolve()
  }

  async #load(): Promise<void> {
    const { createLocalJWKSet } = await import('jose')
    try {
      this.#keys = createLocalJWKSet(await this.#source.loadKeys())
      this.#verified.clear()
      this.#loadedMs = this.#source.clock.now()
    } catch (error) {
      this.#failure = error
      this.#warn(unavailable(this.#source.name, error).message)
    }
    this.#triedMs = this.#source.clock.now()
    this.#loading = undefined
  }
}

/** Anyone can send a bad token or fail a login, so the log gets few lines. */
export function throttled(clock: AppClock, warn: (message: string) => void): (message: string) => void {
  let warnedMs = -Infinity
  return (message) => {
    if (clock.now() - warnedMs < 10_000) return
    warnedMs = clock.now()
    warn(message)
  }
}

export function unavailable(name: string, error: unknown): Fault {
  if (Fault.is(error) && error.code === 'issuer-unavailable') return error
  const { message, cause } = Object(error) as Partial<Error>
  const detail = Error.isError(cause) ? ` (${cause.message})` : ''
  return new Fault('issuer-unavailable', `Cannot use ${name}: ${message}${detail}`, {
    hint: 'Check its address and that this node trusts its certificate, then retry.',
  })
}
