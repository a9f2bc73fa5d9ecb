// Authorizes council proposals. A node may act for its own process; administrative commands require a trusted node.
import { isFence } from '../../../runtime/cluster/state/cluster-version.ts'
import { definitionName } from '../../../runtime/cluster/placement/hosting.ts'
import { decodeCommand } from '../../../runtime/cluster/commands/command-codec.ts'
import { entityKey } from '../../../runtime/cluster/state/entity-setting.ts'
import { isClaimedByUntrusted } from '../../../runtime/cluster/state/home.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { voterIdOf } from './voter-id.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Claim, Command, Join } from '../../../runtime/cluster/commands/command.ts'
import type { NodeKind } from '../../../runtime/contracts/transport.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'

export interface Proposer {
  /** The proposer's voter id. */
  readonly seat: number
  /** The kind in its certificate, if it has presented one. */
  readonly kind: NodeKind | undefined
}

export interface ProposalAuthorizationDeps {
  readonly facts: ClusterFacts
  /** Whether a definition may run on, and be accepted from, untrusted nodes. */
  goesAnywhere(definition: string): boolean
}

/** @returns false if the command is unauthorized or malformed */
export function mayPropose(
  deps: ProposalAuthorizationDeps,
  { seat, kind }: Proposer,
  bytes: Uint8Array,
): boolean {
  const command = decodeCommand(bytes)
  if (command === undefined) return false
  const own = [...deps.facts.members()].find(({ peer }) => voterIdOf(peer) === seat)
  return isAllowed(deps, command, { seat, kind, own })
}

function isAllowed(
  deps: ProposalAuthorizationDeps,
  command: Command,
  { seat, kind, own }: Proposer & { readonly own: Member | undefined },
): boolean {
  const { facts } = deps
  // The state machine rejects former members itself. Unassigned numbers are forbidden: the command could affect a
  // future member.
  const isOwn = (number: number): boolean =>
    number === own?.number || (facts.member(number) === undefined && number <= facts.lastMember)
  const isOperator = own !== undefined && isTrusted(own)
  switch (command.type) {
    case 'join':
      if (isFence(command)) return isOperator
      return voterIdOf(command.peer) === seat && command.kind === kind && !takesOver(deps, command)
    // Only a member can declare itself ready; an operator can cancel a drain.
    case 'up':
      // Roots may have started waiting for this node name since the join.
      if (own !== undefined && takesOver(deps, own)) return false
      return isOwn(command.number) || (isOperator && facts.member(command.number)?.status !== 'joining')
    case 'update':
    case 'mirror':
    case 'stopping':
    case 'leave':
      return isOwn(command.number)
    case 'claim':
      return (
        isOwn(command.member) &&
        (isOperator || command.claims.every((one) => isSafeUntrustedClaim(deps, one)))
      )
    case 'settle':
    case 'shed':
    case 'journal':
    case 'replicas':
    case 'expect-back':
    case 'lease':
    case 'unlease':
      return isOwn(command.member)
    case 'behind':
      return isOperator && isOwn(command.member)
    case 'baselines':
      return isOperator && isOwn(command.owner.member)
    case 'release':
      return command.member === 0 ? isOperator : isOwn(command.member)
    case 'drain':
      return isOperator || isOwn(command.number)
    case 'keep-drain':
    case 'undrain':
      return isOperator || own?.name === command.node
    // Only the leader proposes removals, and it does so locally.
    case 'remove':
      return false
    // This includes the trust roots, whose signature every node verifies.
    case 'set':
      return isOperator
    // An owner may transfer its own roots.
    case 'rehome':
      return (
        isOperator ||
        (own !== undefined && command.homes.every(({ top: rootPath }) => isAt(facts, rootPath, own)))
      )
    case 'place-type':
      return isOperator || (own !== undefined && facts.setting(entityKey(command.name) ?? '') !== undefined)
    case 'finalize':
    case 'shift':
    case 'pin':
    case 'end-hold':
    case 'revoke':
    case 'pardon':
    case 'accept-loss':
    case 'retire':
      return isOperator
  }
}

function isAt(facts: ClusterFacts, rootPath: string, { number }: Member): boolean {
  return facts.home(rootPath)?.member === number
}

/** @returns false if untrusted or unknown */
export function isTrustedKind(kind: NodeKind | undefined): boolean {
  return kind !== undefined && isTrusted({ kind })
}

/**
 * An untrusted node's roots must not fail over unless their definition has `moves: 'anywhere'`. An unmarked claim would
 * let the node choose its root's thread on a trusted node, and on PostgreSQL read the records of any stopped root.
 */
function isSafeUntrustedClaim(
  { goesAnywhere }: ProposalAuthorizationDeps,
  { onLoss, definition, ticket }: Claim,
): boolean {
  return isClaimedByUntrusted({ ticket }) && (onLoss === 'stop' || goesAnywhere(definitionName(definition)))
}

/** Whether an untrusted node would acquire another node's waiting roots by reusing its name. */
function takesOver(
  { facts, goesAnywhere }: ProposalAuthorizationDeps,
  { kind, name, peer }: Pick<Join, 'kind' | 'name' | 'peer'>,
): boolean {
  if (isTrusted({ kind }) || facts.ended().findLast((one) => one.name === name)?.peer === peer) return false
  const waiting = [...facts.homesOf(0)].filter((home) => home.node === name && home.onLoss !== 'rehome')
  return waiting.some(({ definition }) => !goesAnywhere(definitionName(definition)))
}
