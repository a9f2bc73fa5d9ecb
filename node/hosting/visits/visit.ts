// One visit on its worker. The entity has an ordinary cell, and the visit is both the reply target of its ask and the
// holder of its first record. When the handler has ended, the visit decides between three ends:
//
// - The ask has left something in memory that matters. The cell stays, and the record and the reply go their usual ways.
// - It has changed nothing. The entity passivates, and the reply follows.
// - It has left only a record and a reply. The cell is told that the record is durable, which yields the reply and the index
//   row, and then ends. Nothing of that leaves the node's threads until the record really is durable.
import { invariant } from '../../../runtime/base/invariant.ts'
import { committing } from '../../../runtime/cell/cell-flags.ts'
import { snapshotOnSleepMin } from '../../../runtime/durable/durable-context.ts'
import { forgetLeftPositions, leavePositions } from '../../../runtime/durable/keys/ask-order.ts'
import { hasFailedAppend, noteAppend } from '../../../runtime/durable/writes/full-disk.ts'
import { canHaltSynchronously } from '../../../runtime/lifecycle/halt.ts'
import { finish, halt } from '../../../runtime/lifecycle/termination.ts'
import { STOPPED, SUPERSEDED } from '../../../runtime/protocol/exit.ts'
import { RemoteOrigin } from '../../../transports/rpc/remote-origin.ts'
import { idleMsDefault } from '../entities/entity-options.ts'
import { passivationBlocker, passivationInputOf } from '../entities/passivation-policy.ts'
import { visitBytesMax } from './visit-protocol.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Operation } from '../../../runtime/cell/diagnostics/operations.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { Indexer, IndexUpdate } from '../../../runtime/contracts/query.ts'
import type { Durability, DurableContext, VisitHold } from '../../../runtime/durable/durable-context.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { OutputGate } from '../../../runtime/messaging/output-gate.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { RemoteAsk } from '../../../transports/rpc/remote-origin.ts'
import type { DirectoryClient } from '../directory/directory-client.ts'
import type { RootHost } from '../root-host.ts'
import type { Done } from '../thread-rpc/journal/pending-appends.ts'
import type { VisitRecord } from './visit-protocol.ts'

export interface VisitIndexer extends Indexer {
  /** Returns the update that `apply` makes, instead of sending it. */
  intercept(apply: () => void): IndexUpdate | undefined
}

export interface VisitDeps {
  readonly rootHost: RootHost
  readonly directory: DirectoryClient
  readonly durability: Durability & { readonly indexer: VisitIndexer }
  /** Calls `decide` after the code that runs now. */
  decideSoon(visit: Visit): void
}

/**
 * `open`: the ask has left neither a record nor an answer. `holding`: it has, and `decide` is due. `leaving`: the cell is
 * ending. `storing`: the main thread has the record. `over`: the visit holds nothing.
 */
type Phase = 'open' | 'holding' | 'leaving' | 'storing' | 'over'

export class Visit extends RemoteOrigin implements VisitHold {
  readonly #deps: VisitDeps
  readonly #cell: Cell
  readonly #home: Home
  #phase: Phase = 'open'
  #answer: { readonly reply: unknown } | undefined = undefined
  /** The ask's record. Only snapshots follow, while the cell ends. */
  readonly #appends: (readonly [Append, Done])[] = []
  #update: IndexUpdate | undefined = undefined
  #gate: OutputGate | undefined = undefined
  #isFinishedByMain = false

  constructor(deps: VisitDeps, cell: Cell, home: Home, ask: RemoteAsk, operation: Operation | undefined) {
    super(ask, deps.rootHost.endpoint.replyRouter, operation)
    this.#deps = deps
    this.#cell = cell
    this.#home = home
    cell.extras.visit = this
  }

  get isLeaving(): boolean {
    return this.#phase === 'leaving'
  }

  override settle(reply: unknown): void {
    if (this.#phase === 'leaving' || (this.#phase === 'open' && this.#cell.accepted === 1)) {
      this.#answer = { reply }
      if (this.#phase === 'open') this.#hold()
    } else {
      this.stay()
      super.settle(reply)
    }
  }

  override refuse(fault: Fault): void {
    invariant(this.#phase !== 'leaving', 'A visit that had only a reply left was refused')
    this.stay()
    super.refuse(fault)
  }

  append(append: Append, done: Done): void {
    const isFirst = this.#phase === 'open' && append.kind !== 'snapshot'
    if (this.#phase === 'leaving' || (isFirst && append.body.length <= visitBytesMax)) {
      // The codec reuses the memory of a body.
      this.#appends.push([{ ...append, body: Buffer.from(append.body) }, done])
      if (isFirst) this.#hold()
    } else {
      this.stay()
      this.#deps.durability.journal.append(append, done)
    }
  }

  release(id: string, epoch: number): void {
    if (this.#phase === 'leaving') return
    this.stay()
    this.#deps.durability.journal.release(id, epoch)
  }

  /** Passes on what it holds. The entity is then like any other that has just been activated. */
  stay(): void {
    if (this.#phase === 'over') return
    invariant(this.#phase === 'open' || this.#phase === 'holding', 'A visit that had ended was resumed')
    this.#phase = 'over'
    this.#cell.extras.visit = undefined
    this.#deps.rootHost.activations.noteNewcomer(this.#cell)
    for (const [append, done] of this.#appends.splice(0)) this.#deps.durability.journal.append(append, done)
    if (this.#answer !== undefined) super.settle(this.#answer.reply)
  }

  /** @returns the record that the main thread must store; `stored` then gets the result */
  decide(): VisitRecord | undefined {
    if (this.#phase !== 'holding') return undefined
    const cell = this.#cell
    const { durable } = cell.extras
    const [first] = this.#appends
    if (durable === undefined || !this.#mayLeave(durable) || !leavePositions(cell)) this.stay()
    else if (first !== undefined) return this.#handOver(durable, ...first)
    else {
      this.#phase = 'over'
      cell.extras.visit = undefined
      // The caller's next message would otherwise go to a cell that is leaving.
      this.#passivate(durable)
      super.settle(this.#answer?.reply)
    }
    return undefined
  }

  stored(fault: Fault | undefined): void {
    invariant(this.#phase === 'storing', 'A visit got the result of a record that it had not handed over')
    this.#phase = 'over'
    const { host, path } = this.#cell
    noteAppend(this.#deps.durability, fault, host.clock)
    this.#gate?.ended(this.#record.seq, fault)
    this.#gate?.resume()
    if (fault !== undefined) {
      forgetLeftPositions(host, path)
      host.events.emit('failed', { path }, fault)
      this.#release()
      super.refuse(fault)
    } else if (!this.#isFinishedByMain) {
      const { journal, indexer } = this.#deps.durability
      for (const [snapshot, done] of this.#appends.slice(1)) journal.append(snapshot, done)
      if (this.#update !== undefined) indexer.update(this.#update, this.#cell.definition.version)
      this.#release()
      super.settle(this.#answer?.reply)
    } else if (this.wanted) this.operation?.end()
  }

  #hold(): void {
    this.#phase = 'holding'
    this.#deps.decideSoon(this)
  }

  #mayLeave(durable: DurableContext): boolean {
    const cell = this.#cell
    const { atomic, gate, deliveryState, ahead } = durable
    if (atomic === undefined || gate === undefined) return false
    const isDone =
      this.#appends.length === 0
        ? durable.isFullyWritten && !gate.isClosed
        : gate.heldCount === 1 && !hasFailedAppend(this.#deps.durability)
    if (!isDone || cell.accepted !== 1 || cell.handled !== 1 || cell.incarnation !== 1) return false
    if (durable.fatalFault !== undefined || durable.staged !== undefined) return false
    // An initial state may differ each time. Replaced states are deleted only once the entity has been idle for a while.
    if (!durable.willHaveData || atomic.replacedBy !== undefined) return false
    // The journal would wake the entity up to a second late for a timer or a reliable message.
    if (deliveryState.wakeMsAfter(ahead) < cell.host.clock.wall() + idleMsDefault) return false
    const input = passivationInputOf(cell, hasNoInbox, committing)
    return passivationBlocker(input, true) === undefined
  }

  #handOver(durable: DurableContext, record: Append, done: Done): VisitRecord {
    const { rootHost, durability } = this.#deps
    this.#phase = 'leaving'
    this.#update = durability.indexer.intercept(() => done(undefined))
    invariant(this.#answer !== undefined, 'The gate of a visit held something else than its reply')
    this.#passivate(durable)
    this.#phase = 'storing'
    this.#cell.extras.visit = undefined
    // Code that the handler has left behind may still send something.
    this.#gate = durable.gate
    this.#gate?.pause()
    const outcome = [this.ask.id, this.#answer.reply, this.#update ?? null] as const
    // A snapshot must not be stored before its record is durable.
    this.#isFinishedByMain = this.#appends.length === 1 && rootHost.endpoint.router.dispatch.fitsCall(outcome)
    return { record, visit: [this.#home.epoch, this.#isFinishedByMain ? outcome : null] }
  }

  #passivate(durable: DurableContext): void {
    const cell = this.#cell
    durable.snapshot(snapshotOnSleepMin)
    invariant(canHaltSynchronously(cell), 'A visited entity had work left')
    cell.extras.passivatedSelf = cell.self
    this.#deps.rootHost.activations.noteVisit(cell.path)
    halt(cell, STOPPED, () => finish(cell, SUPERSEDED, 'passivated'))
  }

  get #record(): Append {
    const [record] = this.#appends[0] ?? []
    invariant(record !== undefined, 'A visit has lost its record')
    return record
  }

  #release(): void {
    const { id, epoch } = this.#record
    this.#deps.durability.journal.release(id, epoch)
    this.#deps.directory.gone(this.#home, SUPERSEDED)
  }
}

function hasNoInbox(cell: Cell): boolean {
  return cell.extras.inbox === undefined
}
