// Source, sink, echo and caller for the baselines, which use links without actors.
import { payloads } from './payload.ts'
import { measureAsks } from './latencies.ts'
import type { AskFigures } from './latencies.ts'
import type { Link } from './link.ts'
import type { PayloadName } from './payload.ts'

/** Ids that replace actor addresses. */
export const role = { source: 0, sink: 1, echo: 2, asker: 3 } as const

/** Handles the messages for one id. */
export interface Role {
  receive(kind: number, payload: unknown, from: Link): void
}

/** Sums the messages and grants credit to all sources together. */
export class BareSink implements Role {
  readonly #sources: readonly Link[]
  readonly #read: (payload: never) => number
  readonly #credit: number
  #untilCredit: number
  #left: number
  #sum = 0
  readonly #done: PromiseWithResolvers<number> = Promise.withResolvers()

  /** @param messages from all sources together */
  constructor(name: PayloadName, messages: number, sources: readonly Link[]) {
    const payload = payloads[name]
    this.#sources = sources
    this.#read = payload.read
    this.#left = messages
    this.#credit = payload.creditMessages * sources.length
    this.#untilCredit = this.#credit
  }

  /** Resolves with the sum of all that was read. */
  counted(): Promise<number> {
    return this.#done.promise
  }

  receive(_kind: number, payload: unknown): void {
    // The sources send the matching payload type.
    this.#sum += this.#read(payload as never)
    if (--this.#left === 0) this.#done.resolve(this.#sum)
    if (--this.#untilCredit > 0) return
    this.#untilCredit = this.#credit
    for (const source of this.#sources) source.tell(role.source, 0, 0)
  }
}

/** Sends two batches initially and one more per credit. */
export class BareSource implements Role {
  readonly #make: (index: number) => unknown
  readonly #credit: number
  readonly #messages: number
  readonly #sink: Link
  #sent = 0

  constructor(name: PayloadName, messages: number, sink: Link) {
    const payload = payloads[name]
    this.#make = payload.make
    this.#credit = payload.creditMessages
    this.#messages = messages
    this.#sink = sink
  }

  start(): void {
    this.receive()
    this.receive()
  }

  receive(): void {
    const end = Math.min(this.#messages, this.#sent + this.#credit)
    for (let index = this.#sent; index < end; index++) this.#sink.tell(role.sink, 0, this.#make(index))
    this.#sent = end
  }
}

export const bareEcho: Role = {
  receive(place, payload, from) {
    from.tell(role.asker, place, payload)
  },
}

/** Sends concurrent requests, using the message kind as the correlation id. */
export class BareAsker implements Role {
  readonly #echo: Link
  readonly #waiting: ((reply: unknown) => void)[] = []

  constructor(echo: Link) {
    this.#echo = echo
  }

  run(places: number, asks: number): Promise<AskFigures> {
    return measureAsks(asks, places, (place, request) => this.#ask(place, request))
  }

  receive(place: number, payload: unknown): void {
    this.#waiting[place]?.(payload)
  }

  #ask(place: number, request: unknown): Promise<unknown> {
    return new Promise((resolve) => {
      this.#waiting[place] = resolve
      this.#echo.tell(role.echo, place, request)
    })
  }
}
