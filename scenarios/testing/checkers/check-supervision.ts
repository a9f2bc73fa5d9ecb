// C-SUP: each failure has exactly one decision, that its restart type allows, and budgets hold in a sliding window.
import { restarts } from '../../../supervisors/restart-type.ts'
import { exhausted } from '../history/lifecycle-history.ts'
import { broken, kept, missing } from './verdict.ts'
import type {
  ActorId,
  Failed,
  LifecycleEntry,
  LifecycleHistory,
  Spawned,
} from '../history/lifecycle-history.ts'
import type { ExitCause } from '../../../runtime/protocol/exit.ts'
import type { Verdict } from './verdict.ts'

/**
 * Guarantee S1, first half. Every restart needs a cause, and counts against the budget unless it was requested or
 * uses backoff. Timestamps are whole milliseconds, so windows have a 1 ms tolerance.
 * @param isWhole whether the history extends to node shutdown
 */
export function checkSupervision(history: LifecycleHistory, isWhole: boolean): Verdict {
  const model = new SupervisionModel()
  for (const event of history) {
    const reason = model.take(event)
    if (reason !== undefined) return broken(`${reason}, at ${event.atMs} ms`)
  }
  const undecided = model.undecided()
  if (undecided !== undefined) return missing(isWhole, `"${undecided}" has failed, and nothing was decided`)
  return kept(model.decisionCount, 'decisions')
}

/** Why an actor is down, and since when. */
interface Cause {
  readonly by: 'failure' | 'itself' | 'sibling' | 'order'
  readonly cause: ExitCause
  readonly atMs: number
  /** No restart may follow. */
  readonly isLast?: boolean
  readonly isRefusedWrite?: boolean | undefined
  /** A pool's worker has exhausted its budget, and waits for its replacement. */
  readonly isReplaced?: boolean
}

interface Actor extends Spawned {
  /** Undefined while running. */
  down: Cause | undefined
  hasStarted: boolean
  attempt: number
  /** After an escalation, the next event must be a failure or termination. */
  mustFail: boolean
  hasEnded: boolean
}

/** Restart budget usage in one incarnation of a supervisor. */
interface Budget {
  /** Counted restarts, by the time of their cause. */
  readonly spentAtMs: number[]
  /** Exits that may have been counted. */
  readonly endsAtMs: number[]
}

class SupervisionModel {
  readonly #actors = new Map<ActorId, Actor>()
  readonly #budgets = new Map<string, Budget>()
  /** Each supervisor incarnation has a fresh budget. */
  readonly #incarnations = new Map<ActorId, number>()
  decisionCount = 0

  take(event: LifecycleEntry): string | undefined {
    if (event.type === 'spawned') {
      this.#actors.set(event.id, {
        ...event,
        down: undefined,
        hasStarted: false,
        attempt: 0,
        mustFail: false,
        hasEnded: false,
      })
      return undefined
    }
    const actor = this.#actors.get(event.id)
    if (actor === undefined || actor.hasEnded) return `actor ${event.id} is ${event.type}, and is not there`
    // A start in progress completes even if a child escalates.
    if (event.type === 'started') return start(actor)
    if (actor.mustFail && event.type !== 'failed' && event.type !== 'ended') {
      return `"${actor.path}" is ${event.type}, and should have failed`
    }
    switch (event.type) {
      case 'failed':
        return this.#goDown(actor, {
          by: 'failure',
          cause: 'failed',
          atMs: event.atMs,
          isLast: this.#isLast(actor, event),
          isRefusedWrite: event.isRefusedWrite,
        })
      case 'halted':
        return this.#goDown(actor, event)
      case 'backoff':
        if (actor.down !== undefined && this.#isExhaustedWorker(actor, event.atMs))
          actor.down = { ...actor.down, isReplaced: true }
        return retry(actor, event.attempt)
      case 'restarted':
        return this.#restart(actor)
      case 'escalated':
        return this.#escalate(actor, event)
      case 'ended':
        actor.hasEnded = true
        if (actor.down?.by === 'failure') this.decisionCount++
        return undefined
    }
  }

  /** A failed actor that was neither restarted nor terminated. */
  undecided(): string | undefined {
    for (const { down, hasEnded, path } of this.#actors.values()) {
      if (down?.by === 'failure' && !hasEnded) return path
    }
    return undefined
  }

  #goDown(actor: Actor, down: Cause): string | undefined {
    if (actor.down !== undefined) {
      return `"${actor.path}" goes down by ${down.by}, and is down by ${actor.down.by} already`
    }
    actor.down = down
    actor.mustFail = false
    const isOwn = down.by === 'failure' || down.by === 'itself'
    if (isOwn && !backsOff(actor, down)) this.#budgetOf(actor).endsAtMs.push(down.atMs)
    return undefined
  }

  #restart(actor: Actor): string | undefined {
    const { down, child, path } = actor
    // The supervisor decides about a placed child's proxy, which is checked on the supervisor's node.
    const isPlaced = child.remoteParent !== undefined
    if (down === undefined && !isPlaced) return `"${path}" is started again, and was not down`
    actor.down = undefined
    actor.hasStarted = false
    this.decisionCount++
    this.#incarnations.set(actor.id, this.#incarnationOf(actor.id) + 1)
    if (down === undefined || isPlaced) return undefined
    if (down.isLast === true) return `"${path}" is started again, and was to end`
    if (down.by === 'order') return undefined
    if (down.by === 'sibling') {
      return child.restart === 'temporary'
        ? `"${path}" is temporary, and comes back with a sibling`
        : undefined
    }
    if (!restarts(child.restart, { cause: down.cause })) {
      return `"${path}" is ${child.restart}, and is started again after it was ${down.cause}`
    }
    return backsOff(actor, down) ? undefined : this.#spend(actor, down.atMs)
  }

  #isLast(actor: Actor, { isLast, directive }: Failed): boolean {
    // Resuming an escalated failure counts as a restart.
    return isLast || directive === 'stop' || (directive === 'escalate' && actor.parent !== 0)
  }

  #spend(actor: Actor, atMs: number): string | undefined {
    const { intensity, periodMs } = this.#limitsOf(actor)
    const { spentAtMs } = this.#budgetOf(actor)
    spentAtMs.push(atMs)
    spentAtMs.sort((a, b) => a - b)
    for (let last = intensity; last < spentAtMs.length; last++) {
      const first = spentAtMs[last - intensity] ?? 0
      const spanMs = (spentAtMs[last] ?? 0) - first
      if (spanMs < periodMs) {
        return `"${actor.path}" is one of ${intensity + 1} restarts within ${spanMs} ms, ${intensity} are allowed within ${periodMs}`
      }
    }
    return undefined
  }

  #escalate(actor: Actor, event: { readonly code: string; readonly atMs: number }): string | undefined {
    actor.mustFail = true
    if (event.code !== exhausted) return undefined
    // Either a supervisor's shared budget or a child's own budget is exhausted.
    const isOwn = actor.down !== undefined
    const { intensity, periodMs } = isOwn ? this.#limitsOf(actor) : actor.supervision
    const { endsAtMs } = isOwn ? this.#budgetOf(actor) : this.#budget(actor.id)
    const recent = endsAtMs.filter((atMs) => event.atMs <= atMs + periodMs + 1).length
    if (recent > intensity) return undefined
    return `"${actor.path}" gives up after ${recent} ends within ${periodMs} ms, ${intensity} are allowed`
  }

  #isExhaustedWorker(actor: Actor, nowMs: number): boolean {
    if (actor.isPoolWorker !== true || this.#actors.get(actor.parent)?.supervision.budget !== 'each')
      return false
    const { intensity, periodMs } = this.#limitsOf(actor)
    return this.#budgetOf(actor).endsAtMs.filter((atMs) => nowMs <= atMs + periodMs + 1).length > intensity
  }

  #limitsOf(actor: Actor): { readonly intensity: number; readonly periodMs: number } {
    // The guardian allows each root three restarts in five seconds.
    return this.#actors.get(actor.parent)?.supervision ?? { intensity: 3, periodMs: 5_000 }
  }

  #budgetOf(actor: Actor): Budget {
    const budget = this.#actors.get(actor.parent)?.supervision.budget ?? 'each'
    return this.#budget(actor.parent, budget === 'each' ? actor.id : undefined)
  }

  #budget(supervisor: ActorId, child?: ActorId): Budget {
    const key = `${supervisor} ${this.#incarnationOf(supervisor)} ${child ?? ''}`
    let budget = this.#budgets.get(key)
    if (budget === undefined) this.#budgets.set(key, (budget = { spentAtMs: [], endsAtMs: [] }))
    return budget
  }

  #incarnationOf(id: ActorId): number {
    return this.#incarnations.get(id) ?? 1
  }
}

function backsOff({ child }: Actor, down: Cause | undefined): boolean {
  return child.backoff !== undefined || down?.isRefusedWrite === true || down?.isReplaced === true
}

function start(actor: Actor): string | undefined {
  if (actor.hasStarted) return `"${actor.path}" has started twice in one incarnation`
  actor.hasStarted = true
  return undefined
}

function retry(actor: Actor, attempt: number): string | undefined {
  if (!backsOff(actor, actor.down)) return `"${actor.path}" backs off, and has no backoff`
  if (actor.down === undefined) return `"${actor.path}" backs off while it is running`
  if (attempt !== 1 && attempt !== actor.attempt + 1)
    return `"${actor.path}" backs off for attempt ${attempt} after ${actor.attempt}`
  actor.attempt = attempt
  return undefined
}
