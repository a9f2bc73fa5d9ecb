// The source side of a node move: reserve, capture, transfer, commit, and forward the remaining messages.
import { captureContextOf } from '../../threads/move-context.ts'
import { capturedPaths } from '../../../runtime/captured.ts'
import { CarriedAsks } from './carried-asks.ts'
import { asThere, lowerVersions } from './way-back.ts'
import { dataFlaw } from '../../../runtime/capture-flaw.ts'
import { downgraded } from '../../../runtime/downgrade.ts'
import { Fault } from '../../../runtime/fault.ts'
import { inOtherWords, isAtRest } from '../../threads/mover.ts'
import { keepsJournal } from '../../../actors/cluster/state/member.ts'
import { packCrate, sizeOf, unpackCrate } from './crate.ts'
import { refAt } from '../../../runtime/ref.ts'
import { rehome } from './rehoming.ts'
import { rootAt, Uprooting } from '../../threads/uprooting.ts'
import { threadEpochs } from '../../threads/beyond.ts'
import { subtree, unpause } from '../../../runtime/quiesce.ts'
import { within } from '../../threads/within-time.ts'
import type { Captured } from '../../../runtime/captured.ts'
import type { Cell } from '../../../runtime/cell.ts'
import type { Course } from './course.ts'
import type { Crate } from './crate.ts'
import type { RehomingParts } from './rehoming.ts'
import type { Definitions } from '../../definitions.ts'
import type { LowerVersions } from './way-back.ts'
import type { Departure } from '../../../runtime/departure.ts'
import type { Fleet } from '../../threads/fleet.ts'
import type { Freight } from './freight.ts'
import type { Home } from '../../../actors/cluster/state/home.ts'
import type { HomeEntry } from '../../threads/homes.ts'
import type { MoveStep } from './move-step.ts'
import type { Survey } from '../../threads/survey.ts'

/** Base timeout for the transfer and restore, extended per MiB. */
export const loadMsMax = 10_000
const loadMsPerMiB = 1_000

export interface OutboundParts extends RehomingParts {
  readonly fleet: Fleet
  readonly definitions: Definitions
  freight(): Freight | undefined
  /** Registers an anonymous root with the council. @returns its home epoch */
  claim(entry: HomeEntry): Promise<number>
  failpoint?(step: MoveStep, top: string): void
}

export interface Trip {
  readonly entry: HomeEntry
  readonly target: number
  readonly thread: number | null
  readonly deadlineMs: number
  readonly survey: Survey
  readonly course: Course
}

export interface Travelled {
  readonly actors: number
  readonly bytes: number
  /** Time from the capture until the commit was applied here. */
  readonly pausedMs: number
}

/** A quiesced and captured root. */
interface Uprooted {
  readonly root: Cell
  readonly departure: Departure
  readonly asks: CarriedAsks
  readonly epoch: number
  readonly startMs: number
  readonly bytes: number
}

/** The serialized subtree and its home epoch. */
interface Load {
  readonly crate: Crate
  readonly epoch: number
  readonly bytes: number
}

export class Outbound {
  readonly #parts: OutboundParts
  readonly #uprooting: Uprooting
  #last = 0

  constructor(parts: OutboundParts) {
    this.#parts = parts
    this.#uprooting = new Uprooting(parts.fleet.resident, (step, top) => parts.failpoint?.(step, top))
  }

  /** Moves a root to another node. @throws {Fault} on any failure before the commit, which leaves the root here */
  async send(trip: Trip): Promise<Travelled> {
    const { entry, target, thread, survey, course } = trip
    const { failpoint } = this.#parts
    const id = ++this.#last
    course.check()
    const { number: _, epoch: _epoch, ...order } = entry.order
    const { actors } = survey
    const definitions = asThere(survey.definitions, this.#lowerOf(trip))
    await this.#call(target, 'move-book', { id, order, actors, definitions, thread })
    failpoint?.('booked', entry.top)
    try {
      await this.#bringRecords(trip)
      return await this.#setOut(id, trip)
    } catch (fault) {
      // The cancel is ordered after the transfer, so nothing is restored later; it can only fail if the target is gone.
      // Skip it at shutdown: the council may still commit the move, so the target must wait for the log.
      if (!this.#parts.isClosed()) this.#call(target, 'move-cancel', id).catch(() => undefined)
      throw fault
    }
  }

  /**
   * Transfers all records below the root. The durable actors cannot be listed in advance: some are spawned during
   * the move, and stopped ones may restart on the target.
   */
  async #bringRecords({ entry, target, course }: Trip): Promise<void> {
    const { facts, freight } = this.#parts
    const member = facts().member(target)
    // Such a target cannot host durable actors.
    if (member === undefined || !keepsJournal(member)) return
    await course.unlessRecalled(Promise.resolve(freight()?.bring(entry.top, target)))
  }

  /** Only the main thread talks to other nodes, so the root first moves there, paused. */
  async #setOut(id: number, trip: Trip): Promise<Travelled> {
    const { fleet } = this.#parts
    const { top, thread } = trip.entry
    const slot = fleet.slotOf(thread)
    if (slot === 0) return await this.#cross(id, trip)
    // On failure, return it to its worker, or else leave it on the main thread.
    const goBack = (): Promise<unknown> => fleet.move(top, slot).catch(() => undefined)
    const passing = fleet.journeys.move(top, 0, { deadlineMs: trip.deadlineMs, isPassing: true })
    try {
      await trip.course.unlessRecalled(passing)
    } catch (fault) {
      // The thread move may still be in flight.
      void passing.then(goBack, () => undefined)
      throw fault
    }
    try {
      return await this.#cross(id, trip)
    } catch (fault) {
      await goBack()
      throw fault
    }
  }

  async #cross(id: number, trip: Trip): Promise<Travelled> {
    const { entry, target } = trip
    if (this.#parts.fleet.journeys.movable(entry.top) !== entry) throw ended(entry.top)
    entry.state = 'moving'
    const uprooted = await this.#bringAcross(id, trip)
    const decided = await rehome(this.#parts, { top: entry.top, epoch: uprooted.epoch }, target)
    this.#parts.failpoint?.('decided', entry.top)
    if (decided?.type === 'gone') return this.#leave(trip, uprooted, decided.home)
    // This node is shutting down with the outcome unknown, so the root must not resume here.
    if (decided === undefined) throw undecided(entry.top)
    this.#stay(entry, uprooted)
    throw decided.fault
  }

  /** Captures the root and restores it on the target. On failure it resumes here. */
  async #bringAcross(id: number, trip: Trip): Promise<Uprooted> {
    let uprooted: Uprooted | undefined
    try {
      const epoch = await this.#epochOf(trip.entry)
      uprooted = await this.#uproot(trip, epoch)
      const crate = this.#shaped(trip, pack(uprooted))
      const bytes = sizeOf(crate)
      await this.#load(id, trip, { crate, epoch, bytes })
      return { ...uprooted, bytes }
    } catch (fault) {
      this.#stay(trip.entry, uprooted)
      throw fault
    }
  }

  /** Definitions for which the target has an older version. */
  #lowerOf({ target, survey }: Trip): LowerVersions {
    return lowerVersions(survey.definitions, this.#parts.facts().member(target)?.hosts ?? [])
  }

  /** Downgrades a copy, so that the original is intact if the move aborts. */
  #shaped(trip: Trip, crate: Crate): Crate {
    const lower = this.#lowerOf(trip)
    if (lower.size === 0) return crate
    const { fleet, definitions } = this.#parts
    const { host } = fleet.resident.station.runtime
    // Serialized locally, so no validation is needed.
    const copy = unpackCrate(crate, (path) => refAt(host, path)) as Captured
    return packCrate(downgraded(host, copy, { lower, definitionOf: (name) => definitions.find(name) }))
  }

  async #epochOf(entry: HomeEntry): Promise<number> {
    const home = this.#parts.facts().home(entry.top)
    return home?.epoch ?? (await this.#parts.claim(entry))
  }

  async #uproot({ entry, target, deadlineMs, course }: Trip, epoch: number): Promise<Uprooted> {
    const { fleet, clock } = this.#parts
    const { resident, border } = fleet
    const order = { home: entry.home, deadlineMs, signal: course.signal }
    await this.#uprooting.settled(order)
    const root = rootAt(resident.station, order.home)
    const flaw = isAtRest(root) ? undefined : dataFlaw(root)
    if (flaw !== undefined) throw flaw
    const asks = new CarriedAsks(resident.station, border, -target)
    const context = captureContextOf(resident, (origin) => asks.take(origin))
    const startMs = clock.now()
    // The target registers the root's watches itself.
    const departure = await this.#uprooting.uproot(root, order, { ...context, watches: () => undefined })
    return { root, departure, asks, epoch, startMs, bytes: 0 }
  }

  async #load(id: number, trip: Trip, { crate, epoch, bytes }: Load): Promise<void> {
    const { fleet, failpoint } = this.#parts
    const { entry, target, course } = trip
    course.check()
    const { station } = fleet.resident
    const { host } = station.runtime
    await this.#bringRecords(trip)
    // The attachments are copies, so their ownership can be transferred.
    const loaded = this.#call(target, 'move-load', { id, epoch, ...crate }, crate.attachments)
    failpoint?.('sent', entry.top)
    const msMax = loadMsMax + (bytes / 2 ** 20) * loadMsPerMiB
    const left = (): number => station.roads.links.get(-target)?.bulk?.counts('messages').bytesLeft ?? 0
    course.loading(bytes, left)
    await course.unlessRecalled(within(host, msMax, loaded))
    failpoint?.('loaded', entry.top)
    // Last chance to cancel before the commit.
    course.check()
  }

  /** After the commit: forwards buffered messages and turns local watches into remote ones. */
  #leave({ entry, target }: Trip, uprooted: Uprooted, home: Home | undefined): Travelled {
    const { departure, startMs, bytes } = uprooted
    const { fleet, clock, failpoint } = this.#parts
    const { office, resident } = fleet
    const { durability } = resident.station.runtime.host
    const { top } = entry
    const { captured } = departure
    const owner = home?.member ?? 0
    const thread = owner === 0 ? -target : -owner
    this.#uprooting.giveAway({ top, thread, epoch: (home?.epoch ?? 0) * threadEpochs }, departure)
    office.movedAway(entry, captured)
    for (const [index, path] of capturedPaths(captured).entries()) {
      const durable = captured.cells[index]?.durable
      if (durable !== undefined) durability?.journal.release(path, durable.epoch)
    }
    resident.station.hurry(thread)
    failpoint?.('left', top)
    return { actors: captured.cells.length, bytes, pausedMs: clock.now() - startMs }
  }

  #stay(entry: HomeEntry, uprooted: Uprooted | undefined): void {
    const { office, resident } = this.#parts.fleet
    const { homes } = office
    const root = resident.station.runtime.cellAt(entry.top)
    uprooted?.asks.stay()
    if (uprooted !== undefined) this.#uprooting.plantBack(entry.home, uprooted.departure)
    // It was paused in transit from a worker.
    else if (root !== undefined) unpause(subtree(root))
    if (homes.get(entry.top) === entry) entry.settle()
  }

  #call(target: number, verb: string, input: unknown, transfer?: readonly ArrayBuffer[]): Promise<unknown> {
    return this.#parts.fleet.resident.station.callInBulk(-target, verb, input, transfer)
  }
}

/** @throws {Fault} `state-unmovable` */
function pack({ root, departure: { captured } }: Uprooted): Crate {
  const [first, ...others] = captured.cells
  try {
    // On the target, a generated name is treated as an ordinary one.
    return packCrate({
      ...captured,
      cells: first === undefined ? [] : [{ ...first, key: captured.path }, ...others],
    })
  } catch (fault) {
    throw inOtherWords(root, fault as Fault)
  }
}

function undecided(top: string): Fault {
  return new Fault(
    'move-given-up',
    `Cannot confirm the move of "${top}": this node stopped before the council decided`,
    {
      hint: 'See "homes" on another node.',
      outcome: 'unknown',
    },
  )
}

function ended(top: string): Fault {
  return new Fault('actor-unknown', `Cannot move "${top}": it has ended`, {
    hint: 'List the running actors with "tree".',
  })
}
