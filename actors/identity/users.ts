// User accounts: creation, login, roles and bans. The commands that call these methods do the authorization.
import { Fault } from 'troupe'
import { accountChanges, accountOf, findUser, impliedAccounts, namesOf, tokensOf } from './accounts.ts'
import { LoginThrottle, perMinute, sourceOf, takeAttempt } from './login-throttle.ts'
import { hashPassword, verifyPassword } from './passwords.ts'
import { bannedFault, isBanned, oidcPrefix, quote, userKey } from './records.ts'
import { checkRoles } from './roles.ts'
import { SecondFactors, hasSecondFactor } from './second-factors.ts'
import { serviceGeneration, servicePrefix } from './service-tokens.ts'
import { revocations } from './tokens.ts'
import type { AppContext, Caller, RateLimiter } from 'troupe'
import type { Change, Records, UserRecord } from './records.ts'
import type { Replica } from './store/replica.ts'
import type { IssuedToken, Tokens } from './tokens.ts'

/** Self-registrations per node and minute. */
const registrationsMax = 300
/** The longest reason for a ban, in characters. */
const banReasonLengthMax = 500

/** The IDs of built-in callers. */
const reservedNames = new Set(['admin', 'system', 'anonymous'])

export type UserInfo = Pick<UserRecord, 'name' | 'roles' | 'createdAt' | 'ban' | 'subjects' | 'profile'> & {
  readonly hasTotp?: true
  /** For an account of the OpenID provider: those of `roles` that come from its groups. With none, it has no access. */
  readonly groupRoles?: readonly string[]
}

export interface UserFilter {
  /** Part of a name, subject or email address, in any case. */
  readonly search?: string | undefined
  readonly isBanned?: true
  readonly limit?: number | undefined
}

export interface NewUser {
  readonly name: string
  readonly password: string
  readonly roles?: readonly string[] | undefined
}

export class Users {
  /** @internal */
  readonly secondFactors: SecondFactors
  readonly #app: AppContext<{ loginMs: number }>
  readonly #replica: Replica
  readonly #tokens: Tokens
  readonly #logins: LoginThrottle
  readonly #registrations: RateLimiter

  constructor(app: AppContext<{ loginMs: number }>, replica: Replica, tokens: Tokens) {
    this.#app = app
    this.#logins = new LoginThrottle(app.clock)
    this.#registrations = perMinute(app.clock, registrationsMax)
    this.#replica = replica
    this.#tokens = tokens
    this.secondFactors = new SecondFactors(replica)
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

  /** Takes a name or a linked subject. Rejects with `user-unknown`. */
  async user(name: string): Promise<UserInfo> {
    return this.#info(findUser(await this.#replica.latest(), name))
  }

  /**
   * `generation` counts the removed users of this name. An app that stores data by name keeps it with that data,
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
    if (user !== undefined) return { generation: user.generation ?? 0, isRemoved: false }
    return { generation: Number(removedUsers.get(key) ?? 0), isRemoved: removedUsers.has(key) }
  }

  /** Rejects with `user-exists`, `name-invalid`, `password-invalid` or `role-invalid`. */
  async createUser(user: NewUser): Promise<UserInfo> {
    return this.#info(await this.#create(user, { mayReuseName: true }))
  }

  /** Creates an account for an anonymous visitor and logs it in. Rate-limited. */
  async register(user: NewUser): Promise<IssuedToken> {
    takeAttempt(this.#registrations, '')
    const created = await this.#create(user, { mayReuseName: false })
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
    await this.#checkPassword(caller.id, current, sourceOf(caller))
    await this.setPassword(caller.id, password, caller.attributes?.['tokenId'] as string | undefined)
  }

  /** Checks the password and second factor of a caller again, before a change to that factor. @internal */
  async reauthenticate(caller: Caller, password: string, code: string | undefined): Promise<void> {
    await this.#checkPassword(caller.id, password, sourceOf(caller), (user) =>
      this.secondFactors.check(user, code),
    )
  }

  /** Also revokes the user's logins and API tokens. */
  async setPassword(name: string, password: string, keptTokenId?: string): Promise<void> {
    const passwordHash = await hashPassword(password)
    await this.#replica.update((records) => {
      const user = findUser(records, name)
      if (user.passwordHash === undefined) {
        throw new Fault('password-invalid', `${quote(user.name)} signs in through the OpenID provider`, {
          hint: 'Reset the password there.',
        })
      }
      return [
        ['users', userKey(name), { ...user, passwordHash }],
        ...revocations(
          records,
          tokensOf(records, user).filter(({ id }) => id !== keptTokenId),
        ),
      ]
    })
    this.#logins.reset(userKey(name))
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
      ]
    })
  }

  async #create(request: NewUser, { mayReuseName }: { mayReuseName: boolean }): Promise<UserRecord> {
    const name = checkUserName(request.name)
    const roles = checkRoles(this.#app.node, request.roles ?? [])
    const user = {
      name,
      roles,
      createdAt: this.#app.clock.wall(),
      passwordHash: await hashPassword(request.password),
    }
    const key = userKey(name)
    await this.#replica.update(({ users, removedUsers, policies }) => {
      if (users.has(key) || (removedUsers.has(key) && !mayReuseName)) {
        throw new Fault('user-exists', `The name ${quote(name)} is taken`, { hint: 'Choose another name.' })
      }
      const generation = Number(removedUsers.get(key) ?? 0)
      checkPolicies(policies, name, generation > 0)
      return [['users', key, { ...user, generation }]]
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
    const user = (await this.#replica.latest()).users.get(key)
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
      name,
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

function checkUserName(given: string): string {
  const name = given.trim().normalize('NFKC')
  if (reservedNames.has(userKey(name))) {
    throw new Fault('name-invalid', `The user name ${quote(name)} is reserved`, {
      hint: 'Choose a personal name.',
    })
  }
  if (
    /^[\p{L}\p{N}][\p{L}\p{M}\p{N}._@+-]{0,63}$/u.test(name) &&
    !/\p{Default_Ignorable_Code_Point}/u.test(name)
  )
    return name
  throw new Fault('name-invalid', `Cannot use ${quote(given)} as a user name`, {
    hint: 'Use up to 64 letters, digits or . _ @ + -, starting with a letter or digit.',
  })
}

/** A new user must not inherit the policies of a removed one, or escape one that spells the name differently. */
function checkPolicies(policies: Records['policies'], name: string, isReused: boolean): void {
  for (const [policy, text] of policies) {
    const other = Array.from(text.matchAll(/\bUser::"([^"]*)"/g), ([, id = '']) => id).find(
      (id) => id !== name && userKey(id) === userKey(name),
    )
    const isInherited = isReused && text.includes(quote(name))
    if (other === undefined && !isInherited) continue
    const problem =
      other === undefined
        ? `names the removed user ${quote(name)}`
        : `spells ${quote(name)} as ${quote(other)}`
    throw new Fault('name-invalid', `The policy ${quote(policy)} ${problem}`, {
      hint: 'Change or remove that policy first, or choose another name.',
    })
  }
}

function searchText(user: UserRecord): string {
  const { name, email, userName } = user.profile ?? {}
  return [...namesOf(user), name, email, userName].join('\n').toLowerCase()
}

function wrongCredentials(): Fault {
  return new Fault('credentials-invalid', 'The user name or password is wrong', {
    hint: 'Try again, or ask an administrator to reset the password.',
  })
}
