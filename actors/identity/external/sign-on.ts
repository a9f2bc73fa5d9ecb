// Admits the people whom the OpenID provider identifies: their accounts, bearer tokens, logins and logouts.
import { Fault } from 'troupe'
import { accountChanges, accountsOf, attributesOf, findUser, linkedAccount } from '../accounts.ts'
import { bannedFault, isBanned } from '../records.ts'
import { revocations } from '../tokens.ts'
import type { AppContext, Caller } from 'troupe'
import type { Change, Records, UserRecord } from '../records.ts'
import type { Replica } from '../store/replica.ts'
import type { Tokens } from '../tokens.ts'
import type { Person } from './claims.ts'
import type { Logout } from './oidc.ts'

export class SignOn {
  readonly #app: AppContext<{ loginMs: number }>
  readonly #replica: Replica
  readonly #tokens: Tokens

  constructor(app: AppContext<{ loginMs: number }>, replica: Replica, tokens: Tokens) {
    this.#app = app
    this.#replica = replica
    this.#tokens = tokens
  }

  /** The caller of a bearer token, with the roles of that token's own groups. */
  async callerOf(person: Person): Promise<Caller | undefined> {
    const user = await this.#record(await this.#replica.cached(), person)
    if (person.refusal !== undefined || this.#banned(person) !== undefined) return undefined
    const claims = { ...user.profile?.claims, ...person.profile?.claims }
    const current = {
      ...user,
      membership: person.membership,
      profile: { ...user.profile, ...person.profile, claims },
    }
    return {
      id: user.name,
      kind: 'user',
      roles: this.#tokens.rolesOf(current) ?? [],
      attributes: { issuer: person.issuer, ...attributesOf(current) },
    }
  }

  /** Returns the login's token. Rejects with `access-denied` or `user-banned`. */
  async logIn(person: Person): Promise<string> {
    const app = this.#app
    const { membership, session, refusal, profile } = person
    const user = await this.#record(await this.#replica.latest(), person)
    const about = {
      issuer: person.issuer,
      name: profile?.name,
      email: profile?.email,
      userName: profile?.userName,
    }
    try {
      if (refusal !== undefined) {
        throw new Fault('access-denied', `Cannot log in: ${refusal}`, {
          hint: 'Ask an administrator to check your groups and identity.oidcRoles.',
        })
      }
      const isStored = this.#replica.records.users.has(user.name)
      const login = {
        user: user.name,
        session,
        lifetimeMs: app.config.loginMs,
        ...(!isStored && { membership }),
      }
      const { id, token } = await this.#tokens.issue(
        { kind: 'login', name: 'login', ...login },
        (records) => {
          if (isStored) findUser(records, user.name)
          const banned = this.#banned(person)
          if (banned !== undefined) throw bannedFault(banned)
        },
      )
      app.audit({
        action: 'login',
        caller: user.name,
        details: { tokenId: id, roles: this.#tokens.rolesOf(user), ...about },
      })
      return token
    } catch (error) {
      const details = { reason: (error as Error).message, ...about }
      app.audit({ action: 'login', caller: 'anonymous', resource: user.name, outcome: 'denied', details })
      throw error
    }
  }

  /** Ends the logins of one session at the provider or, without `sid`, all of a subject's. */
  async logOut({ sub, sid, untilMs }: Logout): Promise<void> {
    const { tokens } = await this.#replica.latest()
    const ended = tokens
      .having(sub === undefined ? `sid ${sid}` : `sub ${sub}`)
      .filter(
        ({ session, createdAt }) =>
          createdAt <= untilMs && (sid === undefined || (session?.sid ?? sid) === sid),
      )
    await this.#replica.update((records) => revocations(records, ended))
    for (const { id, user = '' } of ended)
      this.#app.audit({ action: 'logout', caller: user, details: { tokenId: id, by: 'provider' } })
  }

  #banned(person: Person): UserRecord | undefined {
    return accountsOf(this.#replica.records, person).find((user) => isBanned(user, this.#app.clock.wall()))
  }

  /** Writes only if the account is new or has changed. Someone who is refused gets no account. */
  async #record(known: Records, person: Person): Promise<UserRecord> {
    const { clock } = this.#app
    const link = (records: Records): UserRecord => linkedAccount(records, person, clock.wall())
    const changes = (records: Records): Change[] =>
      person.refusal !== undefined && accountsOf(records, person).length === 0
        ? []
        : accountChanges(records, link(records))
    if (changes(known).length > 0) await this.#replica.update(changes)
    return link(this.#replica.records)
  }
}
