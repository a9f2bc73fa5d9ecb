// Commits a node move with a compare-and-swap in the council, retrying until the outcome is known.
import type { Fault } from '../../../runtime/faults/fault.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { refusalFault } from '../consensus/refusal-fault.ts'
import type { CommandResult } from '../../../runtime/cluster/commands/result.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Command, HomeMark } from '../../../runtime/cluster/commands/command.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'

/** Delay before retrying an unanswered proposal. */
export const commitRetryMs = 100

export interface CommitMoveDeps {
  readonly clock: Clock
  facts(): ClusterFacts
  propose(command: Command): Promise<CommandResult>
  isClosed(): boolean
}

/** `gone`: this node no longer owns the root. `stays`: rejected, and no earlier attempt can still commit. */
export type CommitOutcome =
  | { readonly type: 'gone'; readonly home: Home | undefined }
  | { readonly type: 'stays'; readonly fault: Fault }

/**
 * Never infers the outcome from a timeout. A response arrives after its command is applied locally, so the local
 * replica then shows the owner. An abandoned proposal cannot apply after an answered one, because the council
 * tracks abandoned proposals.
 * @returns undefined if this node shuts down first
 */
export async function commitMove(
  deps: CommitMoveDeps,
  mark: HomeMark,
  to: number,
): Promise<CommitOutcome | undefined> {
  const { clock, facts, propose, isClosed } = deps
  while (!isClosed()) {
    const answer = await propose({ type: 'rehome', homes: [mark], to }).catch(() => undefined)
    const home = facts().home(mark.top)
    if (home?.epoch !== mark.epoch) return { type: 'gone', home }
    if (answer?.type === 'refused') return { type: 'stays', fault: refusalOf(mark, answer) }
    await pause(clock, commitRetryMs)
  }
  return undefined
}

function refusalOf(
  { top: rootPath }: HomeMark,
  { code, why, home }: CommandResult & { readonly type: 'refused' },
): Fault {
  const hint = 'Check "nodes" and "homes".'
  return refusalFault(`Cannot move "${rootPath}"`, code, { why, hint, home })
}
