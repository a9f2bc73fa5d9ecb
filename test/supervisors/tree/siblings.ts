// Four siblings with a compact lifecycle log, for group restart tests.
import { Family } from './fixtures.ts'
import type { Node, SupervisionSpec } from 'troupe'
import type { MemberOptions } from './fixtures.ts'

export const names = ['a', 'b', 'c', 'd']

/** Spawns `p` with a, b, c and d; the options of each by its name. */
export async function spawnSiblings(
  node: Node,
  supervision: Partial<SupervisionSpec>,
  members: Record<string, MemberOptions> = {},
): Promise<Family> {
  const family = new Family()
  const parent = family.member({
    supervision: { intensity: 100, ...supervision },
    starts: (self) => void names.forEach((name) => self.spawn(family.member(members[name]), name)),
  })
  await node.spawn(parent, 'p')
  family.diary.length = 0
  return family
}

/** The log: `-a!` for a failure, `-b` for a stop, `+c` for a start. */
export function newsOf(family: Family): string {
  return family.news().replaceAll('p/', '').replaceAll(' stopped', '').replaceAll(' failed', '!')
}

/** Runs `later` only in the given incarnation, counted from 1. */
export function onLife(number: number, later: () => unknown): () => unknown {
  let lives = 0
  return () => (++lives === number ? later() : undefined)
}
