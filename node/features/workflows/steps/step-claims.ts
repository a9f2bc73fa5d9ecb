// Keeps the next attempt of a step from making a second entity, such as one with a random key.
//
// Like a command, a step claims each entity and message before it first sends that. Its claims are in its run's history,
// so they last exactly as long as the step. Unlike a command, a step may work through a list that each attempt finds shorter.
// So only a new entity is refused, and only while an earlier claim of the same type and message has not been repeated.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { decodeKey } from '../../../../runtime/contracts/entity-key.ts'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { outOfContext } from '../../../../runtime/cell/context.ts'
import { pingName } from '../../../../runtime/protocol/system-messages.ts'
import { localRef, refAt } from '../../../../runtime/messaging/ref.ts'
import { retryOn } from '../../../../runtime/messaging/retry.ts'
import { timeoutOf } from '../../../../runtime/protocol/ask-timeout.ts'
import type { KeyedCall, KeyedChange } from '../../../../runtime/cell/context.ts'
import type { StepRecord, WorkflowSelf } from '../history/history.ts'
import type { RunLog } from '../history/run-log.ts'

/** A step with more changes stores no further claims. The first ones still stop an attempt that chooses other keys. */
const claimsPerAttemptMost = 1_000
const digestCharacters = 11
/** A shorter key cannot be unique by chance, so it is a name. */
const randomKeyCharactersLeast = 6

type AttemptId = Pick<StepRecord, 'key' | 'attempts'>

interface WaitingClaim extends AttemptId {
  readonly claim: string
  /** @param isCurrent false if a later attempt has begun, so that the claim was not stored */
  readonly done: (isCurrent: boolean) => void
}

/** Stores the claims of a run's attempts. Only a handler can write, so they wait for the run's next commit. */
export class ClaimQueue {
  readonly #self: WorkflowSelf
  readonly #waiting = new Set<WaitingClaim>()

  constructor(self: WorkflowSelf) {
    this.#self = self
  }

  store({ key, attempts }: AttemptId, claim: string): Promise<boolean> {
    return new Promise((done) => {
      if (this.#waiting.size === 0) this.#wake()
      this.#waiting.add({ key, attempts, claim, done })
    })
  }

  /** Call before the run's other events, which may end a step. */
  record(log: RunLog): void {
    if (this.#waiting.size === 0) return
    const taken = [...this.#waiting].map((one) => {
      const step = log.history.steps.get(one.key)
      const isCurrent = step?.attempts === one.attempts
      if (isCurrent && step.status !== 'completed') log.record('claimed', [one.key, one.claim])
      return { one, isCurrent }
    })
    log.afterCommit(() => {
      for (const { one, isCurrent } of taken) {
        this.#waiting.delete(one)
        one.done(isCurrent)
      }
      if (this.#waiting.size > 0) this.#wake()
    })
  }

  #wake(): void {
    localRef(this.#self.ref).tellFrom(undefined, 'advance', undefined)
  }
}

/** For one attempt. */
export class StepClaims implements KeyedCall {
  readonly #self: WorkflowSelf
  readonly #queue: ClaimQueue
  readonly #step: StepRecord
  /** The claims of the earlier attempts that this one has not made yet, by their first half: the types and the message. */
  readonly #unrepeated: Map<string, Set<string>>
  readonly #own = new Set<string>()
  #added = 0
  readonly #queriedKeys = new Set<string>()
  /** Messages leave in the order of their calls. Undefined until the first claim. */
  #last: Promise<void> | undefined = undefined
  /** The first claim that has failed. */
  #failure: { readonly error: unknown } | undefined = undefined

  constructor(self: WorkflowSelf, queue: ClaimQueue, step: StepRecord) {
    this.#self = self
    this.#queue = queue
    this.#step = step
    const earlier = Map.groupBy(self.state.claims?.get(step.key) ?? [], kindOf)
    this.#unrepeated = new Map(Array.from(earlier, ([kind, claims]) => [kind, new Set(claims)]))
  }

  get hasAny(): boolean {
    return this.#last !== undefined
  }

  /** A key that is made from a row's is not random, and the next attempt may not find that row again. */
  queried(rows: readonly { readonly key: string }[]): void {
    for (const { key } of rows) this.#queriedKeys.add(key)
  }

  before(change: KeyedChange | undefined): Promise<void> | undefined {
    const stored = change && this.#claim(change)
    if (stored === undefined) return this.#last?.then(() => undefined)
    const turn = Promise.all([this.#last, stored]).then(() => undefined)
    this.#last = Promise.all([
      this.#last,
      stored.catch((error: unknown) => (this.#failure ??= { error })),
    ]).then(() => undefined)
    return turn
  }

  /** Resolves when all messages so far have left. @throws {Fault} `key-reused`, also for a tell or if the step has caught it */
  async settled(): Promise<void> {
    await this.#last
    if (this.#failure !== undefined) throw this.#failure.error
  }

  #claim(change: KeyedChange): Promise<void> | undefined {
    const { paths, name } = change
    if (paths.every((path) => this.#hasGivenKey(path))) return undefined
    const types = paths.map((path) => path.split('/', 1).join(''))
    const claim = [`${types.join()} ${name}`, paths.join()]
      .map((text) => digestOf(text).slice(0, digestCharacters))
      .join('')
    const unrepeated = this.#unrepeated.get(kindOf(claim))
    if (unrepeated?.delete(claim) === true) this.#own.add(claim)
    if (this.#own.has(claim)) return undefined
    return this.#add(claim, paths, unrepeated)
  }

  async #add(claim: string, paths: readonly string[], unrepeated: Set<string> | undefined): Promise<void> {
    // The sends that start together with this one may yet repeat the earlier claims.
    await Promise.resolve()
    if ((unrepeated?.size ?? 0) > 0) await this.#refuseIfNew(paths)
    if (this.#own.has(claim) || ++this.#added > claimsPerAttemptMost) return
    if (await this.#queue.store(this.#step, claim)) this.#own.add(claim)
    else await this.#refuseIfNew(paths)
  }

  async #refuseIfNew(paths: readonly string[]): Promise<void> {
    const { host } = localRef(this.#self.ref)
    for (const path of paths) {
      const ask = (): Promise<unknown> =>
        outOfContext(() => refAt(host, path).startAsk(pingName, 'has-data', timeoutOf(undefined)).promise)
      if (this.#hasGivenKey(path) || (await retryOn(host.clock, ask, {})) === true) continue
      throw new Fault(
        'key-reused',
        `Cannot create "${path}": another attempt of the step "${this.#step.name}" may have created an entity with another key`,
        {
          hint: "Derive a new entity's key from the step's idempotencyKey, or from flow.uuid().",
          details: { isClaim: true },
        },
      )
    }
  }

  /** Whether the key is short, is that of a row, or has a row's key between separators, as `ada-2026` has `ada`. */
  #hasGivenKey(path: string): boolean {
    const key = decodeKey(path.slice(path.indexOf('/') + 1)) ?? ''
    if (key.length < randomKeyCharactersLeast) return true
    if (this.#queriedKeys.size === 0) return false
    const separators = Array.from(key.matchAll(/[^\p{L}\p{N}]/gu), ({ index }) => index)
    return [-1, ...separators].some((before) =>
      [...separators, key.length].some(
        (end) => end > before && this.#queriedKeys.has(key.slice(before + 1, end)),
      ),
    )
  }
}

function kindOf(claim: string): string {
  return claim.slice(0, digestCharacters)
}
