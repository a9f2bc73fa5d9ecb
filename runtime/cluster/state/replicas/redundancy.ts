// The cluster setting that remembers that three nodes with journals have been up together. It outlasts their absence.
import { isOpen } from '../member.ts'
import type { SetSetting } from '../../commands/command.ts'
import type { ClusterFacts } from '../cluster-facts.ts'
import type { Member } from '../member.ts'

export const redundancyKey = 'troupe.redundancy'

/** The voters that a cluster with a floor keeps, and the nodes that it needs to get a floor. */
export const floorVoters = 3

/**
 * `mirrors`: a node uses a mirror whenever another node is up ·
 * `floor`: in addition, writes wait for a second disk, and `floorVoters` seats stay.
 */
export type Redundancy = 'mirrors' | 'floor'

export function redundancyOf(facts: Pick<ClusterFacts, 'setting'>): Redundancy | undefined {
  const value = facts.setting(redundancyKey)
  return value === 'mirrors' || value === 'floor' ? value : undefined
}

export function hasFloor(facts: Pick<ClusterFacts, 'setting'>): boolean {
  return redundancyOf(facts) === 'floor'
}

export function setRedundancy(value: Redundancy): SetSetting {
  return { type: 'set', key: redundancyKey, value }
}

/** The trusted members that are up with a journal. A visitor is never up. */
export function openJournals(facts: ClusterFacts): Member[] {
  return [...facts.members()].filter((one) => isOpen(one) && facts.replicaMember(one.name) !== undefined)
}
