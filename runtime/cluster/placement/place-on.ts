// Chooses the node for a new root.
import { Fault } from '../../faults/fault.ts'
import { hosting } from './hosting.ts'
import { Spread } from './spread.ts'
import { acceptsRequestedRoots, isTrusted, isVisitor, journalMissing, keepsJournal } from '../state/member.ts'
import type { ClusterFacts } from '../state/cluster-facts.ts'
import type { Member } from '../state/member.ts'
import type { NodeKind } from '../../contracts/transport.ts'

/** Nodes that the fault of an impossible placement names. */
const namedMax = 8

/**
 * `anywhere` the least loaded node · `node` a node by name · `near` the node of another actor · `kind` or `label`
 * the least loaded matching node.
 */
export type ClusterPlacement =
  | 'anywhere'
  | { readonly node: string }
  | { readonly near: string }
  | { readonly kind: NodeKind }
  | { readonly label: string }

/** A member as placement sees it. */
export interface PlaceMember extends Pick<
  Member,
  'number' | 'name' | 'kind' | 'status' | 'labels' | 'hosts' | 'load'
> {
  /** Number of named roots. */
  readonly roots: number
}

export interface ColocatedRoot {
  readonly top: string
  readonly member: number
}

export interface PlaceOnFacts {
  /** The new root's path. */
  readonly path: string
  /** `name@version`. */
  readonly definition: string
  readonly members: readonly PlaceMember[]
  /** Roots whose paths are ancestors or descendants of the new one; member 0 means unassigned. */
  readonly kin: readonly ColocatedRoot[]
  /** The member hosting the `near` actor: 0 if unassigned, undefined if the actor does not exist. */
  readonly near?: number | undefined
}

/** `why` is one human-readable line without a full stop. */
export interface PlacedOn {
  readonly member: number
  readonly why: string
}

/**
 * Places a root. Never silently overrides the request: one that would split colocated roots is rejected.
 * @returns a fault instead of a place: `place-split` `node-unknown` `node-draining` `definition-unhosted`
 * `actor-unknown`
 */
export function placeOn(request: ClusterPlacement, facts: PlaceOnFacts): PlacedOn | Fault {
  const colocated = facts.kin[0]
  // Colocation determines the node, so no candidate search is needed.
  if (request === 'anywhere' && colocated !== undefined) return placeColocated(colocated, facts)
  const candidates = candidatesFor(request, facts)
  if (Fault.is(candidates)) return candidates
  return colocated === undefined
    ? leastLoaded(candidates, facts)
    : placeColocated(colocated, facts, candidates)
}

/** @param candidates omitted if any node is acceptable */
function placeColocated(
  colocated: ColocatedRoot,
  facts: PlaceOnFacts,
  candidates?: Candidates,
): PlacedOn | Fault {
  const apart = facts.kin.find(({ member }) => member !== colocated.member)
  if (apart !== undefined)
    return splitFault(facts, `"${colocated.top}" and "${apart.top}", which are on different nodes`)
  const beside = facts.members.find(({ number }) => number === colocated.member)
  if (beside === undefined) return splitFault(facts, `"${colocated.top}", which is unassigned`)
  const closed = openFault(beside, facts)
  if (closed !== undefined)
    return splitFault(facts, `"${colocated.top}" on "${beside.name}": ${closed.message}`)
  if (candidates?.members.includes(beside) === false)
    return splitFault(facts, `"${colocated.top}" on "${beside.name}", but ${candidates.why}`)
  return { member: beside.number, why: `it shares a path with "${colocated.top}" on "${beside.name}"` }
}

/** Collects placement inputs from the cluster state; see `PlaceOnFacts.near`. */
export function placeOnFacts(
  cluster: ClusterFacts,
  root: { readonly path: string; readonly definition: string; readonly near?: number | undefined },
): PlaceOnFacts {
  const members = [...cluster.members()].map((member) => ({
    number: member.number,
    name: member.name,
    kind: member.kind,
    status: member.status,
    labels: member.labels,
    hosts: member.hosts,
    load: member.load,
    roots: cluster.homeCountOf(member.number),
  }))
  return { ...root, members, kin: cluster.kinOf(root.path) }
}

/** Members that match the request and can accept the root. */
interface Candidates {
  readonly members: readonly PlaceMember[]
  readonly why: string
}

function candidatesFor(request: ClusterPlacement, facts: PlaceOnFacts): Candidates | Fault {
  const permanent = facts.members.filter((member) => !isVisitor(member))
  if (request === 'anywhere')
    return open(permanent.filter(isTrusted), 'any node of the cluster was requested', facts)
  if ('kind' in request) {
    const members = permanent.filter(({ kind }) => kind === request.kind)
    return open(members, `a node of kind "${request.kind}" was requested`, facts)
  }
  if ('label' in request) {
    const members = permanent.filter(({ labels }) => labels.includes(request.label))
    return open(members, `a node with the label "${request.label}" was requested`, facts)
  }
  if ('node' in request) {
    const members = facts.members.filter(({ name }) => name === request.node)
    return open(members, `"${request.node}" was requested`, facts)
  }
  return near(request.near, facts)
}

function near(path: string, facts: PlaceOnFacts): Candidates | Fault {
  const member = facts.members.find(({ number }) => number === facts.near)
  if (member !== undefined)
    return open([member], `"${path}" runs on "${member.name}", and placement near it was requested`, facts)
  const how = facts.near === undefined ? 'no such actor' : 'its node was lost and it is unassigned'
  return new Fault('actor-unknown', `Cannot place "${facts.path}" near "${path}": ${how}`, {
    hint: 'Spawn that actor first, wait for its recovery, or choose another placement.',
  })
}

/** The eligible members, or a fault if there are none. */
function open(members: readonly PlaceMember[], why: string, facts: PlaceOnFacts): Candidates | Fault {
  const able = members.filter((member) => openFault(member, facts) === undefined)
  if (able.length > 0) return { members: able, why }
  // A member that is up gives the more useful fault.
  const first = members.find(({ status }) => status === 'up') ?? members[0]
  const fault = first === undefined ? undefined : openFault(first, facts)
  return fault ?? nodeUnknown(why, facts)
}

function openFault(member: PlaceMember, { path, definition }: PlaceOnFacts): Fault | undefined {
  const { name, number, status, hosts } = member
  if (!acceptsRequestedRoots(member))
    return new Fault('node-draining', `Cannot place "${path}" on "${name}": it is ${status}, not up`, {
      hint: 'Place it on another node, or wait until that one is up.',
      details: { node: name, member: number, status },
    })
  if (hosting(hosts, definition) !== 'none') return undefined
  return new Fault(
    'definition-unhosted',
    `Cannot place "${path}" on "${name}": it does not host ${definition}${keepsJournal(member) ? '' : journalMissing}`,
    {
      hint: "Name the definition's module in that node's option `load`, or place the actor on a node that has it.",
      details: { node: name, member: number, definition },
    },
  )
}

function leastLoaded({ members, why }: Candidates, { definition }: PlaceOnFacts): PlacedOn {
  const spread = new Spread(members)
  // There is at least one, and each of them hosts it.
  const number = spread.assign([definition]) as number
  const found = members.find((member) => member.number === number) as PlaceMember
  if (members.length === 1) return { member: number, why }
  const { name, roots, load } = found
  const room = `${roots} root${roots === 1 ? '' : 's'}, ${Math.round(load * 100)} % busy`
  return { member: number, why: `"${name}" is the least loaded of ${members.length}: ${room}; ${why}` }
}

function splitFault({ path, kin: colocated }: PlaceOnFacts, how: string): Fault {
  return new Fault('place-split', `Cannot place "${path}": it shares a path, and so a node, with ${how}`, {
    hint: 'Place it beside one of those roots with place: { near: ref }, or use a path that is not nested with theirs.',
    details: {
      kin: colocated.slice(0, namedMax).map(({ top: rootPath, member }) => ({ path: rootPath, member })),
    },
  })
}

function nodeUnknown(why: string, { path, members }: PlaceOnFacts): Fault {
  const names = members.slice(0, namedMax).map(({ name }) => `"${name}"`)
  const more = members.length > namedMax ? ` and ${members.length - namedMax} more` : ''
  const known = names.length === 0 ? 'the cluster has no members' : `there are ${names.join(', ')}${more}`
  return new Fault('node-unknown', `Cannot place "${path}": ${why}, but there is none; ${known}`, {
    hint: "Use the name, kind or label of a member; the console's `nodes` lists them.",
  })
}
