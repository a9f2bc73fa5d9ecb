// Marks an entity that must start again by itself, because a start hook has given it a timer that is only in memory.
//
// The mark is a journal stream below the entity, as a dead letter is. Its wake time lies beyond any date, so the index of
// wake times lists the marked entities, and no poll takes them for due. A node visits them at its start and after a failover.
import { appendTo, endStream } from '../stream-writes.ts'
import { invariant } from '../../base/invariant.ts'
import type { ActorTimer } from '../../handlers/actor-timer.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Durability } from '../durable-context.ts'
import type { Journal } from '../../contracts/journal.ts'

/** The payload of the `$ping` with which a node visits a marked entity. */
export const revivalPing = 'revive'

const streamSuffix = '/keys$revive'
/** Below the wake times of dead letters. */
const markWakeMs = 2 ** 51

export class Revival {
  readonly #cell: Cell
  /** The keys of the timers that start hooks have set. */
  readonly #keys = new Set<string>()
  /** After the writes in flight. Undefined until this activation has written the mark, or was visited for it. */
  #isMarked: boolean | undefined = undefined
  #writes: Promise<void> = Promise.resolve()

  constructor(cell: Cell) {
    this.#cell = cell
  }

  /** A room ends with its last user, so that abandoned games end. */
  noteTimer(key: string): void {
    if (!this.#cell.definition.isRoom) this.#keys.add(key)
  }

  /** Call as a message commits. @returns the write of a new mark, which the message's record must not overtake */
  update(hasData: boolean): Promise<void> | undefined {
    const isNeeded = hasData && this.#hasPendingTimer
    if (isNeeded === (this.#isMarked ?? false)) return undefined
    const write = this.#write(isNeeded)
    return isNeeded ? write : undefined
  }

  /** A node has found the mark, which an earlier activation or release may have left. */
  checkMark(): void {
    if (this.#isMarked === undefined && (this.#cell.extrasIfAny?.timers?.size ?? 0) === 0)
      void this.#write(false)
  }

  get #hasPendingTimer(): boolean {
    const cell = this.#cell
    const { described, envelope } = cell.atomic?.open ?? {}
    return this.#keys.values().some((key) => {
      const change = described?.findLast((effect) =>
        effect.type === 'timer' ? effect.message.key === key : 'key' in effect && effect.key === key,
      )
      if (change !== undefined) return change.type === 'timer'
      const timer = cell.extrasIfAny?.timers?.get(key) as ActorTimer | undefined
      if (timer === undefined) return false
      return timer !== envelope?.origin || timer.capture(cell.host.clock.now())?.periodMs !== undefined
    })
  }

  /** Never rejects. After a failure, the next message tries again. */
  #write(isMarked: boolean): Promise<void> {
    const { host, path } = this.#cell
    const { durability } = host
    invariant(durability !== undefined, 'An entity runs without a journal')
    const [id, nowMs] = [path + streamSuffix, host.clock.wall()]
    this.#isMarked = isMarked
    return (this.#writes = this.#writes
      .then(async () => void (await (isMarked ? addMark : endStream)(durability, id, nowMs)))
      .catch((error: unknown) => {
        this.#isMarked = undefined
        this.#cell.self?.log.warn('Cannot note whether this entity must start again after a restart', error)
      }))
  }
}

async function addMark({ journal, codec }: Durability, id: string, atMs: number): Promise<void> {
  if ((await journal.head(id))?.isEnded === false) return
  const { epoch, seq } = await journal.recover(id, undefined, () => {})
  try {
    const record = { id, epoch, seq: seq + 1, keepFrom: seq + 1, atMs, tags: [], wakeMs: markWakeMs }
    await appendTo(journal, { ...record, kind: 'whole', body: codec.encode({}, `mark "${id}"`) })
  } finally {
    journal.release(id, epoch)
  }
}

/** A page of the marked entities in this node's journal, including its copies of other nodes' marks. */
export async function markedEntities(journal: Journal, after: string, countMax: number): Promise<string[]> {
  const from = { id: after === '' ? '' : after + streamSuffix, wakeMs: markWakeMs }
  const page = await journal.wakes(markWakeMs, countMax, from, true)
  return page.map(({ id }) => id.slice(0, -streamSuffix.length))
}
