// Settings that register entity definitions, and the shard eligibility that follows from them.
import { nodeNameMax } from './field-schemas.ts'
import { isOpen, keepsJournal } from './member.ts'
import type { Member } from './member.ts'

const prefix = 'entity.'

/** The setting's key for a definition; undefined for a name that is too long for one. */
export function entityKey(definition: string): string | undefined {
  const key = `${prefix}${definition}`
  return key.length <= nodeNameMax ? key : undefined
}

/** The definition that a setting names; undefined if it is about something else. */
export function entityNameIn(key: string): string | undefined {
  return key.startsWith(prefix) ? key.slice(prefix.length) : undefined
}

/**
 * Eligible shard owners among trusted members that are up: those with all entity definitions; failing that, those
 * with a journal, since entities may be durable; failing that, all.
 */
export function shardOwners(members: Iterable<Member>, settings: Iterable<string>): number[] {
  const open = [...members].filter(isOpen)
  const names = [...settings].flatMap((key) => entityNameIn(key) ?? [])
  const able = open.filter(({ hosts }) =>
    names.every((name) => hosts.some((host) => host.startsWith(`${name}@`))),
  )
  return ([able, open.filter(keepsJournal)].find(({ length }) => length > 0) ?? open).map(
    ({ number }) => number,
  )
}
