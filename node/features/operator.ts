// Administrative operations for inspecting and controlling individual actors.
import { Cell } from '../../runtime/cell/cell.ts'
import { down, halting, suspended } from '../../runtime/cell/cell-flags.ts'
import { Envelope } from '../../runtime/protocol/envelope.ts'
import { kill, killPermanently, stopPermanently } from '../../runtime/lifecycle/termination.ts'
import { STOPPED } from '../../runtime/protocol/exit.ts'
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import { describe } from '../../runtime/cell/diagnostics/inspect.ts'
import { addressOf, refAt, refOf } from '../../runtime/messaging/ref.ts'
import { deadLetterFault, resend } from '../../runtime/messaging/router.ts'
import { plain } from '../platform/json/plain.ts'
import { toReplyJson } from '../platform/json/reply-json.ts'
import { Sampler } from './sampler.ts'
import { supervisionSpec } from '../../supervisors/supervision-spec.ts'
import { Supervisor } from '../../supervisors/supervisor.ts'
import { withHeader } from '../../runtime/protocol/call-message.ts'
import { noteKiller } from '../../runtime/lifecycle/killer.ts'
import type { TellOptions } from '../../runtime/definitions/actor.ts'
import type { EventKind } from '../../runtime/cell/diagnostics/event-log.ts'
import type { DeadLetter } from '../../runtime/messaging/dead-letters.ts'
import type { Exit } from '../../runtime/protocol/exit.ts'
import type { Plain } from '../platform/json/plain.ts'
import type { ActorView } from '../../runtime/cell/diagnostics/inspect.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { ChildSpec, SupervisionSpec } from '../../runtime/definitions/supervision.ts'

/** Events that start an incarnation. */
const beginKinds: ReadonlySet<EventKind> = new Set(['spawned', 'restarted', 'activated'])

/** An actor's supervision settings and remaining restart budget. */
export interface SupervisionStatus {
  /** The parent's rules for its children. */
  readonly supervision: SupervisionSpec
  /** The actor's own child spec. */
  readonly child: ChildSpec
  /** Restarts in the current window. */
  readonly spent: number
  /** Restarts remaining in the window. */
  readonly left: number
  /** The last attempt under a backoff, from 1; 0 if there was none. */
  readonly attempt: number
}

/**
 * Acts with a supervisor's authority: actors that it stops permanently are not restarted. Admin commands go through
 * this class so that it can be substituted for actors in other threads.
 */
export class Operator {
  describe(cell: Cell): ActorView {
    return describe(cell)
  }

  /** Converts a value to JSON-safe data, bounded for display (`shown`) or for programs (`whole`). */
  plain(value: unknown, size: 'shown' | 'whole' = 'shown'): Plain | undefined {
    return size === 'shown' ? plain(value) : toReplyJson(value)
  }

  /**
   * Sends a message and throws if it is rejected synchronously.
   * @throws {Fault} `payload-unencodable` or why it was refused
   */
  tell(cell: Cell, message: string, payload: unknown, options?: TellOptions): void {
    const { totals, deadLetters } = cell.host
    const refusedBefore = totals.refused
    refOf(cell).tell(message, payload, options)
    if (totals.refused === refusedBefore) return
    const letter = deadLetters.list().at(-1)
    throw deadLetterFault({ to: cell, name: message }, letter?.reason ?? 'actor-stopped')
  }

  /** The last actor at a path, if it is still in the event log. */
  former(runtime: Runtime, path: string): Cell | undefined {
    const last = runtime.host.events.recent().findLast(({ subject }) => subject.path === path)?.subject
    return last instanceof Cell ? last : undefined
  }

  /** When this incarnation started, in milliseconds since node start, if it is still in the event log. */
  begunMs(cell: Cell): number | undefined {
    const events = cell.host.events.recent()
    const last = events.findLast(({ kind, subject }) => subject === cell && beginKinds.has(kind))
    return last?.atMs
  }

  sampler(): Sampler {
    return new Sampler()
  }

  /** Stops an actor permanently: after its queued messages, children first, within its shutdown timeout. */
  stop(cell: Cell): Promise<Exit> {
    return new Promise((resolve) => stopPermanently(cell, STOPPED, resolve))
  }

  /** Kills an actor. Its restart type decides whether it restarts. */
  /** @param operator is named in the event `halted` */
  kill(cell: Cell, operator = 'an operator'): void {
    noteKiller(cell, operator)
    kill(cell)
  }

  killForGood(cell: Cell): void {
    killPermanently(cell)
  }

  /** Restarts an actor after its current handler, or immediately if it is in backoff. */
  restart(cell: Cell): void {
    if ((cell.flags & (down | halting)) === down) cell.host.supervision.restart(cell)
    else cell.signal({ type: 'restart' })
  }

  /** Suspends message processing after the current handler. Returns false if already suspended. */
  suspend(cell: Cell): boolean {
    if ((cell.flags & suspended) !== 0) return false
    cell.flags |= suspended
    cell.host.events.emit('suspended', cell)
    return true
  }

  /** Resumes message processing. Returns false if not suspended. */
  resume(cell: Cell): boolean {
    if ((cell.flags & suspended) === 0) return false
    cell.host.events.emit('resumed', cell)
    cell.unblock(suspended)
    return true
  }

  /** Redelivers a dead letter to the actor now at its path. */
  replay(letter: DeadLetter, cell: Cell): void {
    cell.host.deadLetters.take(letter.id)
    resend(letter.envelope, cell)
  }

  /** Redelivers a dead letter to an actor in another thread, or to an entity that is not in memory. */
  replayRemote({ host }: Runtime, letter: DeadLetter): void {
    host.deadLetters.take(letter.id)
    const { to, from, call } = letter.envelope
    // A dead letter has its payload as it came, before any schema.
    const message = { name: letter.envelope.name, payload: letter.envelope.payload }
    const { name, payload } = withHeader(message, { isExternal: call?.isExternal })
    const remote = new RemoteAddress(to.path)
    if (host.remoting === undefined)
      refAt(host, to.path).tellFrom(host.cellAt(from?.path ?? ''), name, payload)
    else host.remoting.send(remote, new Envelope(remote, name, payload, addressOf(from), undefined))
  }

  /** Undefined for the guardian, which has no supervisor. */
  supervisionStatus(cell: Cell): SupervisionStatus | undefined {
    const { parent, host } = cell
    if (parent === undefined) return undefined
    const supervision = supervisionSpec(parent.definition.spec.supervision)
    const supervisor = parent.extrasIfAny?.supervisor
    const { restartsAt, attempt } =
      supervisor instanceof Supervisor ? supervisor.restartHistory(cell) : { restartsAt: [], attempt: 0 }
    const spent = restartsAt.filter((atMs) => host.clock.now() <= atMs + supervision.periodMs).length
    return { supervision, child: cell.spec, spent, left: Math.max(0, supervision.intensity - spent), attempt }
  }
}
