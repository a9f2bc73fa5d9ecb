// Finds and writes accounts, and links what the OpenID provider says of a person to one.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from 'troupe'
import { isBanned, loginNameOf, oidcPrefix, quote, userKey } from './records.ts'
import type { Person } from './external/claims.ts'
import type { Change, Records, TokenRecord, UserRecord } from './records.ts'

/** The account that has this id, login name or linked subject. No name equals another account's id. */
export function accountOf(records: Records, name: string): UserRecord | undefined {
  const stored = records.users.get(userKey(name))
  if (stored !== undefined) return stored
  if (!name.startsWith(oidcPrefix)) return records.users.having(`login ${userKey(name)}`)[0]
  return records.users.having(name)[0] ?? impliedAccount(records, name)
}

/** Throws `user-unknown`. */
export function findUser(records: Records, name: string): UserRecord {
  const user = accountOf(records, name)
  if (user !== undefined) return user
  throw new Fault('user-unknown', `There is no user ${quote(name)}`, { hint: 'Use a name from "user list".' })
}

/** The accounts that have no record of their own yet. */
export function impliedAccounts(records: Records): UserRecord[] {
  const names = new Set([
    ...records.oidcBans.keys(),
    ...records.tokens.having('membership').flatMap(({ user }) => user ?? []),
  ])
  return [...names].map((name) => findUser(records, name)).filter(({ name }) => !records.users.has(name))
}

function impliedAccount({ oidcBans, tokens }: Records, name: string): UserRecord | undefined {
  const [banned, login] = [oidcBans.get(name), tokens.having(`user ${name}`)[0]]
  const createdAt = (login ?? banned)?.createdAt
  if (createdAt === undefined) return undefined
  return {
    name,
    roles: [],
    createdAt,
    ban: banned?.ban,
    membership: login?.membership,
    hasLoggedIn: login !== undefined,
  }
}

export function namesOf({ name, subjects }: UserRecord): readonly string[] {
  return subjects ?? [name]
}

/** Oldest first. */
export function tokensOf({ tokens }: Records, user: UserRecord): TokenRecord[] {
  return namesOf(user)
    .flatMap((name) => tokens.having(`user ${name}`))
    .toSorted((a, b) => a.createdAt - b.createdAt)
}

/** What `caller.attributes` shows of an account. */
export function attributesOf(user: UserRecord): Record<string, unknown> {
  const { generation = 0, subjects, profile } = user
  const isLocal = !user.name.startsWith(oidcPrefix)
  return {
    generation,
    ...(isLocal && { name: loginNameOf(user) }),
    ...(subjects && { subjects }),
    ...profile,
  }
}

/** The changes that store an account. There are none if it is stored as it is. */
export function accountChanges(records: Records, user: UserRecord): Change[] {
  const { name } = user
  if (isSameJson(records.users.get(userKey(name)), user)) return []
  const bans = namesOf(user).filter((one) => records.oidcBans.has(one))
  return [['users', userKey(name), user], ...bans.map((one): Change => ['oidcBans', one])]
}

/** The accounts under the person's subjects. A login name that has passed to someone else does not count. */
export function accountsOf(records: Records, { subjects, personId }: Person): UserRecord[] {
  return subjects
    .flatMap((subject) => accountOf(records, subject) ?? [])
    .filter((user) => personId === undefined || (user.personId ?? personId) === personId)
}

/** The person's account, new or brought up to date. */
export function linkedAccount(records: Records, person: Person, nowMs: number): UserRecord {
  const known = accountsOf(records, person)
  const stored = known.find(({ name }) => records.users.has(name))
  const blank = { name: person.id, roles: [], createdAt: nowMs }
  const free = person.subjects.filter(
    (one) => !records.users.has(one) && records.users.having(one).length === 0,
  )
  const generation = Math.max(0, ...free.map((one) => Number(records.removedUsers.get(one) ?? 0)))
  const user: UserRecord = stored ?? { ...(known[0] ?? { ...blank, name: free[0] ?? person.id }), generation }
  const [longest] = [user, ...known.filter(({ name }) => free.includes(name))]
    .filter((one) => isBanned(one, nowMs))
    .toSorted((a, b) => (b.ban?.until ?? Number.MAX_VALUE) - (a.ban?.until ?? Number.MAX_VALUE))
  return {
    ...described(user, person),
    subjects: [...new Set([...namesOf(user), ...free])],
    personId: person.personId ?? user.personId,
    ban: (longest ?? user).ban,
  }
}

/** A bearer token may be old or have few claims, so it never overrides a login or a newer token. */
function described(user: UserRecord, { membership, profile, issuedAt, session }: Person): UserRecord {
  if (session !== undefined) return { ...user, membership, profile, hasLoggedIn: true }
  const isNewer = user.hasLoggedIn !== true && issuedAt > (user.describedAt ?? -1)
  if (!isNewer || isSameJson([user.membership, user.profile], [membership, profile])) return user
  return { ...user, membership, profile, describedAt: issuedAt }
}

/** Stored records have no undefined fields. */
function isSameJson(one: unknown, other: unknown): boolean {
  const [a, b] = [JSON.stringify([one]), JSON.stringify([other])]
  return a === b || isDeepStrictEqual(JSON.parse(a), JSON.parse(b))
}
