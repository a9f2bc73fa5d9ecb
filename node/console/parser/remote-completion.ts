// Tab completion for node names and for actors on other nodes.
import { paths } from '../../commands/framework/dispatch/paths.ts'
import { runOnMember } from '../../commands/framework/dispatch/command-client.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { Node } from '../../node.ts'

/** Maximum suggestions per source. */
const offersMax = 50
/** Maximum cluster roots scanned. */
const homesLookedMax = 20_000
/** Maximum nodes queried. Larger clusters complete only named roots. */
const askedMax = 16
/** How long Tab waits for other nodes, in milliseconds. */
const offerMsMax = 200

/** Matching node names, plus "all". */
export function nodeNames({ cluster }: Node, word: string): string[] {
  if (cluster === undefined) return []
  const found = [...cluster.facts.members()].map(({ name }) => name).filter((name) => name.startsWith(word))
  return [...found.slice(0, offersMax), 'all']
}

/** Never throws. */
export async function remotePaths(node: Node, word: string): Promise<string[]> {
  const { cluster } = node
  if (cluster === undefined) return []
  const named: string[] = []
  let looked = 0
  for (const { top: rootPath } of cluster.facts.homes()) {
    if (rootPath.startsWith(word)) named.push(rootPath)
    if (++looked >= homesLookedMax || named.length >= offersMax) break
  }
  const asked = membersFor(node, word)
  const answers = await Promise.all(asked.map((member) => pathsIn(node, member, word)))
  return [...named, ...answers.flat()]
}

/** The nodes to query: the host of the enclosing root, or all of them in a small cluster. */
function membersFor({ cluster }: Node, word: string): Member[] {
  if (cluster === undefined) return []
  const { facts, member: own } = cluster
  const home = facts.under(word.slice(0, Math.max(0, word.lastIndexOf('/'))))
  const members = home === undefined ? [...facts.members()] : [facts.member(home.member)]
  const others = members.filter((member) => member !== undefined && member.number !== own)
  return others.length > askedMax ? [] : others.filter((member) => member !== undefined)
}

async function pathsIn(node: Node, { number }: Member, word: string): Promise<string[]> {
  const input = { start: word, limit: offersMax }
  try {
    const answer = await runOnMember(node, number, { name: paths.name, input, ms: offerMsMax })
    return Array.isArray(answer) ? answer.filter((path) => typeof path === 'string') : []
  } catch {
    // Completion ignores nodes that refuse or are unreachable.
    return []
  }
}
