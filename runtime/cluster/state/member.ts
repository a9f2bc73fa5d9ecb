// A member: one incarnation of a node in the cluster.
import { leaseMsDefault, leaseMsMax } from '../failure/timing.ts'
import type { NodeKind, PeerId } from '../../contracts/transport.ts'

/** Cluster size limit. Each member replicates the log and connects to the peers it talks to. */
export const membersMax = 1_000
/** Addresses of one member. */
export const addressesMax = 32
/** Labels of one member. */
export const labelsMax = 64
/** Definitions that one member says it hosts. */
export const hostsMax = 1_024
/** Mirrors per member. */
export const mirrorsMax = 3

/** `joining` may claim roots but is not a placement target · `up` · `draining` accepts no new roots. */
export type MemberStatus = 'joining' | 'up' | 'draining'

/** A member is an incarnation: a process that starts again joins as another one. */
export interface Member {
  /** Assigned by the council from 1; never reused. */
  readonly number: number
  readonly peer: PeerId
  /** Random for each process. */
  readonly uid: string
  /** Unique among current members and stable across restarts. */
  readonly name: string
  readonly kind: NodeKind
  readonly status: MemberStatus
  /** Multiaddrs under which it is reached. */
  readonly addresses: readonly string[]
  /** Sorted, each once. */
  readonly labels: readonly string[]
  /** Definitions that it can run, as `name@version`; sorted, each once. */
  readonly hosts: readonly string[]
  /** Recent utilization, from 0 to 1. */
  readonly load: number
  /** Reserved for a remote console address; always empty. */
  readonly door: string
  /** Members that replicate its acknowledged records. An ended mirror stays listed until replaced. */
  readonly mirrors: readonly number[]
  /** The view in which `mirrors` was set. */
  readonly mirrorsSince: number
  /** The cluster version that it declared when it joined. */
  readonly supportedLevel: number
}

/**
 * Marks a node without a journal. Every version can read labels, and an unlabelled node is assumed to have a
 * journal.
 */
export const journalless = 'no-journal'

/** Whether it can store durable records, its own or replicated. */
export function keepsJournal({ labels }: Pick<Member, 'labels'>): boolean {
  return !labels.includes(journalless)
}

/**
 * Marks a process that joins for a while, such as an attached scenario. A visitor stays `joining`, so no release gives
 * it shards, replicas, a vote or automatically placed roots.
 */
export const visitorLabel = 'troupe.visitor'

export function isVisitor({ labels }: Pick<Member, 'labels'>): boolean {
  return labels.includes(visitorLabel)
}

/** Whether a spawn or a move that names this member can place a root on it. */
export function acceptsRequestedRoots(member: Pick<Member, 'status' | 'labels'>): boolean {
  return member.status === (isVisitor(member) ? 'joining' : 'up')
}

const leasePrefix = 'lease-ms:'

/** Publishes a lease that is longer than the default. */
export function leaseLabels(leaseMs: number): string[] {
  return leaseMs > leaseMsDefault ? [`${leasePrefix}${leaseMs}`] : []
}

/** The longest that the member may act after a renewal. */
export function leaseMsOf({ labels }: Pick<Member, 'labels'>): number {
  const given = labels.filter((label) => label.startsWith(leasePrefix))
  const lengths = given.map((label) => Number(label.slice(leasePrefix.length)) || 0)
  return Math.min(leaseMsMax, Math.max(leaseMsDefault, ...lengths))
}

/** Message suffix for an unhosted definition on a node without a journal. */
export const journalMissing = ', and nothing durable, because it has no journal'

/** Whether it is eligible for automatic placement, shards and voting. */
export function isTrusted({ kind }: Pick<Member, 'kind'>): boolean {
  return kind === 'initial' || kind === 'trusted'
}

/** Whether it currently accepts automatic placement. */
export function isOpen(member: Pick<Member, 'kind' | 'status'>): boolean {
  return member.status === 'up' && isTrusted(member)
}
