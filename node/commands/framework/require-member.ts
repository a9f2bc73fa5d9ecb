// Looks up a cluster member by name.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { suggestName } from '../../../runtime/faults/suggest-name.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'

/** Names that a hint shows. */
const shownMax = 10

/** @throws {Fault} `node-unknown` */
export function requireMember(facts: ClusterFacts, name: string, command: string): Member {
  const found = facts.memberByName(name)
  if (found !== undefined) return found
  const names = [...facts.members()].map((member) => member.name)
  const near = suggestName(name, names)
  const shown = names.slice(0, shownMax).join(', ')
  const left = names.length > shownMax ? ` and ${names.length - shownMax} more` : ''
  throw new Fault('node-unknown', `Cannot run "${command}": unknown node "${escapeText(name, 120)}"`, {
    hint:
      near === undefined ? `Use one of: ${shown}${left}.` : `Did you mean "${near}"? Nodes: ${shown}${left}.`,
  })
}
