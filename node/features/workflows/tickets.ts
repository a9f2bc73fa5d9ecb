// A run's side of durable queues. The history says which tickets it wants, and messages to the queues follow from that.
//
// A run releases only a ticket that its committed history no longer has. Messages of two incarnations can overtake each
// other, so a release of a ticket that is still wanted could erase its later request, or free its slot while in use.
import { invariant } from '../../../runtime/base/invariant.ts'
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { queueKey } from '../patterns/queue.ts'
import { workflowInvalid, workflowNameMax } from './faults.ts'
import { isActive, isOpen } from './history/history.ts'
import type { History, Ticket, WorkflowSelf } from './history/history.ts'
import type { QueuedAs } from './types.ts'

/** How long a run waits for a queue to store its request before it sends it again. */
export const requestRepeatMs = 5_000

export class Tickets {
  /** The slot that a queue has just offered. */
  offered: string | undefined = undefined
  readonly #self: WorkflowSelf
  /** The tickets at the last commit, and when each was last requested; Infinity once its queue has stored it. */
  readonly #known = new Map<string, { readonly queue: string; requestedMs: number }>()
  /** The tickets of attempts whose function may still be running, here or on an earlier node. */
  readonly #unfinished = new Set<string>()

  constructor(self: WorkflowSelf) {
    this.#self = self
    for (const [{ id, queue }] of ticketsIn(self.state))
      this.#known.set(id, { queue, requestedMs: -Infinity })
    for (const { ticket, status } of self.state.steps.values())
      if (ticket !== undefined && status === 'running') this.started(ticket)
  }

  started({ id }: Ticket): void {
    this.#unfinished.add(id)
  }

  /** The attempt's function has ended or timed out. */
  finished({ id }: Ticket): void {
    this.#unfinished.delete(id)
  }

  issue({ queue, key = this.#self.tenant, priority = 0 }: QueuedAs): Ticket {
    const { path } = this.#self.entity(queue, queueKey)
    return { id: randomId(localRef(this.#self.ref).host.random), queue: path, key, priority }
  }

  /**
   * The same request under a new id, so that an offer for the old one cannot start it.
   * @param isDelayed whether this incarnation waits `requestRepeatMs` before it sends the request
   */
  renew(ticket: Ticket, { isDelayed }: { readonly isDelayed: boolean }): Ticket {
    const id = randomId(localRef(this.#self.ref).host.random)
    if (isDelayed) this.#known.set(id, { queue: ticket.queue, requestedMs: this.#self.now() })
    return { ...ticket, id }
  }

  /** Tells a queue whether the run uses the slot that it has offered. Call after the commit that decides it. */
  answerOffer(id: string, queue: string): void {
    const isUsed = this.isUsed(id)
    const isWanted = ticketsIn(this.#self.state).some(([ticket]) => ticket.id === id)
    invariant(isUsed || !isWanted, 'A run releases a ticket for which it still waits')
    this.#self.lookup(queue).tell(isUsed ? 'confirm' : 'release', id)
  }

  stored(id: string): void {
    const known = this.#known.get(id)
    if (known !== undefined) known.requestedMs = Infinity
  }

  /** Whether a request must be repeated unless its queue answers. */
  awaitsAnswer(history: History): boolean {
    if (history.divergence !== undefined) return false
    return ticketsIn(history).some(
      ([{ id }, isUsed]) => !isUsed && this.#known.get(id)?.requestedMs !== Infinity,
    )
  }

  /** Call after each commit. */
  send(): void {
    const self = this.#self
    const tickets = ticketsIn(self.state)
    const wanted = new Set(tickets.map(([{ id }]) => id))
    for (const [id, { queue }] of this.#known) {
      if (wanted.has(id)) continue
      this.#known.delete(id)
      self.lookup(queue).tell(this.#unfinished.delete(id) ? 'linger' : 'release', id)
    }
    for (const [{ id, queue, key, priority }, isUsed] of tickets) {
      const known = this.#known.get(id) ?? { queue, requestedMs: -Infinity }
      this.#known.set(id, known)
      if (isUsed || self.state.divergence !== undefined || self.now() < known.requestedMs + requestRepeatMs)
        continue
      known.requestedMs = self.now()
      self.lookup(queue).tell('request', { id, run: self.path, key, priority })
    }
  }

  isUsed(id: string): boolean {
    return ticketsIn(this.#self.state).some(([ticket, isUsed]) => isUsed && ticket.id === id)
  }
}

export function ticketsIn(history: History): (readonly [ticket: Ticket, isUsed: boolean])[] {
  const tickets: (readonly [Ticket, boolean])[] = []
  if (history.ticket !== undefined && isActive(history))
    tickets.push([history.ticket, history.isQueued !== true])
  for (const step of history.steps.values())
    if (step.ticket !== undefined && isOpen(step)) tickets.push([step.ticket, step.status === 'running'])
  return tickets
}

/** @throws {Fault} `workflow-invalid` */
export function checkQueued(subject: string, { queue, key = '', priority = 0 }: Partial<QueuedAs>): void {
  if (queue === undefined) return
  if (typeof queue?.name !== 'string')
    throw workflowInvalid(`the queue of "${subject}" is not made by defineQueue`)
  if (typeof key !== 'string' || key.length > workflowNameMax)
    throw workflowInvalid(
      `the queue key of "${subject}" is not a string of up to ${workflowNameMax} characters`,
    )
  if (!Number.isFinite(priority)) throw workflowInvalid(`the priority of "${subject}" is not a number`)
}
