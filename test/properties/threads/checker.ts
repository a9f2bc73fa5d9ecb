// Checks a thread simulation's history against every guarantee, and its final state for leaks.
import { checkAsk } from '../../../scenarios/testing/checkers/check-ask.ts'
import { checkFifo } from '../../../scenarios/testing/checkers/check-fifo.ts'
import { checkOnce } from '../../../scenarios/testing/checkers/check-once.ts'
import { paths } from './program.ts'
import { watchViolations } from './watch-checker.ts'
import type { Fault } from 'troupe'
import type { HistoryEvent } from '../../../scenarios/testing/history/history.ts'
import type { Sending, Recorder } from './recorder.ts'
import type { ThreadSimulation } from './simulation.ts'

/** Stops the node and returns the violations. */
export async function checkHistory(simulation: ThreadSimulation): Promise<string[]> {
  const { stage, node } = simulation
  const kept = gatherLetters(stage)
  const { history } = stage
  const violations = [
    ...kept,
    ...stage.breaches,
    ...verdictOf('C-ONCE', checkOnce(history)),
    ...verdictOf('C-FIFO', checkFifo(history)),
    ...verdictOf(
      'C-ASK',
      checkAsk(
        history.filter((event) => !isCutOff(simulation, event)),
        simulation.dozedMs,
      ),
    ),
    ...watchViolations(stage, simulation),
    ...lostMessages(simulation),
    ...lateTimers(stage),
    ...leftovers(simulation),
  ]
  try {
    await node[Symbol.asyncDispose]()
  } catch (error) {
    violations.push(`the end: ${String(error)} ${JSON.stringify((error as Fault).details)}`)
  }
  return violations
}

function verdictOf(name: string, { holds, reason }: { holds: unknown; reason: string }): string[] {
  return holds === false ? [`${name}: ${reason}`] : []
}

/** The dead letters of all threads, also of those that are lost. */
function gatherLetters(stage: Recorder): string[] {
  const violations: string[] = []
  for (const [, runtime] of stage.runtimes()) {
    const { deadLetters } = runtime.host
    const kept = deadLetters.list()
    if (kept.length < deadLetters.total)
      violations.push(`${deadLetters.total} dead letters are too many to be kept`)
    for (const { reason, envelope } of kept) {
      stage.count(`dead ${reason}`)
      const id = (envelope.payload as { readonly id?: number } | undefined)?.id
      // An interrupted handler's progress is unknown: it may have just finished.
      if (id === undefined || (reason === 'handler-abandoned' && stage.handled.has(id))) continue
      stage.history.push({ type: 'dead', id, reason })
    }
  }
  return violations
}

/** An ask that never completed because its thread was lost. */
function isCutOff({ stage, lost }: ThreadSimulation, event: HistoryEvent): boolean {
  return event.type === 'asked' && lost.has(stage.waiting.get(Number(event.id)) ?? -1)
}

/** Messages that were neither handled nor refused, and are unaccounted for. */
function lostMessages(simulation: ThreadSimulation): string[] {
  const { stage } = simulation
  const open = new Map<unknown, Sending>(stage.sendings)
  for (const event of stage.history)
    if (event.type === 'handled' || event.type === 'dead') open.delete(event.id)
  for (const [, runtime] of stage.runtimes()) {
    for (const cell of runtime.cells()) {
      const lying = [
        ...cell.mailbox.peek(cell.mailbox.count),
        ...(cell.extrasIfAny?.stash ?? []),
        cell.current,
      ]
      for (const envelope of lying) open.delete((envelope?.payload as { id?: number } | undefined)?.id ?? -1)
    }
  }
  const missing = [...open.values()].filter(
    (sending) => !simulation.mayHaveDied(sending) && !stage.unknown.has(sending.id),
  )
  // An ask that closed a remote cycle is not a dead letter; if it had expired, the reply is counted as late.
  const expired = new Set(
    stage.history.flatMap((event) =>
      event.type === 'answered' && event.how === 'expired' ? [event.id] : [],
    ),
  )
  const late = stage.runtimes().reduce((sum, [, runtime]) => sum + runtime.host.asks.late, 0)
  const unheard = missing.filter(({ id }) => expired.has(id))
  if (unheard.length <= late) for (const { id } of unheard) open.delete(id)
  return missing
    .filter(({ id }) => open.has(id))
    .map(
      ({ id, how, from, to, thread }) =>
        `message ${id}, a ${how} from "${from}" in ${thread} to "${to}", is lost`,
    )
}

/** Overdue timers of live incarnations. */
function lateTimers(stage: Recorder): string[] {
  const lives = new Set(
    paths.flatMap((path) =>
      stage.living(path).map(([, { state }]) => (state as { life?: number } | undefined)?.life),
    ),
  )
  return [...stage.timings.values()]
    .filter(({ life, firedMs }) => firedMs === undefined && lives.has(life))
    .map(({ key, path }) => `timer ${key} of "${path}" never came`)
}

/** Leaks in the idle state. */
function leftovers({ stage, node, moving }: ThreadSimulation): string[] {
  const violations: string[] = []
  for (const key of moving.keys()) violations.push(`move ${key} never ended`)
  for (const [id, thread] of stage.waiting)
    if (stage.runtimes().some(([alive]) => alive === thread))
      violations.push(`ask or offer ${id} never ended`)
  const words = node.coordinator?.directory.decisions.inFlight ?? 0
  if (words > 0) violations.push(`${words} moves are said to be under way`)
  for (const [thread, runtime] of stage.runtimes()) {
    const endpoint = thread === 0 ? node.coordinator?.rootHost.endpoint : node.residents.get(thread)?.endpoint
    if (endpoint === undefined) continue
    if (endpoint.replies.count > 0)
      violations.push(`${endpoint.replies.count} replies are open in thread ${thread}`)
    if (endpoint.router.held > 0)
      violations.push(`${endpoint.router.held} messages are held in thread ${thread}`)
    for (const path of endpoint.router.blocked)
      violations.push(`the route to "${path}" is blocked in thread ${thread}`)
    if (runtime.host.quiescence !== undefined) violations.push(`somebody is paused in thread ${thread}`)
    for (const difference of runtime.audit().differences) violations.push(`thread ${thread}: ${difference}`)
  }
  for (const entry of node.coordinator?.directory.homes.entries() ?? []) {
    const homes = stage.living(entry.top)
    if (entry.state !== 'settled') violations.push(`"${entry.top}" is ${entry.state} for ever`)
    else if (homes.length !== 1 || homes[0]?.[0] !== entry.thread)
      violations.push(
        `"${entry.top}" is said to live in ${entry.thread}, and lives in [${homes.map(([id]) => id).join()}]`,
      )
  }
  return violations
}
