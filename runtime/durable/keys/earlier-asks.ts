// Tracks which asks of a message's earlier attempts a retry has repeated, and finds out whether the rest had an effect.
import { timeoutMsDefault } from '../../protocol/ask-timeout.ts'
import { refAt } from '../../messaging/ref.ts'
import { onceName } from '../../protocol/system-messages.ts'
import { askAt } from './stored-asks.ts'
import type { Host } from '../../cell/cell.ts'
import type { OnceMessage } from '../../protocol/system-messages.ts'
import type { Place } from './stored-asks.ts'

export interface EarlierAsk {
  readonly path: string
  readonly name: string
  readonly key: string
}

export class EarlierAsks {
  readonly keyAt: ReadonlyMap<Place, string>
  readonly keys: ReadonlySet<string>
  /** The keys of the asks that this attempt has made, or is about to make. */
  readonly repeated: Set<string> = new Set()
  readonly #host: Host
  readonly #keySuffix: string
  /** Whether a key has had an effect. */
  readonly #effects = new Map<string, Promise<unknown>>()
  readonly #unanswered = new Set<Promise<unknown>>()

  constructor(host: Host, keyAt: ReadonlyMap<Place, string>, keySuffix: string) {
    this.#host = host
    this.#keySuffix = keySuffix
    this.keyAt = keyAt
    this.keys = new Set(keyAt.values())
  }

  unrepeated(): EarlierAsk[] {
    return [...this.keyAt].flatMap(([place, key]) => {
      if (this.repeated.has(key)) return []
      const { path, name } = askAt(place)
      return { path, name, key }
    })
  }

  /** Notes an ask whose answer may lead the handler to repeat further ones. */
  track(answer: Promise<unknown>): Promise<unknown> {
    const tracked = answer.finally(() => this.#unanswered.delete(tracked))
    this.#unanswered.add(tracked)
    return tracked
  }

  async untilAnswered(): Promise<void> {
    const { services, clock } = this.#host
    do {
      await Promise.allSettled(this.#unanswered)
      await services?.drainMicrotasks(clock)
    } while (this.#unanswered.size > 0)
  }

  /** The first unrepeated ask that has had an effect. @throws {Fault} the outage of its receiver */
  async firstWithEffect(caller: string): Promise<EarlierAsk | undefined> {
    for (const ask of this.unrepeated())
      if ((await this.#hasEffect(ask, caller)) === true && !this.repeated.has(ask.key)) return ask
    return undefined
  }

  #hasEffect({ path, name, key }: EarlierAsk, caller: string): Promise<unknown> {
    const probe: OnceMessage = { key: key + this.#keySuffix, name, payload: undefined, caller, isProbe: true }
    const answer =
      this.#effects.get(key) ?? refAt(this.#host, path).startAsk(onceName, probe, timeoutMsDefault).promise
    this.#effects.set(key, answer)
    return answer
  }
}
