// The target side of a node move: reserves capacity, restores the root paused, then activates or discards it as the
// council log decides.
import { captureOf } from './captured-shape.ts'
import { actorsMax } from '../../../runtime/spawn.ts'
import { capturedPaths } from '../../../runtime/captured.ts'
import { Fault } from '../../../runtime/fault.ts'
import { fateOf } from './fate.ts'
import { isTrusted } from '../../../actors/cluster/state/member.ts'
import { journalMissing } from '../../../runtime/durable/recovery.ts'
import { definitionName, hosting } from '../../../actors/cluster/placement/hosting.ts'
import { refAt } from '../../../runtime/ref.ts'
import { restore } from '../../../runtime/restore.ts'
import { restoreContextOf } from '../../threads/move-context.ts'
import { threadEpochs } from '../../threads/beyond.ts'
import { unpackCrate } from './crate.ts'
import type { Arrival } from '../../../runtime/arrival.ts'
import type { Booking, Cargo } from './move-words.ts'
import type { Cell } from '../../../runtime/cell.ts'
import type { CarriedAsk } from './carried-asks.ts'
import type { ClusterFacts } from '../../../actors/cluster/state/cluster-facts.ts'
import type { Definitions } from '../../definitions.ts'
import type { Fleet } from '../../threads/fleet.ts'
import type { HomeEntry } from '../../threads/homes.ts'
import type { Home } from '../../../actors/cluster/state/home.ts'
import type { MoveStep } from './move-step.ts'
import type { Origin } from '../../../runtime/envelope.ts'

export const berthsMax = 4_096

export interface InboundParts {
  readonly fleet: Fleet
  readonly definitions: Definitions
  facts(): ClusterFacts
  /** This node's member number. */
  member(): number
  isLeaving(): boolean
  failpoint?(step: MoveStep, top: string): void
  /** The root is active on the main thread and may need handing off to a worker. */
  landed(entry: HomeEntry, root: Cell, thread: number | null): void
}

/** Held until the source cancels or the council log decides the owner. */
interface Berth {
  readonly source: number
  readonly booking: Booking
  /** The restored, paused subtree. */
  cargo:
    | { readonly epoch: number; readonly arrival: Arrival; readonly ownAsks: readonly number[] }
    | undefined
}

export class Inbound {
  readonly #parts: InboundParts
  readonly #berths = new Map<string, Berth>()
  /** Reservations with a restored subtree, by root path. */
  readonly #laden = new Map<string, Berth>()
  #actors = 0

  constructor(parts: InboundParts) {
    this.#parts = parts
  }

  get count(): number {
    return this.#berths.size
  }

  /**
   * Reserves capacity for a root.
   * @throws {Fault} why the root cannot come: `node-draining` `definition-unhosted` `actors-full` `moves-full`
   * `journal-missing`
   */
  book(source: number, booking: Booking): void {
    const fault = this.#flawOf(booking) ?? this.#strangerOf(source, booking.order.path, booking.definitions)
    if (fault !== undefined) throw fault
    this.#berths.set(keyOf(source, booking.id), { source, booking, cargo: undefined })
    this.#actors += booking.actors
  }

  /**
   * Restores a reserved root, releasing the reservation on failure. @throws {Fault} `move-given-up`, those of
   * `restore` and `deserializeSubtree`
   */
  load(source: number, { id, epoch, ...crate }: Cargo): void {
    const berth = this.#berths.get(keyOf(source, id))
    if (berth === undefined || berth.cargo !== undefined) throw givenUp()
    const { path: top } = berth.booking.order
    try {
      // A new transfer implies that any earlier move of this root was aborted.
      this.#free(this.#laden.get(top))
      this.#restore(berth, { epoch, crate })
      this.#laden.set(top, berth)
      this.#parts.failpoint?.('restored', top)
    } catch (error) {
      this.#free(berth)
      throw Fault.wrap(error, 'frame-malformed', `Cannot restore "${top}"`)
    }
    this.#look(berth)
  }

  /** The source aborted the move. */
  cancel(source: number, id: number): void {
    this.#free(this.#berths.get(keyOf(source, id)))
  }

  homeChanged(top: string): void {
    const berth = this.#laden.get(top)
    if (berth !== undefined) this.#look(berth)
  }

  /** Rechecks all reservations after a member ends or a snapshot is installed. */
  lookAtAll(): void {
    for (const berth of this.#berths.values()) this.#look(berth)
  }

  /** Discards all reservations when this node's membership ends. */
  clear(): void {
    for (const berth of this.#berths.values()) this.#free(berth)
  }

  /** Applies the outcome according to the current council state. */
  #look(berth: Berth): void {
    const { facts, member } = this.#parts
    const { source, booking, cargo } = berth
    const home = facts().home(booking.order.path)
    const isSourceThere = facts().member(source) !== undefined
    const fate = fateOf(home, { self: member(), epoch: cargo?.epoch ?? 0, isSourceThere })
    if (fate === 'goes') this.#free(berth)
    else if (fate === 'comes' && home !== undefined && cargo !== undefined) this.#wake(berth, cargo, home)
  }

  #wake(berth: Berth, { arrival, ownAsks }: NonNullable<Berth['cargo']>, home: Home): void {
    const { fleet, definitions, failpoint, landed } = this.#parts
    const { resident, office } = fleet
    const { order, thread } = berth.booking
    this.#remove(berth)
    const epoch = home.epoch * threadEpochs
    // Respawns use the locally loaded version.
    const { version } = definitions.get(order.definition)
    const entry = office.homes.claim({ ...order, version, epoch }, 0)
    entry.restart = order.options.restart ?? entry.restart
    entry.hasStarted = true
    for (const id of ownAsks) resident.station.replies.sentTo(id, 0)
    const begin = (): void => {
      // This also delivers local messages that were waiting for a route.
      arrival.show()
      resident.adopt(arrival.root, entry.home)
      arrival.activate()
      entry.settle()
      for (const path of capturedPaths(arrival.captured)) office.watches.observeAnew(path)
      failpoint?.('activated', home.top)
      landed(entry, arrival.root, thread)
    }
    if (arrival.isDurable) void this.#takeRecordsOver(entry, arrival, begin)
    else begin()
  }

  /** Lookups wait until the journal is claimed. If the claim fails, the root is respawned from the local records. */
  async #takeRecordsOver(entry: HomeEntry, arrival: Arrival, begin: () => void): Promise<void> {
    const { office, resident } = this.#parts.fleet
    const isOurs = (): boolean => office.homes.get(entry.top) === entry
    try {
      await arrival.takeRecordsOver()
      // This node may have been removed meanwhile.
      if (isOurs()) begin()
      else arrival.dispose()
    } catch {
      arrival.dispose()
      if (!isOurs()) return
      try {
        await resident.spawn({ ...entry.order, epoch: entry.epoch })
      } catch (error) {
        const fault = Fault.wrap(error, 'start-failed', `Cannot restore "${entry.top}"`)
        office.ends(entry, { cause: 'failed', fault: fault.toJSON() })
      }
    }
  }

  #restore(berth: Berth, { epoch, crate }: { epoch: number; crate: Omit<Cargo, 'id' | 'epoch'> }): void {
    const { resident } = this.#parts.fleet
    const { host, guardian } = resident.station.runtime
    const { path } = berth.booking.order
    const captured = captureOf(
      unpackCrate(crate, (at) => refAt(host, at)),
      path,
    )
    const stranger = this.#strangerOf(
      berth.source,
      path,
      captured.cells.map(({ definition, version }) => `${definition}@${version}`),
    )
    if (stranger !== undefined) throw stranger
    // A durable child may have been spawned since the reservation.
    if (host.durability === undefined && captured.cells.some(({ durable }) => durable !== undefined))
      throw journalMissing(path)
    const ownAsks: number[] = []
    const context = restoreContextOf(resident, (data) => this.#originOf(data, berth.source, ownAsks))
    const arrival = restore(host, guardian, captured, context)
    arrival.hide()
    berth.cargo = { epoch, arrival, ownAsks }
  }

  #originOf(data: unknown, source: number, ownAsks: number[]): Origin {
    const { fleet } = this.#parts
    const { station } = fleet.resident
    // Produced by `CarriedAsks` and checked by `validateCapture`.
    const { id, remainingMs, ...beside } = data as CarriedAsk
    const { replyTo = -source, chain = [] } = fleet.border.besideIn(beside, -source)
    if (replyTo === station.thread) ownAsks.push(id)
    const dueMs = station.runtime.host.clock.now() + remainingMs
    return station.askers.originOf({ thread: replyTo, id, dueMs, chain })
  }

  #flawOf({ order: { path }, actors, definitions }: Booking): Fault | undefined {
    const { facts, member, isLeaving, definitions: loaded, fleet } = this.#parts
    const own = facts().member(member())
    const attempt = `Cannot move "${path}" to node "${own?.name ?? ''}"`
    if (own?.status !== 'up' || isLeaving())
      return new Fault('node-draining', `${attempt}: it takes no new roots`, {
        hint: 'Choose a node that is up; see "nodes".',
      })
    if (this.#berths.size >= berthsMax)
      return new Fault('moves-full', `${attempt}: ${berthsMax} moves to it are already in progress`, {
        hint: 'Wait for some to finish.',
      })
    const { totals } = fleet.resident.station.runtime.host
    if (totals.actors + this.#actors + actors > actorsMax)
      return new Fault('actors-full', `${attempt}: ${totals.actors} of ${actorsMax} actors live there`, {
        hint: 'Move it to another node.',
      })
    const hosts = loaded.list().map(({ definition: one }) => `${one.name}@${one.version}`)
    const missing = definitions.find((one) => !isHosted(one, hosts, loaded))
    if (missing !== undefined) return unhosted(attempt, missing)
    const isDurable = definitions.some((one) => loaded.find(definitionName(one))?.isDurable === true)
    return isDurable && fleet.resident.station.runtime.host.durability === undefined
      ? journalMissing(path)
      : undefined
  }

  /** Accepts actors from an untrusted node only if their definitions allow it. */
  #strangerOf(source: number, path: string, definitions: readonly string[]): Fault | undefined {
    const { facts, definitions: loaded } = this.#parts
    const from = facts().member(source)
    if (from !== undefined && isTrusted(from)) return undefined
    const pinned = definitions.find((one) => !loaded.goesAnywhere(definitionName(one)))
    if (pinned === undefined) return undefined
    return new Fault(
      'move-refused',
      `Cannot accept "${path}": it comes from a node that is not trusted, and ${pinned} is restricted to trusted nodes`,
      { hint: "Set moves: 'anywhere' in that definition, on this node too." },
    )
  }

  #free(berth: Berth | undefined): void {
    if (berth === undefined) return
    this.#remove(berth)
    berth.cargo?.arrival.dispose()
  }

  #remove({ source, booking }: Berth): void {
    const key = keyOf(source, booking.id)
    const berth = this.#berths.get(key)
    if (!this.#berths.delete(key)) return
    this.#actors -= booking.actors
    if (this.#laden.get(booking.order.path) === berth) this.#laden.delete(booking.order.path)
  }
}

function keyOf(source: number, id: number): string {
  return `${source}:${id}`
}

/** A newer version needs an `upgrade` function to accept older state. */
function isHosted(wanted: string, hosts: readonly string[], loaded: Definitions): boolean {
  const kind = hosting(hosts, wanted)
  return (
    kind === 'same' || (kind === 'newer' && loaded.find(definitionName(wanted))?.spec.upgrade !== undefined)
  )
}

function unhosted(attempt: string, definition: string): Fault {
  return new Fault('definition-unhosted', `${attempt}: it does not host ${definition}`, {
    hint: 'Load the same version there, or a newer one with an upgrade.',
    details: { definition },
  })
}

function givenUp(): Fault {
  return new Fault('move-given-up', 'Cannot restore a root: its move was cancelled', {
    hint: 'Retry the move.',
  })
}
