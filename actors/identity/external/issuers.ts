// Remembers which OpenID providers have issued the accounts, since two providers may give one subject to two people.
import { hash } from 'node:crypto'
import { oidcPrefix } from '../records.ts'
import type { Change, Records } from '../records.ts'
import type { Person } from './claims.ts'

/** What stands before the subjects of this provider. Undefined until an administrator has accepted a changed one. */
export function prefixOf({ issuers, users }: Records, issuer: string): string | undefined {
  if (issuers.size > 0) return issuers.get(issuer)?.prefix
  // Before format level 11, only the accounts name their provider.
  return !users.hasAny('issuer') || users.hasAny(`issuer ${issuer}`) ? '' : undefined
}

export function withPrefix(person: Person, prefix: string): Person {
  const prefixed = (id: string): string => oidcPrefix + prefix + id.slice(oidcPrefix.length)
  const { id, personId, subjects } = person
  return {
    ...person,
    id: prefixed(id),
    personId: personId && prefixed(personId),
    subjects: subjects.map(prefixed),
  }
}

export function acceptance(
  records: Records,
  issuer: string,
  provider: 'same' | 'other',
  nowMs: number,
): Change[] {
  const [last] = [...records.issuers.values()].toSorted((a, b) => b.acceptedAt - a.acceptedAt)
  const prefix = provider === 'same' ? (last?.prefix ?? '') : `${hash('sha256', issuer).slice(0, 12)}:`
  const unrecorded = last === undefined ? records.users.having('issuer') : []
  const earlier = new Set(unrecorded.flatMap(({ membership }) => membership?.issuer ?? []))
  return [
    ...Array.from(earlier, (one): Change => ['issuers', one, { prefix: '', acceptedAt: 0 }]),
    ['issuers', issuer, { prefix, acceptedAt: nowMs }],
  ]
}
