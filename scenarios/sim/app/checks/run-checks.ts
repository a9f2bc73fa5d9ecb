// Checks that a simulated app's runs keep the limits of their queues, and end or wait for a stated reason.
import { queueLimits } from '../../../../node/features/patterns/queue.ts'
import { isActive, isOpen, parentMetadata } from '../../../../node/features/workflows/history/history.ts'
import { ticketsIn } from '../../../../node/features/workflows/tickets.ts'
import { findActivity } from '../../../../runtime/handlers/activities.ts'
import { awaitedDelayMs } from '../../../testing/app/app-test.ts'
import { isWorkflow } from '../../../testing/app/node-work.ts'
import { isFromBadRelease, isStuckForGood } from '../bad-release.ts'
import { entityAt, readStored, storedEntities } from '../stored-entities.ts'
import { note } from '../timeline.ts'
import { awaitsOtherCode, phaseOf } from '../../../../node/features/workflows/history/phase.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { Replay } from '../../../../runtime/durable/state/replay.ts'
import type { History, StepRecord, Ticket } from '../../../../node/features/workflows/history/history.ts'
import type { Problem } from '../../../testing/app/node-work.ts'
import type { Arena } from '../../workloads/story.ts'

const sampleMs = 50
const settleMsMax = 180_000

/** Counts the slots that runs and their steps use, whatever the queue has recorded. */
export async function watchQueues(arena: Arena): Promise<void> {
  for (;;) {
    await arena.sleep(sampleMs)
    const used = new Map<string, Ticket>()
    for (const { node, cluster } of arena.able) {
      const { registry } = node.runtime.host
      for (const path of cluster.mayAct ? registry.startingWith('', Infinity) : []) {
        const cell = registry.get(path)
        if (cell?.state === undefined || !isWorkflow(cell.definition)) continue
        for (const ticket of slotsInUse(cell)) used.set(ticket.id, ticket)
      }
    }
    for (const [path, tickets] of Map.groupBy(used.values(), ({ queue }) => queue)) {
      // Two versions of the app may have different limits.
      const limits = arena.able.map(({ node }) =>
        queueLimits.get(node.entityManager.register.find(path)?.definition ?? {}),
      )
      const ofOneKey = Math.max(
        ...Map.groupBy(tickets, ({ key }) => key)
          .values()
          .map(({ length }) => length),
      )
      if (
        limits.every(
          (one) =>
            tickets.length > (one?.concurrency ?? Infinity) ||
            ofOneKey > (one?.perKey?.concurrency ?? Infinity),
        )
      )
        return arena.flaw(
          `${path} exceeded its limit: ${tickets.length} ran at once, ${ofOneKey} of them with one key`,
        )
    }
  }
}

/** A history still shows an interrupted attempt as running after its function has ended and returned the slot. */
function slotsInUse(cell: Cell): Ticket[] {
  const history = cell.state as History
  const interrupted = new Set(
    history.steps
      .values()
      .filter(({ key, child }) => child === undefined && findActivity(cell, `task:${key}`) === undefined)
      .map(({ ticket }) => ticket),
  )
  return ticketsIn(history).flatMap(([ticket, isUsed]) => (isUsed && !interrupted.has(ticket) ? ticket : []))
}

/** Waits until no run has work to do and no reliable message or webhook is under way. @returns the paused runs */
export async function settleRuns(
  arena: Arena,
  expectsRequest: () => boolean,
): Promise<(Problem & { readonly isBug: boolean })[]> {
  const { clock } = arena.cluster
  const endMs = clock.now() + settleMsMax
  const lastRequestMs = clock.now() + awaitedDelayMs
  const restless = new Map<string, string>()
  for (;;) {
    const awaitsRequest = expectsRequest() && clock.now() <= lastRequestMs
    const stored = await Promise.all(
      storedEntities(arena).map(async (entity) =>
        Object.assign(entity, { replay: await readStored(entity) }),
      ),
    )
    const runs = new Map(
      stored
        .filter(({ definition }) => isWorkflow(definition))
        .map(({ path, replay }) => [path, replay.state as History]),
    )
    const busy = stored.filter(
      ({ node, path, replay }) =>
        !isStuckForGood(node, path) &&
        (replay.deliveryState.unackedCount > 0 ||
          node.entityManager.stuck.itemsOf(path).length > 0 ||
          hasWork(arena, runs, path)),
    )
    if ((busy.length === 0 && !awaitsRequest) || clock.now() > endMs) {
      for (const [path, { status, fault, divergence }] of runs)
        note(arena, `${path} is ${divergence ? 'paused' : status} ${(divergence ?? fault)?.message ?? ''}`)
      for (const { path, replay } of busy)
        if (
          restless.get(path) === progressOf(replay, runs.get(path)) &&
          !awaitsRetry(runs.get(path), clock.wall())
        )
          arena.flaw(`${path} has unfinished work, and has made no progress for ${settleMsMax / 2_000} s`)
      return [...runs].flatMap(([path, run]) =>
        isActive(run) && run.divergence
          ? {
              subject: path,
              text: `${path} is paused: ${run.divergence.message}`,
              isBug: awaitsOtherCode(phaseOf(run)),
            }
          : [],
      )
    }
    if (endMs - clock.now() > settleMsMax / 2)
      for (const { path, replay } of busy) restless.set(path, progressOf(replay, runs.get(path)))
    await arena.sleep(2_000)
  }
}

/** False for a run that has ended, is paused, or waits for a signal, a time, an unfinished child or an occupied queue. */
function hasWork(arena: Arena, runs: ReadonlyMap<string, History>, path: string): boolean {
  const run = runs.get(path)
  if (run === undefined || !isActive(run)) return false
  if (run.divergence !== undefined) return isFromBadRelease(run.divergence)
  const isOccupied = (ticket: Ticket | undefined): boolean =>
    runs
      .values()
      .flatMap(ticketsIn)
      .some(([{ queue }, isUsed]) => isUsed && queue === ticket?.queue) || hasRate(arena, ticket)
  const waits = ({ kind, dueMs = Infinity, status, ticket }: StepRecord): boolean => {
    if (kind === 'signal' || kind === 'sleep') return dueMs > arena.cluster.clock.wall()
    return status === 'waiting' ? isOccupied(ticket) : hasActiveChild(runs, path)
  }
  const open = [...run.steps.values()].filter(isOpen)
  return run.isQueued === true ? !isOccupied(run.ticket) : open.length === 0 || !open.every(waits)
}

/** A rate over a period longer than the wait for the runs is a reason too. */
function hasRate(arena: Arena, ticket: Ticket | undefined): boolean {
  const limits = ticket && queueLimits.get(entityAt(arena, ticket.queue)?.definition ?? {})
  return [limits?.rate, limits?.perKey?.rate].some((rate) => (rate?.perMs ?? 0) > settleMsMax / 2)
}

function awaitsRetry(run: History | undefined, nowMs: number): boolean {
  return run?.steps.values().some(({ status, dueMs = 0 }) => status === 'waiting' && dueMs > nowMs) === true
}

function hasActiveChild(runs: ReadonlyMap<string, History>, path: string): boolean {
  return runs.values().some((run) => isActive(run) && run.metadata?.[parentMetadata]?.startsWith(`${path} `))
}

/** A run's watchdog writes records without getting anywhere. */
function progressOf({ deliveryState }: Replay, run: History | undefined): string {
  return String([
    run?.generation,
    run?.finished.length,
    ...deliveryState.unacked.values().map(([first]) => first?.number),
  ])
}
