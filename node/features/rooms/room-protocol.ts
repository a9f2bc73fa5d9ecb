// What a room and the nodes that hold its sockets send each other. docs/internals/rooms.md explains the protocol.
import type { Viewer } from '../../../runtime/definitions/actor.ts'
import type { CarriedTransient } from '../../../runtime/durable/room-context.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Compactness } from '../live-views/view-round.ts'

/** How often a thread with rooms contacts each node that holds their sockets. */
export const beatMs = 1_000
/** How often an entity with online connections is activated to look for sockets that were lost together with its node. */
export const rollCallMs = 300_000

/** `PATH EPOCH`: the path of a node's edge actor, and a random text that tells its processes apart. */
export type EdgeId = string
/** `PATH EPOCH NUMBER`: one edge's use of one room. A link that has lost output is replaced by another. */
export type LinkId = string

export function edgeOf(link: LinkId): EdgeId {
  return link.slice(0, link.lastIndexOf(' '))
}

export interface Applicant {
  readonly id: string
  readonly caller: string
  readonly roles?: readonly string[]
  readonly attributes?: Readonly<Record<string, unknown>>
  /** An endpoint has named the caller, so a user of the same name is somebody else. */
  readonly hasOwnLogin?: boolean
  readonly secret?: string | undefined
  readonly data: unknown
  /** It speaks another protocol, and gets text and bytes as they are. */
  readonly isRaw: boolean
}

export interface WatchRequest {
  readonly watch: number
  readonly viewer: Viewer
  /** A room that does not know `leaves` takes it for true. */
  readonly isCompact: Compactness
}

/** `socket` tells apart the successive sockets of one connection, and is unique within a link. */
export type LinkRequest =
  | ({ readonly type: 'join'; readonly socket: number } & Applicant)
  | { readonly type: 'leave'; readonly socket: number; readonly id: string; readonly reason: 'left' | 'lost' }
  | {
      readonly type: 'frame'
      readonly socket: number
      readonly id: string
      readonly name: string
      readonly payload: unknown
    }
  | { readonly type: 'data'; readonly socket: number; readonly id: string; readonly data: unknown }
  | { readonly type: 'watch'; readonly watches: readonly WatchRequest[] }
  | { readonly type: 'unwatch'; readonly watch: number }
  /** Answered by the output `synced`, which follows all earlier outputs, and with `withViews` also the pending patches. */
  | { readonly type: 'sync'; readonly token: number; readonly withViews?: true }
  /** All of the link's sockets and watches are lost. */
  | { readonly type: 'gone' }

export type RoomRequest = (
  | (LinkRequest & { readonly link: LinkId })
  | { readonly type: 'handover'; readonly seq: number; readonly transient: CarriedTransient }
  /** Refused unless the caller has a seat. */
  | { readonly type: 'seat'; readonly caller: string }
  /** From the room's own code outside a handler. */
  | { readonly type: 'close'; readonly id: string; readonly code: number; readonly reason: string }
) & {
  /** It changes nothing that is stored, and need not wait for a running handler. */
  readonly isUrgent?: boolean
}

/** `seq` is the room's last record. Equal numbers show that no session lies between an `end` and a `start`. */
export type RoomOutput =
  | { readonly type: 'start'; readonly seq: number; readonly sockets: readonly number[] }
  | { readonly type: 'end'; readonly seq: number; readonly how: 'passivated' | 'stopped' | 'failed' }
  | { readonly type: 'joined' | 'replaced'; readonly socket: number }
  | { readonly type: 'refused'; readonly socket: number; readonly fault: Fault }
  | { readonly type: 'message'; readonly sockets: readonly number[]; readonly data: string | Uint8Array }
  | { readonly type: 'close'; readonly socket: number; readonly code: number; readonly reason: string }
  | {
      readonly type: 'patches'
      readonly patches: readonly (readonly [watch: number, members: string | Fault])[]
    }
  /** `viewVersion` confirms `withViews`. */
  | { readonly type: 'synced'; readonly token: number; readonly viewVersion?: number }

/** An output with its place in a session, which lasts while the room runs in one thread. Numbers begin at 0. */
export type Parcel = readonly [
  path: string,
  link: LinkId,
  session: string,
  number: number,
  output: RoomOutput,
]

/** What one thread's rooms have for one edge. A heartbeat is a batch too, so that a lost last batch is noticed. */
export interface Batch {
  readonly channel: string
  readonly number: number
  readonly parcels: readonly Parcel[]
}

/** A recovering room asks an edge for the attributes of a link's callers. */
export interface AttributesRequest {
  readonly path: string
  readonly link: LinkId
}

export type AttributesBySocket = ReadonlyMap<number, Applicant['attributes']>
