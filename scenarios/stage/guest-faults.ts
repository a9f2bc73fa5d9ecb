// Kills, stalls and slows the nodes of an existing cluster that have opted in to chaos.
// Each fault has its own guest, which ends with the fault, so the script has nothing to undo if it is killed.
import { Fault } from '../../runtime/faults/fault.ts'
import { pause } from '../../runtime/time/pause.ts'
import { cancelledFault } from '../../runtime/time/timeout.ts'
import { guest, hasOptedIn, optInHint } from '../chaos/attach/guest.ts'
import type { RefOf } from '../../runtime/definitions/actor.ts'
import type { Member } from '../../runtime/cluster/state/member.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Node } from '../../node/node.ts'
import type { Disruption } from '../chaos/attach/pauses.ts'
import type { Act } from './environment.ts'

/** How long an attached scenario waits for a killed node to be removed from the cluster, or to return. */
const recoveryMsMax = 120_000
const pollMs = 50

export class GuestFaults {
  readonly #node: Node
  readonly #clock: Clock
  readonly #signal: CancelSignal
  #guests = 0

  constructor(node: Node, clock: Clock, signal: CancelSignal) {
    this.#node = node
    this.#clock = clock
    this.#signal = signal
  }

  /** Resolves once the cluster has noticed the loss. */
  async kill(name: string): Promise<void> {
    const ref = await this.#spawnGuest('kill', name)
    const { number } = this.#member(name) ?? {}
    ref.tell('die')
    await this.#until(`${name} was not removed`, () => this.#member(name)?.number !== number)
  }

  async disrupt(name: string, disruption: Disruption): Promise<void> {
    const ref = await this.#spawnGuest(disruption.kind, name)
    // All traffic between nodes passes the main thread. Blocking a worker would affect only that worker's actors.
    await this.#node.admin.move(ref, { thread: 0 })
    await pause(this.#clock, await ref.ask('disrupt', disruption))
  }

  /** The host's own process supervisor restarts a killed node. */
  awaitRestart(name: string): Promise<void> {
    return this.#until(`${name} was not restarted`, () => this.#member(name)?.status === 'up')
  }

  async #spawnGuest(act: Act, name: string): Promise<RefOf<typeof guest>> {
    // After an earlier fault the node may still be rejoining, or may have drained itself. It accepts no guest then.
    await this.#until(`${name} was not up`, () => this.#member(name)?.status === 'up')
    const member = this.#member(name)
    if (member === undefined || !hasOptedIn(member)) throw notOptedIn(act, `"${name}" has not`)
    return await this.#node.spawn(guest, {
      name: `chaos-guest-${this.#node.cluster?.member}-${++this.#guests}`,
      place: { node: name },
      // After a failover the guest would inject its fault into the wrong node.
      onNodeLoss: 'stop',
    })
  }

  #member(name: string): Member | undefined {
    return this.#node.cluster?.facts.memberByName(name)
  }

  async #until(failure: string, condition: () => boolean): Promise<void> {
    const deadlineMs = this.#clock.now() + recoveryMsMax
    for (; !this.#signal.aborted; await pause(this.#clock, pollMs)) {
      if (condition()) return
      if (this.#clock.now() >= deadlineMs)
        throw new Fault('scenario-stuck', `Cannot continue: ${failure} within ${recoveryMsMax} ms`, {
          hint: 'Run the nodes under a process supervisor, such as systemd, and keep a majority of them up.',
        })
    }
    throw cancelledFault()
  }
}

export function notOptedIn(act: Act, subject: string): Fault {
  return new Fault(
    'act-impossible',
    `Cannot ${act} a node in the mode attach: ${subject} opted in to chaos`,
    {
      hint: optInHint,
      details: { mode: 'attach', act },
    },
  )
}
