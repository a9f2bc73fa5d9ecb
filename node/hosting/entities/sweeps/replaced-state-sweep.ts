// Finds the entities whose records still have replaced states, and has them drop those. An idle entity does that by
// itself, but not one that a stop, a crash or an eviction has ended. The sweep runs once after each start, slowly.
import { entityKeyOf, readEntity, storedEntity } from '../../../journal/walk.ts'
import { isKeyStream } from '../../../../runtime/durable/keys/key-archive.ts'
import { pingName } from '../../../../runtime/protocol/system-messages.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { timeoutMsDefault } from '../../../../runtime/protocol/ask-timeout.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Durability } from '../../../../runtime/durable/durable-context.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { JournalHead } from '../../../../runtime/contracts/journal.ts'

const firstPauseMs = 600_000
const headsPerPage = 200

export interface ReplacedStateSweepDeps {
  readonly host: Host
  readonly durability: Durability
  definitionOf(path: string): ActorDefinition | undefined
}

export class ReplacedStateSweep {
  readonly #deps: ReplacedStateSweepDeps
  #phase: 'waiting' | 'reading' | 'done' = 'waiting'
  #after: string | undefined
  #nextMs: number

  constructor(deps: ReplacedStateSweepDeps) {
    this.#deps = deps
    this.#nextMs = deps.host.clock.now() + firstPauseMs
  }

  /** Reads one page if that is due. Never throws. @returns whether the next page is due soon */
  async step(): Promise<boolean> {
    const { host, durability } = this.#deps
    if (this.#phase !== 'waiting' || host.clock.now() < this.#nextMs) return false
    this.#phase = 'reading'
    try {
      const heads = await durability.journal.heads(this.#after, headsPerPage)
      // An entity that cannot start is reported where it fails, and must not hold up the others.
      for (const head of heads) await this.#sweep(head).catch(() => undefined)
      this.#after = heads.at(-1)?.id
      this.#phase = heads.length === 0 ? 'done' : 'waiting'
      return heads.length > 0
    } catch {
      // Failures of the journal are reported to its writers.
      this.#nextMs = host.clock.now() + firstPauseMs
      this.#phase = 'waiting'
      return false
    }
  }

  async #sweep(head: JournalHead): Promise<void> {
    const { host, durability } = this.#deps
    const { id, seq, firstSeq, snapshotSeq, isEnded, atMs } = head
    const isIdle = atMs <= host.clock.wall() - firstPauseMs
    if (isEnded || !isIdle || seq <= Math.max(firstSeq, snapshotSeq) || isKeyStream(id)) return
    const definition = this.#deps.definitionOf(id)
    if (definition?.isAtomic !== true || !definition.keepsState || entityKeyOf(id) === undefined) return
    const { replacedBy, conversion } = await readEntity(durability, storedEntity(definition, id), head)
    if (replacedBy !== undefined && conversion === 'none')
      await refAt(host, id).startAsk(pingName, 'states', timeoutMsDefault).promise
  }
}
