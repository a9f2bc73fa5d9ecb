// C-VIEW: views are totally ordered, identical on all nodes, and decided by a quorum of the previous view.
import { broken, kept } from './verdict.ts'
import type { Verdict } from './verdict.ts'

/** Listed in each node's installation order. */
export interface ViewInstalled {
  readonly type: 'installed'
  /** The node incarnation. */
  readonly node: string
  readonly view: number
  /** The serialized view, or its digest. */
  readonly content: string
}

/** A view was decided. */
export interface ViewDecided {
  readonly type: 'decided'
  readonly view: number
  readonly voters: readonly string[]
  /** Voters of the previous view that had persisted this one when it was decided. */
  readonly by: readonly string[]
}

export type ViewEvent = ViewInstalled | ViewDecided

/** Guarantee N1. The first decision is trusted, since its predecessor is unknown. */
export function checkView(history: readonly ViewEvent[]): Verdict {
  const contents = new Map<number, ViewInstalled>()
  const latest = new Map<string, number>()
  let installs = 0
  for (const event of history) {
    if (event.type === 'decided') continue
    installs++
    const { node, view, content } = event
    const before = latest.get(node)
    if (before !== undefined && view <= before)
      return broken(`${node} installed view ${view} after ${before}`)
    latest.set(node, view)
    const other = contents.get(view)
    if (other !== undefined && other.content !== content)
      return broken(`view ${view} of ${node} is ${content}, and of ${other.node} it is ${other.content}`)
    contents.set(view, event)
  }
  const reason = decisionProblem(history, contents)
  return reason === undefined ? kept(installs, 'installed views') : broken(reason)
}

function decisionProblem(
  history: readonly ViewEvent[],
  installed: ReadonlyMap<number, ViewInstalled>,
): string | undefined {
  const decisions = history.filter((event) => event.type === 'decided').toSorted((a, b) => a.view - b.view)
  let last: ViewDecided | undefined
  for (const decision of decisions) {
    const reason = last === undefined ? undefined : stepProblem(last, decision)
    if (reason !== undefined) return reason
    last = decision
  }
  const [first] = decisions
  if (first === undefined || last === undefined) return undefined
  const decided = new Set(decisions.map(({ view }) => view))
  const invented = [...installed.values()].find(({ view }) => view >= first.view && !decided.has(view))
  return invented === undefined
    ? undefined
    : `${invented.node} installed view ${invented.view}, which was never decided`
}

function stepProblem(before: ViewDecided, after: ViewDecided): string | undefined {
  if (after.view === before.view) return `view ${after.view} was decided twice`
  if (after.view !== before.view + 1)
    return `view ${after.view} was decided after ${before.view}, and none between`
  const quorum = quorumOf(before.voters)
  const made = before.voters.filter((voter) => after.by.includes(voter))
  if (made.length < quorum)
    return `view ${after.view} was made by ${made.length} voters of view ${before.view}, ${quorum} are a quorum`
  // Two quorums must intersect if their combined size exceeds the union of the voters.
  const all = new Set([...before.voters, ...after.voters])
  if (quorum + quorumOf(after.voters) <= all.size)
    return `quorums of view ${before.view} and ${after.view} need not have a voter in common`
  return undefined
}

function quorumOf(voters: readonly string[]): number {
  return Math.floor(voters.length / 2) + 1
}
