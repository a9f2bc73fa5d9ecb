// Keeps each key's order while a consistent-hash pool is resized: a job waits until the key's former worker has
// handled what it was sent before the resize.
import { pingName } from '../../../runtime/protocol/system-messages.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import { withoutMessageContext } from '../../../runtime/cell/hook.ts'
import { timeoutMsMax } from '../../../runtime/protocol/ask-timeout.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { deadLetterFault } from '../../../runtime/messaging/router.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { readerFinished, workOf } from '../../../runtime/handlers/activities.ts'
import { prepareForward } from '../../../runtime/handlers/replies.ts'
import { hashSlot } from './pool-routing.ts'
import type { Ref } from '../../../runtime/definitions/actor.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Message } from '../../../runtime/protocol/call-message.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'

export const pingRetryMs = 100

interface Layout {
  readonly workers: readonly Ref[]
  readonly draining: Set<Ref>
}

export class KeyHandoff {
  readonly #cell: Cell
  readonly #former = new Set<Layout>()
  #workers: readonly Ref[] = []
  /** In order of arrival. Each job keeps its own caller and metadata. */
  readonly #held: { readonly key: string; readonly send: (worker: LocalRef) => void }[] = []

  constructor(cell: Cell) {
    this.#cell = cell
  }

  get held(): number {
    return this.#held.length
  }

  /** Takes the current message if it must wait. @throws {Fault} `mailbox-full` */
  hold(key: string, message: Message): boolean {
    if (!this.#mustWait(key)) return false
    if (this.held >= this.#cell.definition.messagesMax)
      throw deadLetterFault({ to: this.#cell, name: message.name }, 'mailbox-full')
    this.#held.push({ key, send: prepareForward(this.#cell, message) })
    return true
  }

  async resize(before: readonly Ref[], after: readonly Ref[]): Promise<void> {
    const work = workOf(this.#cell)
    const isRunning = (): boolean => this.#cell.extras.work === work
    const layout = { workers: before, draining: new Set(before) }
    this.#former.add(layout)
    this.#workers = after
    this.#release()
    // A stop or move of the pool waits for its readers, and so for the held jobs.
    work.readers++
    await Promise.all(
      before.map(async (worker) => {
        await reachEndOfQueue(worker, isRunning)
        layout.draining.delete(worker)
        this.#release()
      }),
    )
    this.#former.delete(layout)
    if (isRunning()) readerFinished(this.#cell)
  }

  #mustWait(key: string): boolean {
    return this.#former.values().some(({ workers, draining }) => {
      const former = ownerOf(key, workers)
      return draining.has(former) && former !== ownerOf(key, this.#workers)
    })
  }

  /** Runs after every change, so that a new job never overtakes a held one. */
  #release(): void {
    for (const job of this.#held.splice(0)) {
      if (this.#mustWait(job.key)) this.#held.push(job)
      else job.send(localRef(ownerOf(job.key, this.#workers)))
    }
  }
}

/** Waits until the worker has handled everything sent so far, or is gone. Returns whether some of that work continues. */
export async function reachEndOfQueue(worker: Ref, isWanted: () => boolean): Promise<boolean> {
  const ref = localRef(worker)
  for (; isWanted(); await pause(ref.host.clock, pingRetryMs)) {
    // In a full mailbox, the ping could displace a job.
    if (ref.cell !== undefined && ref.cell.mailbox.count >= ref.cell.definition.messagesMax) continue
    try {
      return (
        (await withoutMessageContext(
          ref.host,
          () => ref.startAsk(pingName, 'work', timeoutMsMax).promise,
        )) === true
      )
    } catch (error) {
      if (!Fault.is(error) || hasTrait(error, 'gone')) break
    }
  }
  return false
}

function ownerOf(key: string, workers: readonly Ref[]): Ref {
  return workers[hashSlot(key, workers.length)] as Ref
}
