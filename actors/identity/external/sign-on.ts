// Admits the people whom the OpenID provider identifies: their accounts, bearer tokens, logins and logouts.
import { Fault, formatLevels, requireFormatLevel } from 'troupe'
import { accountChanges, accountsOf, attributesOf, findUser, linkedAccount } from '../accounts.ts'
import { bannedFault, isBanned } from '../records.ts'
import { revocations } from '../tokens.ts'
import { acceptance, prefixOf, withPrefix } from './issuers.ts'
import type { AppContext, Caller } from 'troupe'
import type { Change, Records, UserRecord } from '../records.ts'
import type { Replica } from '../store/replica.ts'
import type { Tokens } from '../tokens.ts'
import type { Person } from './claims.ts'
import type { Logout } from './oidc.ts'

export const acceptHint =
  'Run "troupe oidc accept same" if it is the same provider, or else "troupe oidc accept other".'

type Context = AppContext<{ loginMs: number; oidcIssuer: string | undefined }>

export class SignOn {
  readonly #app: Context
  readonly #replica: Replica
  readonly #tokens: Tokens

  constructor(app: Context, replica: Replica, tokens: Tokens) {
    this.#app = app
    this.#replica = replica
    this.#tokens = tokens
  }

  /** The caller of a bearer token, with the roles of that token's own groups. */
  async callerOf(presented: Person): Promise<Caller | undefined> {
    const person = await this.#ofAcceptedIssuer(await this.#replica.cached(), presented)
    if (person === undefined) return undefined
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
  async logIn(presented: Person): Promise<string> {
    const app = this.#app
    const person = await this.#ofAcceptedIssuer(await this.#replica.latest(), presented)
    if (person === undefined)
      throw new Fault('access-denied', 'Cannot log in: identity.oidcIssuer has changed', {
        hint: `Ask an administrator. ${acceptHint}`,
      })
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

  /** The configured issuer, if it has changed and its users are refused. */
  async unacceptedIssuer(): Promise<string | undefined> {
    const issuer = URL.parse(this.#app.config.oidcIssuer ?? '')?.href
    return issuer !== undefined && prefixOf(await this.#replica.cached(), issuer) === undefined
      ? issuer
      : undefined
  }

  /** Rejects with `issuer-conflict` if the issuer has not changed. */
  async acceptIssuer(provider: 'same' | 'other'): Promise<{ accepted: string }> {
    requireFormatLevel(this.#app.node, formatLevels.userIds, 'accept another OpenID provider')
    const issuer = URL.parse(this.#app.config.oidcIssuer ?? '')?.href
    await this.#replica.update((records) => {
      if (issuer !== undefined && prefixOf(records, issuer) === undefined)
        return acceptance(records, issuer, provider, this.#app.clock.wall())
      throw new Fault('issuer-conflict', 'There is no changed identity.oidcIssuer to accept', {
        hint: 'Start this node with the new setting first.',
      })
    })
    return { accepted: String(issuer) }
  }

  /** The person under the subjects of that provider. The first provider is recorded with its first login. */
  async #ofAcceptedIssuer(known: Records, person: Person): Promise<Person | undefined> {
    const { issuer } = person.membership
    const { node, clock } = this.#app
    const isFirst = (records: Records): boolean =>
      records.issuers.size === 0 && prefixOf(records, issuer) === ''
    if (isFirst(known) && person.refusal === undefined && node.formatLevel >= formatLevels.userIds)
      await this.#replica.update((records) =>
        isFirst(records) ? [['issuers', issuer, { prefix: '', acceptedAt: clock.wall() }]] : [],
      )
    const prefix = prefixOf(this.#replica.records, issuer)
    return prefix === undefined ? undefined : withPrefix(person, prefix)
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
