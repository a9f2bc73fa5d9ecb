// Stores one answer of the Responses API. A client can refer to any item that it has seen, on any node and even after
// this node has crashed. So a stream's output is appended to a draft before it is sent. When the request ends, the
// whole or partial response is stored, and the draft is deleted.
import { withTimeout } from 'troupe'
import { originOf } from '../protocol/foreign-history.ts'
import { draftFrames, eventsIn, partialResponse } from './partial-response.ts'
import type { AppContext } from 'troupe'
import type { Attempt } from '../providers/attempt.ts'
import type { Expanded, ResponseStore } from './response-store.ts'

/** Text that arrives within this time shares one journal record. */
const textBatchMs = 50
/** After this wait for the journal, the stream continues without a draft. */
const draftTimeoutMs = 5_000

type Host = Pick<AppContext, 'clock' | 'log'>

export class ResponseRecorder {
  readonly #store: ResponseStore
  readonly #request: Expanded
  readonly #tenant: string
  readonly #host: Host
  #isDrafting: boolean
  #responseId: string | undefined
  #draftLength = 0
  #delivered = ''

  constructor(store: ResponseStore, request: Expanded, tenant: string, host: Host) {
    this.#store = store
    this.#request = request
    this.#tenant = tenant
    this.#host = host
    this.#isDrafting = store.keepsDraft(request)
  }

  /** Stores the output in the frames, and then passes them to `deliver`. */
  async relay(frames: string, deliver: (frames: string) => unknown): Promise<void> {
    const isWithinText = this.#isDrafting && (await this.#addToDraft(frames))
    this.#delivered += frames
    await deliver(frames)
    if (isWithinText) await new Promise<void>((resolve) => void this.#host.clock.after(textBatchMs, resolve))
  }

  /** The attempt has no response if the answer was stopped or broke off. */
  async end(attempt: Attempt | undefined): Promise<void> {
    try {
      const response = attempt?.response ?? partialResponse(this.#delivered)
      const origin = attempt?.response ? originOf(attempt.target) : ''
      if (response) await this.#store.save(this.#request, response, this.#tenant, origin)
      if (this.#responseId !== undefined) this.#store.discardDraft(this.#responseId, this.#tenant)
    } catch (error) {
      // The answer is paid for, so it is delivered even if it cannot be stored.
      this.#host.log.warn(`Cannot store a response: ${String(error)}`)
    }
  }

  /** Returns whether the stored output ends in the middle of a text. */
  async #addToDraft(given: string): Promise<boolean> {
    try {
      const events = eventsIn(given)
      this.#responseId ??= events.find(({ response }) => response)?.response?.['id'] as string | undefined
      const [id, frames] = [this.#responseId, draftFrames(events)]
      if (id === undefined || frames === '') return false
      const newItems = events.flatMap(({ type, item }) =>
        type === 'response.output_item.added' && item ? [item] : [],
      )
      const addition = { offset: this.#draftLength, frames, newItems }
      await withTimeout(draftTimeoutMs, () => this.#store.addToDraft(id, this.#tenant, addition))
      this.#draftLength += frames.length
      return events.at(-1)?.type === 'response.output_text.delta'
    } catch (error) {
      this.#isDrafting = false
      this.#host.log.warn(`Cannot store the draft of a response: ${String(error)}`)
      return false
    }
  }
}
