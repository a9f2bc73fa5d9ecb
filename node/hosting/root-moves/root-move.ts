// The source side of every move: quiesce, fence, capture, transfer, then commit or abort. Thread moves and node moves
// differ only in their commit strategy.
import { CarriedAsks } from './carried-asks.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { SenderFence } from '../../../transports/routing/sender-fence.ts'
import { busy, halting, starting } from '../../../runtime/cell/cell-flags.ts'
import { capture } from '../../../runtime/migration/capture.ts'
import { captureContextOf } from './move-context.ts'
import { findPinnedFault, findUnmovableFault } from '../../../runtime/migration/capture-validation.ts'
import { deadLetterFault } from '../../../runtime/messaging/router.ts'
import { isWithin } from '../../../runtime/contracts/path.ts'
import { quiesce, subtree, unpause } from '../../../runtime/migration/quiesce.ts'
import { unlessAborted, withTimeout } from '../../../runtime/time/timeout.ts'
import { bypassProxies } from './direct-replies.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'
import type { CapturedSubtree } from '../../../runtime/migration/captured-subtree.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Endpoint } from '../threads/endpoint.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { MoveOutcome } from '../thread-rpc/thread-protocol.ts'
import type { RootHost } from '../root-host.ts'

/** Timeout for responses from other runtimes during a move. */
export const arriveMsMax = 10_000
/** How often a move waits for the messages that the root has sent, before it fails with `move-busy`. */
export const fenceRoundsMax = 20

export interface RootMoveRequest {
  /** The source home. */
  readonly home: Home
  /** A thread, or a node as a negative number. */
  readonly target: number
  /** How long to wait for running handlers. */
  readonly deadlineMs: number
  /** Whether this node is about to leave, so that replies should bypass it. */
  readonly isLeaving?: boolean
  /** Whether the node is stopping its actors, and would miss a root that is captured now. */
  readonly isStopping?: () => boolean
  /** Cancels the move until the root is captured. */
  readonly signal?: CancelSignal | undefined
  readonly failpoint?: ((step: 'quiesced' | 'captured', rootPath: string) => void) | undefined
}

/** `unknown` leaves the root captured: it must neither resume here nor be reported as moved. */
export type MoveDecision =
  | { readonly type: 'committed'; readonly fault?: Fault | undefined }
  | { readonly type: 'aborted' | 'unknown'; readonly fault: Fault }

export interface CommitStrategy {
  /** Sends the capture, and resolves when the target has restored it. */
  transfer(captured: Captured): Promise<void>
  /** Finds out who owns the root. @param failure why the transfer failed; the target may have committed anyway */
  decide(failure: Fault | undefined): MoveDecision | Promise<MoveDecision>
  /** Runs in the turn in which the local copy is discarded. */
  committed(captured: Captured): void
}

/**
 * Moves a root away. On any failure before the commit it resumes here.
 * @throws {Fault} `actor-unknown` `actor-stopped` `move-refused` `state-unmovable` `move-busy` `move-given-up`, and the strategy's
 */
export async function moveRoot(
  rootHost: RootHost,
  request: RootMoveRequest,
  strategy: CommitStrategy,
): Promise<MoveOutcome> {
  const { endpoint, detachedRoots } = rootHost
  const { home, target } = request
  const root = rootAt(endpoint, home)
  // An idle actor is captured at once and validated by the codec. Validate a busy one before pausing it.
  const problem = findPinnedFault(root) ?? (isSubtreeIdle(root) ? undefined : findUnmovableFault(root))
  if (problem !== undefined) throw problem
  const { clock } = root.host
  const startMs = clock.now()
  const asks = new CarriedAsks(endpoint, target)
  const departure = await captureWhenFenced(rootHost, root, request, asks)
  const { captured } = departure
  const bypassed =
    request.isLeaving === true && asks.proxied.size > 0 ? await bypassProxies(endpoint, target, asks) : []
  let failure: Fault | undefined
  try {
    await strategy.transfer(captured)
  } catch (error) {
    failure = Fault.wrap(error, 'move-failed', `Cannot move "${home.top}"`)
  }
  const { type, fault } = await strategy.decide(failure)
  if (type === 'committed') {
    detachedRoots.delete(departure)
    departure.discard()
    for (const id of bypassed) endpoint.replies.delete(id)
    strategy.committed(captured)
  } else if (type === 'aborted') {
    asks.rollBack()
    // A node that is removed or leaves discards its captured roots.
    if (detachedRoots.delete(departure)) {
      departure.release()
      if (endpoint.runtime.cellAt(home.top) === root) endpoint.router.host(home)
    }
  }
  if (fault !== undefined) throw explainEncodingFault(root, fault)
  return { actors: captured.cells.length, pausedMs: clock.now() - startMs }
}

/** The paused root still accepts messages, so two roots that move at once do not wait for each other. */
async function captureWhenFenced(
  rootHost: RootHost,
  root: Cell,
  request: RootMoveRequest,
  asks: CarriedAsks,
): Promise<CapturedSubtree> {
  const { home, target, signal } = request
  const { host } = root
  const fence = new SenderFence(rootHost.endpoint.router, (sender) => isWithin(sender, home.top))
  const tryCapture = (): CapturedSubtree | undefined => {
    if (request.isStopping?.() === true) throw deadLetterFault({ to: root, name: 'move' }, 'actor-stopped')
    if (!fence.isClear) return undefined
    request.failpoint?.('quiesced', home.top)
    const context = captureContextOf(rootHost, target, (origin) => asks.take(origin))
    const departure = capture(root, context)
    rootHost.detach(home, departure)
    request.failpoint?.('captured', home.top)
    return departure
  }
  try {
    for (let round = 1; round <= fenceRoundsMax; round++) {
      const departure = await whenQuiescent(root, request, tryCapture)
      if (departure !== undefined) return departure
      // Queued messages wait for a lookup or a retry.
      const waited = fence.hasInFlight
        ? withTimeout(host, arriveMsMax, fence.drain())
        : withTimeout(host, round, fence.nextSent()).catch(() => undefined)
      await (signal === undefined ? waited : unlessAborted(signal, waited))
    }
    throw undeliveredMessages(home.top)
  } catch (error) {
    unpause(subtree(root))
    throw signal?.aborted === true ? moveCancelled(home.top) : error
  } finally {
    fence.close()
  }
}

/** Calls `run` in the turn in which the subtree is quiescent, and leaves it paused. */
async function whenQuiescent<T>(root: Cell, request: RootMoveRequest, run: () => T): Promise<T> {
  const { deadlineMs, signal, home } = request
  if (signal?.aborted === true) throw moveCancelled(home.top)
  const { promise, resolve, reject } = Promise.withResolvers<T>()
  const cancel = quiesce(root, { deadlineMs }, (result) => {
    try {
      if (result === 'still') resolve(run())
      else reject(result)
    } catch (error) {
      reject(Fault.wrap(error, 'move-failed', `Cannot move "${home.top}"`))
    }
  })
  const onAbort = (): void => {
    cancel()
    reject(moveCancelled(home.top))
  }
  signal?.addEventListener('abort', onAbort, { once: true })
  try {
    return await promise
  } finally {
    signal?.removeEventListener('abort', onAbort)
  }
}

/**
 * Returns the root with this path and epoch; the name may have been reused.
 * @throws {Fault} `actor-unknown` if it has ended
 */
export function rootAt(
  { runtime, router }: Pick<Endpoint, 'runtime' | 'router'>,
  { top: rootPath, epoch = router.local.epochOf(rootPath) }: Pick<Home, 'top'> & Partial<Home>,
): Cell {
  const root = runtime.cellAt(rootPath)
  if (root !== undefined && router.local.epochOf(rootPath) === epoch) return root
  throw rootEnded(rootPath)
}

function isSubtreeIdle(root: Cell): boolean {
  return subtree(root).every(({ flags }) => (flags & (busy | starting | halting)) === 0)
}

/** Converts a codec fault into one that names the offending actor. */
function explainEncodingFault(root: Cell, fault: Fault): Fault {
  if (fault.code === 'payload-unencodable') return findUnmovableFault(root) ?? fault
  if (fault.code !== 'payload-too-large') return fault
  return new Fault('state-unmovable', `Cannot move "${root.path}": its subtree is too large to transfer`, {
    hint: 'Keep large data out of the actor, or split it up among several roots.',
    cause: fault,
  })
}

export function rootEnded(rootPath: string): Fault {
  return new Fault('actor-unknown', `Cannot move "${rootPath}": it has ended`, {
    hint: 'Run "tree" to list actors.',
  })
}

export function moveCancelled(rootPath: string): Fault {
  return new Fault('move-given-up', `Cannot move "${rootPath}": the move was cancelled before it committed`, {
    hint: 'No action is needed: the actor keeps running where it was.',
  })
}

function undeliveredMessages(rootPath: string): Fault {
  return new Fault(
    'move-busy',
    `Cannot move "${rootPath}": messages that it sent are still undelivered after ${fenceRoundsMax} attempts`,
    { hint: 'Retry when their receivers have finished moving or failing over.' },
  )
}
