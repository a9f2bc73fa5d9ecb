// User accounts: creation, login, roles and bans. The commands that call these methods do the authorization.
import { Fault, formatLevels, requireFormatLevel } from 'troupe'
import { accountChanges, accountOf, findUser, impliedAccounts, namesOf, tokensOf } from './accounts.ts'
import { newOpaqueId } from './keyring.ts'
import { LoginThrottle, perMinute, sourceOf, takeAttempt } from './login-throttle.ts'
import { hashPassword, verifyPassword } from './passwords.ts'
import { bannedFault, isBanned, loginNameOf, oidcPrefix, quote, userKey } from './records.ts'
import { checkRoles } from './roles.ts'
import { SecondFactors, hasSecondFactor } from './second-factors.ts'
import { serviceGeneration, servicePrefix } from './service-tokens.ts'
import { revocations } from './tokens.ts'
import { checkPolicies, checkUserName, loadNameCheck, nameTaken, policiesById } from './user-names.ts'
import { TenantTokens } from './tenant-tokens.ts'
import type { AppContext, Caller, RateLimiter } from 'troupe'
import type { Change, UserRecord } from './records.ts'
import type { Replica } from './store/replica.ts'
import type { IssuedToken, Tokens } from './tokens.ts'
import type { IdKind } from './user-names.ts'

/** Self-registrations per node and minute. */
const registrationsMax = 300
/** The longest reason for a ban, in characters. */
const banReasonLengthMax = 500

type Context = AppContext<{ loginMs: number; ids: IdKind | undefined }>

export type UserInfo = Pick<UserRecord, 'roles' | 'createdAt' | 'ban' | 'subjects' | 'profile'> & {
  /** What `caller.id` has. It never changes. */
  readonly id: string
  /** The login name. For an account of the OpenID provider, it is the id. */
  readonly name: string
  readonly hasTotp?: true
  /** For an account of the OpenID provider: those of `roles` that come from its groups. With none, it has no access. */
  readonly groupRoles?: readonly string[]
}

export interface UserFilter {
  /** Part of a name, id, subject or email address, in any case. */
  readonly search?: string | undefined
  readonly isBanned?: true
  readonly limit?: number | undefined
}

export interface NewUser {
  readonly name: string
  readonly password: string
  readonly roles?: readonly string[] | undefined
  /** Restores the account that had this id, with whatever apps have stored under it. Only for `createUser`. */
  readonly id?: string | undefined
}

export class Users {
  /** @internal */
  readonly secondFactors: SecondFactors
  readonly #app: Context
  readonly #replica: Replica
  readonly #tokens: Tokens
  readonly #logins: LoginThrottle
  readonly #registrations: RateLimiter

  constructor(app: Context, replica: Replica, tokens: Tokens) {
    this.#app = app
    this.#logins = new LoginThrottle(app.clock)
    this.#registrations = perMinute(app.clock, registrationsMax)
    this.#replica = replica
    this.#tokens = tokens
    this.secondFactors = new SecondFactors(replica)
  }

  /** The API tokens of a tenant. */
  tenantTokens(tenant: string): TenantTokens {
    return new TenantTokens(this.#app.node, this.#replica, this.#tokens, tenant)
  }

  /** Oldest first. */
  async users(filter: UserFilter = {}): Promise<UserInfo[]> {
    const records = await this.#replica.latest()
    const [search, nowMs] = [filter.search?.trim().toLowerCase() ?? '', this.#app.clock.wall()]
    return [
      ...(filter.isBanned ? records.users.having('ban') : records.users.values()),
      ...impliedAccounts(records),
    ]
      .filter(
        (user) =>
          (!filter.isBanned || isBanned(user, nowMs)) && (search === '' || searchText(user).includes(search)),
      )
      .toSorted((a, b) => a.createdAt - b.createdAt)
      .slice(0, filter.limit)
      .map((user) => this.#info(user))
  }

  /** Takes an id, a login name or a linked subject, as the other methods do. Rejects with `user-unknown`. */
  async user(name: string): Promise<UserInfo> {
    return this.#info(findUser(await this.#replica.latest(), name))
  }

  /**
   * `generation` counts the removals of the account with this id. An app that stores data by id keeps it with that data,
   * and discards the data when it has grown. Reads this node's copy, which `users` and `user` bring up to date.
   * For `token:NAME` it is the generation of the newest service token of that name.
   */
  nameStatus(name: string): { generation: number; isRemoved: boolean } {
    const { records } = this.#replica
    if (name.startsWith(servicePrefix))
      return {
        generation: serviceGeneration(records, name.slice(servicePrefix.length), this.#app.clock.wall()),
        isRemoved: false,
      }
    const { removedUsers } = records
    const key = userKey(name)
    const user = accountOf(records, name)
    if (user !== undefined && (user.login === undefined || userKey(user.name) === key))
      return { generation: user.generation ?? 0, isRemoved: false }
    return { generation: Number(removedUsers.get(key) ?? 0), isRemoved: removedUsers.has(key) }
  }

  /** Rejects with `user-exists`, `name-invalid`, `password-invalid` or `role-invalid`. */
  async createUser(user: NewUser): Promise<UserInfo> {
    return this.#info(await this.#create(user))
  }

  /** Changes the login name of a local account. Its id and its logins stay. Rejects with `user-exists` or `name-invalid`. */
  async rename(id: string, newName: string): Promise<UserInfo> {
    const name = checkUserName(newName)
    requireFormatLevel(this.#app.node, formatLevels.userIds, 'rename a user')
    const checkFree = await loadNameCheck(await this.#idKind())
    let renamed!: UserRecord
    await this.#replica.update((records) => {
      const user = findUser(records, id)
      if (user.passwordHash === undefined)
        throw new Fault('name-invalid', `${quote(user.name)} signs in through the OpenID provider`, {
          hint: 'Change the name there.',
        })
      checkFree(records, name, user.name)
      if (userKey(name) !== userKey(loginNameOf(user))) checkPolicies(records.policies, name, false)
      renamed = { ...user, login: name === user.name ? undefined : name }
      return [...accountChanges(records, renamed), ...policiesById(records, user)]
    })
    return this.#info(renamed)
  }

  /** What an audit event records for a name, from this node's copy. With opaque ids, no login name is recorded. @internal */
  auditedId(name: string): string | undefined {
    return accountOf(this.#replica.records, name)?.name ?? (this.#knownIdKind === 'names' ? name : undefined)
  }

  /** For `doctor`. @internal */
  async addressesAsIds(): Promise<number> {
    const { users } = await this.#replica.cached()
    return users.values().reduce((count, { name }) => count + Number(name.includes('@')), 0)
  }

  /** Creates an account for an anonymous visitor and logs it in. Rate-limited. */
  async register(user: NewUser): Promise<IssuedToken> {
    takeAttempt(this.#registrations, '')
    const created = await this.#create({ ...user, id: undefined })
    this.#app.audit({ action: 'register', caller: created.name, details: { roles: created.roles } })
    return this.#issueLogin(created)
  }

  /**
   * Rejects with `credentials-invalid`, `auth-code-required`, `user-banned` or `login-limited`. Failures are counted
   * by `source`, the client's address. `code` is a TOTP or recovery code.
   */
  async login(name: string, password: string, source = '', code?: string): Promise<IssuedToken> {
    const user = await this.#checkPassword(name, password, source, (found) =>
      this.secondFactors.check(found, code),
    )
    const token = await this.#issueLogin(user)
    this.#app.audit({ action: 'login', caller: user.name, details: { tokenId: token.id } })
    return token
  }

  /** Keeps the token that makes the request. */
  async changePassword(caller: Caller, current: string, password: string): Promise<void> {
    await this.#checkPassword(await this.#loginNameOf(caller), current, sourceOf(caller))
    await this.setPassword(caller.id, password, caller.attributes?.['tokenId'] as string | undefined)
  }

  /** Checks the password and second factor of a caller again, before a change to that factor. @internal */
  async reauthenticate(caller: Caller, password: string, code: string | undefined): Promise<void> {
    await this.#checkPassword(await this.#loginNameOf(caller), password, sourceOf(caller), (user) =>
      this.secondFactors.check(user, code),
    )
  }

  /** Also revokes the user's logins and API tokens. */
  async setPassword(name: string, password: string, keptTokenId?: string): Promise<void> {
    const passwordHash = await hashPassword(password)
    let loginName = name
    await this.#replica.update((records) => {
      const user = findUser(records, name)
      loginName = loginNameOf(user)
      if (user.passwordHash === undefined) {
        throw new Fault('password-invalid', `${quote(user.name)} signs in through the OpenID provider`, {
          hint: 'Reset the password there.',
        })
      }
      return [
        ['users', userKey(user.name), { ...user, passwordHash }],
        ...revocations(
          records,
          tokensOf(records, user).filter(({ id }) => id !== keptTokenId),
        ),
      ]
    })
    this.#logins.reset(userKey(loginName))
  }

  /** Replaces the granted roles. A function receives the current ones and is applied atomically. */
  async setRoles(
    name: string,
    roles: readonly string[] | ((held: readonly string[]) => readonly string[]),
  ): Promise<UserInfo> {
    return this.#edit(name, (user) => ({
      roles: checkRoles(this.#app.node, typeof roles === 'function' ? roles(user.roles) : roles, user.roles),
    }))
  }

  /** Suspends the user's logins and tokens, by default indefinitely. Rejects with `user-unknown`. */
  async ban(name: string, reason: string, durationMs?: number): Promise<UserInfo> {
    if (reason.length > banReasonLengthMax) {
      throw new Fault('reason-invalid', `A reason can have up to ${banReasonLengthMax} characters`, {
        hint: 'Shorten it.',
      })
    }
    const until = durationMs === undefined ? undefined : this.#app.clock.wall() + durationMs
    const ban = { reason, until }
    return this.#edit(name, () => ({ ban }))
  }

  unban(name: string): Promise<UserInfo> {
    return this.#edit(name, () => ({ ban: undefined }))
  }

  /** A user whom the OpenID provider still admits gets a new, empty account with the next request. */
  async removeUser(name: string): Promise<void> {
    await this.#replica.update((records) => {
      const user = findUser(records, name)
      return [
        ['users', userKey(user.name)],
        ['oidcBans', user.name],
        ...namesOf(user).map((one): Change => ['removedUsers', userKey(one), (user.generation ?? 0) + 1]),
        ...revocations(records, tokensOf(records, user)),
        ...policiesById(records, user),
      ]
    })
  }

  get #knownIdKind(): IdKind {
    return this.#app.config.ids ?? this.#replica.ids ?? 'names'
  }

  async #idKind(): Promise<IdKind> {
    await this.#replica.latest()
    return this.#knownIdKind
  }

  async #loginNameOf({ id }: Caller): Promise<string> {
    return loginNameOf(accountOf(await this.#replica.latest(), id) ?? { name: id })
  }

  async #create(request: NewUser): Promise<UserRecord> {
    const name = checkUserName(request.name)
    const roles = checkRoles(this.#app.node, request.roles ?? [])
    const kind = await this.#idKind()
    const restored = request.id === undefined ? undefined : checkUserName(request.id, { mayBeId: true })
    const id = restored ?? (kind === 'opaque' ? newOpaqueId() : name)
    if (id !== name) requireFormatLevel(this.#app.node, formatLevels.userIds, 'give a user an id of its own')
    const user = {
      name: id,
      ...(id !== name && { login: name }),
      roles,
      createdAt: this.#app.clock.wall(),
      passwordHash: await hashPassword(request.password),
    }
    const checkFree = await loadNameCheck(kind)
    await this.#replica.update((records) => {
      const generation = Number(records.removedUsers.get(userKey(id)) ?? 0)
      if (accountOf(records, id) !== undefined) throw nameTaken(id)
      if (generation > 0 && restored === undefined)
        throw nameTaken(
          name,
          'Choose another name. An administrator can restore the removed account with --id.',
        )
      checkFree(records, name, id)
      checkPolicies(records.policies, name, generation > 0 && id === name)
      return [['users', userKey(id), { ...user, generation }]]
    })
    return user
  }

  async #checkPassword(
    name: string,
    password: string,
    source: string,
    checkCode?: (user: UserRecord) => Promise<void>,
  ): Promise<UserRecord> {
    const key = userKey(name.slice(0, 200))
    const succeeded = this.#logins.take(key, source)
    const found = accountOf(await this.#replica.latest(), name.slice(0, 200))
    const user = found && userKey(loginNameOf(found)) === key ? found : undefined
    const isCorrect = await verifyPassword(password, user?.passwordHash)
    // An unknown name is not audited: it may be a password typed in the wrong field.
    if (user === undefined) throw wrongCredentials()
    const denied = { action: 'login', caller: 'anonymous', resource: user.name, outcome: 'denied' } as const
    if (isCorrect && !isBanned(user, this.#app.clock.wall())) {
      // A wrong code counts as a failed attempt.
      await checkCode?.(user).catch((error: unknown) => {
        if (Fault.is(error) && error.code === 'credentials-invalid') this.#app.audit(denied)
        throw error
      })
      succeeded()
      return user
    }
    this.#app.audit(denied)
    if (!isCorrect) throw wrongCredentials()
    throw bannedFault(user)
  }

  #issueLogin({ name, passwordHash }: UserRecord): Promise<IssuedToken> {
    const request = {
      kind: 'login',
      name: 'login',
      user: name,
      lifetimeMs: this.#app.config.loginMs,
    } as const
    return this.#tokens.issue(request, ({ users }) => {
      if (users.get(userKey(name))?.passwordHash !== passwordHash) throw wrongCredentials()
    })
  }

  async #edit(name: string, edit: (user: UserRecord) => Partial<UserRecord>): Promise<UserInfo> {
    let edited!: UserRecord
    await this.#replica.update((records) => {
      const user = findUser(records, name)
      edited = { ...user, ...edit(user) }
      return accountChanges(records, edited)
    })
    return this.#info(edited)
  }

  #info(user: UserRecord): UserInfo {
    const { name, createdAt, ban, profile, membership } = user
    return {
      id: name,
      name: loginNameOf(user),
      roles: [...(this.#tokens.rolesOf(user) ?? user.roles)],
      createdAt,
      ...(isBanned(user, this.#app.clock.wall()) && { ban }),
      ...(hasSecondFactor(user) && { hasTotp: true }),
      ...(name.startsWith(oidcPrefix) && {
        subjects: namesOf(user),
        profile,
        groupRoles: this.#tokens.groupRoles(membership),
      }),
    }
  }
}

function searchText(user: UserRecord): string {
  const { name, email, userName } = user.profile ?? {}
  return [...namesOf(user), user.login, name, email, userName].join('\n').toLowerCase()
}

function wrongCredentials(): Fault {
  return new Fault('credentials-invalid', 'The user name or password is wrong', {
    hint: 'Try again, or ask an administrator to reset the password.',
  })
}
