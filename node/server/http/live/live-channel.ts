// One open operation of a socket, as the live gateway sees it.
import type { Watch } from '../../../features/live-views/live-hub.ts'
import type { Compactness } from '../../../features/live-views/view-round.ts'
import type { Recheck } from '../login/authenticator.ts'
import type { Seat, SeatChannel } from '../rooms/seat.ts'
import type { Subject } from './delivery-guard.ts'
import type { SocketSeats } from './seat-guard.ts'

/** Something that lasts as long as an operation. */
export interface Part {
  end(): void
}

export interface LiveChannel extends SeatChannel {
  readonly isCompact: Compactness
  readonly seats: SocketSeats
  /** Whether the client has moved to another socket. */
  hasMoved(): boolean
  /** The client's `send` frames for this operation go to the seat. */
  seated(seat: Seat): void
  /** Sends a frame of `ViewRound.frame`. If the client is behind, it returns false and calls `drained` later. */
  offer(members: string, drained: () => void): boolean
  /** Sends records as the client acknowledges them. */
  stream(records: AsyncIterable<unknown>): Promise<void>
  /** Makes the client connect to its next node, if this one has no contact with its cluster. */
  leaveIfCutOff(): void
  /** Repeats the check periodically, and ends the operation if it throws. */
  recheck(check: Recheck): void
  /** Like `recheck`, for an operation that delivers one entity's data. */
  follow(subject: Subject): void
  /** After `follow`: resolves if the client may get what has been read so far. Otherwise the operation ends. */
  confirmed(): Promise<void>
  /** Ends the part with the operation, before those that were added earlier. */
  atEnd(part: Part): void
  /** Lets the client ask for a marker behind the writes so far. */
  markable(catchUp: Watch['catchUp']): void
  onUpdate(listener: (value: unknown) => void): void
}
