// Checks the rates of a simulated app's queues against the starts that its runs write.
import { queueLimits } from '../../../../node/features/patterns/queue.ts'
import { driftMax } from '../../../../runtime/cluster/failure/timing.ts'
import { isWorkflow } from '../../../testing/app/node-work.ts'
import type { QueueLimits } from '../../../../node/features/patterns/queue-state.ts'
import type { History, StepRecord, Ticket } from '../../../../node/features/workflows/history/history.ts'
import type { Node } from '../../../../node/node.ts'
import type { Append } from '../../../../runtime/contracts/journal.ts'
import type { Arena } from '../../workloads/story.ts'

export class QueueRates {
  readonly #arena: Arena
  readonly #starts = new Map<string, Ticket & { readonly atMs: number }>()
  readonly #exceeded = new Set<string>()

  constructor(arena: Arena) {
    this.#arena = arena
  }

  appended(node: Node, { id, kind, body }: Append): void {
    const { runtime, cluster } = node
    const cell = runtime.cellAt(id)
    if (kind !== 'commit' || cell === undefined || !isWorkflow(cell.definition) || !cluster?.mayAct) return
    for (const [name, payload] of runtime.host.durability?.codec.decode(new Uint8Array(body)).events ?? []) {
      if (name === 'admitted') this.#started(node, (cell.state as History).ticket)
      else if (name === 'stepChanged' && (payload as StepRecord).status === 'running')
        this.#started(node, (payload as StepRecord).ticket)
    }
  }

  #started(writer: Node, ticket: Ticket | undefined): void {
    if (ticket === undefined || this.#starts.has(ticket.id) || this.#exceeded.has(ticket.queue)) return
    const { running, clock } = this.#arena.cluster
    // A node writes before it counts as running.
    const nodes = [writer, ...running.map(({ node }) => node)]
    this.#starts.set(ticket.id, { ...ticket, atMs: clock.wall() })
    const all = [...this.#starts.values()].filter(({ queue }) => queue === ticket.queue)
    const ofKey = all.filter(({ key }) => key === ticket.key)
    // A queue measures the period with the clocks of the nodes that it runs on.
    const walls = [clock.wall(), ...nodes.map((node) => node.runtime.host.clock.wall())]
    const skewMs = Math.max(...walls) - Math.min(...walls)
    const exceeds = (starts: typeof all, { rate }: QueueLimits = {}): boolean =>
      rate !== undefined &&
      starts.filter(({ atMs }) => clock.wall() - atMs < rate.perMs * (1 - driftMax) - skewMs).length >
        rate.count
    // Two versions of the app may have different limits.
    const limits = nodes.map((node) =>
      queueLimits.get(node.entityManager.register.find(ticket.queue)?.definition ?? {}),
    )
    if (!limits.every((one) => exceeds(all, one) || exceeds(ofKey, one?.perKey))) return
    this.#exceeded.add(ticket.queue)
    this.#arena.flaw(`${ticket.queue} exceeded its rate`)
  }
}
