// A room's stored connections. Each is a durable timer, so it commits, is undone and moves with the message that changes it.
//
// The timer of an online connection is never due. Any other delivers `disconnected`, and thereby deletes the connection:
// at the end of the grace period for `lost`, and at once for `left` and `closed`.
//
// A seat may be offline when the room closes it. A further timer keeps the code for one grace period, for its return.
import { connectionsTimer } from '../../../runtime/protocol/room-messages.ts'
import { durableDelayMsMax, timerOf } from '../../../runtime/durable/timers/durable-timer.ts'
import { rollCallMs } from './room-protocol.ts'
import { internalKindOf, reservedKindOf } from '../../../runtime/durable/timers/internal-kinds.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Disconnection } from '../../../runtime/definitions/connections.ts'
import type { TimerChange } from '../../../runtime/contracts/commit.ts'
import type { DurableTimer } from '../../../runtime/durable/delivery-state.ts'
import type { DurableContext } from '../../../runtime/durable/durable-context.ts'
import type { Applicant, LinkId } from './room-protocol.ts'

/** How long a lost client may take to return to an entity. */
export const connectionGraceMsDefault = 20_000

/** The stored payload of a connection's timer. */
export interface Member extends Applicant {
  readonly link: LinkId
  readonly socket: number
  readonly status: 'online' | Disconnection['reason']
  /** Its caller has attributes, which are not stored. A record without this field may have the attributes themselves. */
  readonly hasAttributes?: true
}

export interface Closure {
  readonly code: number
  readonly reason: string
}

const closurePrefix = keyOf('$closed ')

export function isClosure({ key }: TimerChange): boolean {
  return key.startsWith(closurePrefix)
}

export function memberOf(timer: TimerChange | undefined): Member | undefined {
  return timer?.name !== undefined && internalKindOf(timer) === 'connection' && !isClosure(timer)
    ? ((timer.payload ?? undefined) as Member | undefined)
    : undefined
}

export function hasEnded({ status }: Member): boolean {
  return status === 'left' || status === 'closed'
}

/** Reads include the changes that are staged or on their way to the journal. */
export class Members {
  readonly #cell: Cell
  readonly #durable: DurableContext
  #stored: readonly Member[] | undefined

  constructor(cell: Cell, durable: DurableContext) {
    this.#cell = cell
    this.#durable = durable
  }

  get(id: string): Member | undefined {
    return memberOf(timerOf(this.#durable, keyOf(id)))
  }

  /** The same array as long as nothing changes. */
  all(): readonly Member[] {
    const { deliveryState, ahead, staged } = this.#durable
    const changes = [...ahead, staged].flatMap(
      (commit) => commit?.timers?.filter(({ key }) => reservedKindOf(key) === 'connection') ?? [],
    )
    if (changes.length === 0) return (this.#stored ??= membersIn(deliveryState.internal))
    const timers = new Map<string, TimerChange>(deliveryState.internal)
    for (const change of changes) timers.set(change.key, change)
    return membersIn(timers)
  }

  online(): Member[] {
    return this.all().filter(({ status }) => status === 'online')
  }

  timersChanged(): void {
    this.#stored = undefined
  }

  /** The timer changes that store these members, with the roll call's timer while any member is online. */
  changesFor(members: readonly Member[]): TimerChange[] {
    const delaysMs = { online: durableDelayMsMax, lost: this.#graceMs, left: 0, closed: 0 }
    const changes: TimerChange[] = members.map((member) => ({
      ...this.#timerAfter(delaysMs[member.status]),
      key: keyOf(member.id),
      name: member.status === 'online' ? connectionsTimer : 'disconnected',
      payload: member,
    }))
    const ids = new Set(members.map(({ id }) => id))
    const isAnyOnline =
      members.some(({ status }) => status === 'online') || this.online().some(({ id }) => !ids.has(id))
    const dueMs = timerOf(this.#durable, connectionsTimer)?.dueMs ?? 0
    if (!isAnyOnline) changes.push({ key: connectionsTimer })
    else if (dueMs <= this.#cell.host.clock.wall()) changes.push(this.#timerAfter(rollCallMs))
    return changes
  }

  /** The timer changes that delete all members, without `disconnected`. */
  removals(): TimerChange[] {
    const keys = this.all().map(({ id }) => ({ key: keyOf(id) }))
    return keys.length === 0 ? [] : [...keys, { key: connectionsTimer }]
  }

  closureOf(id: string): Closure | undefined {
    return timerOf(this.#durable, closurePrefix + id)?.payload as Closure | undefined
  }

  /** The timer changes that keep how these members were closed. A socket of another protocol never returns. */
  closures(members: readonly Member[], payload: Closure): TimerChange[] {
    const seats = members.filter((member) => !member.isRaw && !hasEnded(member))
    return Array.from(seats, ({ id }) => ({
      ...this.#timerAfter(this.#graceMs),
      key: closurePrefix + id,
      payload,
    }))
  }

  get #graceMs(): number {
    return this.#cell.definition.spec.connections?.graceMs ?? connectionGraceMsDefault
  }

  #timerAfter(delayMs: number): DurableTimer {
    const dueMs = this.#cell.host.clock.wall() + delayMs
    return {
      key: connectionsTimer,
      name: connectionsTimer,
      payload: undefined,
      dueMs,
      periodMs: undefined,
      catchUp: 'once',
    }
  }
}

function keyOf(id: string): string {
  return `${connectionsTimer} ${id}`
}

function membersIn(timers: ReadonlyMap<string, TimerChange>): Member[] {
  return Array.from(timers.values(), memberOf).filter((member) => member !== undefined)
}
