// A remote child's side of a restart. Its parent decides, through the proxy in `remote-child-proxy.ts`.
//
// A child that fails halts, keeps its mailbox and sends `failed` to the proxy. The proxy then fails under the parent's
// strategy, budget and backoff, and its next incarnation orders `start`. When a sibling's failure restarts the proxy, it
// orders `halt` first. If any step is lost, the child terminates instead, and the proxy spawns a new one.
import { closed, detached, down, ended, halting, paused, unready } from '../runtime/cell/cell-flags.ts'
import { outsideOfActors } from '../runtime/cell/context.ts'
import { failedExit, STOPPED } from '../runtime/protocol/exit.ts'
import { startIncarnation } from '../runtime/lifecycle/start.ts'
import { awaitsRemoteParent, finish, halt } from '../runtime/lifecycle/termination.ts'
import { refAt } from '../runtime/messaging/ref.ts'
import { deliver } from '../runtime/messaging/router.ts'
import { withoutMessageContext } from '../runtime/cell/hook.ts'
import type { Cell } from '../runtime/cell/cell.ts'
import type { ChildFailure, ChildOrder, OrderResult } from '../runtime/contracts/remote-spawner.ts'
import type { FaultRecord } from '../runtime/faults/fault.ts'
import type { Exit } from '../runtime/protocol/exit.ts'
import type { Envelope } from '../runtime/protocol/envelope.ts'
import type { Directive } from '../runtime/definitions/supervision.ts'

/** The proxy may be waiting for a sibling's backoff, which by default lasts up to 36 s. */
const reportTimeoutMs = 60_000
/** How often an order is tried while its child halts or moves. */
const orderRetryMs = 10

export function haltAndReport(cell: Cell, proxy: string, exit: Exit, directive: Directive): void {
  const { host, extras } = cell
  const failure: ChildFailure = { restarts: extras.restarts, exit, directive }
  const giveUp = (): void => {
    if (extras.restarts === failure.restarts && (cell.flags & down) !== 0) refAt(host, cell.path).kill()
  }
  haltForParent(cell, exit, () => {
    if (!awaitsRemoteParent(cell)) return
    withoutMessageContext(
      host,
      () => void refAt(host, proxy).startAsk('failed', failure, reportTimeoutMs).promise.catch(giveUp),
    )
  })
}

export function takeOrder(cell: Cell, envelope: Envelope): void {
  cell.host.clock.soon(outsideOfActors(() => followOrder(cell, envelope)))
}

function followOrder(cell: Cell, envelope: Envelope): void {
  const { clock } = cell.host
  const { origin } = envelope
  const order = Object(envelope.payload) as ChildOrder
  const reply = (startFault?: FaultRecord): void =>
    origin?.settle({
      restarts: cell.extras.restarts,
      isUnready: (cell.flags & unready) !== 0,
      startFault,
    } satisfies OrderResult)
  if (origin?.wanted !== true) return
  if ((cell.flags & detached) !== 0) deliver(cell, envelope)
  else if ((cell.flags & (closed | ended)) !== 0 || order.proxy !== cell.spec.remoteParent?.proxy)
    origin.settle(undefined)
  else if (order.type === 'report') reply()
  else if ((cell.flags & (halting | paused)) !== 0)
    clock.alarm(clock.now() + orderRetryMs, () => takeOrder(cell, envelope))
  else if (order.type === 'halt' && awaitsRemoteParent(cell)) reply()
  else if (order.type === 'halt') haltForParent(cell, STOPPED, reply)
  else if (awaitsRemoteParent(cell)) startAgain(cell, reply)
  else origin.settle(undefined)
}

function startAgain(cell: Cell, reply: (startFault?: FaultRecord) => void): void {
  const { host, extras } = cell
  extras.exit = undefined
  host.events.emit('restarted', cell, ++extras.restarts)
  startIncarnation(cell, (result) => {
    if (typeof result === 'string') reply()
    else haltForParent(cell, failedExit(result), () => reply(result.toJSON()))
    return true
  })
}

/** Terminates the child instead if it has been told to stop. */
function haltForParent(cell: Cell, exit: Exit, done: () => void): void {
  halt(cell, exit, (how) => {
    if ((cell.flags & closed) === 0) cell.extras.exit = how
    else finish(cell, how)
    done()
  })
}
