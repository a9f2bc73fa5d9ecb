// A named root's home: its member, epoch and loss policy.

/** Named roots of a cluster. Each node knows all of them, at about 500 bytes each beside their specs. */
export const homesMax = 1_000_000
/** Size limit of a root's restart spec. */
export const specBytesMax = 65_536
/** Size limit of all homes in a snapshot: half of the snapshot limit. */
export const homesBytesMax = 134_217_728
/** Path segments of a named root; each prefix costs an index entry. */
export const rootSegmentsMax = 32

/**
 * `rehome` another member takes it over · `wait` it waits for a member of the same node name · `stop` its name becomes free · `follow` an in-sync
 * replica takes it over, and it waits while there is none · `stop-mirrored` as `stop`, but its records are mirrored for the next node of that name.
 */
export type OnLoss = 'rehome' | 'wait' | 'stop' | 'follow' | 'stop-mirrored'
/** The policies that a caller can request; `follow` is derived for durable roots, and `stop-mirrored` for per-node actors. */
export type LossPolicy = Exclude<OnLoss, 'follow' | 'stop-mirrored'>

/** A home without its restart data, as returned in results. */
export interface HomeSite {
  readonly top: string
  readonly member: number
  readonly epoch: number
}

export interface Home extends HomeSite {
  /** The root's path. */
  readonly top: string
  /** 0 while unassigned: its member was lost and no other is eligible yet. */
  readonly member: number
  /** Higher than every epoch given before, for any name. */
  readonly epoch: number
  readonly onLoss: OnLoss
  /** `name@version`. */
  readonly definition: string
  /** Restart data, opaque to the council. */
  readonly spec: Uint8Array
  readonly isSingleton: boolean
  /** False from the loss of its member until the new member sends `settle`. */
  readonly isSettled: boolean
  /** The epoch at which its name was claimed: it stays the same wherever the root moves, and the next one of that name has a higher one. */
  readonly since: number
  /** The claim's idempotency key. */
  readonly ticket: number
  /** Node name of its last member, which a waiting root waits for. */
  readonly node: string
}

/** Random tickets are below this number. An untrusted node adds it to its own. */
export const untrustedTicketBase: number = 2 ** 48

/** Whether an untrusted node chose the root's name. Such a node's claim is refused without this mark. */
export function isClaimedByUntrusted({ ticket }: Pick<Home, 'ticket'>): boolean {
  return ticket >= untrustedTicketBase
}

/** Upper bound on a home's size in a snapshot. */
export function homeBytes({ top: rootPath, definition, node, spec }: Home): number {
  return 64 + rootPath.length + definition.length + node.length + spec.byteLength
}

export function failsOver({ onLoss }: Pick<Home, 'onLoss'>): boolean {
  return onLoss === 'follow' || onLoss === 'rehome'
}

/** Whether the records of the root and of its descendants are mirrored. */
export function isMirrored(home: Pick<Home, 'onLoss'>): boolean {
  return failsOver(home) || home.onLoss === 'stop-mirrored'
}

/** What happens to the actor when its node is lost, apart from its records. */
export function actorOnLoss({ onLoss }: Pick<Home, 'onLoss'>): Exclude<OnLoss, 'stop-mirrored'> {
  return onLoss === 'stop-mirrored' ? 'stop' : onLoss
}
