// Gives the asks of a handler that may run again their idempotency keys.
//
// A key is derived from the ask's receiver, message and payload, so a repeated ask is recognized in any order. An ask
// with the time or a random value in it, though, would take effect at every retry. So the keys are stored: with
// `recordsAsks` before each ask leaves, and otherwise after an attempt that has met a bug. A later attempt then treats a
// changed ask in one of two ways:
//
// - For a changed payload it uses the earlier key. If the earlier ask had an effect, its receiver refuses this one.
// - For a changed receiver it first asks the earlier receivers of that message whether their keys had an effect.
//   If none had, their asks are marked as replaced, so that an attempt which returns to one of them asks the others too.
import { behaviourOf } from '../../compatibility.ts'
import { thrownLine } from '../../diagnostics/stack-head.ts'
import { warnOnce } from '../../diagnostics/warn-once.ts'
import { Fault } from '../../fault.ts'
import { formatLevels } from '../../format-level.ts'
import { timeoutMsDefault } from '../../messaging/ask.ts'
import { refAt } from '../../messaging/ref.ts'
import { briefKeyMsMax, briefKeySuffix } from '../../messaging/retry.ts'
import { onceName } from '../system-messages.ts'
import { digestOf, payloadDigest } from './digest.ts'
import { keepKeysMs } from './key-lookup.ts'
import { StoredAsks } from './stored-asks.ts'
import type { Cell, Host } from '../../cell.ts'
import type { ActorDefinition } from '../../definition.ts'
import type { Receipt } from '../../messaging/envelope.ts'
import type { DurableContext } from '../durable-context.ts'
import type { HandlerAsk, OutputGate } from '../output-gate.ts'
import type { OnceMessage } from '../system-messages.ts'

const remedy =
  'Make ids with self.uuid(), and keep the time and random values out of the ask. To go on without repeating it, catch this fault.'

/** Stored beside the places. Its value is the key while that ask is replaced, and empty once it is made again. */
const replacedMark = (key: string): string => `replaced ${key}`

/** The entity types that a thread's handlers have named. */
const knownTypes = new WeakMap<Host, Map<string, ActorDefinition>>()

export function noteEntityType(host: Host, definition: ActorDefinition): void {
  const known = knownTypes.get(host)
  if (known === undefined) knownTypes.set(host, new Map([[definition.name, definition]]))
  else known.set(definition.name, definition)
}

export class HandlerAsks {
  readonly #cell: Cell
  readonly #receipt: Receipt
  readonly #stored: StoredAsks
  /** What earlier attempts have asked: keys by place, which is `PATH MESSAGE OCCURRENCE`. */
  readonly #earlier: ReadonlyMap<string, string>
  readonly #earlierKeys: ReadonlySet<string>
  readonly #usedKeys = new Set<string>()
  readonly #counts = new Map<string, number>()
  readonly #gate: OutputGate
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
    this.#earlier = this.#stored.all()
    this.#earlierKeys = new Set(this.#earlier.values())
  }

  /** Calls `send` with the ask's key: at once, unless an earlier attempt has asked another receiver. */
  ask(ask: HandlerAsk, send: (retryKey: string) => Promise<unknown>): Promise<unknown> {
    const { path, name, payload } = ask
    const place = this.#numbered(`${path} ${name}`)
    const own = digestOf(
      `${this.#cell.path} ${this.#receipt.id} ${this.#numbered(payloadDigest([path, name, payload]))}`,
    )
    const key = this.#earlierKeys.has(own) ? own : (this.#earlier.get(place) ?? own)
    this.#usedKeys.add(key)
    if (ask.hasOwnKey || this.#ignoresKeys(ask)) return send(this.#withSuffix(key))
    const isReplaced = this.#earlier.get(replacedMark(key)) === key
    const proceed = (): Promise<unknown> => {
      if (isReplaced) this.#stored.add(replacedMark(key), '')
      if (!this.#earlierKeys.has(key)) this.#stored.add(place, key)
      if (this.#recordsFirst && this.#cell.atomic?.open?.asks === this) this.#beginRound()
      return send(this.#withSuffix(key))
    }
    if ((this.#earlierKeys.has(own) && !isReplaced) || this.#earlier.size === 0) return proceed()
    const line = thrownLine(new Error('The stack has the line of the ask'))
    if (key !== own && !isReplaced)
      return proceed().catch((error: unknown) => Promise.reject(withLine(error, line)))
    if (this.#unrepeated(ask).length === 0) return proceed()
    if (this.#recordsFirst) return this.#refuseIfDone(ask, line).then(proceed)
    warnOnce(
      this.#cell,
      `A retry has asked another entity for "${name}" than its earlier attempt did, so both asks may take effect. Make ids with self.uuid(). With compatibility '0.5', such a retry is stuck instead.`,
    )
    return proceed()
  }

  /** Call after the message has met a bug and has been undone. */
  async store(durable: DurableContext): Promise<void> {
    if (this.#cell.host.formatLevel() < formatLevels.briefKeys) return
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

  get #recordsFirst(): boolean {
    const { host } = this.#cell
    return behaviourOf(host).recordsAsks && host.formatLevel() >= formatLevels.recordedAsks
  }

  #ignoresKeys({ path, name }: HandlerAsk): boolean {
    const definition = knownTypes.get(this.#cell.host)?.get(path.slice(0, path.indexOf('/')))
    return definition !== undefined && (!definition.isAtomic || definition.readOnly.has(name))
  }

  /** The earlier asks of this message to other receivers, which this attempt has not made. */
  #unrepeated({ path, name }: HandlerAsk): { readonly to: string; readonly key: string }[] {
    return [...this.#earlier].flatMap(([place, key]) => {
      const to = place.slice(0, place.indexOf(' '))
      const isSameMessage = place.slice(to.length + 1, place.lastIndexOf(' ')) === name
      return isSameMessage && to !== path && !this.#usedKeys.has(key) ? { to, key } : []
    })
  }

  /** @throws {Fault} `key-reused`, or the outage of an earlier receiver */
  async #refuseIfDone(ask: HandlerAsk, line: string | undefined): Promise<void> {
    // Asks that the handler makes together with this one may repeat the earlier ones.
    await Promise.resolve()
    const { path, name, caller } = ask
    const others = this.#unrepeated(ask)
    for (const { to, key } of others) {
      const probe: OnceMessage = {
        key: this.#withSuffix(key),
        name,
        payload: undefined,
        caller,
        isProbe: true,
      }
      if ((await refAt(this.#cell.host, to).startAsk(onceName, probe, timeoutMsDefault).promise) !== true)
        continue
      throw changedAsk(
        `Cannot ask "${path}" for "${name}": an earlier attempt has asked "${to}" instead, where it has taken effect`,
        line,
      )
    }
    for (const { key } of others) if (!this.#usedKeys.has(key)) this.#stored.add(replacedMark(key), key)
  }

  #withSuffix(key: string): string {
    return this.#receipt.isBrief === true ? key + briefKeySuffix : key
  }

  #numbered(text: string): string {
    const count = (this.#counts.get(text) ?? 0) + 1
    this.#counts.set(text, count)
    return `${text} ${count}`
  }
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
