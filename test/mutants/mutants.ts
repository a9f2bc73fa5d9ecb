// Kernel and thread mutants, and the combined list.
import { promiseMutants } from './promise-mutants.ts'
import { closedMutants } from './closed-mutants.ts'
import { durableMutants } from './durable-mutants.ts'
import { copyReadMutants } from './read-mutants.ts'
import { baselineMutants, lostRequestMutants, mirrorMutants } from './mirror-mutants.ts'
import { handoffMutants } from './handoff-mutants.ts'
import { moveMutants } from './move-mutants.ts'
import { wireMutants } from './wire-mutants.ts'
import { workflowMutants } from './workflow-mutants.ts'
import type { Mutant } from './mutant.ts'

/** The slower, multi-threaded tests. */
export const threadTests: readonly string[] = [
  'test/node/hosting/root-moves/thread/commit-flags.test.ts',
  'test/node/hosting/root-moves/thread/thread-loss.test.ts',
  'test/node/hosting/threads/actor-guarantees.test.ts',
  'test/properties/threads',
  'test/transports/link',
  'test/transports/routing',
  'test/transports/rpc',
]

const mailbox: readonly Mutant[] = [
  {
    name: 'the ring forgets its order at its end',
    file: 'runtime/cell/mailbox.ts',
    find: 'this.#head = (this.#head - 1) & (this.#ring.length - 1)',
    plant: 'this.#head = 0',
    tests: ['test/properties/mailbox.test.ts'],
  },
  {
    name: 'the mailbox takes one message too many',
    file: 'runtime/messaging/router.ts',
    find: 'cell.mailbox.count >= cell.definition.messagesMax &&',
    plant: 'cell.mailbox.count > cell.definition.messagesMax &&',
    tests: ['test/runtime/messaging/overflow.test.ts'],
  },
  {
    name: 'drop-oldest drops without a dead letter',
    file: 'runtime/messaging/router.ts',
    find: "if (oldest !== undefined) drop(cell, oldest, 'message-dropped')",
    plant: '',
    tests: ['test/runtime/messaging/overflow.test.ts'],
  },
  {
    name: 'a refused message is not counted',
    file: 'runtime/messaging/router.ts',
    find: 'refused.set(reason, (refused.get(reason) ?? 0) + 1)',
    plant: '',
    tests: ['test/runtime/cell/diagnostics/accounting.test.ts'],
  },
  {
    name: 'a stopped actor takes mail',
    file: 'runtime/messaging/router.ts',
    find: 'if ((cell.flags & (closed | ended)) === 0) {',
    plant: 'if ((cell.flags & ended) === 0) {',
    tests: ['test/runtime/cell/diagnostics/accounting.test.ts'],
  },
  {
    name: 'a busy actor handles the next message',
    file: 'runtime/cell/cell-flags.ts',
    find: 'held | busy |',
    plant: 'held |',
    tests: ['test/runtime/turn/async-handler.test.ts'],
  },
  {
    name: 'unstash turns the order round',
    file: 'runtime/messaging/stash.ts',
    find: 'for (let i = stash.length - 1; i >= 0; i--) {',
    plant: 'for (let i = 0; i < stash.length; i++) {',
    tests: ['test/runtime/messaging/stash.test.ts'],
  },
  {
    name: 'the stash has no bound',
    file: 'runtime/messaging/stash.ts',
    find: 'if (held >= stashMax) {',
    plant: 'if (held >= Infinity) {',
    tests: ['test/runtime/messaging/stash.test.ts'],
  },
]

const asks: readonly Mutant[] = [
  {
    name: 'an ask ends twice',
    file: 'runtime/messaging/ask.ts',
    find: 'this.#counters.late++\n      return false',
    plant: 'return true',
    tests: ['test/runtime/messaging/ask.test.ts'],
  },
  {
    name: 'an expired ask is handled all the same',
    file: 'runtime/turn/turn.ts',
    find: 'if (origin !== undefined && !origin.wanted) {',
    plant: 'if (origin === undefined && host.isStrict === undefined) {',
    tests: ['test/runtime/messaging/ask.test.ts'],
  },
  {
    name: 'the deadline of an ask is twice as long',
    file: 'runtime/messaging/ask.ts',
    find: 'this.#timeoutMs = timeoutMs\n',
    plant: 'this.#timeoutMs = timeoutMs\n    nowMs += timeoutMs\n',
    tests: ['test/runtime/messaging/ask.test.ts'],
  },
  {
    name: 'an ask cycle is not seen after an await',
    file: 'runtime/messaging/ask-chain.ts',
    find: '|| ((cell.flags & busy) !== 0 && cell.current === step)',
    plant: '',
    tests: ['test/runtime/messaging/ask-cycle.test.ts'],
  },
  {
    name: 'a dead letter leaves its ask pending',
    file: 'runtime/messaging/router.ts',
    find: 'envelope.origin?.refuse(fault ?? withFailure(host, envelope, deadLetterFault(envelope, reason)))',
    plant: '',
    tests: ['test/runtime/turn/overload.slow.test.ts'],
  },
  {
    name: 'an unknown outcome is called known',
    file: 'runtime/messaging/ask.ts',
    find: "outcome: 'unknown',",
    plant: '',
    tests: ['test/runtime/messaging/ask.test.ts'],
  },
]

const timers: readonly Mutant[] = [
  {
    name: 'a cancelled timer is handled if it waits in the mailbox',
    file: 'runtime/handlers/actor-timer.ts',
    find: 'this.wanted = false',
    plant: '',
    tests: ['test/runtime/handlers/actor-timer.test.ts'],
  },
  {
    name: 'a periodic timer fires while its last message is unhandled',
    file: 'runtime/handlers/actor-timer.ts',
    find: 'if (this.#isUnhandled) {',
    plant: 'if (this.#isUnhandled && this.#periodMs === undefined) {',
    tests: ['test/runtime/migration/restore.test.ts'],
  },
  {
    name: 'a replaced timer still fires',
    file: 'runtime/handlers/actor-timer.ts',
    find: 'timers.get(message.key)?.cancel()',
    plant: '',
    tests: ['test/runtime/migration/restore.test.ts'],
  },
  {
    name: 'timers survive a restart',
    file: 'runtime/lifecycle/halt.ts',
    find: 'cancelAllTimers(cell)',
    plant: '',
    tests: ['test/runtime/handlers/actor-timer.test.ts'],
  },
  {
    name: 'the heap loses its order on removal',
    file: 'runtime/time/timer-queue.ts',
    find: 'if (index > 0 && this.#isBefore(entry, dueMs, parent)) this.#siftUp(entry, dueMs, index)',
    plant: 'if (index < 0) this.#siftUp(entry, dueMs, index)',
    tests: ['test/properties/timer-queue.test.ts'],
  },
]

const lives: readonly Mutant[] = [
  {
    name: 'the state survives a restart',
    file: 'runtime/lifecycle/halt.ts',
    find: 'cell.state = undefined',
    plant: '',
    tests: ['test/runtime/lifecycle/restart.test.ts'],
  },
  {
    name: 'self stays valid after its incarnation ends',
    file: 'runtime/lifecycle/halt.ts',
    find: 'cell.self = undefined',
    plant: '',
    tests: ['test/runtime/self.test.ts'],
  },
  {
    name: 'a late handler is taken into the next incarnation',
    file: 'runtime/turn/turn.ts',
    find: 'if (cell.incarnation !== incarnation || hasFailed) return\n    if ((cell.flags & committing)',
    plant: 'if (hasFailed) return\n    if ((cell.flags & committing)',
    tests: ['test/runtime/turn/async-handler.test.ts'],
  },
  {
    name: 'the first child is ended first',
    file: 'runtime/lifecycle/halt.ts',
    find: 'for (let child = this.#cell.lastChild; child !== undefined; child = this.#cell.lastChild) {',
    plant: 'for (let child = this.#cell.firstChild; child !== undefined; child = this.#cell.firstChild) {',
    tests: ['test/runtime/lifecycle/stop.test.ts'],
  },
  {
    name: 'a stop does not wait for the mail',
    file: 'runtime/lifecycle/termination.ts',
    find: 'return !isRunning && cell.mailbox.isEmpty && cell.signals === undefined',
    plant: 'return !isRunning',
    tests: ['test/runtime/migration/quiesce.test.ts'],
  },
  {
    name: 'a graceful stop has no deadline',
    file: 'runtime/lifecycle/termination.ts',
    find: 'const deadline = new Deadline(() => killOverdue(cell))',
    plant: 'const deadline = new Deadline(() => undefined)',
    tests: ['test/runtime/lifecycle/stop-deadline.test.ts'],
  },
  {
    name: 'a watcher is notified twice',
    file: 'runtime/messaging/watches.ts',
    find: 'for (const onExit of watchers.values()) onExit(exit)',
    plant: 'for (const onExit of watchers.values()) { onExit(exit); onExit(exit) }',
    tests: ['test/runtime/messaging/watch.test.ts'],
  },
  {
    name: 'unwatch leaves the signal in the lane',
    file: 'runtime/messaging/watches.ts',
    find: "if (signal.type !== 'down' || signal.ref.path !== path) return false",
    plant: 'if (signal !== undefined) return false',
    tests: ['test/runtime/messaging/watch.test.ts'],
  },
  {
    name: 'the name of an ended actor stays taken',
    file: 'runtime/lifecycle/termination.ts',
    find: 'host.registry.delete(cell.path)',
    plant: '',
    tests: ['test/runtime/cell/names.test.ts'],
  },
  {
    name: 'a restart drops the mailbox',
    file: 'runtime/lifecycle/halt.ts',
    find: 'unstashAll(cell)',
    plant: 'unstashAll(cell); while (cell.mailbox.shift() !== undefined) cell.handled++',
    tests: ['test/runtime/lifecycle/restart.test.ts'],
  },
  {
    name: 'a failed message is handled again',
    file: 'runtime/turn/turn.ts',
    find: 'triesMax === 1 ||',
    plant: 'triesMax === 0 ||',
    tests: ['test/runtime/lifecycle/restart.test.ts'],
  },
]

const supervision: readonly Mutant[] = [
  {
    name: 'the budget allows one restart too many',
    file: 'supervisors/restart-window.ts',
    find: 'return this.#count > this.#limits.intensity',
    plant: 'return this.#count > this.#limits.intensity + 1',
    tests: ['test/supervisors/budget.test.ts'],
  },
  {
    name: 'the restart window never slides',
    file: 'supervisors/restart-window.ts',
    find: 'nowMs > this.#at(0) + this.#limits.periodMs',
    plant: 'nowMs > Infinity',
    tests: ['test/supervisors/budget.test.ts'],
  },
  {
    name: 'rest-for-one restarts earlier siblings',
    file: 'supervisors/strategy.ts',
    find: 'return affectedFrom(failed, siblings, failed)',
    plant: 'return affectedFrom(0, siblings, failed)',
    tests: ['test/supervisors/strategy.test.ts'],
  },
  {
    name: 'a transient actor that stopped is restarted',
    file: 'supervisors/restart-type.ts',
    find: "return exit.cause === 'failed' || exit.cause === 'killed'",
    plant: 'return true',
    tests: ['test/supervisors/restart-type.test.ts'],
  },
  {
    name: 'backoff forgets to grow',
    file: 'supervisors/supervisor.ts',
    find: 'nextAttempt(policy, record.attempt, upMs)',
    plant: '1',
    tests: ['test/supervisors/tree/backoff.test.ts'],
  },
  {
    name: 'an exhausted budget is not passed up',
    file: 'supervisors/supervisor.ts',
    find: 'this.#escalate(cell, exit, fault)',
    plant: 'this.end(cell, exit)',
    tests: ['test/supervisors/tree/escalation.test.ts'],
  },
  {
    name: 'a Fault restarts its actor',
    file: 'supervisors/directive.ts',
    find: "return Fault.is(error) ? 'resume' : 'restart'",
    plant: "return 'restart'",
    tests: ['test/supervisors/directive.test.ts'],
  },
  {
    name: 'a significant child ends unnoticed',
    file: 'supervisors/supervisor.ts',
    find: 'left === undefined ? 0 : 1)) requestStop(parent)',
    plant: 'left === undefined ? 0 : 1)) return',
    tests: ['test/supervisors/tree/significance.test.ts'],
  },
]

const others: readonly Mutant[] = [
  {
    name: 'the scheduler never yields to the event loop',
    file: 'runtime/cell/scheduler.ts',
    find: 'this.#mustYield = this.#checkedMs - this.#pumpStartMs >= pumpMsMax',
    plant: 'this.#mustYield = false',
    tests: ['test/runtime/cell/scheduler.test.ts'],
  },
  {
    name: 'a turn has no end',
    file: 'runtime/cell/scheduler.ts',
    find: 'const budget = this.#untilCheck < turnMessagesMax ? this.#untilCheck : turnMessagesMax',
    plant: 'const budget = 1_000_000',
    tests: ['test/runtime/cell/scheduler.test.ts'],
  },
  {
    name: 'strict mode looks at the top level only',
    file: 'runtime/protocol/payload.ts',
    find: 'this.#above.push(value)',
    plant: 'if (this.#above.length === 0) return undefined',
    tests: ['test/runtime/messaging/strict.test.ts'],
  },
  {
    name: 'a name may hold anything',
    file: 'runtime/contracts/path.ts',
    find: "if (typeof path !== 'string' || path.length > pathBytesMax || !segments.test(path)) refuse(path, Infinity)",
    plant: '',
    tests: ['test/runtime/contracts/path.test.ts'],
  },
  {
    name: 'counters omit dead letters of terminated actors',
    file: 'runtime/lifecycle/termination.ts',
    find: 'totals.deadInCells += count',
    plant: 'void count',
    tests: ['test/runtime/cell/diagnostics/accounting.test.ts'],
  },
]

const threads: readonly Mutant[] = [
  {
    name: 'a new home is used before the old route has drained',
    file: 'transports/routing/remote-router.ts',
    find: 'if (route.unconfirmed === 0) this.#drained(route)',
    plant: 'if (route.unconfirmed >= 0) this.#drained(route)',
  },
  {
    name: 'one move changes a home twice',
    file: 'node/hosting/directory/home-table.ts',
    find: 'if (this.#entries.get(entry.top) !== entry || entry.epoch !== from) return false',
    plant: 'if (this.#entries.get(entry.top) !== entry || from < 0) return false',
  },
  {
    name: 'an abort does not look whether it was too late',
    file: 'node/hosting/root-moves/thread/commit-flags.ts',
    find: "return Atomics.load(this.words, slot) === wordOf(number, committed) ? 'committed' : 'aborted'",
    plant: "return 'aborted'",
  },
  {
    name: 'a move is decided without comparing',
    file: 'node/hosting/root-moves/thread/commit-flags.ts',
    find: 'return Atomics.compareExchange(this.words, slot, before, wordOf(number, committed)) === before',
    plant: 'Atomics.store(this.words, slot, wordOf(number, committed)); return before > 0',
  },
  {
    name: 'returned messages are dropped',
    file: 'transports/routing/remote-router.ts',
    find: "if (this.held < heldReturnedMax) this.routes.hold(route, 'returned', routed)\n    else this",
    plant: 'if (this.held >= heldReturnedMax) this',
  },
  {
    name: 'a reply goes to the main thread',
    file: 'transports/rpc/reply-router.ts',
    find: 'link?.reply(id, reply)',
    plant: 'this.#links.get(0)?.reply(id, reply)',
  },
  {
    name: 'a watch does not follow a moved actor',
    file: 'runtime/migration/restore.ts',
    find: 'if (data.isWatched) context.watched(cell)',
    plant: '',
  },
  {
    name: 'local sends overtake returned messages',
    file: 'transports/routing/remote-router.ts',
    find: 'this.local.setSettling(home.top, this.routes.under(home.top).length > 0)',
    plant: '',
  },
  {
    name: 'queued messages overtake returned ones',
    file: 'transports/routing/route-table.ts',
    find: 'route.returned.concat(route.queue)',
    plant: 'route.queue.concat(route.returned)',
  },
  {
    name: 'a receiver accepts messages after it has returned earlier ones',
    file: 'transports/routing/remote-router.ts',
    find: "if (routed.type !== 'kill') link.rejected.add(routed.to.path)",
    plant: '',
  },
  {
    name: 'an end in the new home is not believed before the move is known',
    file: 'node/hosting/directory/node-directory.ts',
    find: 'if (thread === entry.move?.target && epoch === entry.epoch + 1)',
    plant: 'if (thread === -1)',
  },
  {
    name: 'timers stay where the actor was',
    file: 'runtime/migration/capture.ts',
    find: 'timers: timersOf(cell).map((tick) => tick.capture(scope.nowMs))',
    plant: 'timers: []',
  },
  {
    name: 'the stash stays where the actor was',
    file: 'runtime/migration/capture.ts',
    find: 'stash: stash.map(toData)',
    plant: 'stash: []',
  },
  {
    name: 'asks of a lost thread wait for their deadline',
    file: 'node/hosting/threads/endpoint.ts',
    find: '      this.failPendingCalls(thread)\n',
    plant: '',
  },
  {
    name: 'a fence to a lost thread is waited for',
    file: 'transports/routing/remote-router.ts',
    find: 'if (route.link === link) this.#drained(route)',
    plant: 'if (route.openLink === link) this.#drained(route)',
  },
  {
    name: 'a lookup that names a lost thread is not retried',
    file: 'transports/routing/remote-router.ts',
    find: 'link.isClosed) this.#retry(route)',
    plant: 'link.isClosed) return',
  },
  {
    name: 'an actor is captured in the middle of its end',
    file: 'runtime/migration/quiesce.ts',
    find: 'if (this.#pendingCount === 0) this.#root.host.clock.soon(this.#checkSoon)',
    plant: 'this.#checkIfIdle()',
  },
  {
    name: 'timers stay paused after an aborted move',
    file: 'runtime/migration/captured-subtree.ts',
    find: 'for (const { entry, dueMs } of this.#held) timers.add(entry, dueMs)',
    plant: '',
  },
  {
    name: 'a sender moves before its messages are accepted',
    file: 'node/hosting/root-moves/root-move.ts',
    find: 'if (!fence.isClear) return undefined',
    plant: '',
  },
  {
    name: 'a spawn that was lost with its thread is restarted',
    file: 'node/hosting/thread-recovery/loss-handler.ts',
    find: 'return hasStarted || isInherited || move !== undefined',
    plant: 'return hasStarted || isInherited || move !== null',
  },
].map((mutant) => ({ ...mutant, tests: threadTests }))

/** A mutant that no longer applies fails the run; update it with the code. */
export const mutants: readonly Mutant[] = [
  closedMutants,
  wireMutants,
  mailbox,
  asks,
  timers,
  lives,
  supervision,
  others,
  threads,
  durableMutants,
  mirrorMutants,
  baselineMutants,
  lostRequestMutants,
  copyReadMutants,
  moveMutants,
  handoffMutants,
  workflowMutants,
  promiseMutants,
].flat()
