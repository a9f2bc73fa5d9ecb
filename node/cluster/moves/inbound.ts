// The target side of a node move: reserves capacity, restores the root paused, then activates or discards it as the
// council log decides.
import { validateCapture } from '../../hosting/root-moves/validate-capture.ts'
import { actorsMax } from '../../../runtime/lifecycle/spawn.ts'
import { capturedPaths } from '../../../runtime/migration/captured.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { inboundOutcome } from './inbound-outcome.ts'
import { acceptsRequestedRoots, isTrusted } from '../../../runtime/cluster/state/member.ts'
import { journalMissing } from '../../../runtime/durable/recovery.ts'
import { definitionName, hosting } from '../../../runtime/cluster/placement/hosting.ts'
import { originOfCarried } from '../../hosting/root-moves/carried-asks.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { restore } from '../../../runtime/migration/restore.ts'
import { restoreContextOf } from '../../hosting/root-moves/move-context.ts'
import { threadEpochs } from '../../hosting/directory/cluster-directory.ts'
import { deserializeSubtree } from './serialized-subtree.ts'
import { storedPlace } from '../roots/spawn-spec.ts'
import { respawnRequestOf } from '../../hosting/directory/spawn-request.ts'
import type { RestoredSubtree } from '../../../runtime/migration/restored-subtree.ts'
import type { ReserveRequest, TransferRequest } from './move-protocol.ts'
import type { Landing } from './thread-handoff.ts'
import type { CarriedAsk } from '../../hosting/root-moves/carried-asks.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'
import type { HomeEntry } from '../../hosting/directory/home-table.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'
import type { Visit } from '../membership/visit.ts'
import type { MoveStep } from './move-step.ts'
import type { Origin } from '../../../runtime/protocol/envelope.ts'

export const moveReservationsMax = 4_096

export interface InboundMovesDeps {
  readonly coordinator: ThreadCoordinator
  readonly definitions: Definitions
  readonly visit?: Visit | undefined
  facts(): ClusterFacts
  /** This node's member number. */
  member(): number
  isLeaving(): boolean
  failpoint?(step: MoveStep, rootPath: string): void
  /** Activates the root on the main thread, and hands it off to a worker if it belongs there. */
  landed(entry: HomeEntry, landing: Landing): void
}

/** Held until the source cancels or the council log decides the owner. */
interface Reservation {
  readonly source: number
  readonly sourceName: string
  readonly request: ReserveRequest
  /** See `CarriedWatches.expect`. */
  settleWatches?: (hasArrived: boolean) => void
  /** The restored, paused subtree. */
  restored:
    | { readonly epoch: number; readonly arrival: RestoredSubtree; readonly ownAsks: readonly number[] }
    | undefined
}

export class InboundMoves {
  readonly #deps: InboundMovesDeps
  readonly #reservations = new Map<string, Reservation>()
  /** Reservations with a restored subtree, by root path. */
  readonly #restored = new Map<string, Reservation>()
  #actors = 0

  constructor(deps: InboundMovesDeps) {
    this.#deps = deps
  }

  get count(): number {
    return this.#reservations.size
  }

  /**
   * Reserves capacity for a root.
   * @throws {Fault} why the root cannot come: `node-draining` `definition-unhosted` `actors-full` `moves-full`
   * `journal-missing`
   */
  reserve(source: number, request: ReserveRequest): void {
    const fault = this.#validate(request) ?? this.#checkTrust(source, request.order.path, request.definitions)
    if (fault !== undefined) throw fault
    const sourceName = this.#deps.facts().member(source)?.name ?? String(source)
    this.#reservations.set(keyOf(source, request.id), { source, sourceName, request, restored: undefined })
    this.#actors += request.actors
  }

  /**
   * Restores a reserved root, releasing the reservation on failure. @throws {Fault} `move-given-up`, those of
   * `restore` and `deserializeSubtree`
   */
  load(source: number, { id, epoch, ...serialized }: TransferRequest): void {
    const reservation = this.#reservations.get(keyOf(source, id))
    if (reservation === undefined || reservation.restored !== undefined) throw cancelled()
    const { path: rootPath } = reservation.request.order
    try {
      // A new transfer implies that any earlier move of this root was aborted.
      this.#free(this.#restored.get(rootPath))
      this.#restore(reservation, { epoch, serialized })
      this.#restored.set(rootPath, reservation)
      this.#deps.failpoint?.('restored', rootPath)
    } catch (error) {
      this.#free(reservation)
      throw Fault.wrap(error, 'frame-malformed', `Cannot restore "${rootPath}"`)
    }
    this.#recheck(reservation)
  }

  /** The source aborted the move. */
  cancel(source: number, id: number): void {
    this.#free(this.#reservations.get(keyOf(source, id)))
  }

  homeChanged(rootPath: string): void {
    const reservation = this.#restored.get(rootPath)
    if (reservation !== undefined) this.#recheck(reservation)
  }

  /** Rechecks all reservations after a member ends or a snapshot is installed. */
  recheckAll(): void {
    for (const reservation of this.#reservations.values()) this.#recheck(reservation)
  }

  /** Discards all reservations when this node's membership ends. */
  clear(): void {
    for (const reservation of this.#reservations.values()) this.#free(reservation)
  }

  /** Applies the outcome according to the current council state. */
  #recheck(reservation: Reservation): void {
    const { facts, member } = this.#deps
    const { source, request, restored } = reservation
    const home = facts().home(request.order.path)
    const isSourceThere = facts().member(source) !== undefined
    const outcome = inboundOutcome(home, { self: member(), epoch: restored?.epoch ?? 0, isSourceThere })
    if (outcome === 'goes') this.#free(reservation)
    if (outcome !== 'comes' || home === undefined || restored === undefined) return
    // A lagging node can apply a root's move away and its move back at once, before it has completed the first.
    const previous = this.#deps.coordinator.directory.homes.get(home.top)
    if (previous === undefined) this.#activate(reservation, restored, home)
    else previous.whenGone(() => this.homeChanged(home.top))
  }

  #activate(
    reservation: Reservation,
    { arrival, ownAsks }: NonNullable<Reservation['restored']>,
    home: Home,
  ): void {
    const { coordinator, definitions, facts, member, failpoint, landed } = this.#deps
    const { rootHost, directory } = coordinator
    const { order, thread } = reservation.request
    this.#remove(reservation)
    reservation.settleWatches?.(true)
    const epoch = home.epoch * threadEpochs
    // Respawns use the locally loaded version.
    const { version } = definitions.get(order.definition)
    const place = storedPlace(home, facts().member(member()))
    const entry = directory.homes.claim({ ...order, version, epoch, place }, 0)
    entry.restart = order.options.restart ?? entry.restart
    entry.hasStarted = true
    for (const id of ownAsks) rootHost.endpoint.replies.sentTo(id, 0)
    const activate = (from: string | undefined): void => {
      // This also delivers local messages that were waiting for a route.
      arrival.show()
      rootHost.adopt(arrival.root, entry.home)
      arrival.activate(from)
      entry.settle()
      for (const path of capturedPaths(arrival.captured)) directory.watches.reobserve(path)
      failpoint?.('activated', home.top)
    }
    const from = `node ${reservation.sourceName}`
    const begin = (): void => landed(entry, { root: arrival.root, thread, from, activate })
    if (arrival.isDurable) void this.#takeRecordsOver(entry, arrival, begin)
    else begin()
  }

  /** Lookups wait until the journal is claimed. If the claim fails, the root is respawned from the local records. */
  async #takeRecordsOver(entry: HomeEntry, arrival: RestoredSubtree, begin: () => void): Promise<void> {
    const { directory, rootHost } = this.#deps.coordinator
    const isOurs = (): boolean => directory.homes.get(entry.top) === entry
    try {
      await arrival.claimJournals()
      // This node may have been removed meanwhile.
      if (isOurs()) begin()
      else arrival.dispose()
    } catch {
      arrival.dispose()
      if (!isOurs()) return
      try {
        await rootHost.spawn(respawnRequestOf(entry.order, entry.epoch))
      } catch (error) {
        const fault = Fault.wrap(error, 'start-failed', `Cannot restore "${entry.top}"`)
        directory.abandon(entry, { cause: 'failed', fault: fault.toJSON() })
      }
    }
  }

  #restore(
    reservation: Reservation,
    { epoch, serialized }: { epoch: number; serialized: Omit<TransferRequest, 'id' | 'epoch'> },
  ): void {
    const { rootHost } = this.#deps.coordinator
    const { host, guardian } = rootHost.endpoint.runtime
    const { path } = reservation.request.order
    const captured = validateCapture(
      deserializeSubtree(serialized, (at) => refAt(host, at)),
      path,
    )
    const trustFault = this.#checkTrust(
      reservation.source,
      path,
      captured.cells.map(({ definition, version }) => `${definition}@${version}`),
    )
    if (trustFault !== undefined) throw trustFault
    // A durable child may have been spawned since the reservation.
    if (host.durability === undefined && captured.cells.some(({ durable }) => durable !== undefined))
      throw journalMissing(path)
    const ownAsks: number[] = []
    const context = restoreContextOf(rootHost, (data) => this.#originOf(data, reservation.source, ownAsks))
    reservation.settleWatches = this.#deps.coordinator.directory.carriedWatches.expect(captured)
    const arrival = restore(host, guardian, captured, context)
    arrival.hide()
    reservation.restored = { epoch, arrival, ownAsks }
  }

  #originOf(data: unknown, source: number, ownAsks: number[]): Origin {
    const { coordinator } = this.#deps
    const { endpoint } = coordinator.rootHost
    // Produced by `CarriedAsks` and checked by `validateCapture`.
    const carried = data as CarriedAsk
    if (endpoint.ids?.in(carried.replyTo) === endpoint.thread) ownAsks.push(carried.id)
    return originOfCarried(endpoint, -source, carried)
  }

  #validate({ order: { path }, actors, definitions }: ReserveRequest): Fault | undefined {
    const { facts, member, isLeaving, definitions: loaded, coordinator } = this.#deps
    const own = facts().member(member())
    const attempt = `Cannot move "${path}" to node "${own?.name ?? ''}"`
    if (own === undefined || !acceptsRequestedRoots(own) || isLeaving())
      return new Fault('node-draining', `${attempt}: it takes no new roots`, {
        hint: 'Choose a node that is up; see "nodes".',
      })
    if (this.#deps.visit?.owns(path) === false)
      return new Fault(
        'move-refused',
        `${attempt}: it is a visitor, and takes only the roots that it spawned`,
        {
          hint: 'Choose a node that is up; see "nodes".',
        },
      )
    if (this.#reservations.size >= moveReservationsMax)
      return new Fault(
        'moves-full',
        `${attempt}: ${moveReservationsMax} moves to it are already in progress`,
        {
          hint: 'Wait for some to finish.',
        },
      )
    const { totals } = coordinator.rootHost.endpoint.runtime.host
    if (totals.actors + this.#actors + actors > actorsMax)
      return new Fault('actors-full', `${attempt}: ${totals.actors} of ${actorsMax} actors live there`, {
        hint: 'Move it to another node.',
      })
    const hosts = loaded.list().map(({ definition: one }) => `${one.name}@${one.version}`)
    const missing = definitions.find((one) => !isHosted(one, hosts, loaded))
    if (missing !== undefined) return unhosted(attempt, missing)
    const isDurable = definitions.some((one) => loaded.find(definitionName(one))?.isDurable === true)
    return isDurable && coordinator.rootHost.endpoint.runtime.host.durability === undefined
      ? journalMissing(path)
      : undefined
  }

  /** Accepts actors from an untrusted node only if their definitions allow it. */
  #checkTrust(source: number, path: string, definitions: readonly string[]): Fault | undefined {
    const { facts, definitions: loaded } = this.#deps
    const from = facts().member(source)
    if (from !== undefined && isTrusted(from)) return undefined
    const pinned = definitions.find((one) => !loaded.allowsUntrustedNodes(definitionName(one)))
    if (pinned === undefined) return undefined
    return new Fault(
      'move-refused',
      `Cannot accept "${path}": it comes from a node that is not trusted, and ${pinned} is restricted to trusted nodes`,
      { hint: "Set moves: 'anywhere' in that definition, on this node too." },
    )
  }

  #free(reservation: Reservation | undefined): void {
    if (reservation === undefined) return
    this.#remove(reservation)
    reservation.settleWatches?.(false)
    reservation.restored?.arrival.dispose()
  }

  #remove({ source, request }: Reservation): void {
    const key = keyOf(source, request.id)
    const reservation = this.#reservations.get(key)
    if (!this.#reservations.delete(key)) return
    this.#actors -= request.actors
    if (this.#restored.get(request.order.path) === reservation) this.#restored.delete(request.order.path)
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

function cancelled(): Fault {
  return new Fault('move-given-up', 'Cannot restore a root: its move was cancelled', {
    hint: 'Retry the move.',
  })
}
