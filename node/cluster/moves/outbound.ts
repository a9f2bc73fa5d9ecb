// The source side of a node move: the reservation, and the commit strategy that goes through the council.
import { capturedPaths } from '../../../runtime/migration/captured.ts'
import { withTargetVersions, lowerVersions } from './downgrade-check.ts'
import { downgraded } from '../../../runtime/migration/downgrade.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { keepsJournal } from '../../../runtime/cluster/state/member.ts'
import { serializeSubtree, sizeOf, deserializeSubtree } from './serialized-subtree.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { commitMove } from './commit.ts'
import { moveRoot, rootEnded } from '../../hosting/root-moves/root-move.ts'
import { moveDeadlineMsDefault } from '../../hosting/root-moves/thread/thread-moves.ts'
import { subtree, unpause } from '../../../runtime/migration/quiesce.ts'
import { withTimeout } from '../../../runtime/time/timeout.ts'
import { cancelReservationCall, loadCall, reserveCall } from './move-calls.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'
import type { MoveTracker } from './progress.ts'
import type { SerializedSubtree } from './serialized-subtree.ts'
import type { CommitMoveDeps } from './commit.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { LowerVersions } from './downgrade-check.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'
import type { JournalTransfer } from './journal-transfer.ts'
import type { HomeEntry } from '../../hosting/directory/home-table.ts'
import type { MoveDecision } from '../../hosting/root-moves/root-move.ts'
import type { MoveStep } from './move-step.ts'
import type { PreflightReport } from '../../hosting/root-moves/preflight.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

/** Base timeout for the transfer and restore, extended per MiB. */
export const loadMsMax = 10_000
const loadMsPerMiB = 1_000

export interface OutboundMovesDeps extends CommitMoveDeps {
  member(): number
  readonly calls: PeerCalls
  readonly coordinator: ThreadCoordinator
  readonly definitions: Definitions
  journalTransfer(): JournalTransfer | undefined
  /** Registers an anonymous root with the council. @returns its home epoch */
  claim(entry: HomeEntry): Promise<number>
  failpoint?(step: MoveStep, rootPath: string): void
}

export interface OutboundMove {
  readonly entry: HomeEntry
  readonly target: number
  readonly thread: number | null
  readonly deadlineMs: number
  readonly survey: PreflightReport
  readonly tracker: MoveTracker
}

export interface MoveStats {
  readonly actors: number
  readonly bytes: number
  /** Time from the start of quiescing until the commit was applied here. */
  readonly pausedMs: number
}

/** The serialized subtree and its home epoch. */
interface Transfer {
  readonly serialized: SerializedSubtree
  readonly epoch: number
  readonly bytes: number
}

export class OutboundMoves {
  readonly #deps: OutboundMovesDeps
  /** The moves whose root is captured. */
  readonly #transfers = new Set<MoveTracker>()
  #last = 0

  constructor(deps: OutboundMovesDeps) {
    this.#deps = deps
  }

  /** Moves a root to another node. @throws {Fault} on any failure before the commit, which leaves the root here */
  async send(move: OutboundMove): Promise<MoveStats> {
    const { entry, target, thread, survey, tracker } = move
    const { failpoint } = this.#deps
    const id = ++this.#last
    tracker.check()
    const { number: _, epoch: _epoch, ...order } = entry.order
    const { actors } = survey
    const definitions = withTargetVersions(survey.definitions, this.#lowerOf(move))
    const { host } = this.#deps.coordinator.rootHost.endpoint.runtime
    try {
      const booked = this.#deps.calls.askInBulk(target, reserveCall, {
        id,
        order,
        actors,
        definitions,
        thread,
      })
      await tracker.unlessCancelled(withTimeout(host, loadMsMax, booked))
      failpoint?.('booked', entry.top)
      await this.#transferRecords(move)
      return await this.#moveViaMainThread(id, move)
    } catch (fault) {
      // The cancel is ordered after the transfer, so nothing is restored later; it can only fail if the target is gone.
      // Skip it at shutdown: the council may still commit the move, so the target must wait for the log.
      if (!this.#deps.isClosed())
        this.#deps.calls.askInBulk(target, cancelReservationCall, id).catch(() => undefined)
      throw fault
    }
  }

  /** Cancels the moves of captured roots, unless the council was asked to commit. The roots resume here. */
  cancelTransfers(): void {
    for (const tracker of this.#transfers) tracker.cancel()
  }

  /**
   * Transfers all records below the root. The durable actors cannot be listed in advance: some are spawned during
   * the move, and stopped ones may restart on the target.
   */
  async #transferRecords({ entry, target, tracker }: OutboundMove): Promise<void> {
    const { facts, journalTransfer } = this.#deps
    const member = facts().member(target)
    // Such a target cannot host durable actors.
    if (member === undefined || !keepsJournal(member)) return
    await tracker.unlessCancelled(Promise.resolve(journalTransfer()?.bring(entry.top, target)))
  }

  /** Only the main thread talks to other nodes, so the root first moves there, paused. */
  async #moveViaMainThread(id: number, move: OutboundMove): Promise<MoveStats> {
    const { coordinator } = this.#deps
    const { top: rootPath, thread } = move.entry
    const slot = coordinator.slotOf(thread)
    if (slot === 0) return await this.#transferAndCommit(id, move)
    // On failure, return it to its worker, or else leave it on the main thread.
    const goBack = (): Promise<unknown> =>
      coordinator.threadMoves
        .move(rootPath, slot, { deadlineMs: moveDeadlineMsDefault, from: null })
        .catch(() => undefined)
    const passing = coordinator.threadMoves.move(rootPath, 0, {
      deadlineMs: move.deadlineMs,
      isPassing: true,
      from: null,
    })
    try {
      await move.tracker.unlessCancelled(passing)
    } catch (fault) {
      // The thread move may still be in flight.
      void passing.then(goBack, () => undefined)
      throw fault
    }
    try {
      return await this.#transferAndCommit(id, move)
    } catch (fault) {
      // At shutdown the workers stop first.
      if (!this.#deps.isClosed()) await goBack()
      throw fault
    }
  }

  async #transferAndCommit(id: number, move: OutboundMove): Promise<MoveStats> {
    const { entry, target, deadlineMs, tracker } = move
    const { coordinator, failpoint } = this.#deps
    const { rootHost, directory } = coordinator
    if (coordinator.threadMoves.movable(entry.top) !== entry) throw rootEnded(entry.top)
    using _ = directory.recentMoves.begin(entry.top)
    entry.state = 'moving'
    let bytes = 0
    try {
      const epoch = await this.#epochOf(entry)
      const isLeaving = this.#deps.facts().member(this.#deps.member())?.status === 'draining'
      const request = {
        home: entry.home,
        target: -target,
        isLeaving,
        isStopping: () => this.#deps.isClosed(),
        deadlineMs,
        signal: tracker.signal,
        failpoint,
      }
      const outcome = await moveRoot(rootHost, request, {
        transfer: async (captured) => {
          this.#transfers.add(tracker)
          if (this.#deps.isClosed()) tracker.cancel()
          const serialized = this.#downgrade(move, pack(captured))
          bytes = sizeOf(serialized)
          await this.#transfer(id, move, { serialized, epoch, bytes })
        },
        decide: (fault) => (fault === undefined ? this.#commit(move, epoch) : { type: 'aborted', fault }),
        committed: (captured) => this.#complete(move, captured),
      })
      return { ...outcome, bytes }
    } catch (fault) {
      // Without a local root the outcome is unknown, and lookups must not point here.
      const root = rootHost.endpoint.runtime.cellAt(entry.top)
      if (root !== undefined && directory.homes.get(entry.top) === entry) {
        // It may have been paused in transit from a worker.
        unpause(subtree(root))
        entry.settle()
      }
      throw fault
    } finally {
      this.#transfers.delete(tracker)
    }
  }

  async #commit({ entry, target }: OutboundMove, epoch: number): Promise<MoveDecision> {
    const decided = await commitMove(this.#deps, { top: entry.top, epoch }, target)
    this.#deps.failpoint?.('decided', entry.top)
    if (decided === undefined) return { type: 'unknown', fault: undecided(entry.top) }
    return decided.type === 'gone' ? { type: 'committed' } : { type: 'aborted', fault: decided.fault }
  }

  /** Definitions for which the target has an older version. */
  #lowerOf({ target, survey }: OutboundMove): LowerVersions {
    return lowerVersions(survey.definitions, this.#deps.facts().member(target)?.hosts ?? [])
  }

  /** Downgrades a copy, so that the original is intact if the move aborts. */
  #downgrade(move: OutboundMove, serialized: SerializedSubtree): SerializedSubtree {
    const lower = this.#lowerOf(move)
    if (lower.size === 0) return serialized
    const { coordinator, definitions } = this.#deps
    const { host } = coordinator.rootHost.endpoint.runtime
    // Serialized locally, so no validation is needed.
    const copy = deserializeSubtree(serialized, (path) => refAt(host, path)) as Captured
    return serializeSubtree(downgraded(host, copy, { lower, definitionOf: (name) => definitions.find(name) }))
  }

  async #epochOf(entry: HomeEntry): Promise<number> {
    const home = this.#deps.facts().home(entry.top)
    return home?.epoch ?? (await this.#deps.claim(entry))
  }

  async #transfer(id: number, move: OutboundMove, { serialized, epoch, bytes }: Transfer): Promise<void> {
    const { coordinator, failpoint } = this.#deps
    const { entry, target, tracker } = move
    tracker.check()
    const { endpoint } = coordinator.rootHost
    const { host } = endpoint.runtime
    await this.#transferRecords(move)
    // The attachments are copies, so their ownership can be transferred.
    const loaded = this.#deps.calls.askInBulk(
      target,
      loadCall,
      { id, epoch, ...serialized },
      serialized.attachments,
    )
    failpoint?.('sent', entry.top)
    const msMax = loadMsMax + (bytes / 2 ** 20) * loadMsPerMiB
    const left = (): number => endpoint.router.links.get(-target)?.bulk?.counts('messages').bytesLeft ?? 0
    tracker.startTransfer(bytes, left)
    await tracker.unlessCancelled(withTimeout(host, msMax, loaded))
    failpoint?.('loaded', entry.top)
    // Last chance to cancel before the commit.
    tracker.check()
  }

  /** After the commit: turns local watches into remote ones, and releases the waiting lookups and the journals. */
  #complete({ entry, target }: OutboundMove, captured: Captured): void {
    const { directory, rootHost } = this.#deps.coordinator
    const { durability } = rootHost.endpoint.runtime.host
    const isAlive = this.#deps.facts().member(target) !== undefined
    directory.movedAway(entry, captured, isAlive ? -target : undefined)
    for (const [index, path] of capturedPaths(captured).entries()) {
      const durable = captured.cells[index]?.durable
      if (durable !== undefined) durability?.journal.release(path, durable.epoch)
    }
    this.#deps.failpoint?.('left', entry.top)
  }
}

/** On the target, a generated name is treated as an ordinary one. */
function pack(captured: Captured): SerializedSubtree {
  const [first, ...others] = captured.cells
  return serializeSubtree({
    ...captured,
    cells: first === undefined ? [] : [{ ...first, key: captured.path }, ...others],
  })
}

function undecided(rootPath: string): Fault {
  return new Fault(
    'move-given-up',
    `Cannot confirm the move of "${rootPath}": this node stopped before the council decided`,
    {
      hint: 'See "homes" on another node.',
      outcome: 'unknown',
    },
  )
}
