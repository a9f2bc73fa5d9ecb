// Makes a durable actor start one client's retried asks in the order in which that client has made them.
//
// A client sends without waiting for replies, and any queue on the way may refuse or lose one ask and pass the next. So
// each ask names the unanswered ask before it, and is refused until that ask has started. The client then repeats both.
//
// Positions are kept in memory. Forgetting one is safe: it only makes the client repeat its unanswered asks. But messages
// without `retry` then overtake those asks. So a shard's handoff takes the positions along, and an entity keeps them through
// a restart, unless that has lost a write or interrupted an ask.
import { Fault } from '../../faults/fault.ts'
import { carriedBytesMost, keptRefusal, resultBytes } from './kept-results.ts'
import { keyId } from './key-lookup.ts'
import type { DurableContext } from '../durable-context.ts'
import type { KeptResult } from './kept-results.ts'
import type { Cell, Host } from '../../cell/cell.ts'
import type { AskOrder, CallHeader, CallMessage } from '../../protocol/call-message.ts'

/** A position outlasts a silent socket, which could still deliver an attempt that its client has given up. */
const generationMs = 90_000
const generationPositions = 10_000
/** A socket has no more open requests. */
const unansweredMost = 1_024

/** A client that has sent nothing for this long has its replies, or has given up its connection. */
const recentMs = 15_000

/** The part of an entity's handoff mail that has its `CarriedPositions`. It never enters a mailbox. */
export const positionsName = '$positions 1'

interface PositionData {
  readonly started: number
  readonly oldest: number
  readonly reads: readonly (readonly [number, number])[]
  readonly unrecorded: readonly (readonly [number, KeptResult])[]
  readonly unstored?: readonly (readonly [number, KeptResult])[]
}

export type CarriedPositions = (readonly [client: string, position: PositionData])[]

/** How far an actor has got with the asks of one client. */
export class ClientPosition {
  usedMs = 0
  /**
   * Asks that had no effect, and so stored no key. The client's next change stores their results. Otherwise the retry of
   * "set the title to what it is" would run again after that change, and undo it.
   */
  readonly unrecorded: Map<number, KeptResult> = new Map()
  /** The text and objects with which such asks were answered. A record says only that they were handled. */
  readonly unstored: Map<number, KeptResult> = new Map()
  /** Asks that have started, and have then failed so that their client repeats them. */
  readonly #interrupted = new Map<number, true>()
  #incarnation: number | undefined
  /** Has written for the asks of that incarnation. */
  #writer: DurableContext | undefined
  /** Every ask up to this number has started, or its client no longer waits for it. */
  #started = 0
  #oldest = 0
  /** Read-only asks, which may overtake, with the ask that each has named. */
  readonly #reads = new Map<number, number>()

  /** Whether all that the position counts as started is still true of the actor's current incarnation. */
  holdsFor(cell: Cell): boolean {
    if (this.#incarnation === cell.incarnation) return true
    return cell.definition.isAtomic && this.#interrupted.size === 0 && this.#writer?.isFullyWritten === true
  }

  usedBy(cell: Cell): void {
    this.#incarnation = cell.incarnation
    this.#writer = cell.extrasIfAny?.durable
    this.usedMs = cell.host.clock.now()
  }

  interrupt({ number }: AskOrder): void {
    this.#interrupted.set(number, true)
  }

  capture(): PositionData {
    return {
      started: this.#started,
      oldest: this.#oldest,
      reads: [...this.#reads],
      unrecorded: [...this.unrecorded],
      unstored: [...this.unstored],
    }
  }

  restore({ started, oldest, reads, unrecorded, unstored = [] }: PositionData): void {
    this.#started = started
    this.#oldest = oldest
    for (const [number, after] of reads) this.#reads.set(number, after)
    for (const [number, kept] of unrecorded) this.unrecorded.set(number, kept)
    for (const [number, kept] of unstored) this.unstored.set(number, kept)
  }

  isAbandoned({ number }: AskOrder): boolean {
    return number < this.#oldest
  }

  /** Whether another attempt of this ask may have been answered. */
  mayBeRepeated({ number, isInDoubt }: AskOrder): boolean {
    return isInDoubt === true || number <= this.#started
  }

  isNext({ after = 0 }: AskOrder): boolean {
    return (this.#reads.get(after) ?? after) <= this.#started
  }

  passRead({ number, after = 0 }: AskOrder): void {
    this.#reads.set(number, this.#reads.get(after) ?? after)
    trim(this.#reads, this.#started)
  }

  start({ number, after = 0, oldest }: AskOrder): void {
    this.#started = Math.max(this.#started, number)
    this.#oldest = Math.max(this.#oldest, oldest)
    this.#interrupted.delete(number)
    trim(this.#interrupted, oldest)
    trim(this.unstored, oldest)
    trim(this.unrecorded, oldest)
    for (const other of this.unrecorded.keys())
      if (other > after && other <= number) this.unrecorded.delete(other)
  }

  /** The journal has refused the ask's change, so later asks must wait for its retry. */
  undoStart({ number }: AskOrder): void {
    if (this.#started === number) this.#started--
  }
}

function trim(byNumber: Map<number, unknown>, oldest: number): void {
  for (const number of byNumber.keys()) {
    if (number >= oldest && byNumber.size <= unansweredMost) return
    byNumber.delete(number)
  }
}

type Positions = WeakMap<Cell, Map<string, ClientPosition>>

/** A position that is not used for a whole generation is forgotten, without a timer. */
interface Generation {
  readonly positions: Positions
  readonly previous: Positions | undefined
  /** What entities that have passivated after one ask have left, by their paths. */
  readonly left: Map<string, CarriedPositions>
  readonly previousLeft: Map<string, CarriedPositions> | undefined
  readonly endMs: number
  count: number
}

const generations = new WeakMap<Host, Generation>()

function generationOf(host: Host): Generation {
  const [known, nowMs] = [generations.get(host), host.clock.now()]
  if (known !== undefined && nowMs < known.endMs && known.count < generationPositions) return known
  if (known === undefined) host.rootExitListeners.push(forgetPositions)
  const next: Generation = {
    positions: new WeakMap(),
    previous: known?.positions,
    left: new Map(),
    previousLeft: known?.left,
    endMs: nowMs + generationMs,
    count: 0,
  }
  generations.set(host, next)
  return next
}

/** A position holds its writer, and so a stored state. The log of events keeps the cell of an entity that has ended. */
function forgetPositions(cell: Cell): void {
  const generation = generations.get(cell.host)
  generation?.positions.delete(cell)
  generation?.previous?.delete(cell)
}

export function positionOf(cell: Cell, { client }: Pick<AskOrder, 'client'>): ClientPosition {
  const generation = generationOf(cell.host)
  takeLeftPositions(cell, generation)
  const byClient = generation.positions.get(cell) ?? new Map<string, ClientPosition>()
  const known = byClient.get(client) ?? generation.previous?.get(cell)?.get(client)
  const position = known?.holdsFor(cell) === true ? known : new ClientPosition()
  if (!byClient.has(client)) generation.count++
  generation.positions.set(cell, byClient.set(client, position))
  position.usedBy(cell)
  return position
}

/** The positions that the entity's next owner needs. They are true only once all of the entity's writes are durable. */
export function capturePositions(cell: Cell): CarriedPositions {
  const { host } = cell
  const [generation, durable] = [generations.get(host), cell.extrasIfAny?.durable]
  if (generation === undefined || durable === undefined) return []
  const byClient = new Map([
    ...(generation.previous?.get(cell) ?? []),
    ...(generation.positions.get(cell) ?? []),
  ])
  const carried: CarriedPositions = []
  let bytesLeft = carriedBytesMost
  for (const [client, position] of byClient) {
    const isRecent = !cell.mailbox.isEmpty || host.clock.now() - position.usedMs < recentMs
    if (!position.holdsFor(cell) || !isRecent) continue
    const data = position.capture()
    const bytesOf = (results: PositionData['unstored'] = []): number =>
      results.reduce((sum, [, [, result]]) => sum + resultBytes(durable, result), 0)
    const [bytes, unstoredBytes] = [bytesOf(data.unrecorded), bytesOf(data.unstored)]
    if (bytes > bytesLeft) continue
    const fits = bytes + unstoredBytes <= bytesLeft
    bytesLeft -= fits ? bytes + unstoredBytes : bytes
    carried.push([client, fits ? data : { ...data, unstored: [] }])
  }
  return carried
}

/**
 * Keeps the positions of an idle entity for its next activation on this thread, so that it can passivate at once.
 * @returns false, having kept nothing, if they have results or reads, which must follow the entity through a handoff
 */
export function leavePositions(cell: Cell): boolean {
  const carried = capturePositions(cell)
  if (carried.some(hasMore)) return false
  if (carried.length > 0) generationOf(cell.host).left.set(cell.path, carried)
  return true
}

function hasMore([, { reads, unrecorded, unstored = [] }]: CarriedPositions[number]): boolean {
  return reads.length + unrecorded.length + unstored.length > 0
}

/** Also call it if the record of the ask that they count as started has failed. */
export function forgetLeftPositions(host: Host, path: string): void {
  const generation = generations.get(host)
  generation?.left.delete(path)
  generation?.previousLeft?.delete(path)
}

function takeLeftPositions(cell: Cell, { left, previousLeft }: Generation): void {
  if (left.size + (previousLeft?.size ?? 0) === 0) return
  const { path } = cell
  const carried = left.get(path) ?? previousLeft?.get(path)
  if (carried === undefined) return
  forgetLeftPositions(cell.host, path)
  restorePositions(cell, carried)
}

export function restorePositions(cell: Cell, carried: CarriedPositions): void {
  for (const [client, data] of carried) positionOf(cell, { client }).restore(data)
}

/** Call it when an ask's handler starts, or when the ask is answered without its handler. */
export function noteStarted(cell: Cell, call: CallHeader | undefined): void {
  if (call?.order === undefined || !cell.definition.isDurable) return
  const position = positionOf(cell, call.order)
  position.start(call.order)
  keepRefused(cell, position, call.order)
}

function keepRefused(
  cell: Cell,
  { unrecorded }: ClientPosition,
  { client, oldest, refused }: AskOrder,
): void {
  if (refused === undefined) return
  for (const [number, fault] of refused) unrecorded.set(number, keptRefusal(cell, { client, number }, fault))
  trim(unrecorded, oldest)
}

/** Returns the refusal of an ask that may not start now. @param name the message as its sender wrote it */
export function checkOrder(cell: Cell, message: CallMessage, name: string): Fault | undefined {
  const { order, metadata } = message
  if (order === undefined || !cell.definition.isDurable) return undefined
  const position = positionOf(cell, order)
  const handler = cell.behaviour.find(name)
  if (handler === undefined || handler.isReadOnly) {
    position.passRead(order)
    keepRefused(cell, position, order)
    return undefined
  }
  if (
    !position.isAbandoned(order) &&
    (position.isNext(order) || followsStoredAsk(cell, order, metadata?.['caller']))
  )
    return undefined
  return new Fault(
    'message-unwanted',
    `Cannot handle "${name}" in "${cell.path}" before its client's earlier requests`,
    {
      hint: 'Repeat the unanswered requests in their order.',
      details: { isOutOfOrder: true },
    },
  )
}

/** Without a position, the stored key shows that the earlier ask has taken effect, so the queued asks need no retry. */
function followsStoredAsk(cell: Cell, { afterKey }: AskOrder, caller: string | undefined): boolean {
  if (afterKey === undefined) return false
  const id = keyId(cell, { name: afterKey[0], key: afterKey[1], payload: undefined }, caller)
  return cell.extrasIfAny?.durable?.deliveryState.keys?.get(id) !== undefined
}
