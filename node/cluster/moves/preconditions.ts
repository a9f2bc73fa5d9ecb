// Preconditions of a node move that the source can check without contacting the target.
import { checkDowngrade, lowerVersions } from './downgrade-check.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hosting, versionIn, definitionName } from '../../../runtime/cluster/placement/hosting.ts'
import {
  acceptsRequestedRoots,
  isTrusted,
  journalMissing,
  keepsJournal,
} from '../../../runtime/cluster/state/member.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { PreflightReport } from '../../hosting/root-moves/preflight.ts'

export interface NodeMoveInput {
  readonly path: string
  readonly isEntity: boolean
  readonly isPerNode?: boolean
  /** Undefined if this node is not a member. */
  readonly own: Member | undefined
  readonly target: Member
  readonly survey: PreflightReport
  readonly loaded: Definitions
  /** Whether journal transfer is available. */
  readonly hasJournalTransfer: boolean
  /** Whether only trusted nodes may use the root's records. */
  readonly hasRestrictedRecords?: boolean
}

/** @returns undefined if the move may proceed */
export function checkNodeMove(facts: NodeMoveInput): Fault | undefined {
  const { path, isEntity, own, target, survey, hasJournalTransfer } = facts
  if (facts.isPerNode === true)
    return new Fault('move-refused', `Cannot move "${path}" to another node: it is a per-node actor`, {
      hint: 'Leave it on this node; every node has its own.',
      details: { isPerNode: true },
    })
  if (survey.flaw !== null) return Fault.from(survey.flaw)
  if (isEntity)
    return refused(
      path,
      'it is an entity, and lives where its shard is',
      'Drain the node to move its shards.',
    )
  if (own === undefined)
    return refused(path, 'this node is not a cluster member', 'Wait until "nodes" says that it is up.')
  const untrusted = [own, target].find((member) => !isTrusted(member))
  if (untrusted !== undefined && !survey.goesAnywhere)
    return refused(
      path,
      `"${untrusted.name}" is of the kind "${untrusted.kind}", and some of the actors are restricted to trusted nodes`,
      "Move between initial and trusted nodes, or set moves: 'anywhere' in the definitions.",
    )
  const [durable] = survey.durable
  if (durable !== undefined && !hasJournalTransfer)
    return refused(path, `"${durable}" is durable, and its journal is here`, 'Leave it on this node.')
  if (durable !== undefined && facts.hasRestrictedRecords === true && !isTrusted(target))
    return refused(
      path,
      `"${durable}" is durable, and an untrusted node started its root`,
      'Leave it on a trusted node, or spawn the root from one.',
    )
  return checkTarget(facts)
}

function checkTarget({ path, target, survey, loaded }: NodeMoveInput): Fault | undefined {
  const { name, status, hosts } = target
  if (!acceptsRequestedRoots(target))
    return new Fault('node-draining', `Cannot move "${path}" to "${name}": it is ${status}, not up`, {
      hint: 'Move it to another node, or wait until that one is up.',
    })
  const isMissing = (one: string): boolean =>
    hosting(hosts, one) === 'none' && versionIn(hosts, definitionName(one)) === 0
  const missing = survey.definitions.find(isMissing)
  if (missing === undefined)
    return checkDowngrade(
      `Cannot move "${path}" to "${name}"`,
      lowerVersions(survey.definitions, hosts),
      loaded,
    )
  const why = `it does not host ${missing}${keepsJournal(target) ? '' : journalMissing}`
  return new Fault('definition-unhosted', `Cannot move "${path}" to "${name}": ${why}`, {
    hint: 'Load the same version there, or a newer one with an upgrade.',
    details: { definition: missing },
  })
}

function refused(path: string, why: string, hint: string): Fault {
  return new Fault('move-refused', `Cannot move "${path}" to another node: ${why}`, { hint })
}
