// Gives the asks of a handler that may run again their idempotency keys.
//
// A key is derived from the ask's receiver, message and payload, so a repeated ask is recognized in any order. An ask
// with the time or a random value in it, though, would take effect at every retry. So each key is stored before its ask leaves.
//
// A changed payload gets the earlier key, so its receiver refuses it if that has had an effect. Any other ask that would
// leave the path of the earlier attempts first checks that no effect lies on the rest of that path.
import { thrownLine } from '../../faults/stack-head.ts'
import { Fault } from '../../faults/fault.ts'
import { isOutage } from '../../protocol/outage.ts'
import { briefKeyMsMax, briefKeySuffix } from '../../messaging/retry.ts'
import { reportsBug } from '../../handlers/failure-kind.ts'
import { digestOf, payloadDigest, uuidOf } from './digest.ts'
import { EarlierAsks } from './earlier-asks.ts'
import { keepKeysMs } from './key-lookup.ts'
import { StoredAsks } from './stored-asks.ts'
import type { Cell, Host } from '../../cell/cell.ts'
import type { ActorDefinition } from '../../definitions/definition.ts'
import type { Receipt } from '../../protocol/envelope.ts'
import type { DurableContext } from '../durable-context.ts'
import type { HandlerAsk, OutputGate } from '../../messaging/output-gate.ts'
import type { Place, Refusal } from './stored-asks.ts'

const remedy =
  'Repeat the earlier ask first, unchanged: make ids with self.uuid(), and keep the time and random values out. To go on without this ask, catch this fault.'

/** Stored among the marks of the asks if their ids depend on the service's secret. No key has this form. */
const secretMark = 'secret ids'

interface KeyedAsk {
  readonly place: Place
  readonly key: string
  /** The key that its payload gives. It differs from `key` if the payload has changed. */
  readonly own: string
}

/** The entity types that a thread's handlers have named. */
const knownTypes = new WeakMap<Host, Map<string, ActorDefinition>>()

export function noteEntityType(host: Host, definition: ActorDefinition): void {
  const known = knownTypes.get(host)
  if (known === undefined) knownTypes.set(host, new Map([[definition.name, definition]]))
  else known.set(definition.name, definition)
}

export class HandlerAsks {
  /** Whether the handler has asked another actor, which may have changed. */
  hasAsked = false
  readonly #cell: Cell
  readonly #receipt: Receipt
  readonly #stored: StoredAsks
  readonly #earlier: EarlierAsks
  readonly #keySuffix: string
  /** The refusals since the last ask left. They are stored if the handler goes on to another. */
  readonly #refusals = new Map<string, Refusal>()
  #lastFailure: { readonly key: string; readonly error: unknown } | undefined = undefined
  readonly #counts = new Map<string, number>()
  readonly #gate: OutputGate
  readonly #idSecret: string | undefined
  #uuids = 0
  #isRoundOpen = false

  constructor(cell: Cell, receipt: Receipt, gate: OutputGate) {
    this.#gate = gate
    this.#cell = cell
    this.#receipt = receipt
    this.#stored = new StoredAsks(
      cell,
      receipt.id,
      receipt.isBrief === true ? briefKeyMsMax : keepKeysMs(cell),
    )
    this.#keySuffix = receipt.isBrief === true ? briefKeySuffix : ''
    this.#earlier = new EarlierAsks(cell.host, this.#stored.keys(), this.#keySuffix)
    const secret = cell.host.idSecret()
    // An attempt before format level 10 has sent its ids to others, so this one must repeat them.
    const hasPlainIds = this.#earlier.keys.size > 0 && this.#stored.passedOver(secretMark) === undefined
    this.#idSecret =
      secret === undefined || hasPlainIds || receipt.ignoresSecret?.(secret) === true ? undefined : secret
  }

  /** The same sequence in every attempt. */
  nextUuid(): string {
    const seed = `${this.#cell.path} ${this.#receipt.id} ${++this.#uuids}`
    return uuidOf(this.#idSecret === undefined ? seed : `${seed} ${this.#idSecret}`)
  }

  /** Calls `sendWith` with the ask's key: at once, unless the ask leaves the path of an earlier attempt. */
  ask(ask: HandlerAsk, sendWith: (retryKey: string) => Promise<unknown>): Promise<unknown> {
    this.hasAsked = true
    const { path, name, payload } = ask
    const place = this.#numbered(`${path} ${name}`)
    const own = digestOf(
      `${this.#cell.path} ${this.#receipt.id} ${this.#numbered(payloadDigest([path, name, payload]))}`,
    )
    const key = this.#earlier.keys.has(own) ? own : (this.#earlier.keyAt.get(place) ?? own)
    this.#earlier.repeated.add(key)
    if (ask.hasOwnKey || this.#ignoresKeys(ask)) return this.#track(sendWith(key + this.#keySuffix))
    const proceed = (): Promise<unknown> => this.#track(this.#send({ place, key, own }, sendWith))
    if (this.#earlier.keys.size === 0) return proceed()
    const passed = this.#stored.passedOver(key)
    const isOnPath = this.#earlier.keys.has(key) && passed === undefined
    if (isOnPath && key === own) return proceed()
    const line = thrownLine(new Error('The stack has the line of the ask'))
    const answer =
      isOnPath || this.#earlier.unrepeated().length === 0
        ? proceed()
        : this.#leavePath(ask, { key, own, line }, proceed)
    return key === own ? answer : answer.catch((error: unknown) => Promise.reject(withLine(error, line)))
  }

  /** Call after the message has met a bug and has been undone. */
  async store(durable: DurableContext, error: unknown): Promise<void> {
    // A handler that rethrows a refusal still needs that ask, so a retry makes it again.
    const last = this.#lastFailure
    if (last !== undefined && [error, (error as Error | undefined)?.cause].includes(last.error))
      this.#stored.restore(last.key)
    this.#stored.stage()
    await durable.settle(false)
  }

  /** Call before the message commits. From then on, its own receipt recognizes a retry. */
  finish(): void {
    this.endRound()
    this.#stored.stageRemoval()
  }

  /** Appends the keys of the asks that have started together. The gate holds those until this record is durable. */
  endRound(): void {
    if (!this.#isRoundOpen) return
    this.#isRoundOpen = false
    let fault: Fault | undefined
    try {
      this.#stored.append()
    } catch (error) {
      fault = Fault.wrap(error, 'journal-failed', `Cannot record the asks of "${this.#cell.path}"`)
    }
    this.#gate.resume(fault)
  }

  #beginRound(): void {
    if (this.#isRoundOpen) return
    this.#isRoundOpen = true
    this.#gate.pause()
    void Promise.resolve().then(() => this.endRound())
  }

  #ignoresKeys({ path, name }: HandlerAsk): boolean {
    const definition = knownTypes.get(this.#cell.host)?.get(path.slice(0, path.indexOf('/')))
    return definition !== undefined && (!definition.isAtomic || definition.readOnly.has(name))
  }

  #send({ place, key, own }: KeyedAsk, sendWith: (retryKey: string) => Promise<unknown>): Promise<unknown> {
    if (!this.#earlier.keys.has(key)) this.#stored.add(place, key)
    if (this.#idSecret !== undefined && this.#stored.passedOver(secretMark) === undefined)
      this.#stored.passOver(secretMark, {})
    this.#stored.restore(key)
    for (const [refusedKey, refusal] of this.#refusals) this.#stored.passOver(refusedKey, refusal)
    this.#refusals.clear()
    if (this.#cell.atomic?.open?.asks === this) this.#beginRound()
    return sendWith(key + this.#keySuffix).catch((error: unknown) => {
      this.#lastFailure = { key, error }
      if (isRefusal(error)) this.#refusals.set(key, { own, fault: error.toJSON() })
      throw error
    })
  }

  #track(answer: Promise<unknown>): Promise<unknown> {
    return this.#earlier.keys.size > 0 ? this.#earlier.track(answer) : answer
  }

  /** An ask that was refused gets that refusal again if what followed it has taken effect, so the handler repeats that. */
  #leavePath(
    ask: HandlerAsk,
    { key, own, line }: Omit<KeyedAsk, 'place'> & { line: string | undefined },
    proceed: () => Promise<unknown>,
  ): Promise<unknown> {
    const passed = this.#stored.passedOver(key)
    const refusal = passed?.own === own ? passed.fault : undefined
    const check = async (): Promise<unknown> => {
      // Asks that the handler makes beside this one may yet repeat the earlier ones.
      await (refusal === undefined ? this.#earlier.untilAnswered() : undefined)
      const done = await this.#earlier.firstWithEffect(ask.caller)
      if (done === undefined) {
        for (const other of this.#earlier.unrepeated())
          if (this.#stored.passedOver(other.key) === undefined) this.#stored.passOver(other.key, {})
        return await proceed()
      }
      this.#earlier.repeated.delete(key)
      if (refusal === undefined)
        throw changedAsk(
          `Cannot ask "${ask.path}" for "${ask.name}": an earlier attempt has asked "${done.path}" for "${done.name}" instead, where it has taken effect`,
          line,
        )
      this.#lastFailure = { key, error: Fault.from(refusal) }
      throw this.#lastFailure.error
    }
    return refusal === undefined ? check() : this.#track(check())
  }

  #numbered(text: string): string {
    const count = (this.#counts.get(text) ?? 0) + 1
    this.#counts.set(text, count)
    return `${text} ${count}`
  }
}

/** A handler may also refuse with a plain Error. */
function isRefusal(error: unknown): error is Fault {
  return Fault.is(error) && !reportsBug(error) && !isOutage(error)
}

/** The receiver that refuses a changed payload does not know where it was made. */
function withLine(error: unknown, line: string | undefined): Error {
  const isRefusedKey = Fault.is(error) && error.code === 'key-reused' && error.details?.['isBug'] === true
  return isRefusedKey && error.details?.['line'] === undefined
    ? changedAsk(error.message, line)
    : (error as Error)
}

/** The list of stuck work shows no hint, so the message has the remedy too. */
function changedAsk(problem: string, line: string | undefined): Fault {
  return new Fault('key-reused', `${problem}. ${remedy}`, { hint: remedy, details: { isBug: true, line } })
}
