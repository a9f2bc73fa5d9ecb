// Logins and API tokens. Both are JWTs that are valid only while their record exists, so both can be revoked.
import { randomBytes } from 'node:crypto'
import { Fault } from 'troupe'
import { accountChanges, accountOf, attributesOf, findUser, tokensOf } from './accounts.ts'
import { ClusterKey } from './cluster-key.ts'
import { currentKey, keysOf, newKey } from './keyring.ts'
import { checkName, isBanned, oidcPrefix, quote } from './records.ts'
import { checkRoles, includesRole } from './roles.ts'
import { deletion, nextGeneration, servicePrefix } from './service-tokens.ts'
import type { Caller, Node } from 'troupe'
import type { Oidc } from './external/oidc.ts'
import type { Change, Records, TokenRecord, UserRecord } from './records.ts'
import type { Replica } from './store/replica.ts'

/** Concurrent logins per user. One more ends the oldest. */
const loginsPerUserMax = 20
/** API tokens per user. */
const tokensPerUserMax = 50
const verifiedTokensKept = 10_000
const sweptPerIssue = 32
const issuer = 'troupe'

export type TokenInfo = TokenRecord
export type IssuedToken = TokenInfo & { readonly token: string }
type TokenRequest = Pick<
  TokenRecord,
  'kind' | 'name' | 'user' | 'tenant' | 'roles' | 'membership' | 'session' | 'createdBy'
> & {
  readonly lifetimeMs: number
}

export class Tokens {
  readonly #node: Node
  readonly #replica: Replica
  readonly #oidc: Oidc | undefined
  /** The IDs of tokens whose signature has been checked. */
  readonly #verified = new Map<string, string>()
  #sweep: Iterator<TokenRecord, undefined> | undefined

  constructor(node: Node, replica: Replica, oidc: Oidc | undefined) {
    this.#node = node
    this.#oidc = oidc
    this.#replica = replica
  }

  async authenticate(token: string): Promise<Caller | undefined> {
    const id = this.#verified.get(token) ?? (await this.#verify(token))
    return id === undefined ? undefined : this.#callerOf(await this.#replica.cached(), id)
  }

  /** The granted roles and those of the user's groups. Undefined for a user of the provider whom no rule admits. */
  rolesOf({ name, roles, membership }: UserRecord): readonly string[] | undefined {
    if (!name.startsWith(oidcPrefix)) return roles
    const ruled = this.groupRoles(membership)
    return ruled.length === 0 ? undefined : [...new Set([...ruled, ...roles])]
  }

  groupRoles(membership: UserRecord['membership']): string[] {
    return (membership && this.#oidc?.rolesOf(membership)) ?? []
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
    if (!isService && caller.id.startsWith(oidcPrefix)) {
      await this.#replica.update((records) => accountChanges(records, findUser(records, caller.id)))
    }
    const missing = (isService ? ['admin'] : roles).find(
      (role) => !includesRole(this.#node, caller.roles, role),
    )
    if (missing !== undefined) {
      throw new Fault('access-denied', `Cannot create this token without the role ${quote(missing)}`, {
        hint: 'Log in with a password and choose among your own roles.',
      })
    }
    const { tokenId, issuer: external } = caller.attributes ?? {}
    const isBearer = tokenId === undefined && external !== undefined
    // The provider's token may have fewer roles than its account.
    const defaultRoles = isBearer ? caller.roles : undefined
    const owner = isService
      ? { roles, createdBy: caller.id }
      : { user: caller.id, roles: roles.length > 0 ? roles : defaultRoles }
    return this.issue({ kind: 'api', name, lifetimeMs, ...owner }, (records) => {
      if (isBearer && !isService) findUser(records, caller.id)
      if (caller.kind === 'system' || isBearer || this.#callerOf(records, tokenId as string)) return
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
    const createdAt = this.#replica.clock.wall()
    let record: TokenRecord = {
      id: `t${randomBytes(10).toString('hex')}`,
      ...request,
      createdAt,
      expiresAt: createdAt + lifetimeMs,
    }
    let key = this.#replica.key
    await this.#replica.update((records) => {
      check(records)
      key = this.#signingKey(records, currentKey(records, 'token')?.id)
      const generation = (record.user ?? record.tenant) === undefined && {
        generation: nextGeneration(records, record.name),
      }
      record = { ...record, ...generation, keyId: key.id }
      const expired = revocations(records, this.#someExpired(records, createdAt))
      return [...expired, ...makeRoom(records, record), ['tokens', record.id, record]]
    })
    const { SignJWT } = await import('jose')
    const claims = {
      iss: issuer,
      aud: this.#audience,
      sub: subjectOf(record),
      jti: record.id,
      iat: Math.floor(createdAt / 1_000),
      exp: Math.ceil(record.expiresAt / 1_000),
    }
    const token = await new SignJWT(claims)
      .setProtectedHeader({ alg: 'HS256', kid: key.id })
      .sign(key.derive('jwt'))
    return { ...record, token }
  }

  /** Signs new tokens with a new key. An earlier key is kept only for the tokens that it signed, unless they are revoked. */
  async rotate({ revokes }: { revokes: boolean }): Promise<{ key: string; revoked: number }> {
    let result = { key: '', revoked: 0 }
    await this.#replica.update((records) => {
      const key = newKey(records, 'token', this.#replica.clock.wall())
      const valid = [...records.tokens.values()].filter(
        ({ expiresAt }) => expiresAt > this.#replica.clock.wall(),
      )
      const kept = new Set(revokes ? [] : valid)
      const used = new Set([...kept].map(({ keyId }) => keyId))
      const unused = keysOf(records, 'token').filter(({ id }) => !used.has(id))
      result = { key: key.id, revoked: valid.length - kept.size }
      return [
        ...revocations(
          records,
          [...records.tokens.values()].filter((token) => !kept.has(token)),
        ),
        ...unused.map(({ id }): Change => ['keys', id]),
        ['keys', key.id, key],
      ]
    })
    return result
  }

  /** The caller's tokens, or all of them for an administrator. */
  async list(caller: Caller): Promise<TokenInfo[]> {
    const records = await this.#replica.latest()
    return manageable(records, caller)
      .filter((token) => token.expiresAt > this.#replica.clock.wall())
      .toSorted((a, b) => a.createdAt - b.createdAt)
      .map((token) => this.#withCurrentRoles(records, token))
  }

  revoke(caller: Caller, id: string): Promise<void> {
    return this.#replica.update((records) => {
      const token = manageable(records, caller).find((one) => one.id === id)
      if (token !== undefined) return deletion(records, token)
      throw new Fault('token-unknown', `There is no token ${quote(id)}`, {
        hint: 'Use an ID from "token list".',
      })
    })
  }

  get #audience(): string {
    return `troupe/${this.#replica.key.id}`
  }

  #signingKey({ keys }: Records, id: string = ''): ClusterKey {
    const rotated = keys.get(id)
    return rotated === undefined ? this.#replica.key : new ClusterKey(rotated.secret)
  }

  async #verify(token: string): Promise<string | undefined> {
    if (token.length > 4_096 || token.split('.').length !== 3) return undefined
    const { decodeJwt, jwtVerify } = await import('jose')
    const { iss, jti: id } = await Promise.try(() => decodeJwt(token)).catch(() => ({ iss: '', jti: '' }))
    if (iss !== issuer || typeof id !== 'string') return undefined
    let records = await this.#replica.cached()
    // Another node may have just issued it. Concurrent callers share one request.
    if (!records.tokens.has(id)) records = await this.#replica.latest()
    const record = records.tokens.get(id)
    if (record === undefined) return undefined
    // The record names the key, so that an earlier key cannot sign for a later token.
    const key = this.#signingKey(records, record.keyId).derive('jwt')
    const options = {
      algorithms: ['HS256'],
      currentDate: new Date(this.#replica.clock.wall()),
      ...(record.keyId !== undefined && { audience: this.#audience }),
    }
    if ((await jwtVerify(token, key, options).catch(() => undefined)) === undefined) return undefined
    if (this.#verified.size >= verifiedTokensKept) this.#verified.clear()
    this.#verified.set(token, id)
    return id
  }

  #withCurrentRoles(records: Records, token: TokenRecord): TokenInfo {
    if ((token.session ?? token.membership) === undefined) return token
    return { ...token, roles: this.rolesOf(findUser(records, subjectOf(token))) ?? [] }
  }

  /** Each call looks at the next few tokens, so that a login takes no longer when there are many. */
  #someExpired({ tokens }: Records, nowMs: number): TokenRecord[] {
    const expired = []
    for (let count = 0; count < sweptPerIssue; count++) {
      const token = this.#sweep?.next().value
      if (token === undefined) this.#sweep = tokens.values()
      else if (token.expiresAt <= nowMs) expired.push(token)
    }
    return expired
  }

  #callerOf(records: Records, tokenId: string): Caller | undefined {
    const token = records.tokens.get(tokenId)
    if (token === undefined || token.expiresAt <= this.#replica.clock.wall()) return undefined
    const kind = token.kind === 'login' ? 'user' : 'token'
    const { roles = [], generation = 0, createdAt } = token
    if (token.tenant !== undefined)
      return {
        id: subjectOf(token),
        kind,
        roles,
        tenant: token.tenant,
        attributes: { tokenId, name: token.name, createdAt },
      }
    if (token.user === undefined)
      return { id: subjectOf(token), kind, roles, attributes: { tokenId, generation, createdAt } }
    const user = accountOf(records, token.user)
    const held = user && this.rolesOf(user)
    if (user === undefined || held === undefined || isBanned(user, this.#replica.clock.wall()))
      return undefined
    return {
      id: user.name,
      kind,
      attributes: { tokenId, ...attributesOf(user) },
      roles: token.roles?.filter((role) => includesRole(this.#node, held, role)) ?? held,
    }
  }
}

export function revocations(records: Records, tokens: readonly TokenRecord[]): Change[] {
  return tokens.flatMap((token) => deletion(records, token))
}

function ownTokens(records: Records, name: string): TokenRecord[] {
  const user = accountOf(records, name)
  return user === undefined ? [] : tokensOf(records, user)
}

function makeRoom(records: Records, { kind, user, createdAt }: TokenRecord): Change[] {
  if (user === undefined) return []
  const own = ownTokens(records, user).filter((token) => token.kind === kind && token.expiresAt > createdAt)
  if (kind === 'login') return revocations(records, own.slice(0, 1 - loginsPerUserMax))
  if (own.length < tokensPerUserMax) return []
  throw new Fault('tokens-full', `${quote(user)} already has ${own.length} API tokens`, {
    hint: 'Revoke one first.',
  })
}

/** Tenants choose the names of their tokens, so a name cannot be part of the id. */
function subjectOf({ id, user, tenant, name }: TokenRecord): string {
  if (tenant !== undefined) return `tenant-token:${id}`
  return user ?? servicePrefix + name
}

function manageable(records: Records, { id, kind, roles, attributes }: Caller): TokenRecord[] {
  if (roles.includes('admin')) return [...records.tokens.values()]
  if (kind === 'user') return ownTokens(records, id)
  const own = records.tokens.get(attributes?.['tokenId'] as string)
  return own === undefined ? [] : [own]
}
