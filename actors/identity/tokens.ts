// Logins and API tokens. Both are JWTs that are valid only while their record exists, so both can be revoked.
import { randomBytes } from 'node:crypto'
import { Fault } from 'troupe'
import { checkName, isBanned, quote, userKey } from './records.ts'
import { checkRoles, includesRole } from './roles.ts'
import type { Caller, Node } from 'troupe'
import type { Change, Records, TokenRecord } from './records.ts'
import type { Replica } from './replica.ts'

/** Concurrent logins per user. One more ends the oldest. */
const loginsPerUserMax = 20
/** API tokens per user. */
const tokensPerUserMax = 50
const verifiedTokensKept = 10_000
const issuer = 'troupe'

export type TokenInfo = TokenRecord
export type IssuedToken = TokenInfo & { readonly token: string }
type TokenRequest = Pick<TokenRecord, 'kind' | 'name' | 'user' | 'roles'> & { readonly lifetimeMs: number }

export class Tokens {
  readonly #node: Node
  readonly #replica: Replica
  /** The IDs of tokens whose signature has been checked. */
  readonly #verified = new Map<string, string>()

  constructor(node: Node, replica: Replica) {
    this.#node = node
    this.#replica = replica
  }

  async authenticate(token: string): Promise<Caller | undefined> {
    const id = this.#verified.get(token) ?? (await this.#verify(token))
    return id === undefined ? undefined : this.#callerOf(await this.#replica.cached(), id)
  }

  /** Creates an API token. It belongs to the caller unless that is not a user, or `isService` is set. */
  async create(
    caller: Caller,
    request: { name: string; roles: readonly string[]; lifetimeMs: number; isService: boolean },
  ): Promise<IssuedToken> {
    const { name, lifetimeMs } = request
    checkName('token', name)
    const roles = checkRoles(this.#node, request.roles)
    const isService = request.isService || caller.kind !== 'user'
    const missing = (isService ? ['admin'] : roles).find(
      (role) => !includesRole(this.#node, caller.roles, role),
    )
    if (missing !== undefined) {
      throw new Fault('access-denied', `Cannot create this token without the role ${quote(missing)}`, {
        hint: 'Log in with a password and choose among your own roles.',
      })
    }
    const owner = isService ? { roles } : { user: caller.id, roles: roles.length > 0 ? roles : undefined }
    return this.issue({ kind: 'api', name, lifetimeMs, ...owner }, (records) => {
      if (caller.kind === 'system' || this.#callerOf(records, caller.attributes?.['tokenId'] as string))
        return
      throw new Fault('auth-required', 'Cannot create a token: the login has ended', {
        hint: 'Log in again.',
      })
    })
  }

  /** @param check runs atomically with the write, so that a concurrent ban or password change cannot be missed */
  async issue(
    { lifetimeMs, ...request }: TokenRequest,
    check: (records: Records) => void,
  ): Promise<IssuedToken> {
    const createdAt = Date.now()
    const record = {
      id: `t${randomBytes(10).toString('hex')}`,
      ...request,
      createdAt,
      expiresAt: createdAt + lifetimeMs,
    }
    await this.#replica.update((records) => {
      check(records)
      const expired = revocations(records, ({ expiresAt }) => expiresAt <= createdAt)
      return [...expired, ...makeRoom(records, record), ['tokens', record.id, record]]
    })
    const { SignJWT } = await import('jose')
    const claims = {
      iss: issuer,
      sub: subjectOf(record),
      jti: record.id,
      exp: Math.ceil(record.expiresAt / 1_000),
    }
    const token = await new SignJWT(claims)
      .setProtectedHeader({ alg: 'HS256' })
      .sign(this.#replica.key.derive('jwt'))
    return { ...record, token }
  }

  /** The caller's tokens, or all of them for an administrator. */
  async list(caller: Caller): Promise<TokenInfo[]> {
    const { tokens } = await this.#replica.latest()
    return [...tokens.values()].filter((token) => token.expiresAt > Date.now() && mayManage(caller, token))
  }

  revoke(caller: Caller, id: string): Promise<void> {
    return this.#replica.update(({ tokens }) => {
      const token = tokens.get(id)
      if (token !== undefined && mayManage(caller, token)) return [['tokens', id]]
      throw new Fault('token-unknown', `There is no token ${quote(id)}`, {
        hint: 'Use an ID from "token list".',
      })
    })
  }

  async #verify(token: string): Promise<string | undefined> {
    if (token.length > 4_096 || token.split('.').length !== 3) return undefined
    const { jwtVerify } = await import('jose')
    const { tokens } = await this.#replica.cached()
    const key = this.#replica.key.derive('jwt')
    const id = (await jwtVerify(token, key, { issuer, algorithms: ['HS256'] }).catch(() => undefined))
      ?.payload.jti
    if (id === undefined) return undefined
    // Another node may have just issued it.
    if (!tokens.has(id)) await this.#replica.latest()
    if (this.#verified.size >= verifiedTokensKept) this.#verified.clear()
    this.#verified.set(token, id)
    return id
  }

  #callerOf({ tokens, users }: Records, tokenId: string): Caller | undefined {
    const token = tokens.get(tokenId)
    if (token === undefined || token.expiresAt <= Date.now()) return undefined
    const caller = {
      id: subjectOf(token),
      kind: token.kind === 'login' ? 'user' : 'token',
      attributes: { tokenId },
    } as const
    if (token.user === undefined) return { ...caller, roles: token.roles ?? [] }
    const user = users.get(userKey(token.user))
    if (user === undefined || isBanned(user)) return undefined
    return {
      ...caller,
      attributes: { tokenId, generation: user.generation ?? 0 },
      roles: token.roles?.filter((role) => includesRole(this.#node, user.roles, role)) ?? user.roles,
    }
  }
}

/** Deletes the matching tokens, oldest first. */
export function revocations({ tokens }: Records, matches: (token: TokenRecord) => boolean): Change[] {
  return [...tokens.values()].filter(matches).map(({ id }) => ['tokens', id])
}

function makeRoom(records: Records, { kind, user, createdAt }: TokenRecord): Change[] {
  const own = revocations(
    records,
    (token) => token.user === user && token.kind === kind && token.expiresAt > createdAt,
  )
  if (kind === 'login') return own.slice(0, 1 - loginsPerUserMax)
  if (user === undefined || own.length < tokensPerUserMax) return []
  throw new Fault('tokens-full', `${quote(user)} already has ${own.length} API tokens`, {
    hint: 'Revoke one first.',
  })
}

function subjectOf({ user, name }: TokenRecord): string {
  return user ?? `token:${name}`
}

function mayManage(caller: Caller, token: TokenRecord): boolean {
  if (caller.roles.includes('admin')) return true
  return caller.kind === 'user' ? token.user === caller.id : token.id === caller.attributes?.['tokenId']
}
