// The records in the identity store, their names and their encrypted form.
import { Fault } from 'troupe'
import { IndexedMap } from './store/indexed-map.ts'
import type { ClusterKey } from './cluster-key.ts'
import type { StoredChange } from './store/page.ts'

export interface UserRecord {
  /** The account's id, which never changes. */
  readonly name: string
  /** The login name of a local account, unless that is its id. */
  readonly login?: string | undefined
  /** Absent in an account of the OpenID provider. */
  readonly passwordHash?: string
  readonly roles: readonly string[]
  readonly createdAt: number
  /** How many users had this name before. Default 0. */
  readonly generation?: number
  readonly totp?: TotpRecord | undefined
  readonly ban?: { readonly reason: string; readonly until?: number | undefined } | undefined
  /** The IDs under which the OpenID provider has presented the user, beginning with `name`. */
  readonly subjects?: readonly string[] | undefined
  /** The subject that the provider never gives to someone else, if it has one besides `sub`. */
  readonly personId?: string | undefined
  readonly membership?: Membership | undefined
  readonly profile?: Profile | undefined
  /** Whether `membership` and `profile` come from a browser login. */
  readonly hasLoggedIn?: boolean
  /** Otherwise, when the bearer token that they come from was issued. */
  readonly describedAt?: number
}

export interface Profile {
  readonly name?: string
  /** Only an address that the provider has verified. */
  readonly email?: string
  readonly userName?: string
  /** Those chosen with `identity.oidcClaims`. */
  readonly claims: Readonly<Record<string, unknown>>
}

/** The claims of an ID token by which the provider can end the login. */
export interface ProviderSession {
  readonly sub: string | undefined
  readonly sid: string | undefined
}

/** What the OpenID provider last said of a user. It has only the groups that a rule named at that time. */
export interface Membership {
  readonly issuer: string
  readonly groups: readonly string[]
}

export interface TotpRecord {
  /** In hexadecimal. */
  readonly secret: string
  /** The time step of the last accepted code. Absent until the user has confirmed the enrolment. */
  readonly step?: number
  /** SHA-256 of each unused recovery code. */
  readonly recoveryHashes: readonly string[]
}

export interface KeyRecord {
  readonly id: string
  readonly purpose: 'token' | 'vault'
  readonly secret: string
  readonly createdAt: number
}

export interface SecretRecord {
  /** Encrypted with the key `keyId`, if there is one. */
  readonly value: string
  readonly keyId?: string
  readonly updatedAt: number
}

export interface TokenRecord {
  readonly id: string
  readonly kind: 'login' | 'api'
  readonly name: string
  /** Set for a tenant's token, whose `roles` hold only there. */
  readonly tenant?: string | undefined
  /** Absent for a service token, and for a tenant's. */
  readonly user?: string | undefined
  /** Absent if the token has all the roles of its user. */
  readonly roles?: readonly string[] | undefined
  readonly createdAt: number
  readonly expiresAt: number
  /** How many service tokens had this name before. Default 0. */
  readonly generation?: number
  /** The signing key. Absent in the tokens of versions before 0.2.0, which have no `kid` or `aud`. */
  readonly keyId?: string
  readonly session?: ProviderSession | undefined
  /** Set for a login through the OpenID provider that began below format level 4. */
  readonly membership?: Membership | undefined
  /** The caller who created a service token. */
  readonly createdBy?: string | undefined
}

export interface IssuerRecord {
  /** Stands before each of its subjects, so that they differ from those of an earlier provider. */
  readonly prefix: string
  readonly acceptedAt: number
}

interface RecordTypes {
  users: UserRecord
  /** By id, the generation of a restored account; `true` is 1. Only an administrator may restore one. Service tokens count as `token:NAME`. */
  removedUsers: number | true
  tokens: TokenRecord
  policies: string
  secrets: SecretRecord
  keys: KeyRecord
  /** The banned users of the OpenID provider who have no record in `users`, by caller ID. */
  oidcBans: Pick<UserRecord, 'name' | 'createdAt' | 'ban'>
  /** The OpenID providers whose users may log in, by URL. */
  issuers: IssuerRecord
}

export type Table = keyof RecordTypes
export type Records = {
  readonly [T in Table]: T extends 'users' | 'tokens'
    ? IndexedMap<RecordTypes[T]>
    : Map<string, RecordTypes[T]>
}
/** Without a value, it deletes the record. */
export type Change = { [T in Table]: readonly [table: T, name: string, value?: RecordTypes[T]] }[Table]

export function emptyRecords(): Records {
  return {
    users: new IndexedMap(accountKeys),
    removedUsers: new Map(),
    tokens: new IndexedMap(tokenKeys),
    policies: new Map(),
    secrets: new Map(),
    keys: new Map(),
    oidcBans: new Map(),
    issuers: new Map(),
  }
}

function accountKeys({ subjects = [], ban, login, membership }: UserRecord): string[] {
  return [
    ...subjects.slice(1),
    ...(ban ? ['ban'] : []),
    ...(login === undefined ? [] : [`login ${userKey(login)}`]),
    ...(membership ? ['issuer', `issuer ${membership.issuer}`] : []),
  ]
}

export function loginNameOf({ name, login }: Pick<UserRecord, 'name' | 'login'>): string {
  return login ?? name
}

function tokenKeys({ user, tenant, name, session, membership }: TokenRecord): string[] {
  if (tenant !== undefined) return [`tenant ${tenant}`]
  if (user === undefined) return ['service', `service ${name}`]
  // Version 0.2.0 did not store the session.
  const sub = session?.sub ?? (membership && user.slice(oidcPrefix.length))
  const keys = Object.entries({ user, sub, sid: session?.sid }).filter(([, value]) => value !== undefined)
  return [...keys.map((pair) => pair.join(' ')), ...(membership ? ['membership'] : [])]
}

export function recordId(key: ClusterKey, table: Table, name: string): string {
  return key.sign('identity record', `${table} ${name}`).mac.slice(0, 22)
}

export function encryptChange(key: ClusterKey, change: Change): StoredChange {
  const [table, name, value] = change
  const id = recordId(key, table, name)
  return [id, value === undefined ? null : key.encrypt(id, JSON.stringify(change))]
}

/** Local names that differ only in case or Unicode form are the same user. */
export function userKey(name: string): string {
  if (name.startsWith(oidcPrefix)) return name
  // Folding must not turn `OIDC:Ada` into the ID of another person.
  return name.trim().normalize('NFKC').toLowerCase().replace(':', ' ')
}

/** Begins the name of each account of the OpenID provider. No local name contains a colon. */
export const oidcPrefix = 'oidc:'

export function isBanned({ ban }: Pick<UserRecord, 'ban'>, nowMs: number): boolean {
  return ban !== undefined && nowMs < (ban.until ?? Infinity)
}

export function bannedFault({ ban, ...user }: Pick<UserRecord, 'name' | 'login' | 'ban'>): Fault {
  return new Fault('user-banned', `${quote(loginNameOf(user))} is banned: ${ban?.reason}`, {
    hint: 'Contact an administrator.',
    details: { status: 403, ...ban },
  })
}

/** Checks the name of a token, policy or secret. */
export function checkName(kind: string, name: string): void {
  if (typeof name === 'string' && /^\P{C}{1,200}$/u.test(name)) return
  throw new Fault('name-invalid', `A ${kind} name must have 1 to 200 printable characters`, {
    hint: 'Choose another name.',
  })
}

/** Quotes a user's text for an error message. */
export function quote(text: string): string {
  return JSON.stringify(text.slice(0, 200))
}
