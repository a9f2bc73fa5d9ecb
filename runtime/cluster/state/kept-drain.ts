// An operator's drain belongs to a machine instead of a member, so it applies again whenever that machine rejoins.
import { membersMax } from './member.ts'
import type { Ended } from './decision.ts'
import type { Member } from './member.ts'

/** Drained and retired machines that the council remembers. Beyond that, it forgets the oldest absent one. */
export const keptDrainsMax: number = 2 * membersMax

/** `restart`: the machine's next process ends it · `undo`: only an operator does · `never`: the machine is retired. */
export type DrainEnd = 'restart' | 'undo' | 'never'

export interface KeptDrain {
  readonly peer: string
  readonly node: string
  /** The machine's member when it was drained, or its last one. */
  readonly member: number
  readonly until: DrainEnd
}

interface DrainFacts {
  keptDrainOf(peer: string): KeptDrain | undefined
}

export function isRetired(facts: DrainFacts, { peer }: Pick<Member, 'peer'>): boolean {
  return facts.keptDrainOf(peer)?.until === 'never'
}

/** Such a member has never been up, so it has yet to start the actors that belong on its node. */
export function hasRejoinedDrained(facts: DrainFacts, { peer, number }: Member): boolean {
  return (facts.keptDrainOf(peer)?.member ?? number) !== number
}

/** A node's current member, or else its last one if the council still remembers that. */
export function lastMemberOf(
  facts: { memberByName(name: string): Member | undefined; ended(): readonly Ended[] },
  node: string,
): Pick<Member, 'number' | 'peer'> | undefined {
  return facts.memberByName(node) ?? facts.ended().findLast(({ name }) => name === node)
}
