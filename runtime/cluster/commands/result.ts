// Results of cluster commands. A rejected command changes nothing.
import type { HomeSite, Home } from '../state/home.ts'

/**
 * Rejection codes; their order defines the encoding. `member-unknown` no such member · `member-revoked` its keys
 * are revoked · `member-ended` the joining process was already removed · `member-draining` it accepts no new roots
 * · `member-outdated` it does not support the cluster version · `name-taken` another member has the name ·
 * `home-stale` the root has another epoch or is gone · `place-split` colocated roots would be split ·
 * `journal-foreign` a new node's entity records would conflict with the cluster's.
 */
export const refusalCodes = [
  'member-unknown',
  'member-revoked',
  'member-ended',
  'member-draining',
  'name-taken',
  'cluster-full',
  'homes-full',
  'home-stale',
  'place-split',
  'lease-taken',
  'leases-full',
  'settings-full',
  'revocations-full',
  'command-malformed',
  'member-outdated',
  'journal-foreign',
] as const

export type RefusalCode = (typeof refusalCodes)[number]

export interface Refusal {
  readonly type: 'refused'
  readonly code: RefusalCode
  /** Human-readable reason without a full stop. */
  readonly why: string
  /** The conflicting home; for `home-stale`, the current one, if any. */
  readonly home?: HomeSite
}

export interface Claimed {
  readonly type: 'claimed'
  readonly epoch: number
}

/** The name is already claimed. */
export interface Taken {
  readonly type: 'taken'
  readonly home: HomeSite
}

export type ClaimResult = Claimed | Taken | Refusal

export interface Joined {
  readonly type: 'joined'
  readonly number: number
  readonly view: number
}

/** In the order of the claims. */
export interface Claims {
  readonly type: 'claims'
  readonly results: readonly ClaimResult[]
}

/** How many homes, shards or leases were affected; the others did not match. */
export interface Counted {
  readonly type: 'counted'
  readonly count: number
}

/** In the order of the homes. */
export interface Rehomed {
  readonly type: 'rehomed'
  readonly epochs: readonly number[]
}

export interface Leased {
  readonly type: 'leased'
  readonly epoch: number
}

export interface Done {
  readonly type: 'done'
  readonly view: number
}

export type CommandResult = Joined | Claims | Counted | Rehomed | Leased | Done | Refusal

export function refused(code: RefusalCode, why: string, home?: Home): Refusal {
  return { type: 'refused', code, why, ...(home === undefined ? {} : { home: siteOf(home) }) }
}

export function memberUnknown(number: number): Refusal {
  return refused('member-unknown', `no member has the number ${number}`)
}

/** Strips the restart data from a home. */
export function siteOf({ top: rootPath, member, epoch }: Home): HomeSite {
  return { top: rootPath, member, epoch }
}
