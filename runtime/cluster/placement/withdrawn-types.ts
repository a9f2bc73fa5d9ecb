// The entity types that a rollback gives up. They share their shards with types that must return to older code, so
// members may own those shards without having them.
import { isOpen } from '../state/member.ts'
import { versionIn } from './hosting.ts'
import type { Member } from '../state/member.ts'

/** Its value is a list of types, separated by spaces. */
export function withdrawnKey(group: number): string {
  return `troupe.withdrawn.${group}`
}

/** The types that the owners of a group's shards must have. @param withdrawn the group's setting */
export function requiredTypes(types: readonly string[], withdrawn: string | undefined): string[] {
  const names = withdrawn?.split(' ') ?? []
  return types.filter((type) => !names.includes(type))
}

/** A rollback has ended when the newer members have left, or else the older ones. */
export function hasRollbackEnded(members: readonly Member[], withdrawn: string): boolean {
  return withdrawn.split(' ').every((type) => {
    const has = ({ hosts }: Member): boolean => versionIn(hosts, type) > 0
    return !members.some(has) || members.filter(isOpen).every(has)
  })
}
