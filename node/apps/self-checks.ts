// Marks what an open operation's access rule sends to that operation's own entity. `runtime/handlers/access-check.ts` says why.
import { randomId } from '../../runtime/messaging/outgoing-call.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { AccessCheckHeader } from '../../runtime/protocol/call-message.ts'

/** Returns the ref that the rule gets instead. */
export type MarkRef = <R extends object>(ref: R) => R

/** `routine` is the first check and the periodic ones. */
export type CheckOccasion = 'routine' | 'delivery'

type Sender = Record<'ask' | 'tell', (name: string, payload: unknown, options: object) => unknown>

export class SelfChecks {
  readonly #random: Random
  #operationId: string | undefined

  constructor(random: Random) {
    this.#random = random
  }

  /** Whether a rule has consulted the entity. */
  get isUsed(): boolean {
    return this.#operationId !== undefined
  }

  /** For one run of the rules. */
  begin(occasion: CheckOccasion = 'routine'): MarkRef {
    let sent = 0
    let goesFirst = occasion === 'delivery'
    const headerOf = (action: keyof Sender, name: string): AccessCheckHeader => {
      // An ask must not overtake the rule's own tell.
      if (action === 'tell') goesFirst = false
      return {
        key: `${this.#operationId} ${sent++} ${name}`,
        goesFirst,
        mayRepeatReply: occasion === 'delivery',
      }
    }
    return (ref) => {
      this.#operationId ??= randomId(this.#random)
      return new Proxy(ref, {
        get(target, property): unknown {
          if (property === 'ask' || property === 'tell')
            return (name: string, payload: unknown, options?: object): unknown =>
              (target as Sender)[property](name, payload, {
                ...options,
                accessCheck: headerOf(property, name),
              })
          const member: unknown = Reflect.get(target, property)
          return typeof member === 'function' ? member.bind(target) : member
        },
      })
    }
  }
}
