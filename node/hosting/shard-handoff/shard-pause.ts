// One thread's part of a shard handoff: finds long work, and pauses entities between messages until the node decides.
import { endHold, hold } from '../../../runtime/cell/hold.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { subtree } from '../../../runtime/migration/quiesce.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { backgroundWorkOf, handlerAgeMs, requestWindDown } from '../../../runtime/handlers/running-work.ts'
import { SlowMessageHold } from './slow-message-hold.ts'
import { isHung } from '../entities/hung-handler.ts'
import { handoffStopMsMax, pollMs } from './timings.ts'
import { capturePositions } from '../../../runtime/durable/keys/ask-order.ts'
import type { Cell, Host } from '../../../runtime/cell/cell.ts'
import type { ShardGroups } from '../../../runtime/cluster/placement/shard-of.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { ActivationTable } from '../entities/activation-table.ts'

export interface PauseRequest {
  readonly shard: number
  /** How long the shard's entities may wait for the running handlers. */
  readonly withinMs: number
  /** Whether tasks and streams must finish too. Otherwise the handoff interrupts them. */
  readonly awaitsTasks: boolean
  /** Whether no workflow step may start, even while the shard waits for a long handler. */
  readonly isUrgent?: boolean
}

export interface PauseRequests {
  readonly requests: readonly PauseRequest[]
  readonly groups: ShardGroups
  /** On a stopping node: the time until its deadline. */
  readonly stopLeftMs?: number | undefined
}

export class ShardPause {
  readonly #host: Host
  readonly #activations: ActivationTable
  readonly #handOff: (cell: Cell) => void
  readonly #slowMessages: SlowMessageHold
  #held = new Map<number, Cell[]>()
  #expiry: Alarm | undefined

  constructor(host: Host, activations: ActivationTable, handOff: (cell: Cell) => void) {
    this.#host = host
    this.#activations = activations
    this.#handOff = handOff
    this.#slowMessages = new SlowMessageHold(host)
  }

  /** @returns the shards that would not pause in time */
  findBusy(input: PauseRequests): number[] {
    const nowMs = this.#host.clock.now()
    const entities = this.#entitiesOf(input)
    const busy: number[] = []
    this.#slowMessages.sample({ ...input, entities })
    for (const { shard, withinMs, awaitsTasks, isUrgent = false } of input.requests) {
      const roots = entities.get(shard) ?? []
      const cells = roots.flatMap(subtree)
      const hasLongHandler = cells.some((cell) => (handlerAgeMs(cell, nowMs) ?? 0) > withinMs)
      // A long handler may await a run, so steps go on beside it unless somebody is waiting for the move.
      const windsDown =
        !hasLongHandler || isUrgent || roots.some((root) => this.#slowMessages.isHolding(root))
      if (awaitsTasks && windsDown) for (const root of roots) requestWindDown(root, nowMs)
      if (hasLongHandler || (awaitsTasks && cells.some(hasBackgroundWork))) busy.push(shard)
    }
    return busy
  }

  /** @returns the shards in which a handler has outlasted its ask */
  findHung(input: PauseRequests): number[] {
    return [...this.#entitiesOf(input)].flatMap(([shard, roots]) =>
      roots.flatMap(subtree).some((cell) => isHung(cell, 'handoff')) ? [shard] : [],
    )
  }

  /** Lets the entities take no further message until `finish`. @returns the shards that did not become idle in time */
  async pause(input: PauseRequests): Promise<number[]> {
    const { clock } = this.#host
    const sinceMs = clock.now()
    this.#held = this.#entitiesOf(input)
    for (const cells of this.#held.values()) for (const cell of cells) hold(cell, 'shard-pause')
    let running = input.requests.filter((request) => this.#isRunning(request))
    while (running.some(({ withinMs }) => clock.now() - sinceMs < withinMs)) {
      await pause(clock, pollMs.pause)
      running = running.filter((request) => this.#isRunning(request))
    }
    const longestMs = Math.max(...input.requests.map(({ withinMs }) => withinMs))
    // Another thread may be blocked, and delay the decision.
    this.#expiry = clock.alarm(sinceMs + longestMs + handoffStopMsMax, () => void this.finish([]))
    return running.map(({ shard }) => shard)
  }

  /** Stops the paused entities of these shards before they take another message, and resumes all others. */
  async finish(closing: readonly number[]): Promise<null> {
    const held = this.#held
    const leaving = closing.flatMap((shard) => held.get(shard) ?? [])
    // Passivation would forget how far an entity has got with its clients' asks.
    const paths = new Set(
      leaving.filter((cell) => capturePositions(cell).length === 0).map(({ path }) => path),
    )
    this.#held = new Map()
    this.#expiry?.cancel()
    for (const cell of [...held.values()].flat()) endHold(cell, 'shard-pause')
    const passivated = this.#activations.passivateMatching((path) => paths.has(path))
    for (const cell of leaving)
      if (!paths.has(cell.path) || !this.#activations.mayPassivate(cell)) this.#handOff(cell)
    await passivated
    return null
  }

  #isRunning({ shard, awaitsTasks }: PauseRequest): boolean {
    const nowMs = this.#host.clock.now()
    const isRunning = (cell: Cell): boolean =>
      handlerAgeMs(cell, nowMs) !== undefined ||
      (cell.extrasIfAny?.work?.readers ?? 0) > 0 ||
      (awaitsTasks && hasBackgroundWork(cell))
    return (this.#held.get(shard) ?? []).flatMap(subtree).some(isRunning)
  }

  #entitiesOf({ requests, groups }: PauseRequests): Map<number, Cell[]> {
    const entities = new Map(requests.map(({ shard }): [number, Cell[]] => [shard, []]))
    for (const cell of this.#activations.cells()) entities.get(shardOf(cell.path, groups))?.push(cell)
    return entities
  }
}

function hasBackgroundWork(cell: Cell): boolean {
  return backgroundWorkOf(cell).length > 0
}
