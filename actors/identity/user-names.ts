// Decides which names and ids a local account may get.
import { Fault } from 'troupe'
import { accountOf } from './accounts.ts'
import { loginNameOf, oidcPrefix, quote, userKey } from './records.ts'
import type { Change, Records, UserRecord } from './records.ts'

/** `opaque` gives each new account a random id. With `names`, its id is its first login name. */
export type IdKind = 'opaque' | 'names'

/** The IDs of built-in callers. */
const reservedNames = ['admin', 'system', 'anonymous']
const opaqueId = /^u-[\da-f]{24}$/

/** @returns the name as it is stored @throws {Fault} `name-invalid` */
export function checkUserName(given: string, { mayBeId = false } = {}): string {
  const name = given.trim().normalize('NFKC')
  if (reservedNames.includes(userKey(name)) || (!mayBeId && opaqueId.test(userKey(name))))
    throw reserved(name)
  if (
    /^[\p{L}\p{N}][\p{L}\p{M}\p{N}._@+-]{0,63}$/u.test(name) &&
    !/\p{Default_Ignorable_Code_Point}/u.test(name)
  )
    return name
  throw new Fault('name-invalid', `Cannot use ${quote(given)} as a user name`, {
    hint: 'Use up to 64 letters, digits or . _ @ + -, starting with a letter or digit.',
  })
}

function reserved(name: string): Fault {
  return new Fault('name-invalid', `The user name ${quote(name)} is reserved`, {
    hint: 'Choose a personal name.',
  })
}

export function nameTaken(name: string, hint: string = 'Choose another name.'): Fault {
  return new Fault('user-exists', `The name ${quote(name)} is taken`, { hint })
}

/** Throws unless the name is free for the account with this id. */
export type NameCheck = (records: Records, name: string, id: string) => void

/** Of each account's login name. Records are never changed in place. */
const skeletons = new WeakMap<UserRecord, readonly string[]>()

/** Names that look alike have a skeleton in common; see Unicode's report 39 on confusable characters. */
export async function loadNameCheck(kind: IdKind): Promise<NameCheck> {
  const { default: unhomoglyph } = await import('unhomoglyph')
  // Names ignore case, and a capital I looks like another letter than a small i does.
  const skeletonsOf = (name: string): string[] =>
    [name, name.toLowerCase()].map((text) =>
      unhomoglyph(text.normalize('NFD')).normalize('NFD').toLowerCase(),
    )
  return (records, name, id) => {
    const own = skeletonsOf(name)
    const looksLike = (others: readonly string[]): boolean => others.some((one) => own.includes(one))
    if ((accountOf(records, name)?.name ?? id) !== id) throw nameTaken(name)
    // Where names are ids, an app may still have the removed user's data under this name.
    if (kind === 'names' && records.removedUsers.has(userKey(name)) && userKey(name) !== userKey(id))
      throw nameTaken(name)
    if (looksLike(reservedNames.flatMap(skeletonsOf))) throw reserved(name)
    for (const user of records.users.values()) {
      if (user.name === id || user.name.startsWith(oidcPrefix)) continue
      const others = skeletons.get(user) ?? skeletonsOf(loginNameOf(user))
      skeletons.set(user, others)
      if (looksLike(others))
        throw nameTaken(name, 'It looks like the name of another user. Choose another name.')
    }
  }
}

const namedUser = /\bUser::"([^"]*)"/g

/** A new user must not inherit the policies of a removed one, or escape one that spells the name differently. */
export function checkPolicies(policies: Records['policies'], name: string, isReused: boolean): void {
  for (const [policy, text] of policies) {
    const other = Array.from(text.matchAll(namedUser), ([, id = '']) => id).find(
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

/** A policy may name a user by the login name. */
export function withUserIds(records: Records, policy: string): string {
  return policy.replaceAll(namedUser, (whole, name: string) => {
    const user = accountOf(records, name)
    return user?.login === name ? `User::${JSON.stringify(user.name)}` : whole
  })
}

/** Before an account gives up its login name: the policies stay with the account, and do not pass to the name's next user. */
export function policiesById({ policies }: Records, { name: id, login }: UserRecord): Change[] {
  return [...policies].flatMap(([policy, text]): Change[] => {
    const next = text.replaceAll(namedUser, (whole, name) =>
      name === login ? `User::${JSON.stringify(id)}` : whole,
    )
    return next === text ? [] : [['policies', policy, next]]
  })
}
